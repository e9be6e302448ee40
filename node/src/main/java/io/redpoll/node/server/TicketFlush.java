package io.redpoll.node.server;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/// Makes room for the session tickets of TLS 1.3, which BoringSSL sends with the first reply. Sits behind the TLS
/// handler until then.
///
/// Netty sizes its buffers for the reply alone. So it would send the tickets in up to 1,500 pieces, which take
/// 400 KB of heap.
final class TicketFlush extends ChannelOutboundHandlerAdapter {
    /// Two tickets, each with the longest chain of certificates that a client may have.
    private static final int SESSION_TICKETS_BYTES_MAX = 36 << 10;

    /// BoringSSL sends nothing for an empty write.
    @Override
    public void write(ChannelHandlerContext context, Object reply, ChannelPromise promise) {
        boolean isEmpty = reply instanceof ByteBuf bytes && !bytes.isReadable();
        context.write(reply, promise);
        if (!isEmpty && !context.isRemoved()) {
            context.pipeline().remove(this);
            flushWithLargeBuffers(context);
        }
    }

    private static void flushWithLargeBuffers(ChannelHandlerContext context) {
        var config = context.channel().config();
        var largeBufferAllocator = new LargeBuffers(config.getAllocator());
        config.setAllocator(largeBufferAllocator);
        try {
            context.flush();
        } finally {
            config.setAllocator(largeBufferAllocator.delegate);
            largeBufferAllocator.bufferBytesMin = 0; // a listener of the write may have kept it
        }
    }

    private static final class LargeBuffers extends AbstractByteBufAllocator {
        final ByteBufAllocator delegate;
        volatile int bufferBytesMin = SESSION_TICKETS_BYTES_MAX;

        LargeBuffers(ByteBufAllocator delegate) {
            super(/* preferDirect= */ true);
            this.delegate = delegate;
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int bytesMax) {
            return delegate.directBuffer(Math.clamp(bufferBytesMin, initialCapacity, bytesMax), bytesMax);
        }

        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int bytesMax) {
            return delegate.heapBuffer(initialCapacity, bytesMax);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return delegate.isDirectBufferPooled();
        }
    }
}
