package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.List;

/// A direct buffer that the connections of one event loop use in turn, because an allocation takes a good
/// part of the time of a command. If a connection has kept the buffer, a new one takes its place.
final class ReusedBuffer {
    /// Netty removes these variables when an event loop ends. A sentinel gets a new loop for each change of its
    /// group.
    private static final FastThreadLocal<List<ReusedBuffer>> BUFFERS_OF_LOOP = new FastThreadLocal<>() {
        @Override
        protected List<ReusedBuffer> initialValue() {
            return new ArrayList<>();
        }

        @Override
        protected void onRemoval(List<ReusedBuffer> buffersOfLoop) {
            buffersOfLoop.forEach(ReusedBuffer::release);
        }
    };

    private final int initialCapacityBytes;
    private final int capacityBytesMax;
    private ByteBuf buffer = Unpooled.EMPTY_BUFFER;

    /// @param capacityBytesMax limits what stays allocated between uses, for which no client is charged
    ReusedBuffer(int initialCapacityBytes, int capacityBytesMax) {
        this.capacityBytesMax = capacityBytesMax;
        this.initialCapacityBytes = initialCapacityBytes;
        BUFFERS_OF_LOOP.get().add(this);
    }

    /// Returns an empty buffer, which the caller must release.
    ByteBuf lendEmptyBuffer(ByteBufAllocator allocator) {
        if (buffer.capacity() < initialCapacityBytes || buffer.refCnt() > 1) {
            release();
            buffer = allocator.directBuffer(initialCapacityBytes, capacityBytesMax);
        }
        return buffer.clear().retain();
    }

    private void release() {
        buffer.release();
        buffer = Unpooled.EMPTY_BUFFER;
    }
}
