package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.MurmurHash;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// A HyperLogLog in memory: an estimate of how many different elements a set has, in at most 12 KB.
///
/// The low 14 bits of an element's hash select one of 16384 registers. The register stores the length of the longest
/// run "0…01" seen so far in the other 50 bits, including the 1. The number of elements is estimated from these lengths
/// with a standard error of 0.81 %: see [Cardinality].
///
/// The bytes are those of Redis, so that values can move between servers:
///
/// ```
///   4   magic        "HYLL"
///   1   encoding     0 dense, 1 sparse
///   3   reserved     0
///   8   cardinality  as last computed; top bit set if it is out of date
///       registers
/// ```
///
/// *Dense* registers have 6 bits each, the lowest bits of a byte first. *Sparse* ones are run-length encoded:
///
/// ```
///   00llllll            l + 1 registers are 0
///   01llllll llllllll   l + 1 registers are 0
///   1vvvvvll            l + 1 registers are v + 1
/// ```
///
/// A sparse sketch becomes dense when a register exceeds 32 or the bytes would exceed `hll-sparse-max-bytes`. The same
/// registers can have several sparse forms, depending on the order of changes. We take the same steps as Redis, so that
/// the same commands result in the same bytes.
///
/// The object can be used for one sketch after another. A dense sketch is changed in place, a sparse one in a copy, so
/// that nothing has changed if its bytes turn out to be damaged. Used by one thread.
final class HyperLogLogSketch {
    static final int REGISTER_COUNT = 1 << 14;
    static final int HEADER_BYTES = 16;
    static final int CARDINALITY_OFFSET = 8;
    static final int DENSE_BYTES = HEADER_BYTES + REGISTER_COUNT * 6 / 8;

    private static final int MAGIC = 'H' | ('Y' << 8) | ('L' << 16) | ('L' << 24);
    private static final int DENSE = 0;
    private static final int SPARSE = 1;
    private static final long STALE_CARDINALITY_BIT = Long.MIN_VALUE;
    private static final int EMPTY_BYTES = HEADER_BYTES + 2;

    private static final int SPARSE_REGISTER_VALUE_MAX = 32;
    private static final int VALUE_CODE_SPAN_MAX = 4;
    private static final int SHORT_ZERO_CODE_SPAN_MAX = 64;

    /// No valid sketch is longer, because each code describes at least one register.
    private static final int VALID_SPARSE_BYTES_MAX = HEADER_BYTES + 2 * REGISTER_COUNT;

    private static final int SPARSE_COPY_BYTES = VALID_SPARSE_BYTES_MAX + 8;

    /// The `hll-sparse-max-bytes` of a replay, and the default of Redis. If a sketch is longer already, a replay
    /// applies no limit to it.
    private static final int REPLAY_SPARSE_BYTES_MAX = 3000;

    private static final long HASH_SEED = 0xadc83b19L;

    private @Nullable MemorySegment scratchMemory;
    private long sparseCopyAddress;
    private long denseCopyAddress;
    private long address;
    private int length;
    private boolean needsWriteBack;
    private int sparseBytesMax;
    private int replaySparseBytesMax;
    private boolean differsOnReplay;

    /// Whether the bytes look like a HyperLogLog. The registers are not checked.
    static boolean isSketch(long address, int length) {
        if (length < HEADER_BYTES || Memory.getInt(address) != MAGIC) {
            return false;
        }
        int encoding = Memory.getByte(address + 4);
        return encoding == SPARSE || (encoding == DENSE && length == DENSE_BYTES);
    }

    static boolean isDense(long address) {
        return Memory.getByte(address + 4) == DENSE;
    }

    /// The cardinality that the sketch contains, negative if it is out of date.
    static long cachedCardinality(long address) {
        return Memory.getLong(address + CARDINALITY_OFFSET);
    }

    static void setCachedCardinality(long address, long cardinality) {
        Memory.putLong(address + CARDINALITY_OFFSET, cardinality);
    }

    // The following methods apply to the current sketch.

