package io.redpoll.node.rdb;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.memory.Swap;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import org.jspecify.annotations.Nullable;

/// A string that is being read: either in place, or decoded into memory outside the heap. Valid until the next string
/// is read into the same object.
///
/// Used by one thread at a time. Until it is closed, it keeps memory for the longest string that had to be decoded.
public final class RdbString implements AutoCloseable {
    private final Slice view = new Slice();
    private @Nullable ByteBuf decodeBuffer;
    private @Nullable Arena fileBackedArena;

    Slice viewOf(long address, int length) {
        return view.point(address, length);
    }

    /// Converts a number to text.
    Slice formatNumber(long number) {
        long textAddress = reserveBuffer(Numbers.LONG_TEXT_BYTES_MAX).address();
        return view.point(textAddress, Numbers.write(textAddress, number));
    }

    /// Returns a buffer of `length` bytes for the caller to fill.
    Slice reserveBuffer(int length) {
        var memory = decodeBuffer;
        if (memory == null || memory.capacity() < length) {
            close(); // first, so that the old and the new memory are never in use together
            memory = GrowingBuffers.allocate(
                    UnpooledByteBufAllocator.DEFAULT, Math.max(length, Numbers.LONG_TEXT_BYTES_MAX));
            decodeBuffer = memory;
        }
        return view.point(memory.memoryAddress(), length);
    }

    /// Like [#reserveBuffer(int)], for a string that does not fit into the memory limit.
    ///
    /// @throws RdbException if the disk has no room
    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena
    Slice reserveFileBackedBuffer(int length) throws RdbException {
        close();
        fileBackedArena = Arena.ofShared();
        var memory = Swap.PROCESS.tryMapBuffer(length, fileBackedArena);
        if (memory == null) {
            throw new RdbException("a compressed string does not fit into the memory limit of the process");
        }
        return view.point(memory.address(), length);
    }

    @Override
    public void close() {
        if (fileBackedArena != null) {
            fileBackedArena.close();
            fileBackedArena = null;
        }
        if (decodeBuffer != null) {
            decodeBuffer.release();
            decodeBuffer = null;
        }
    }
}
