package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.atomic.AtomicInteger;

/// Follows the HTTP/2 streams that a peer opens, and charges each until gRPC and Netty have ended it. A stream
/// that gRPC refuses for its headers never becomes a call, so it stays charged until the connection ends.
///
/// Runs on the connection's event loop.
final class InboundStreams {
    // RFC 9113, sections 4.1 and 6.
    private static final int FRAME_TYPE_OFFSET = 3;
    private static final int STREAM_ID_OFFSET = 5;
    private static final int HEADERS_FRAME_TYPE = 1;
    private static final int SETTINGS_FRAME_TYPE = 4;
    private static final int PUSH_PROMISE_FRAME_TYPE = 5;
    private static final int GOAWAY_FRAME_TYPE = 7;

    /// gRPC keeps several copies of the text in a GOAWAY frame. Its own texts are a few words.
    private static final int GOAWAY_BYTES_MAX = 512;

    /// Netty keeps each change of the header table's size. gRPC sends further settings only to enlarge its window.
    private static final int SETTINGS_FRAMES_MAX = 256;

    private final PeerMemory.Usage memoryUsage;
    private final boolean isOutgoingConnection;

    private int settingsFrameCount;
    private int newestStreamId;
    private Runnable newestStreamEndTask = () -> {};

    InboundStreams(PeerMemory.Usage memoryUsage, boolean isOutgoingConnection) {
        this.memoryUsage = memoryUsage;
        this.isOutgoingConnection = isOutgoingConnection;
    }

    PeerMemory.Usage memoryUsage() {
        return memoryUsage;
    }

    /// The ID of the newest stream that the peer has opened; 0 for none.
    int newestStreamId() {
        return newestStreamId;
    }

    /// The task to run once when gRPC has ended the newest stream, and once when Netty has. Runs on any thread.
    Runnable newestStreamEndTask() {
        return newestStreamEndTask;
    }

    /// Notes the frame whose header is at the reader index, without consuming it.
    ///
    /// @return false if gRPC never sends it: its servers open no streams, and its clients send no trailers
    boolean tryAcceptFrame(ByteBuf frame) {
        int frameStartIndex = frame.readerIndex();
        int frameType = frame.getByte(frameStartIndex + FRAME_TYPE_OFFSET);
        int streamId = frame.getInt(frameStartIndex + STREAM_ID_OFFSET) & Integer.MAX_VALUE;
        if (frameType == GOAWAY_FRAME_TYPE && frame.getUnsignedMedium(frameStartIndex) > GOAWAY_BYTES_MAX) {
            return false;
        }
        if (frameType == SETTINGS_FRAME_TYPE) {
            return ++settingsFrameCount <= SETTINGS_FRAMES_MAX;
        }
        if (isOutgoingConnection) {
            return frameType == HEADERS_FRAME_TYPE ? streamId % 2 == 1 : frameType != PUSH_PROMISE_FRAME_TYPE;
        }
        if (frameType == HEADERS_FRAME_TYPE) {
            if (streamId <= newestStreamId) {
                return false;
            }
            chargeNewStream(streamId);
        }
        return true;
    }

    private void chargeNewStream(int streamId) {
        var referenceCount = new AtomicInteger(2);
        newestStreamId = streamId;
        newestStreamEndTask = () -> memoryUsage.chargeAndEvictIfFull(
                referenceCount.decrementAndGet() == 0 ? -PeerMemory.HEAP_BYTES_PER_CALL : 0, 0);
        memoryUsage.chargeAndEvictIfFull(PeerMemory.HEAP_BYTES_PER_CALL, 0);
    }
}
