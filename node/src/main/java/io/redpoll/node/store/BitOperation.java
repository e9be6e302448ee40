package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;

/// The bit operations of BITOP. The bits after the end of a source are 0.
public enum BitOperation {
    AND,
    OR,
    XOR,
    /// For one source: inverts every bit.
    NOT,
    /// Bits that are set in the first source and in no other.
    DIFF,
    /// Bits that are set in another source but not in the first.
    DIFF1,
    /// Bits that are set in the first source and in at least one other.
    ANDOR,
    /// Bits that are set in exactly one source.
    ONE;

    /// The result is computed in pieces of this size, which stay in the first-level cache for all sources.
    private static final int CHUNK_BYTES = 8 << 10;

    /// The least number of sources.
    public int sourceKeyCountMin() {
        return this == DIFF || this == DIFF1 || this == ANDOR ? 2 : 1;
    }

    /// Computes the operation and writes its result.
    ///
    /// @param sourceAddresses the address of each source
    /// @param sourceLengths the length of each source, 0 for a missing one
    /// @param sourceCount the number of sources
    /// @param resultAddress the address of the result; must not overlap with a source
    /// @param resultLength the length of the result, which is that of the longest source
    void apply(long[] sourceAddresses, int[] sourceLengths, int sourceCount, long resultAddress, int resultLength) {
        for (int chunkStart = 0; chunkStart < resultLength; chunkStart += CHUNK_BYTES) {
            int chunkEnd = Math.min(resultLength, chunkStart + CHUNK_BYTES);
            if (this == ONE) {
                keepBitsSetInOneSource(
                        sourceAddresses, sourceLengths, sourceCount, resultAddress, chunkStart, chunkEnd);
                continue;
            }
            // DIFF1 and ANDOR first combine the other sources.
            int firstSourceIndex = this == DIFF1 || this == ANDOR ? 1 : 0;
            copyFirstSource(
                    sourceAddresses[firstSourceIndex],
                    sourceLengths[firstSourceIndex],
                    resultAddress,
                    chunkStart,
                    chunkEnd);
            for (int i = firstSourceIndex + 1; i < sourceCount; i++) {
                combineSource(
                        sourceAddresses[i],
                        Math.clamp(sourceLengths[i], chunkStart, chunkEnd),
                        resultAddress,
                        chunkStart,
                        chunkEnd);
            }
            if (firstSourceIndex == 1 || this == NOT) {
                combineFirstSourceLast(
                        sourceAddresses[0],
                        Math.clamp(sourceLengths[0], chunkStart, chunkEnd),
                        resultAddress,
                        chunkStart,
                        chunkEnd);
            }
        }
    }

    private static void copyFirstSource(
            long sourceAddress, int sourceLength, long resultAddress, int chunkStart, int chunkEnd) {
        int sourceEnd = Math.clamp(sourceLength, chunkStart, chunkEnd);
        Memory.copy(sourceAddress + chunkStart, resultAddress + chunkStart, sourceEnd - chunkStart);
        Memory.fill(resultAddress + sourceEnd, chunkEnd - sourceEnd, (byte) 0);
    }

    /// Combines another source with the result.
    ///
    /// @param sourceEnd the offset at which the source ends, clamped to the current piece
    private void combineSource(long sourceAddress, int sourceEnd, long resultAddress, int chunkStart, int chunkEnd) {
        switch (this) {
            case AND -> and(sourceAddress, sourceEnd, resultAddress, chunkStart, chunkEnd);
            case XOR -> xor(sourceAddress, sourceEnd, resultAddress, chunkStart);
            case DIFF -> andNot(sourceAddress, sourceEnd, resultAddress, chunkStart);
            default -> or(sourceAddress, sourceEnd, resultAddress, chunkStart);
        }
    }

    /// Combines the first source with the result, for operations that need it last.
    private void combineFirstSourceLast(
            long sourceAddress, int sourceEnd, long resultAddress, int chunkStart, int chunkEnd) {
        switch (this) {
            case NOT -> not(resultAddress, chunkStart, chunkEnd);
            case DIFF1 -> andNot(sourceAddress, sourceEnd, resultAddress, chunkStart);
            default -> and(sourceAddress, sourceEnd, resultAddress, chunkStart, chunkEnd);
        }
    }