    /// Starts an empty sketch in the working copy.
    void createEmpty(int bytesMax) {
        prepareScratchAndLimits(bytesMax, EMPTY_BYTES);
        address = sparseCopyAddress;
        length = EMPTY_BYTES;
        needsWriteBack = true;
        Memory.putInt(address, MAGIC);
        Memory.putInt(address + 4, SPARSE);
        setCachedCardinality(address, 0);
        putZeroCode(address + HEADER_BYTES, REGISTER_COUNT, 2);
    }

    /// Begins to work on a sketch: in place if it is dense, otherwise in a copy.
    ///
    /// @param bytesMax `hll-sparse-max-bytes`
    void open(long value, int valueLength, int bytesMax) {
        prepareScratchAndLimits(bytesMax, valueLength);
        length = valueLength;
        needsWriteBack = !isDense(value);
        if (!needsWriteBack) {
            address = value;
            return;
        }
        if (valueLength > VALID_SPARSE_BYTES_MAX) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        address = sparseCopyAddress;
        Memory.copy(value, address, valueLength);
    }

    private void prepareScratchAndLimits(int bytesMax, int valueLength) {
        if (scratchMemory == null) {
            scratchMemory = Arena.ofAuto().allocate(SPARSE_COPY_BYTES + DENSE_BYTES, 8);
            sparseCopyAddress = scratchMemory.address();
            denseCopyAddress = sparseCopyAddress + SPARSE_COPY_BYTES;
        }
        sparseBytesMax = Math.min(bytesMax, VALID_SPARSE_BYTES_MAX);
        replaySparseBytesMax = valueLength > REPLAY_SPARSE_BYTES_MAX ? VALID_SPARSE_BYTES_MAX : REPLAY_SPARSE_BYTES_MAX;
        differsOnReplay = false;
    }

    /// Replaces the configured limit with one that depends only on the sketch.
    void useReplaySparseLimit() {
        sparseBytesMax = replaySparseBytesMax;
    }

    /// Whether the changes would give other bytes after [#useReplaySparseLimit()].
    boolean differsOnReplay() {
        return differsOnReplay;
    }

    long address() {
        return address;
    }

    int sparseBytesMax() {
        return sparseBytesMax;
    }

    int length() {
        return length;
    }

    /// Whether the sketch was changed in a copy, which must now be written back.
    boolean needsWriteBack() {
        return needsWriteBack;
    }

    /// Marks the stored cardinality as out of date.
    void invalidateCardinality() {
        setCachedCardinality(address, cachedCardinality(address) | STALE_CARDINALITY_BIT);
    }

    /// Adds an element; returns whether a register has changed.
    boolean add(Slice element) {
        long hash = MurmurHash.of(element.address(), element.length(), HASH_SEED);
        int run = Long.numberOfTrailingZeros((hash >>> 14) | (1L << 50)) + 1;
        return raiseRegister((int) hash & (REGISTER_COUNT - 1), run);
    }

    /// Raises a register to at least this value; returns whether it was lower.
    ///
    /// @throws InvalidHyperLogLogException if the codes end before the register
    boolean raiseRegister(int register, int run) {
        return isDense(address)
                ? raiseDenseRegister(address + HEADER_BYTES, register, run)
                : raiseSparseRegister(register, run);
    }

    private static boolean raiseDenseRegister(long registers, int register, int run) {
        if (run <= denseRegister(registers, register)) {
            return false;
        }
        putDenseRegister(registers, register, run);
        return true;
    }

    static int denseRegister(long registers, int register) {
        long at = registers + ((register * 6) >> 3);
        int shift = (register * 6) & 7;
        int value = (Memory.getByte(at) & 0xff) >> shift;
        if (shift > 2) {
            value |= Memory.getByte(at + 1) << (8 - shift);
        }
        return value & 63;
    }

    static void putDenseRegister(long registers, int register, int run) {
        long at = registers + ((register * 6) >> 3);
        int shift = (register * 6) & 7;
        Memory.putByte(at, (byte) ((Memory.getByte(at) & ~(63 << shift)) | (run << shift)));
        if (shift > 2) {
            int rest = 8 - shift;
            Memory.putByte(at + 1, (byte) ((Memory.getByte(at + 1) & ~(63 >> rest)) | (run >> rest)));
        }
    }

