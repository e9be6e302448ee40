package io.redpoll.platform.bytes;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Copies an array to memory outside the heap, so that a [Slice] can refer to it. One array at a time.
///
/// Used by one thread; the memory is freed together with the object.
public final class NativeBytes {
    private static final int INITIAL_BYTES = 256;

    private final Slice view = new Slice();
    private MemorySegment memory = Arena.ofAuto().allocate(INITIAL_BYTES);

    /// Copies the bytes; the result is valid until the next call.
    public Slice copyOf(byte[] bytes) {
        var copy = reserve(bytes.length);
        Memory.copy(bytes, 0, copy.address(), bytes.length);
        return copy;
    }

    /// Memory for this many bytes, which the caller fills; valid until the next call.
    public Slice reserve(int length) {
        if (length > memory.byteSize()) {
            memory = Arena.ofAuto().allocate(Math.max(length, memory.byteSize() * 2));
        }
        return view.point(memory.address(), length);
    }
}
