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
    private static final VarHandle LONG_HANDLE = littleEndianHandle(ValueLayout.JAVA_LONG_UNALIGNED);
    private static final VarHandle INT_HANDLE = littleEndianHandle(ValueLayout.JAVA_INT_UNALIGNED);
    private static final VarHandle SHORT_HANDLE = littleEndianHandle(ValueLayout.JAVA_SHORT_UNALIGNED);
    private static final VarHandle BYTE_HANDLE = littleEndianHandle(ValueLayout.JAVA_BYTE);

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
    public static boolean reportAllocatedToChecker(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.onAllocated(address, length);
        }
        return true;
    }

    /// For assertions in allocators: tells the checker that a block was freed. Always true.
    public static boolean reportFreedToChecker(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.onFreed(address, length);
        }
        return true;
    }

    private static boolean checkIsAllocated(long address, long length) {
        var activeChecker = checker;
        if (activeChecker != null) {
            activeChecker.requireAllocated(address, length);
        }
        return true;
    }

    public static byte getByte(long address) {
        assert checkIsAllocated(address, 1);
        return (byte) BYTE_HANDLE.get(ADDRESS_SPACE, address);
    }

    public static short getShort(long address) {
        assert checkIsAllocated(address, 2);
        return (short) SHORT_HANDLE.get(ADDRESS_SPACE, address);
    }

    public static int getInt(long address) {
        assert checkIsAllocated(address, 4);
        return (int) INT_HANDLE.get(ADDRESS_SPACE, address);
    }

    public static long getLong(long address) {
        assert checkIsAllocated(address, 8);
        return (long) LONG_HANDLE.get(ADDRESS_SPACE, address);
    }

    public static void putByte(long address, byte value) {
        assert checkIsAllocated(address, 1);
        BYTE_HANDLE.set(ADDRESS_SPACE, address, value);
    }

    public static void putShort(long address, short value) {
        assert checkIsAllocated(address, 2);
        SHORT_HANDLE.set(ADDRESS_SPACE, address, value);
    }

    public static void putInt(long address, int value) {
        assert checkIsAllocated(address, 4);
        INT_HANDLE.set(ADDRESS_SPACE, address, value);
    }

    public static void putLong(long address, long value) {
        assert checkIsAllocated(address, 8);
        LONG_HANDLE.set(ADDRESS_SPACE, address, value);
    }

    /// Like [#getLong(long)], for memory that may have been freed: used by allocators, and for prefetching without a
    /// lock.
    public static long getLongUnchecked(long address) {
        return (long) LONG_HANDLE.get(ADDRESS_SPACE, address);
    }

    /// Like [#putLong(long, long)], for allocators.
    public static void putLongUnchecked(long address, long value) {
        LONG_HANDLE.set(ADDRESS_SPACE, address, value);
    }

    /// Copies between two ranges that do not overlap.
    public static void copy(long fromAddress, long toAddress, long length) {
        assert checkIsAllocated(fromAddress, length) && checkIsAllocated(toAddress, length);
        if (length > SMALL_COPY_BYTES_MAX) {
            MemorySegment.copy(ADDRESS_SPACE, fromAddress, ADDRESS_SPACE, toAddress, length);
            return;
        }
        int copiedBytes = 0;
        int intLength = (int) length;
        for (; copiedBytes + 8 <= intLength; copiedBytes += 8) {
            putLong(toAddress + copiedBytes, getLong(fromAddress + copiedBytes));
        }
        if ((intLength & 4) != 0) {
            putInt(toAddress + copiedBytes, getInt(fromAddress + copiedBytes));
            copiedBytes += 4;
        }
        if ((intLength & 2) != 0) {
            putShort(toAddress + copiedBytes, getShort(fromAddress + copiedBytes));
            copiedBytes += 2;
        }
        if ((intLength & 1) != 0) {
            putByte(toAddress + copiedBytes, getByte(fromAddress + copiedBytes));
        }
    }

    /// Copies between two ranges that may overlap.
    public static void move(long fromAddress, long toAddress, long length) {
        assert checkIsAllocated(fromAddress, length) && checkIsAllocated(toAddress, length);
        MemorySegment.copy(ADDRESS_SPACE, fromAddress, ADDRESS_SPACE, toAddress, length);
    }

    public static void copy(byte[] from, int fromOffset, long toAddress, int length) {
        assert checkIsAllocated(toAddress, length);
        MemorySegment.copy(from, fromOffset, ADDRESS_SPACE, ValueLayout.JAVA_BYTE, toAddress, length);
    }

    /// Copies the remaining bytes, and leaves the position of the buffer as it is.
    public static void copy(ByteBuffer from, long toAddress) {
        assert checkIsAllocated(toAddress, from.remaining());
        MemorySegment.copy(MemorySegment.ofBuffer(from), 0, ADDRESS_SPACE, toAddress, from.remaining());
    }

    public static void copy(long fromAddress, byte[] to, int toOffset, int length) {
        assert checkIsAllocated(fromAddress, length);
        MemorySegment.copy(ADDRESS_SPACE, ValueLayout.JAVA_BYTE, fromAddress, to, toOffset, length);
    }

    public static void fill(long address, long length, byte value) {
        assert checkIsAllocated(address, length);
        ADDRESS_SPACE.asSlice(address, length).fill(value);
    }

    /// A segment over `length` bytes, for calls that take segments or byte buffers.
    public static MemorySegment segment(long address, long length) {
        assert checkIsAllocated(address, length);
        return ADDRESS_SPACE.asSlice(address, length);
    }

    public static boolean equal(long oneAddress, long otherAddress, int length) {
        int comparedBytes = 0;
        for (; comparedBytes + 8 <= length; comparedBytes += 8) {
            if (getLong(oneAddress + comparedBytes) != getLong(otherAddress + comparedBytes)) {
                return false;
            }
        }
        if ((length & 4) != 0) {
            if (getInt(oneAddress + comparedBytes) != getInt(otherAddress + comparedBytes)) {
                return false;
            }
            comparedBytes += 4;
        }
        if ((length & 2) != 0) {
            if (getShort(oneAddress + comparedBytes) != getShort(otherAddress + comparedBytes)) {
                return false;
            }
            comparedBytes += 2;
        }
        return (length & 1) == 0 || getByte(oneAddress + comparedBytes) == getByte(otherAddress + comparedBytes);
    }

    /// Compares unsigned bytes. If one range is a prefix of the other, the shorter one comes first.
    public static int compare(long oneAddress, int oneLength, long otherAddress, int otherLength) {
        int shorterLength = Math.min(oneLength, otherLength);
        int comparedBytes = 0;
        for (; comparedBytes + 8 <= shorterLength; comparedBytes += 8) {
            long oneWord = getLong(oneAddress + comparedBytes);
            long otherWord = getLong(otherAddress + comparedBytes);
            if (oneWord != otherWord) {
                return Long.compareUnsigned(Long.reverseBytes(oneWord), Long.reverseBytes(otherWord));
            }
        }
        for (; comparedBytes < shorterLength; comparedBytes++) {
            int difference =
                    (getByte(oneAddress + comparedBytes) & 0xff) - (getByte(otherAddress + comparedBytes) & 0xff);
            if (difference != 0) {
                return difference;
            }
        }
        return Integer.compare(oneLength, otherLength);
    }
}
