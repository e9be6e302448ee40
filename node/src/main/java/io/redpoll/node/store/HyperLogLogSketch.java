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
    static final int REGISTERS = 1 << 14;
    static final int HEADER_BYTES = 16;
    static final int CARDINALITY_AT = 8;
    static final int DENSE_BYTES = HEADER_BYTES + REGISTERS * 6 / 8;

    private static final int MAGIC = 'H' | ('Y' << 8) | ('L' << 16) | ('L' << 24);
    private static final int DENSE = 0;
    private static final int SPARSE = 1;
    private static final long OUT_OF_DATE = Long.MIN_VALUE;
    private static final int EMPTY_BYTES = HEADER_BYTES + 2;

    private static final int SPARSE_RUN_MAX = 32;
    private static final int SPARSE_VALUES_MAX = 4;
    private static final int SPARSE_ZEROS_MAX = 64;

    /// No valid sketch is longer, because each code describes at least one register.
    private static final int SPARSE_BYTES_LIMIT = HEADER_BYTES + 2 * REGISTERS;

    private static final int COPY_BYTES = SPARSE_BYTES_LIMIT + 8;

    /// The `hll-sparse-max-bytes` of a replay, and the default of Redis. If a sketch is longer already, a replay
    /// applies no limit to it.
    private static final int JOURNAL_BYTES_MAX = 3000;

    private static final long HASH_SEED = 0xadc83b19L;

    private @Nullable MemorySegment copies;
    private long copy;
    private long denseCopy;
    private long address;
    private int length;
    private boolean isCopied;
    private int sparseBytesMax;
    private int journalBytesMax;
    private boolean differsFromJournal;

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
    static long cardinality(long address) {
        return Memory.getLong(address + CARDINALITY_AT);
    }

    static void setCardinality(long address, long cardinality) {
        Memory.putLong(address + CARDINALITY_AT, cardinality);
    }

    // The following methods apply to the current sketch.

    /// Starts an empty sketch in the working copy.
    void create(int bytesMax) {
        prepare(bytesMax, EMPTY_BYTES);
        address = copy;
        length = EMPTY_BYTES;
        isCopied = true;
        Memory.putInt(address, MAGIC);
        Memory.putInt(address + 4, SPARSE);
        setCardinality(address, 0);
        putZeros(address + HEADER_BYTES, REGISTERS, 2);
    }

    /// Begins to work on a sketch: in place if it is dense, otherwise in a copy.
    ///
    /// @param bytesMax `hll-sparse-max-bytes`
    void open(long value, int valueLength, int bytesMax) {
        prepare(bytesMax, valueLength);
        length = valueLength;
        isCopied = !isDense(value);
        if (!isCopied) {
            address = value;
            return;
        }
        if (valueLength > SPARSE_BYTES_LIMIT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        address = copy;
        Memory.copy(value, address, valueLength);
    }

    private void prepare(int bytesMax, int valueLength) {
        if (copies == null) {
            copies = Arena.ofAuto().allocate(COPY_BYTES + DENSE_BYTES, 8);
            copy = copies.address();
            denseCopy = copy + COPY_BYTES;
        }
        sparseBytesMax = Math.min(bytesMax, SPARSE_BYTES_LIMIT);
        journalBytesMax = valueLength > JOURNAL_BYTES_MAX ? SPARSE_BYTES_LIMIT : JOURNAL_BYTES_MAX;
        differsFromJournal = false;
    }

    /// Replaces the configured limit with one that depends only on the sketch.
    void useLimitOfJournal() {
        sparseBytesMax = journalBytesMax;
    }

    /// Whether the changes would give other bytes after [#useLimitOfJournal()].
    boolean differsFromJournal() {
        return differsFromJournal;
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
    boolean isCopied() {
        return isCopied;
    }

    /// Marks the stored cardinality as out of date.
    void invalidate() {
        setCardinality(address, cardinality(address) | OUT_OF_DATE);
    }

    /// Adds an element; returns whether a register has changed.
    boolean add(Slice element) {
        long hash = MurmurHash.of(element.address(), element.length(), HASH_SEED);
        int run = Long.numberOfTrailingZeros((hash >>> 14) | (1L << 50)) + 1;
        return raise((int) hash & (REGISTERS - 1), run);
    }

    /// Raises a register to at least this value; returns whether it was lower.
    ///
    /// @throws InvalidHyperLogLogException if the codes end before the register
    boolean raise(int register, int run) {
        return isDense(address) ? raiseDense(address + HEADER_BYTES, register, run) : raiseSparse(register, run);
    }

    private static boolean raiseDense(long registers, int register, int run) {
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

    private boolean raiseSparse(int register, int run) {
        if (run > SPARSE_RUN_MAX) {
            return raiseInDense(register, run);
        }
        long end = address + length;
        long at = address + HEADER_BYTES;
        long before = at;
        int first = 0;
        while (at < end && register >= first + span(at, end)) {
            first += span(at, end);
            before = at;
            at += codeBytes(at);
        }
        if (at + codeBytes(at) > end) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        int old = isValues(at) ? value(at) : 0;
        if (old >= run) {
            return false;
        }
        int left = register - first;
        int right = first + span(at, end) - 1 - register;
        int leftBytes = bytesFor(left, old);
        int rightBytes = bytesFor(right, old);
        int more = leftBytes + 1 + rightBytes - codeBytes(at);
        int grownBytes = more > 0 ? length + more : 0;
        differsFromJournal |= (grownBytes > sparseBytesMax) != (grownBytes > journalBytesMax);
        if (grownBytes > sparseBytesMax) {
            return raiseInDense(register, run);
        }
        long next = at + codeBytes(at);
        if (next < end) {
            Memory.move(next, next + more, end - next);
        }
        putRegisters(at, left, leftBytes, old);
        putValues(at + leftBytes, run, 1);
        putRegisters(at + leftBytes + 1, right, rightBytes, old);
        length += more;
        join(before);
        return true;
    }

    /// Merges adjacent codes that have the same value. Like Redis, checks only five codes.
    private void join(long from) {
        long at = from;
        for (int left = 5; left > 0 && at < address + length; left--) {
            long next = at + 1;
            if (!isValues(at)) {
                at += codeBytes(at);
            } else if (next < address + length
                    && isValues(next)
                    && value(at) == value(next)
                    && valuesSpan(at) + valuesSpan(next) <= SPARSE_VALUES_MAX) {
                putValues(at, value(at), valuesSpan(at) + valuesSpan(next));
                Memory.move(next + 1, next, address + length - next - 1);
                length--;
            } else {
                at = next;
            }
        }
    }

    private boolean raiseInDense(int register, int run) {
        toDense();
        return raiseDense(address + HEADER_BYTES, register, run);
    }

    /// Makes the sketch dense, in a copy; returns false if it already was.
    boolean toDense() {
        if (isDense(address)) {
            return false;
        }
        Memory.fill(denseCopy, DENSE_BYTES, (byte) 0);
        Memory.copy(address, denseCopy, HEADER_BYTES);
        Memory.putByte(denseCopy + 4, (byte) DENSE);
        long end = address + length;
        int register = 0;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            int span = span(at, end);
            if (register + span > REGISTERS) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValues(at)) {
                for (int i = 0; i < span; i++) {
                    putDenseRegister(denseCopy + HEADER_BYTES, register + i, value(at));
                }
            }
            register += span;
        }
        if (register != REGISTERS) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        address = denseCopy;
        length = DENSE_BYTES;
        return true;
    }

    // The following methods read any sketch, at any address.

    /// Merges a sketch into `registers`, an array with one byte for each register: each keeps the larger of the two
    /// values.
    static void mergeInto(long address, int length, long registers) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTERS; i += 8) {
                long eight = eightDenseRegisters(address + HEADER_BYTES, i);
                for (int k = 0; k < 8; k++) {
                    raiseByte(registers + i + k, (int) (eight >>> (6 * k)) & 63);
                }
            }
            return;
        }
        long end = address + length;
        int register = 0;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            int span = span(at, end);
            if (register + span > REGISTERS) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValues(at)) {
                for (int i = 0; i < span; i++) {
                    raiseByte(registers + register + i, value(at));
                }
            }
            register += span;
        }
        if (register != REGISTERS) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
    }

    /// Eight registers from `register` on, which must be a multiple of eight, the first one in the lowest bits.
    private static long eightDenseRegisters(long registers, int register) {
        long at = registers + register * 6 / 8;
        return (Memory.getInt(at) & 0xffff_ffffL) | ((Memory.getShort(at + 4) & 0xffffL) << 32);
    }

    private static void raiseByte(long at, int run) {
        if (run > Memory.getByte(at)) {
            Memory.putByte(at, (byte) run);
        }
    }

    /// Counts how many registers have each value; `histogram` has 64 elements.
    static void count(long address, int length, int[] histogram) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTERS; i += 8) {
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
            int span = span(at, end);
            histogram[isValues(at) ? value(at) : 0] += span;
            register += span;
            if (register > REGISTERS) {
                break;
            }
        }
        if (register != REGISTERS) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
    }

    /// The codes of a sparse sketch as text: `z:`, `Z:` and `v:` for the three kinds.
    static String decode(long address, int length) {
        if (length > SPARSE_BYTES_LIMIT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        var text = new StringBuilder();
        long end = address + length;
        for (long at = address + HEADER_BYTES; at < end; at += codeBytes(at)) {
            if (!text.isEmpty()) {
                text.append(' ');
            }
            if (isValues(at)) {
                text.append("v:").append(value(at)).append(',');
            } else {
                text.append(codeBytes(at) == 2 ? "Z:" : "z:");
            }
            text.append(span(at, end));
        }
        return text.toString();
    }

    // The following methods read the codes of sparse registers.

    private static boolean isValues(long at) {
        return Memory.getByte(at) < 0;
    }

    private static int codeBytes(long at) {
        return (Memory.getByte(at) & 0xc0) == 0x40 ? 2 : 1;
    }

    /// How many registers the code describes.
    ///
    /// @param end the address after the last code; a missing second byte counts as 0
    private static int span(long at, long end) {
        int code = Memory.getByte(at);
        if (code < 0) {
            return valuesSpan(at);
        }
        if (code < 0x40) {
            return code + 1;
        }
        int second = at + 1 < end ? Memory.getByte(at + 1) & 0xff : 0;
        return ((code & 63) << 8) + second + 1;
    }

    private static int valuesSpan(long at) {
        return (Memory.getByte(at) & 3) + 1;
    }

    private static int value(long at) {
        return ((Memory.getByte(at) >> 2) & 31) + 1;
    }

    /// The size of the code for this many registers.
    ///
    /// @param run the value of these registers
    private static int bytesFor(int span, int run) {
        if (span == 0) {
            return 0;
        }
        return run == 0 && span > SPARSE_ZEROS_MAX ? 2 : 1;
    }

    private static void putRegisters(long at, int span, int bytes, int run) {
        if (span > 0 && run > 0) {
            putValues(at, run, span);
        } else if (span > 0) {
            putZeros(at, span, bytes);
        }
    }

    private static void putValues(long at, int run, int span) {
        Memory.putByte(at, (byte) (0x80 | ((run - 1) << 2) | (span - 1)));
    }

    private static void putZeros(long at, int span, int bytes) {
        if (bytes == 1) {
            Memory.putByte(at, (byte) (span - 1));
        } else {
            Memory.putByte(at, (byte) (0x40 | ((span - 1) >> 8)));
            Memory.putByte(at + 1, (byte) (span - 1));
        }
    }
}