    private boolean raiseSparseRegister(int register, int run) {
        if (run > SPARSE_REGISTER_VALUE_MAX) {
            return convertToDenseAndRaise(register, run);
        }
        long end = address + length;
        long at = address + HEADER_BYTES;
        long before = at;
        int first = 0;
        while (at < end && register >= first + codeSpan(at, end)) {
            first += codeSpan(at, end);
            before = at;
            at += codeBytes(at);
        }
        if (at + codeBytes(at) > end) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        int old = isValueCode(at) ? codeValue(at) : 0;
        if (old >= run) {
            return false;
        }
        int left = register - first;
        int right = first + codeSpan(at, end) - 1 - register;
        int leftBytes = codeBytesFor(left, old);
        int rightBytes = codeBytesFor(right, old);
        int more = leftBytes + 1 + rightBytes - codeBytes(at);
        int grownBytes = more > 0 ? length + more : 0;
        differsOnReplay |= (grownBytes > sparseBytesMax) != (grownBytes > replaySparseBytesMax);
        if (grownBytes > sparseBytesMax) {
            return convertToDenseAndRaise(register, run);
        }
        long next = at + codeBytes(at);
        if (next < end) {
            Memory.move(next, next + more, end - next);
        }
        putCode(at, left, leftBytes, old);
        putValueCode(at + leftBytes, run, 1);
        putCode(at + leftBytes + 1, right, rightBytes, old);
        length += more;
        mergeAdjacentCodes(before);
        return true;
    }

    /// Merges adjacent codes that have the same value. Like Redis, checks only five codes.
    private void mergeAdjacentCodes(long from) {
        long at = from;
        for (int left = 5; left > 0 && at < address + length; left--) {
            long next = at + 1;
            if (!isValueCode(at)) {
                at += codeBytes(at);
            } else if (next < address + length
                    && isValueCode(next)
                    && codeValue(at) == codeValue(next)
                    && valueCodeSpan(at) + valueCodeSpan(next) <= VALUE_CODE_SPAN_MAX) {
                putValueCode(at, codeValue(at), valueCodeSpan(at) + valueCodeSpan(next));
                Memory.move(next + 1, next, address + length - next - 1);
                length--;
            } else {
                at = next;
            }
        }
    }

    private boolean convertToDenseAndRaise(int register, int run) {
        convertToDense();
        return raiseDenseRegister(address + HEADER_BYTES, register, run);
    }

