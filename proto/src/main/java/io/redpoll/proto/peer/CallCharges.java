package io.redpoll.proto.peer;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs the calls on virtual threads, and tells [InboundStreams] when each has ended.
final class CallCharges extends ServerStreamTracer.Factory implements Executor {
    /// The connection whose frame the current event loop gives to gRPC.
    static final ScopedValue<InboundStreams> CURRENT_INBOUND_STREAMS = ScopedValue.newInstance();

    /// The heap of a call with a waiting thread.
    private static final int HEAP_BYTES_PER_THREAD = 8 << 10;

    private final ThreadFactory threadFactory =
            Thread.ofVirtual().name("rpc-", 0).factory();
    private final AtomicInteger runningThreadCount = new AtomicInteger();

    private final PeerMemory peerMemory;

    CallCharges(PeerMemory peerMemory) {
        this.peerMemory = peerMemory;
    }

    /// Also reports when Netty closes a stream. That can be long after the call, if the peer does not read.
    static void trackStreamClosing(Http2Connection connection) {
        var endTaskKey = connection.newKey();
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream stream) {
                stream.setProperty(endTaskKey, CURRENT_INBOUND_STREAMS.get().newestStreamEndTask());
            }

            @Override
            public void onStreamClosed(Http2Stream stream) {
                stream.<Runnable>getProperty(endTaskKey).run();
            }
        });
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        var streams = CURRENT_INBOUND_STREAMS.get();
        var streamEndTask = streams.newestStreamEndTask();
        // A cancelled call may still have its thread and its connection, so these have a limit of their own.
        if ((long) HEAP_BYTES_PER_THREAD * runningThreadCount.get() + peerMemory.closedConnectionBytes()
                > peerMemory.bytesMax()) {
            streams.memoryUsage().evict();
        }
        return new ServerStreamTracer() {
            @Override
            public void streamClosed(Status status) {
                streamEndTask.run();
            }
        };
    }

    @Override
    public void execute(Runnable task) {
        runningThreadCount.incrementAndGet();
        threadFactory.newThread(() -> runAndCountThreadExit(task)).start();
    }

    private void runAndCountThreadExit(Runnable task) {
        try {
            task.run();
        } finally {
            runningThreadCount.decrementAndGet();
        }
    }
}
