package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.bytes.Slice;

/// Holds one [Name] at a time outside the heap, where pattern matching works. A lasting copy in each name would be
/// freed only by the garbage collector, so clients could pile them up. Used by one thread.
final class NameBuffer implements AutoCloseable {
    private final ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer();
    private final Slice view = new Slice();

    /// Returns a copy that is valid until the next call.
    Slice copyOf(Name name) {
        buffer.clear().writeBytes(name.bytes());
        return view.point(buffer.memoryAddress(), name.bytes().length);
    }

    @Override
    public void close() {
        buffer.release();
    }
}
