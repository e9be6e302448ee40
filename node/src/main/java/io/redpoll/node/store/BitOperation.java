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
    public int sourcesMin() {
        return this == DIFF || this == DIFF1 || this == ANDOR ? 2 : 1;
    }

    /// Computes the operation and writes its result.
    ///
    /// @param sources the address of each source
    /// @param lengths the length of each source, 0 for a missing one
    /// @param count the number of sources
    /// @param result the address of the result; must not overlap with a source
    /// @param length the length of the result, which is that of the longest source
    void apply(long[] sources, int[] lengths, int count, long result, int length) {
        for (int from = 0; from < length; from += CHUNK_BYTES) {
            int to = Math.min(length, from + CHUNK_BYTES);
            if (this == ONE) {
                exactlyOne(sources, lengths, count, result, from, to);
                continue;
            }
            // DIFF1 and ANDOR first combine the other sources.
            int first = this == DIFF1 || this == ANDOR ? 1 : 0;
            copyFirstSource(sources[first], lengths[first], result, from, to);
            for (int i = first + 1; i < count; i++) {
                combineSource(sources[i], Math.clamp(lengths[i], from, to), result, from, to);
            }
            if (first == 1 || this == NOT) {
                combineFirstSourceLast(sources[0], Math.clamp(lengths[0], from, to), result, from, to);
            }
        }
    }

    private static void copyFirstSource(long source, int length, long result, int from, int to) {
        int end = Math.clamp(length, from, to);
        Memory.copy(source + from, result + from, end - from);
        Memory.fill(result + end, to - end, (byte) 0);
    }

    /// Combines another source with the result.
    ///
    /// @param end the offset at which the source ends, clamped to the current piece
    private void combineSource(long source, int end, long result, int from, int to) {
        switch (this) {
            case AND -> and(source, end, result, from, to);
            case XOR -> xor(source, end, result, from);
            case DIFF -> andNot(source, end, result, from);
            default -> or(source, end, result, from);
        }
    }

    /// Combines the first source with the result, for operations that need it last.
    private void combineFirstSourceLast(long source, int end, long result, int from, int to) {
        switch (this) {
            case NOT -> not(result, from, to);
            case DIFF1 -> andNot(source, end, result, from);
            default -> and(source, end, result, from, to);
        }
    }

    private static void and(long source, int end, long result, int from, int to) {
        int at = from;
        for (; at + 8 <= end; at += 8) {
            Memory.putLong(result + at, Memory.getLong(result + at) & Memory.getLong(source + at));
        }
        for (; at < end; at++) {
            Memory.putByte(result + at, (byte) (Memory.getByte(result + at) & Memory.getByte(source + at)));
        }
        Memory.fill(result + at, to - at, (byte) 0);
    }

    private static void or(long source, int end, long result, int from) {
        int at = from;
        for (; at + 8 <= end; at += 8) {
            Memory.putLong(result + at, Memory.getLong(result + at) | Memory.getLong(source + at));
        }
        for (; at < end; at++) {
            Memory.putByte(result + at, (byte) (Memory.getByte(result + at) | Memory.getByte(source + at)));
        }
    }

    private static void xor(long source, int end, long result, int from) {
        int at = from;
        for (; at + 8 <= end; at += 8) {
            Memory.putLong(result + at, Memory.getLong(result + at) ^ Memory.getLong(source + at));
        }
        for (; at < end; at++) {
            Memory.putByte(result + at, (byte) (Memory.getByte(result + at) ^ Memory.getByte(source + at)));
        }
    }

    private static void andNot(long source, int end, long result, int from) {
        int at = from;
        for (; at + 8 <= end; at += 8) {
            Memory.putLong(result + at, Memory.getLong(result + at) & ~Memory.getLong(source + at));
        }
        for (; at < end; at++) {
            Memory.putByte(result + at, (byte) (Memory.getByte(result + at) & ~Memory.getByte(source + at)));
        }
    }

    private static void not(long result, int from, int to) {
        int at = from;
        for (; at + 8 <= to; at += 8) {
            Memory.putLong(result + at, ~Memory.getLong(result + at));
        }
        for (; at < to; at++) {
            Memory.putByte(result + at, (byte) ~Memory.getByte(result + at));
        }
    }

    private static void exactlyOne(long[] sources, int[] lengths, int count, long result, int from, int to) {
        int at = from;
        for (; at + 8 <= to; at += 8) {
            long inAny = 0;
            long inSeveral = 0;
            for (int i = 0; i < count; i++) {
                long word = zeroPaddedWord(sources[i], lengths[i], at);
                inSeveral |= inAny & word;
                inAny |= word;
            }
            Memory.putLong(result + at, inAny & ~inSeveral);
        }
        for (; at < to; at++) {
            int inAny = 0;
            int inSeveral = 0;
            for (int i = 0; i < count; i++) {
                int value = at < lengths[i] ? Memory.getByte(sources[i] + at) : 0;
                inSeveral |= inAny & value;
                inAny |= value;
            }
            Memory.putByte(result + at, (byte) (inAny & ~inSeveral));
        }
    }

    /// Eight bytes of a source, with zeros after its end.
    private static long zeroPaddedWord(long source, int length, int at) {
        if (at + 8 <= length) {
            return Memory.getLong(source + at);
        }
        long word = 0;
        for (int i = at; i < length; i++) {
            word |= (Memory.getByte(source + i) & 0xffL) << ((i - at) << 3);
        }
        return word;
    }
}
