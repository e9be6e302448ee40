package io.redpoll.platform.bytes;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.process.MemoryCeiling;

/// Direct buffers that grow while they are filled.
///
/// The [MemoryCeiling] sees only resident pages, and owners ask it only when their buffer grows. So under a memory
/// limit, a large buffer grows in small steps, and all of it is resident from the start. If the process has no
/// room for a step, the buffer moves to a file.
public final class GrowingBuffers {
    /// From this size on, the C library enlarges a buffer by moving its pages instead of its bytes
    /// (`MALLOC_MMAP_THRESHOLD_` in `bin/launch`).
    private static final int LARGE_BUFFER_BYTES_MIN = 1 << 20;

    private static final boolean HAS_MEMORY_LIMIT = MemoryCeiling.MEMORY_LIMIT_BYTES > 0;

    /// The most capacity that a buffer gets beyond what is needed.
    private static final long SPARE_CAPACITY_BYTES_MAX = HAS_MEMORY_LIMIT
            ? Math.clamp(MemoryCeiling.MEMORY_LIMIT_BYTES / 256, LARGE_BUFFER_BYTES_MIN, 4 << 20)
            : Integer.MAX_VALUE;

    private GrowingBuffers() {}

    public static ByteBuf allocate(ByteBufAllocator allocator, int capacity) {
        MemoryCeiling.measureIfDue();
        return populateOrSwapPages(allocator.directBuffer(capacity), 0);
    }

    /// Makes room for `moreBytes` more bytes after the writer index, and keeps those between the reader and the
    /// writer index. A small buffer doubles, and a large one grows by up to half its size. Above its
    /// `maxCapacity`, it is replaced.
    ///
    /// @return the buffer to use from now on; if it is another one, the given one was released
    /// @throws BufferTooLongException before anything has changed
    public static ByteBuf ensureWritable(ByteBuf buffer, long moreBytes) {
        long neededCapacity = buffer.writerIndex() + moreBytes;
        if (neededCapacity <= buffer.capacity()) {
            return buffer;
        }
        BufferTooLongException.throwIfTooLong(neededCapacity);
        return resize(buffer, (int) (buffer.capacity() + growthBytes(buffer, moreBytes)));
    }

    /// The capacity that [#ensureWritable(ByteBuf, long)] would add.
    public static long growthBytes(ByteBuf buffer, long moreBytes) {
        long writtenBytes = buffer.writerIndex();
        long neededCapacity = writtenBytes + moreBytes;
        if (neededCapacity <= buffer.capacity()) {
            return 0;
        }
        long preferredCapacity = Math.min(
                writtenBytes + (writtenBytes < LARGE_BUFFER_BYTES_MIN ? writtenBytes : writtenBytes / 2),
                BufferTooLongException.BUFFER_BYTES_MAX);
        return Math.clamp(preferredCapacity, neededCapacity, neededCapacity + SPARE_CAPACITY_BYTES_MAX)
                - buffer.capacity();
    }

    /// Like [#ensureWritable(ByteBuf, long)], with an exact capacity of at least the writer index.
    public static ByteBuf resize(ByteBuf buffer, int capacity) {
        if (capacity <= buffer.maxCapacity()) {
            MemoryCeiling.measureIfDue();
            int oldCapacity = buffer.capacity();
            return populateOrSwapPages(buffer.capacity(capacity), oldCapacity);
        }
        return copyAndRelease(buffer, allocate(buffer.alloc(), capacity));
    }

    private static ByteBuf copyAndRelease(ByteBuf from, ByteBuf to) {
        to.writeBytes(from);
        from.release();
        return to;
    }

    /// Makes the unused pages of a large buffer resident, from an index on, or replaces the buffer.
    private static ByteBuf populateOrSwapPages(ByteBuf buffer, int startOffset) {
        if (!HAS_MEMORY_LIMIT || buffer.capacity() < LARGE_BUFFER_BYTES_MIN) {
            return buffer;
        }
        long address = buffer.memoryAddress() + startOffset;
        long bytes = (long) buffer.capacity() - startOffset;
        if (ResidentPages.needsLimitCheck(buffer.capacity())) {
            if (buffer instanceof SwappedBuffer || ResidentPages.tryPopulate(address, bytes)) {
                return buffer;
            }
            var swappedBuffer = SwappedBuffer.tryAllocate(buffer.capacity());
            if (swappedBuffer != null) {
                return copyAndRelease(buffer, swappedBuffer);
            }
        }
        ResidentPages.populate(address, bytes);
        return buffer;
    }
}
