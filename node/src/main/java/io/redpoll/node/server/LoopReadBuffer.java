package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelConfig;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.redpoll.platform.process.MemoryCeiling;

/// Lets all connections of an event loop share one read buffer: the requests of each read are run before the next read
/// begins, and incomplete ones are copied. Allocating 64 KiB for each read would take longer than running a command.
///
/// Each read event reads once, up to [#BUFFER_BYTES]. If a client has sent more, the rest is read after the other
/// clients were served. A client that sends large arguments gets a larger buffer, so that most of them need no copy.
/// One object for each connection.
///
/// After a client has closed its half of the connection, epoll's channel would read all that the kernel has, whatever
/// `autoRead` says. So a second read of an event gets an empty buffer, and looks like one that would block.
final class LoopReadBuffer extends DefaultMaxMessagesRecvByteBufAllocator {
    static final int BUFFER_BYTES = 64 * 1024;

    private static final int LARGE_BUFFER_BYTES = 512 * 1024;
    private static final ThreadLocal<ReusedBuffer> LOOP_BUFFER =
            ThreadLocal.withInitial(() -> new ReusedBuffer(BUFFER_BYTES, BUFFER_BYTES));
    private static final ThreadLocal<ReusedBuffer> LARGE_LOOP_BUFFER =
            ThreadLocal.withInitial(() -> new ReusedBuffer(LARGE_BUFFER_BYTES, LARGE_BUFFER_BYTES));

    private boolean usesLargeBuffer;
    private boolean hasPeerClosed;

    LoopReadBuffer() {
        maxMessagesPerRead(1);
    }

    /// Chooses the buffer for the next read.
    ///
    /// @param readBytes the size of the last read
    /// @param incompleteArgumentBytes the length of the argument that is incomplete after it; negative if there is
    ///     none
    void chooseNextBuffer(int readBytes, int incompleteArgumentBytes) {
        usesLargeBuffer =
                incompleteArgumentBytes > BUFFER_BYTES / 2 || (usesLargeBuffer && readBytes > BUFFER_BYTES / 2);
    }

    /// Whether the client is known to have closed its half of the connection, although its last bytes may be unread.
    boolean hasPeerClosed() {
        return hasPeerClosed;
    }

    @Override
    @SuppressWarnings("deprecation") // deprecated, but still used by Netty's own interface
    public Handle newHandle() {
        return new MaxMessageHandle() {
            private int readsInThisCycle;

            @Override
            public void reset(ChannelConfig config) {
                super.reset(config);
                readsInThisCycle = 0;
            }

            @Override
            public int guess() {
                return usesLargeBuffer ? LARGE_BUFFER_BYTES : BUFFER_BYTES;
            }

            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                if (++readsInThisCycle > 1) {
                    hasPeerClosed = true;
                    return Unpooled.EMPTY_BUFFER;
                }
                MemoryCeiling.measureIfDue();
                return (usesLargeBuffer ? LARGE_LOOP_BUFFER : LOOP_BUFFER).get().lendEmptyBuffer(allocator);
            }

            /// Netty reports a read into an empty buffer as the end of the input.
            @Override
            public void lastBytesRead(int bytes) {
                super.lastBytesRead(readsInThisCycle > 1 ? 0 : bytes);
            }
        };
    }
}
