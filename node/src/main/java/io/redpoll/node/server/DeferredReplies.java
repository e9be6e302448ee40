package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.SingleThreadEventLoop;
import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.List;

/// The connections whose replies wait until the event loop has read all ready sockets and run its tasks. One of these
/// tasks sends the writes of the whole turn to the replicas, in one message. Belongs to one event loop.
final class DeferredReplies {
    /// With more waiting connections, the others allocate their buffers.
    private static final int REUSED_BUFFERS_MAX = 64;

    private static final int REUSED_BUFFER_BYTES_MAX = 16 * 1024;

    /// The limit for the long replies of one turn. Further ones are sent at once.
    private static final int DEFERRED_LARGE_REPLY_BYTES_MAX = 1 << 20;

    private static final ThreadLocal<DeferredReplies> PER_EVENT_LOOP = ThreadLocal.withInitial(DeferredReplies::new);

    private final List<ClientConnection> connectionsToFlush = new ArrayList<>();
    private final List<ReusedBuffer> reusedReplyBuffers = new ArrayList<>();
    private final Runnable sendAllTask = this::sendAll;
    private int reservedLargeReplyBytes;

    private DeferredReplies() {}

    static DeferredReplies ofCurrentLoop() {
        return PER_EVENT_LOOP.get();
    }

    /// Returns an empty buffer for replies, which the caller must release.
    ByteBuf lendReplyBuffer(ByteBufAllocator allocator) {
        int bufferIndex = Math.min(connectionsToFlush.size(), REUSED_BUFFERS_MAX - 1);
        while (reusedReplyBuffers.size() <= bufferIndex) {
            reusedReplyBuffers.add(new ReusedBuffer(RespWriter.INITIAL_BYTES, REUSED_BUFFER_BYTES_MAX));
        }
        return reusedReplyBuffers.get(bufferIndex).lendEmptyBuffer(allocator);
    }

    /// Returns false if a buffer with long replies must not wait, because too many are waiting already.
    boolean tryReserveLargeReply(int capacityBytes) {
        if (capacityBytes > DEFERRED_LARGE_REPLY_BYTES_MAX - reservedLargeReplyBytes) {
            return false;
        }
        reservedLargeReplyBytes += capacityBytes;
        return true;
    }

    void scheduleFlush(ClientConnection connection, SingleThreadEventLoop loop) {
        if (connectionsToFlush.isEmpty()) {
            loop.executeAfterEventLoopIteration(sendAllTask);
        }
        connectionsToFlush.add(connection);
    }

    private void sendAll() {
        for (int i = 0; i < connectionsToFlush.size(); i++) {
            connectionsToFlush.get(i).flushDeferredReplies();
        }
        connectionsToFlush.clear();
        reservedLargeReplyBytes = 0;
    }
}