    /// Makes the sketch dense, in a copy; returns false if it already was.
    boolean convertToDense() {
        if (isDense(address)) {
            return false;
        }
        Memory.fill(denseCopyAddress, DENSE_BYTES, (byte) 0);
        Memory.copy(address, denseCopyAddress, HEADER_BYTES);
        Memory.putByte(denseCopyAddress + 4, (byte) DENSE);
        long end = address + length;
        int register = 0;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            int span = codeSpan(at, end);
            if (register + span > REGISTER_COUNT) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValueCode(at)) {
                for (int i = 0; i < span; i++) {
                    putDenseRegister(denseCopyAddress + HEADER_BYTES, register + i, codeValue(at));
                }
            }
            register += span;
        }
        if (register != REGISTER_COUNT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        address = denseCopyAddress;
        length = DENSE_BYTES;
        return true;
    }

    // The following methods read any sketch, at any address.

    /// Merges a sketch into `registers`, an array with one byte for each register: each keeps the larger of the two
    /// values.
    static void mergeInto(long address, int length, long registers) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTER_COUNT; i += 8) {
                long eight = eightDenseRegisters(address + HEADER_BYTES, i);
                for (int k = 0; k < 8; k++) {
                    raiseByteRegister(registers + i + k, (int) (eight >>> (6 * k)) & 63);
                }
            }
            return;
        }
        long end = address + length;
        int register = 0;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            int span = codeSpan(at, end);
            if (register + span > REGISTER_COUNT) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValueCode(at)) {
                for (int i = 0; i < span; i++) {
                    raiseByteRegister(registers + register + i, codeValue(at));
                }
            }
            register += span;
        }
        if (register != REGISTER_COUNT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
    }

    /// Eight registers from `register` on, which must be a multiple of eight, the first one in the lowest bits.
    private static long eightDenseRegisters(long registers, int register) {
        long at = registers + register * 6 / 8;
        return (Memory.getInt(at) & 0xffff_ffffL) | ((Memory.getShort(at + 4) & 0xffffL) << 32);
    }

    private static void raiseByteRegister(long at, int run) {
        if (run > Memory.getByte(at)) {
            Memory.putByte(at, (byte) run);
        }
    }

    /// Counts how many registers have each value; `histogram` has 64 elements.
    static void fillHistogram(long address, int length, int[] histogram) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTER_COUNT; i += 8) {
                long eight = eightDenseRegisters(address + HEADER_BYTES, i);
                for (int k = 0; k < 8; k++) {
                    histogram[(int) (eight >>> (6 * k)) & 63]++;
                }
            }
            return;
        }
        long end = address + length;
        int register = 0;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            int span = codeSpan(at, end);
            histogram[isValueCode(at) ? codeValue(at) : 0] += span;
            register += span;
            if (register > REGISTER_COUNT) {
                break;
            }
        }
        if (register != REGISTER_COUNT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
    }

    /// The codes of a sparse sketch as text: `z:`, `Z:` and `v:` for the three kinds.
    static String describeSparseCodes(long address, int length) {
        if (length > VALID_SPARSE_BYTES_MAX) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        var text = new StringBuilder();
        long end = address + length;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            if (!text.isEmpty()) {
                text.append(' ');
            }
            if (isValueCode(at)) {
                text.append("v:").append(codeValue(at)).append(',');
            } else {
                text.append(codeBytes(at) == 2 ? "Z:" : "z:");
            }
            text.append(codeSpan(at, end));
        }
        return text.toString();
    }

    // The following methods read the codes of sparse registers.

    private static boolean isValueCode(long at) {
        return Memory.getByte(at) < 0;
    }

    private static int codeBytes(long at) {
        return (Memory.getByte(at) & 0xc0) == 0x40 ? 2 : 1;
    }

    /// How many registers the code describes.
    ///
    /// @param end the address after the last code; a missing second byte counts as 0
    private static int codeSpan(long at, long end) {
        int code = Memory.getByte(at);
        if (code < 0) {
            return valueCodeSpan(at);
        }
        if (code < 0x40) {
            return code + 1;
        }
        int second = at + 1 < end ? Memory.getByte(at + 1) & 0xff : 0;
        return ((code & 63) << 8) + second + 1;
    }

    private static int valueCodeSpan(long at) {
        return (Memory.getByte(at) & 3) + 1;
    }

    private static int codeValue(long at) {
        return ((Memory.getByte(at) >> 2) & 31) + 1;
    }

    /// The size of the code for this many registers.
    ///
    /// @param run the value of these registers
    private static int codeBytesFor(int span, int run) {
        if (span == 0) {
            return 0;
        }
        return run == 0 && span > SHORT_ZERO_CODE_SPAN_MAX ? 2 : 1;
    }

    private static void putCode(long at, int span, int bytes, int run) {
        if (span > 0 && run > 0) {
            putValueCode(at, run, span);
        } else if (span > 0) {
            putZeroCode(at, span, bytes);
        }
    }

    private static void putValueCode(long at, int run, int span) {
        Memory.putByte(at, (byte) (0x80 | ((run - 1) << 2) | (span - 1)));
    }

    private static void putZeroCode(long at, int span, int bytes) {
        if (bytes == 1) {
            Memory.putByte(at, (byte) (span - 1));
        } else {
            Memory.putByte(at, (byte) (0x40 | ((span - 1) >> 8)));
            Memory.putByte(at + 1, (byte) (span - 1));
        }
    }
}