    private static void and(long sourceAddress, int sourceEnd, long resultAddress, int chunkStart, int chunkEnd) {
        int offset = chunkStart;
        for (; offset + 8 <= sourceEnd; offset += 8) {
            Memory.putLong(
                    resultAddress + offset,
                    Memory.getLong(resultAddress + offset) & Memory.getLong(sourceAddress + offset));
        }
        for (; offset < sourceEnd; offset++) {
            Memory.putByte(resultAddress + offset, (byte)
                    (Memory.getByte(resultAddress + offset) & Memory.getByte(sourceAddress + offset)));
        }
        Memory.fill(resultAddress + offset, chunkEnd - offset, (byte) 0);
    }

    private static void or(long sourceAddress, int sourceEnd, long resultAddress, int chunkStart) {
        int offset = chunkStart;
        for (; offset + 8 <= sourceEnd; offset += 8) {
            Memory.putLong(
                    resultAddress + offset,
                    Memory.getLong(resultAddress + offset) | Memory.getLong(sourceAddress + offset));
        }
        for (; offset < sourceEnd; offset++) {
            Memory.putByte(resultAddress + offset, (byte)
                    (Memory.getByte(resultAddress + offset) | Memory.getByte(sourceAddress + offset)));
        }
    }

    private static void xor(long sourceAddress, int sourceEnd, long resultAddress, int chunkStart) {
        int offset = chunkStart;
        for (; offset + 8 <= sourceEnd; offset += 8) {
            Memory.putLong(
                    resultAddress + offset,
                    Memory.getLong(resultAddress + offset) ^ Memory.getLong(sourceAddress + offset));
        }
        for (; offset < sourceEnd; offset++) {
            Memory.putByte(resultAddress + offset, (byte)
                    (Memory.getByte(resultAddress + offset) ^ Memory.getByte(sourceAddress + offset)));
        }
    }

    private static void andNot(long sourceAddress, int sourceEnd, long resultAddress, int chunkStart) {
        int offset = chunkStart;
        for (; offset + 8 <= sourceEnd; offset += 8) {
            Memory.putLong(
                    resultAddress + offset,
                    Memory.getLong(resultAddress + offset) & ~Memory.getLong(sourceAddress + offset));
        }
        for (; offset < sourceEnd; offset++) {
            Memory.putByte(resultAddress + offset, (byte)
                    (Memory.getByte(resultAddress + offset) & ~Memory.getByte(sourceAddress + offset)));
        }
    }

    private static void not(long resultAddress, int chunkStart, int chunkEnd) {
        int offset = chunkStart;
        for (; offset + 8 <= chunkEnd; offset += 8) {
            Memory.putLong(resultAddress + offset, ~Memory.getLong(resultAddress + offset));
        }
        for (; offset < chunkEnd; offset++) {
            Memory.putByte(resultAddress + offset, (byte) ~Memory.getByte(resultAddress + offset));
        }
    }

    private static void keepBitsSetInOneSource(
            long[] sourceAddresses,
            int[] sourceLengths,
            int sourceCount,
            long resultAddress,
            int chunkStart,
            int chunkEnd) {
        int offset = chunkStart;
        for (; offset + 8 <= chunkEnd; offset += 8) {
            long bitsInAny = 0;
            long bitsInSeveral = 0;
            for (int i = 0; i < sourceCount; i++) {
                long word = zeroPaddedWord(sourceAddresses[i], sourceLengths[i], offset);
                bitsInSeveral |= bitsInAny & word;
                bitsInAny |= word;
            }
            Memory.putLong(resultAddress + offset, bitsInAny & ~bitsInSeveral);
        }
        for (; offset < chunkEnd; offset++) {
            int bitsInAny = 0;
            int bitsInSeveral = 0;
            for (int i = 0; i < sourceCount; i++) {
                int sourceByte = offset < sourceLengths[i] ? Memory.getByte(sourceAddresses[i] + offset) : 0;
                bitsInSeveral |= bitsInAny & sourceByte;
                bitsInAny |= sourceByte;
            }
            Memory.putByte(resultAddress + offset, (byte) (bitsInAny & ~bitsInSeveral));
        }
    }

    /// Eight bytes of a source, with zeros after its end.
    private static long zeroPaddedWord(long sourceAddress, int sourceLength, int offset) {
        if (offset + 8 <= sourceLength) {
            return Memory.getLong(sourceAddress + offset);
        }
        long word = 0;
        for (int i = offset; i < sourceLength; i++) {
            word |= (Memory.getByte(sourceAddress + i) & 0xffL) << ((i - offset) << 3);
        }
        return word;
    }
}
