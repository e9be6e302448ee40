package io.redpoll.platform.bytes;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Copies an array to memory outside the heap, so that a [Slice] can refer to it. One array at a time.
///
/// Used by one thread; the memory is freed together with the object.
public final class NativeBytes {
    private static final int INITIAL_BYTES = 256;

    private final Slice reusedSlice = new Slice();
    private MemorySegment buffer = Arena.ofAuto().allocate(INITIAL_BYTES);

    /// Copies the bytes; the result is valid until the next call.
    public Slice copyOf(byte[] bytes) {
        var copy = uninitializedSlice(bytes.length);
        Memory.copy(bytes, 0, copy.address(), bytes.length);
        return copy;
    }

    /// Memory for this many bytes, which the caller fills; valid until the next call.
    public Slice uninitializedSlice(int length) {
        if (length > buffer.byteSize()) {
            buffer = Arena.ofAuto().allocate(Math.max(length, buffer.byteSize() * 2));
        }
        return reusedSlice.point(buffer.address(), length);
    }
}
