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
    private static final int DENSE_ENCODING = 0;
    private static final int SPARSE_ENCODING = 1;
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
    private long sketchAddress;
    private int sketchBytes;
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
        return encoding == SPARSE_ENCODING || (encoding == DENSE_ENCODING && length == DENSE_BYTES);
    }

    static boolean isDense(long address) {
        return Memory.getByte(address + 4) == DENSE_ENCODING;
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
    void createEmpty(int sparseLimitBytes) {
        prepareScratchAndLimits(sparseLimitBytes, EMPTY_BYTES);
        sketchAddress = sparseCopyAddress;
        sketchBytes = EMPTY_BYTES;
        needsWriteBack = true;
        Memory.putInt(sketchAddress, MAGIC);
        Memory.putInt(sketchAddress + 4, SPARSE_ENCODING);
        setCachedCardinality(sketchAddress, 0);
        putZeroCode(sketchAddress + HEADER_BYTES, REGISTER_COUNT, 2);
    }

    /// Begins to work on a sketch: in place if it is dense, otherwise in a copy.
    ///
    /// @param sparseLimitBytes `hll-sparse-max-bytes`
    void open(long valueAddress, int valueLength, int sparseLimitBytes) {
        prepareScratchAndLimits(sparseLimitBytes, valueLength);
        sketchBytes = valueLength;
        needsWriteBack = !isDense(valueAddress);
        if (!needsWriteBack) {
            sketchAddress = valueAddress;
            return;
        }
        if (valueLength > VALID_SPARSE_BYTES_MAX) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        sketchAddress = sparseCopyAddress;
        Memory.copy(valueAddress, sketchAddress, valueLength);
    }

    private void prepareScratchAndLimits(int sparseLimitBytes, int valueLength) {
        if (scratchMemory == null) {
            scratchMemory = Arena.ofAuto().allocate(SPARSE_COPY_BYTES + DENSE_BYTES, 8);
            sparseCopyAddress = scratchMemory.address();
            denseCopyAddress = sparseCopyAddress + SPARSE_COPY_BYTES;
        }
        sparseBytesMax = Math.min(sparseLimitBytes, VALID_SPARSE_BYTES_MAX);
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
        return sketchAddress;
    }

    int sparseBytesMax() {
        return sparseBytesMax;
    }

    int length() {
        return sketchBytes;
    }

    /// Whether the sketch was changed in a copy, which must now be written back.
    boolean needsWriteBack() {
        return needsWriteBack;
    }

    /// Marks the stored cardinality as out of date.
    void invalidateCardinality() {
        setCachedCardinality(sketchAddress, cachedCardinality(sketchAddress) | STALE_CARDINALITY_BIT);
    }

    /// Adds an element; returns whether a register has changed.
    boolean add(Slice element) {
        long hash = MurmurHash.of(element.address(), element.length(), HASH_SEED);
        int registerValue = Long.numberOfTrailingZeros((hash >>> 14) | (1L << 50)) + 1;
        return raiseRegister((int) hash & (REGISTER_COUNT - 1), registerValue);
    }

    /// Raises a register to at least this value; returns whether it was lower.
    ///
    /// @throws InvalidHyperLogLogException if the codes end before the register
    boolean raiseRegister(int register, int registerValue) {
        return isDense(sketchAddress)
                ? raiseDenseRegister(sketchAddress + HEADER_BYTES, register, registerValue)
                : raiseSparseRegister(register, registerValue);
    }

    private static boolean raiseDenseRegister(long registersAddress, int register, int registerValue) {
        if (registerValue <= denseRegister(registersAddress, register)) {
            return false;
        }
        putDenseRegister(registersAddress, register, registerValue);
        return true;
    }

    static int denseRegister(long registersAddress, int register) {
        long byteAddress = registersAddress + ((register * 6) >> 3);
        int shift = (register * 6) & 7;
        int value = (Memory.getByte(byteAddress) & 0xff) >> shift;
        if (shift > 2) {
            value |= Memory.getByte(byteAddress + 1) << (8 - shift);
        }
        return value & 63;
    }

    static void putDenseRegister(long registersAddress, int register, int registerValue) {
        long byteAddress = registersAddress + ((register * 6) >> 3);
        int shift = (register * 6) & 7;
        Memory.putByte(byteAddress, (byte) ((Memory.getByte(byteAddress) & ~(63 << shift)) | (registerValue << shift)));
        if (shift > 2) {
            int bitsInFirstByte = 8 - shift;
            Memory.putByte(byteAddress + 1, (byte) ((Memory.getByte(byteAddress + 1) & ~(63 >> bitsInFirstByte))
                    | (registerValue >> bitsInFirstByte)));
        }
    }

    private boolean raiseSparseRegister(int register, int registerValue) {
        if (registerValue > SPARSE_REGISTER_VALUE_MAX) {
            return convertToDenseAndRaise(register, registerValue);
        }
        long endAddress = sketchAddress + sketchBytes;
        long codeAddress = sketchAddress + HEADER_BYTES;
        long previousCodeAddress = codeAddress;
        int firstRegisterOfCode = 0;
        while (codeAddress < endAddress && register >= firstRegisterOfCode + codeSpan(codeAddress, endAddress)) {
            firstRegisterOfCode += codeSpan(codeAddress, endAddress);
            previousCodeAddress = codeAddress;
            codeAddress += codeBytes(codeAddress);
        }
        if (codeAddress + codeBytes(codeAddress) > endAddress) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        int oldValue = isValueCode(codeAddress) ? codeValue(codeAddress) : 0;
        if (oldValue >= registerValue) {
            return false;
        }
        int registersBefore = register - firstRegisterOfCode;
        int registersAfter = firstRegisterOfCode + codeSpan(codeAddress, endAddress) - 1 - register;
        int leftBytes = codeBytesFor(registersBefore, oldValue);
        int rightBytes = codeBytesFor(registersAfter, oldValue);
        int growthBytes = leftBytes + 1 + rightBytes - codeBytes(codeAddress);
        int grownBytes = growthBytes > 0 ? sketchBytes + growthBytes : 0;
        differsOnReplay |= (grownBytes > sparseBytesMax) != (grownBytes > replaySparseBytesMax);
        if (grownBytes > sparseBytesMax) {
            return convertToDenseAndRaise(register, registerValue);
        }
        long nextCodeAddress = codeAddress + codeBytes(codeAddress);
        if (nextCodeAddress < endAddress) {
            Memory.move(nextCodeAddress, nextCodeAddress + growthBytes, endAddress - nextCodeAddress);
        }
        putCode(codeAddress, registersBefore, leftBytes, oldValue);
        putValueCode(codeAddress + leftBytes, registerValue, 1);
        putCode(codeAddress + leftBytes + 1, registersAfter, rightBytes, oldValue);
        sketchBytes += growthBytes;
        mergeAdjacentCodes(previousCodeAddress);
        return true;
    }

    /// Merges adjacent codes that have the same value. Like Redis, checks only five codes.
    private void mergeAdjacentCodes(long startAddress) {
        long codeAddress = startAddress;
        for (int left = 5; left > 0 && codeAddress < sketchAddress + sketchBytes; left--) {
            long nextCodeAddress = codeAddress + 1;
            if (!isValueCode(codeAddress)) {
                codeAddress += codeBytes(codeAddress);
            } else if (nextCodeAddress < sketchAddress + sketchBytes
                    && isValueCode(nextCodeAddress)
                    && codeValue(codeAddress) == codeValue(nextCodeAddress)
                    && valueCodeSpan(codeAddress) + valueCodeSpan(nextCodeAddress) <= VALUE_CODE_SPAN_MAX) {
                putValueCode(
                        codeAddress,
                        codeValue(codeAddress),
                        valueCodeSpan(codeAddress) + valueCodeSpan(nextCodeAddress));
                Memory.move(nextCodeAddress + 1, nextCodeAddress, sketchAddress + sketchBytes - nextCodeAddress - 1);
                sketchBytes--;
            } else {
                codeAddress = nextCodeAddress;
            }
        }
    }

    private boolean convertToDenseAndRaise(int register, int registerValue) {
        convertToDense();
        return raiseDenseRegister(sketchAddress + HEADER_BYTES, register, registerValue);
    }

    /// Makes the sketch dense, in a copy; returns false if it already was.
    boolean convertToDense() {
        if (isDense(sketchAddress)) {
            return false;
        }
        Memory.fill(denseCopyAddress, DENSE_BYTES, (byte) 0);
        Memory.copy(sketchAddress, denseCopyAddress, HEADER_BYTES);
        Memory.putByte(denseCopyAddress + 4, (byte) DENSE_ENCODING);
        long endAddress = sketchAddress + sketchBytes;
        int register = 0;
        for (long codeAddress = sketchAddress + HEADER_BYTES;
                codeAddress < endAddress;
                codeAddress += codeBytes(codeAddress)) {
            int span = codeSpan(codeAddress, endAddress);
            if (register + span > REGISTER_COUNT) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValueCode(codeAddress)) {
                for (int i = 0; i < span; i++) {
                    putDenseRegister(denseCopyAddress + HEADER_BYTES, register + i, codeValue(codeAddress));
                }
            }
            register += span;
        }
        if (register != REGISTER_COUNT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
        sketchAddress = denseCopyAddress;
        sketchBytes = DENSE_BYTES;
        return true;
    }

    // The following methods read any sketch, at any address.

    /// Merges a sketch into `registersAddress`, an array with one byte for each register: each keeps the larger of
    /// the two values.
    static void mergeInto(long address, int length, long registersAddress) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTER_COUNT; i += 8) {
                long packedRegisters = eightDenseRegisters(address + HEADER_BYTES, i);
                for (int k = 0; k < 8; k++) {
                    raiseByteRegister(registersAddress + i + k, (int) (packedRegisters >>> (6 * k)) & 63);
                }
            }
            return;
        }
        long endAddress = address + length;
        int register = 0;
        for (long codeAddress = address + HEADER_BYTES;
                codeAddress < endAddress;
                codeAddress += codeBytes(codeAddress)) {
            int span = codeSpan(codeAddress, endAddress);
            if (register + span > REGISTER_COUNT) {
                throw InvalidHyperLogLogException.CORRUPTED;
            }
            if (isValueCode(codeAddress)) {
                for (int i = 0; i < span; i++) {
                    raiseByteRegister(registersAddress + register + i, codeValue(codeAddress));
                }
            }
            register += span;
        }
        if (register != REGISTER_COUNT) {
            throw InvalidHyperLogLogException.CORRUPTED;
        }
    }

    /// Eight registers from `register` on, which must be a multiple of eight, the first one in the lowest bits.
    private static long eightDenseRegisters(long registersAddress, int register) {
        long byteAddress = registersAddress + register * 6 / 8;
        return (Memory.getInt(byteAddress) & 0xffff_ffffL) | ((Memory.getShort(byteAddress + 4) & 0xffffL) << 32);
    }

    private static void raiseByteRegister(long registerAddress, int registerValue) {
        if (registerValue > Memory.getByte(registerAddress)) {
            Memory.putByte(registerAddress, (byte) registerValue);
        }
    }

    /// Counts how many registers have each value; `histogram` has 64 elements.
    static void fillHistogram(long address, int length, int[] histogram) {
        if (isDense(address)) {
            for (int i = 0; i < REGISTER_COUNT; i += 8) {
                long packedRegisters = eightDenseRegisters(address + HEADER_BYTES, i);
                for (int k = 0; k < 8; k++) {
                    histogram[(int) (packedRegisters >>> (6 * k)) & 63]++;
                }
            }
            return;
        }
        long endAddress = address + length;
        int register = 0;
        for (long codeAddress = address + HEADER_BYTES;
                codeAddress < endAddress;
                codeAddress += codeBytes(codeAddress)) {
            int span = codeSpan(codeAddress, endAddress);
            histogram[isValueCode(codeAddress) ? codeValue(codeAddress) : 0] += span;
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
        long endAddress = address + length;
        for (long codeAddress = address + HEADER_BYTES;
                codeAddress < endAddress;
                codeAddress += codeBytes(codeAddress)) {
            if (!text.isEmpty()) {
                text.append(' ');
            }
            if (isValueCode(codeAddress)) {
                text.append("v:").append(codeValue(codeAddress)).append(',');
            } else {
                text.append(codeBytes(codeAddress) == 2 ? "Z:" : "z:");
            }
            text.append(codeSpan(codeAddress, endAddress));
        }
        return text.toString();
    }

    // The following methods read the codes of sparse registers.

    private static boolean isValueCode(long codeAddress) {
        return Memory.getByte(codeAddress) < 0;
    }

    private static int codeBytes(long codeAddress) {
        return (Memory.getByte(codeAddress) & 0xc0) == 0x40 ? 2 : 1;
    }

    /// How many registers the code describes.
    ///
    /// @param endAddress the address after the last code; a missing second byte counts as 0
    private static int codeSpan(long codeAddress, long endAddress) {
        int code = Memory.getByte(codeAddress);
        if (code < 0) {
            return valueCodeSpan(codeAddress);
        }
        if (code < 0x40) {
            return code + 1;
        }
        int secondByte = codeAddress + 1 < endAddress ? Memory.getByte(codeAddress + 1) & 0xff : 0;
        return ((code & 63) << 8) + secondByte + 1;
    }

    private static int valueCodeSpan(long codeAddress) {
        return (Memory.getByte(codeAddress) & 3) + 1;
    }

    private static int codeValue(long codeAddress) {
        return ((Memory.getByte(codeAddress) >> 2) & 31) + 1;
    }

    /// The size of the code for this many registers.
    ///
    /// @param registerValue the value of these registers
    private static int codeBytesFor(int span, int registerValue) {
        if (span == 0) {
            return 0;
        }
        return registerValue == 0 && span > SHORT_ZERO_CODE_SPAN_MAX ? 2 : 1;
    }

    private static void putCode(long codeAddress, int span, int bytes, int registerValue) {
        if (span > 0 && registerValue > 0) {
            putValueCode(codeAddress, registerValue, span);
        } else if (span > 0) {
            putZeroCode(codeAddress, span, bytes);
        }
    }

    private static void putValueCode(long codeAddress, int registerValue, int span) {
        Memory.putByte(codeAddress, (byte) (0x80 | ((registerValue - 1) << 2) | (span - 1)));
    }

    private static void putZeroCode(long codeAddress, int span, int bytes) {
        if (bytes == 1) {
            Memory.putByte(codeAddress, (byte) (span - 1));
        } else {
            Memory.putByte(codeAddress, (byte) (0x40 | ((span - 1) >> 8)));
            Memory.putByte(codeAddress + 1, (byte) (span - 1));
        }
    }
}
