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
    private static final int LARGE_REPLIES_BYTES_MAX = 1 << 20;

    private static final ThreadLocal<DeferredReplies> PER_EVENT_LOOP = ThreadLocal.withInitial(DeferredReplies::new);

    private final List<ClientConnection> waitingConnections = new ArrayList<>();
    private final List<ReusedBuffer> buffers = new ArrayList<>();
    private final Runnable sendAllTask = this::sendAll;
    private int largeRepliesBytes;

    private DeferredReplies() {}

    static DeferredReplies ofCurrentLoop() {
        return PER_EVENT_LOOP.get();
    }

    /// Returns an empty buffer for replies, which the caller must release.
    ByteBuf lendBuffer(ByteBufAllocator allocator) {
        int index = Math.min(waitingConnections.size(), REUSED_BUFFERS_MAX - 1);
        while (buffers.size() <= index) {
            buffers.add(new ReusedBuffer(RespWriter.INITIAL_BYTES, REUSED_BUFFER_BYTES_MAX));
        }
        return buffers.get(index).lend(allocator);
    }

    /// Returns false if a buffer with long replies must not wait, because too many are waiting already.
    boolean tryReserveLargeReply(int capacity) {
        if (capacity > LARGE_REPLIES_BYTES_MAX - largeRepliesBytes) {
            return false;
        }
        largeRepliesBytes += capacity;
        return true;
    }

    void add(ClientConnection connection, SingleThreadEventLoop loop) {
        if (waitingConnections.isEmpty()) {
            loop.executeAfterEventLoopIteration(sendAllTask);
        }
        waitingConnections.add(connection);
    }

    private void sendAll() {
        for (int i = 0; i < waitingConnections.size(); i++) {
            waitingConnections.get(i).flushDeferredReplies();
        }
        waitingConnections.clear();
        largeRepliesBytes = 0;
    }
}
