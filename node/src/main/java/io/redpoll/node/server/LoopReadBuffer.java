package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;

/// Lets all connections of an event loop share one read buffer: the requests of each read are run before the next read
/// begins, and incomplete ones are copied. Allocating 64 KiB for each read would take longer than running a command.
///
/// Each read event reads once, up to [#BYTES]. If a client has sent more, the rest is read after the other clients were
/// served.
final class LoopReadBuffer extends DefaultMaxMessagesRecvByteBufAllocator {
    static final int BYTES = 64 * 1024;

    private static final ThreadLocal<ReusedBuffer> OF_LOOP = ThreadLocal.withInitial(() -> new ReusedBuffer(BYTES));

    LoopReadBuffer() {
        maxMessagesPerRead(1);
    }

    @Override
    @SuppressWarnings("deprecation") // deprecated, but still used by Netty's own interface
    public Handle newHandle() {
        return new MaxMessageHandle() {
            @Override
            public int guess() {
                return BYTES;
            }

            @Override
            public ByteBuf allocate(ByteBufAllocator allocator) {
                return OF_LOOP.get().lend(allocator);
            }
        };
    }
}
