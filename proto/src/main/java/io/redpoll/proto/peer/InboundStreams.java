package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/// Follows the HTTP/2 streams that a peer opens, and charges each until both sides have ended it. A stream that gRPC
/// refuses for its headers never becomes a call, so it stays charged until the connection ends.
///
/// Netty's own limits do not suffice, because they apply only after the peer has acknowledged them. Runs on the
/// connection's event loop.
final class InboundStreams {
    // RFC 9113, sections 4.1 and 6.
    private static final int TYPE_AT = 3;
    private static final int FLAGS_AT = 4;
    private static final int STREAM_AT = 5;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int PUSH_PROMISE = 5;
    private static final int GOAWAY = 7;
    private static final int END_STREAM = 1;

    /// gRPC keeps several copies of the text in a GOAWAY frame. Its own texts are a few words.
    private static final int GOAWAY_BYTES_MAX = 512;

    private final PeerMemory.Usage usage;
    private final boolean isPeerServer;

    /// The streams that the peer has not ended, by ID, each with the task that ends one side.
    private final Map<Integer, Runnable> open = new HashMap<>();

    private int lastId;
    private Runnable endLast = () -> {};

    InboundStreams(PeerMemory.Usage usage, boolean isPeerServer) {
        this.usage = usage;
        this.isPeerServer = isPeerServer;
    }

    PeerMemory.Usage usage() {
        return usage;
    }

    /// The ID of the newest stream that the peer has opened; 0 for none.
    int lastId() {
        return lastId;
    }

    /// The task to run once, on any thread, when the call of the newest stream has ended.
    Runnable endOfNewestCall() {
        return endLast;
    }

    /// Notes the frame whose header is at the reader index, without consuming it.
    ///
    /// @return false if gRPC never sends it: its servers open no streams, and its clients send no trailers
    boolean tryNote(ByteBuf frame) {
        int at = frame.readerIndex();
        int type = frame.getByte(at + TYPE_AT);
        int id = frame.getInt(at + STREAM_AT) & Integer.MAX_VALUE;
        boolean isLast = (type == DATA || type == HEADERS) && (frame.getByte(at + FLAGS_AT) & END_STREAM) != 0;
        if (type == GOAWAY && frame.getUnsignedMedium(at) > GOAWAY_BYTES_MAX) {
            return false;
        }
        if (isPeerServer) {
            return type == HEADERS ? id % 2 == 1 : type != PUSH_PROMISE;
        }
        if (type == HEADERS) {
            if (id <= lastId) {
                return false;
            }
            begin(id);
        }
        var endSide = isLast || type == RST_STREAM ? open.remove(id) : null;
        if (endSide != null) {
            endSide.run();
        }
        return true;
    }

    private void begin(int id) {
        var openSides = new AtomicInteger(2);
        lastId = id;
        endLast = () -> usage.charge(openSides.decrementAndGet() == 0 ? -PeerMemory.CALL_BYTES : 0, 0);
        open.put(id, endLast);
        usage.charge(PeerMemory.CALL_BYTES, 0);
    }
}
