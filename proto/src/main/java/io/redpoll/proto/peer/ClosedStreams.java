package io.redpoll.proto.peer;

import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.LinkedHashSet;
import java.util.Set;

/// Charges the closed streams of a connection while an open one has unsent data. Netty's queue for flow control drops
/// a closed stream only after the streams before it, and the peer can keep those waiting. Runs on the connection's
/// event loop.
final class ClosedStreams extends Http2ConnectionAdapter {
    private final Http2RemoteFlowController flowController;
    private final PeerMemory.Usage memoryUsage;

    /// Netty's own set cannot be visited while it closes a stream.
    private final Set<Http2Stream> openStreams = new LinkedHashSet<>();

    private long chargedHeapBytes;

    private ClosedStreams(Http2RemoteFlowController flowController, PeerMemory.Usage memoryUsage) {
        this.flowController = flowController;
        this.memoryUsage = memoryUsage;
    }

    static void install(Http2Connection connection, PeerMemory.Usage usage) {
        connection.addListener(new ClosedStreams(connection.remote().flowController(), usage));
    }

    @Override
    public void onStreamActive(Http2Stream stream) {
        openStreams.add(stream);
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        openStreams.remove(stream);
        long chargeDeltaBytes = openStreams.stream().anyMatch(flowController::hasFlowControlled)
                ? PeerMemory.HEAP_BYTES_PER_CALL
                : -chargedHeapBytes;
        chargedHeapBytes += chargeDeltaBytes;
        memoryUsage.chargeAndEvictIfFull(chargeDeltaBytes, 0);
    }
}
