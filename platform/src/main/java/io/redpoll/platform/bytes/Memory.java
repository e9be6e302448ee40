package io.redpoll.platform.bytes;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/// Reads and writes off-heap memory by address, through one segment that spans the whole address space.
///
/// No bounds are checked and no lifetime is tracked: an address must lie in a live allocation. With assertions (`-ea`),
/// a [MemoryChecker] detects invalid accesses; without them, the checks cost nothing. Everything is little-endian and
/// may be unaligned. Safe to call from any thread; the caller must order accesses between threads, with a slot lock or
/// a `VarHandle`.
public final class Memory {
    private static final MemorySegment ADDRESS_SPACE = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
    private static final VarHandle LONG = littleEndianHandle(ValueLayout.JAVA_LONG_UNALIGNED);
    private static final VarHandle INT = littleEndianHandle(ValueLayout.JAVA_INT_UNALIGNED);
    private static final VarHandle SHORT = littleEndianHandle(ValueLayout.JAVA_SHORT_UNALIGNED);
    private static final VarHandle BYTE = littleEndianHandle(ValueLayout.JAVA_BYTE);

    /// Below this many bytes, a loop of 8-byte moves is faster than the general copy.
    private static final int SMALL_COPY_BYTES_MAX = 64;

    /// Set by tests before anything is allocated.
    private static @Nullable MemoryChecker checker;

    private Memory() {}

    /// The methods of [MemorySegment] find the same handle, but the JVM would have to compile that for each access.
    private static VarHandle littleEndianHandle(ValueLayout layout) {
        return layout.withOrder(ByteOrder.LITTLE_ENDIAN).varHandle().withInvokeExactBehavior();
    }

    /// Sets the checker for all further accesses, if assertions are on.
    public static void setChecker(MemoryChecker newChecker) {
        checker = newChecker;
    }

    /// For assertions in allocators: tells the checker that a block was allocated. Always true.
    public static boolean reportAllocated(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.onAllocated(address, length);
        }
        return true;
    }

    /// For assertions in allocators: tells the checker that a block was freed. Always true.
    public static boolean reportFreed(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.onFreed(address, length);
        }
        return true;
    }

    private static boolean isLive(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.requireLive(address, length);
        }
        return true;
    }

    public static byte getByte(long address) {
        assert isLive(address, 1);
        return (byte) BYTE.get(ADDRESS_SPACE, address);
    }

    public static short getShort(long address) {
        assert isLive(address, 2);
        return (short) SHORT.get(ADDRESS_SPACE, address);
    }

    public static int getInt(long address) {
        assert isLive(address, 4);
        return (int) INT.get(ADDRESS_SPACE, address);
    }

    public static long getLong(long address) {
        assert isLive(address, 8);
        return (long) LONG.get(ADDRESS_SPACE, address);
    }

    public static void putByte(long address, byte value) {
        assert isLive(address, 1);
        BYTE.set(ADDRESS_SPACE, address, value);
    }

    public static void putShort(long address, short value) {
        assert isLive(address, 2);
        SHORT.set(ADDRESS_SPACE, address, value);
    }

    public static void putInt(long address, int value) {
        assert isLive(address, 4);
        INT.set(ADDRESS_SPACE, address, value);
    }

    public static void putLong(long address, long value) {
        assert isLive(address, 8);
        LONG.set(ADDRESS_SPACE, address, value);
    }

    /// Like [#getLong(long)], for memory that may have been freed: used by allocators, and for prefetching without a
    /// lock.
    public static long getLongUnchecked(long address) {
        return (long) LONG.get(ADDRESS_SPACE, address);
    }

    /// Like [#putLong(long, long)], for allocators.
    public static void putLongUnchecked(long address, long value) {
        LONG.set(ADDRESS_SPACE, address, value);
    }

    /// Copies between two ranges that do not overlap.
    public static void copy(long from, long to, long length) {
        assert isLive(from, length) && isLive(to, length);
        if (length > SMALL_COPY_BYTES_MAX) {
            MemorySegment.copy(ADDRESS_SPACE, from, ADDRESS_SPACE, to, length);
            return;
        }
        int moved = 0;
        int size = (int) length;
        for (; moved + 8 <= size; moved += 8) {
            putLong(to + moved, getLong(from + moved));
        }
        if ((size & 4) != 0) {
            putInt(to + moved, getInt(from + moved));
            moved += 4;
        }
        if ((size & 2) != 0) {
            putShort(to + moved, getShort(from + moved));
            moved += 2;
        }
        if ((size & 1) != 0) {
            putByte(to + moved, getByte(from + moved));
        }
    }

    /// Copies between two ranges that may overlap.
    public static void move(long from, long to, long length) {
        assert isLive(from, length) && isLive(to, length);
        MemorySegment.copy(ADDRESS_SPACE, from, ADDRESS_SPACE, to, length);
    }

    public static void copy(byte[] from, int offset, long to, int length) {
        assert isLive(to, length);
        MemorySegment.copy(from, offset, ADDRESS_SPACE, ValueLayout.JAVA_BYTE, to, length);
    }

    /// Copies the remaining bytes, and leaves the position of the buffer as it is.
    public static void copy(ByteBuffer from, long to) {
        assert isLive(to, from.remaining());
        MemorySegment.copy(MemorySegment.ofBuffer(from), 0, ADDRESS_SPACE, to, from.remaining());
    }

    public static void copy(long from, byte[] to, int offset, int length) {
        assert isLive(from, length);
        MemorySegment.copy(ADDRESS_SPACE, ValueLayout.JAVA_BYTE, from, to, offset, length);
    }

    public static void fill(long address, long length, byte value) {
        assert isLive(address, length);
        ADDRESS_SPACE.asSlice(address, length).fill(value);
    }

    /// A segment over `length` bytes, for calls that take segments or byte buffers.
    public static MemorySegment segment(long address, long length) {
        assert isLive(address, length);
        return ADDRESS_SPACE.asSlice(address, length);
    }

    public static boolean equal(long one, long other, int length) {
        int compared = 0;
        for (; compared + 8 <= length; compared += 8) {
            if (getLong(one + compared) != getLong(other + compared)) {
                return false;
            }
        }
        if ((length & 4) != 0) {
            if (getInt(one + compared) != getInt(other + compared)) {
                return false;
            }
            compared += 4;
        }
        if ((length & 2) != 0) {
            if (getShort(one + compared) != getShort(other + compared)) {
                return false;
            }
            compared += 2;
        }
        return (length & 1) == 0 || getByte(one + compared) == getByte(other + compared);
    }

    /// Compares unsigned bytes. If one range is a prefix of the other, the shorter one comes first.
    public static int compare(long one, int oneLength, long other, int otherLength) {
        int shared = Math.min(oneLength, otherLength);
        int compared = 0;
        for (; compared + 8 <= shared; compared += 8) {
            long left = getLong(one + compared);
            long right = getLong(other + compared);
            if (left != right) {
                return Long.compareUnsigned(Long.reverseBytes(left), Long.reverseBytes(right));
            }
        }
        for (; compared < shared; compared++) {
            int difference = (getByte(one + compared) & 0xff) - (getByte(other + compared) & 0xff);
            if (difference != 0) {
                return difference;
            }
        }
        return Integer.compare(oneLength, otherLength);
    }
}
