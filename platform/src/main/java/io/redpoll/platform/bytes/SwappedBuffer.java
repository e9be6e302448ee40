package io.redpoll.platform.bytes;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledUnsafeDirectByteBuf;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// A buffer in a mapped file. It can double without moving. Its capacity still grows in steps, because owners check
/// their limits at each one.
public final class SwappedBuffer extends UnpooledUnsafeDirectByteBuf {
    private static final AtomicLong TOTAL_CAPACITY_BYTES = new AtomicLong();

    private static volatile Mapper swapFileMapper = (_, _) -> null;

    /// Provides the files. Safe for any thread.
    @FunctionalInterface
    public interface Mapper {
        /// Maps a new file until the arena is closed; null if the disk has no room.
        @Nullable
        MemorySegment map(long bytes, Arena arena);
    }

    private final Arena arena;
    private int bytesBeyondCapacity;

    private SwappedBuffer(Arena arena, ByteBuffer mappedFile) {
        super(UnpooledByteBufAllocator.DEFAULT, mappedFile, mappedFile.capacity());
        this.arena = arena;
        TOTAL_CAPACITY_BYTES.addAndGet(mappedFile.capacity());
    }

    /// Without this call, no buffer moves to a file.
    public static void setSwapFileMapper(Mapper newMapper) {
        swapFileMapper = newMapper;
    }

    /// Returns an empty buffer; null if the disk has no room.
    @SuppressWarnings("MustBeClosedChecker") // the buffer closes its arena
    static @Nullable ByteBuf tryAllocate(int capacity) {
        long mappedBytes = Math.max(capacity, Math.min(2L * capacity, BufferTooLongException.BUFFER_BYTES_MAX));
        var arena = Arena.ofShared();
        var mappedFile = swapFileMapper.map(mappedBytes, arena);
        if (mappedFile == null) {
            arena.close();
            return null;
        }
        // Some I/O of the JDK refuses the buffers of a shared arena.
        var unscopedSegment = MemorySegment.ofAddress(mappedFile.address()).reinterpret(mappedBytes);
        return new SwappedBuffer(arena, unscopedSegment.asByteBuffer()).clear().capacity(capacity);
    }

    /// The capacity of all such buffers, which Netty does not count. Safe for any thread.
    public static long totalCapacityBytes() {
        return TOTAL_CAPACITY_BYTES.get();
    }

    @Override
    public int capacity() {
        return maxCapacity() - bytesBeyondCapacity;
    }

    @Override
    public ByteBuf capacity(int newCapacity) {
        checkNewCapacity(newCapacity);
        trimIndicesToCapacity(newCapacity);
        TOTAL_CAPACITY_BYTES.addAndGet((long) newCapacity - capacity());
        bytesBeyondCapacity = maxCapacity() - newCapacity;
        return this;
    }

    @Override
    protected void deallocate() {
        super.deallocate();
        TOTAL_CAPACITY_BYTES.addAndGet(-capacity());
        arena.close();
    }
}
