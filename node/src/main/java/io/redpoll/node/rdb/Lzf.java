package io.redpoll.node.rdb;

import io.redpoll.platform.bytes.Memory;
import java.util.Arrays;

/// The compression of strings in RDB files: runs of plain bytes, and references to earlier bytes.
///
/// ```
/// 000nnnnn                          n + 1 literal bytes follow
/// nnnooooo (nnnnnnnn) oooooooo      repeat n + 2 bytes from o + 1 bytes back; if nnn is 7, the next byte is added to n
/// ```
///
/// Used by one thread at a time.
public final class Lzf {
    private static final int HASH_TABLE_BITS = 13;
    private static final int LITERALS_MAX = 32;
    private static final int DISTANCE_MAX = 1 << 13;
    private static final int MATCH_LENGTH_MIN = 3;
    private static final int MATCH_LENGTH_MAX = 264;
    private static final int LONG_MATCH_THRESHOLD = 7;
    private static final int HASH_FACTOR = 0x9e3779b1;

    /// The position of the last occurrence of three bytes, plus [#positionBase]. Lower values belong to earlier
    /// inputs.
    private final int[] lastPositions = new int[1 << HASH_TABLE_BITS];

    private int positionBase = 1;

    /// Compresses bytes.
    ///
    /// @param capacityBytes number of bytes available at `to`
    /// @return the compressed size; 0 if there was no room
    public int compress(long from, int length, long to, int capacityBytes) {
        if (positionBase > Integer.MAX_VALUE - length) {
            Arrays.fill(lastPositions, 0);
            positionBase = 1;
        }
        long out = to;
        long end = to + capacityBytes;
        int literals = 0;
        int at = 0;
        while (at < length) {
            int match = at + MATCH_LENGTH_MIN <= length ? findMatch(from, at) : -1;
            if (match < 0) {
                literals++;
                at++;
                if (literals == LITERALS_MAX || at == length) {
                    out = putLiterals(from + at - literals, literals, out, end);
                    literals = 0;
                }
            } else {
                out = literals == 0 ? out : putLiterals(from + at - literals, literals, out, end);
                literals = 0;
                int run = matchLength(from, match, at, length);
                out = out < 0 ? out : putBackReference(at - match - 1, run - 2, out, end);
                at += run;
            }
            if (out < 0) {
                break;
            }
        }
        positionBase += length;
        return out < 0 ? 0 : (int) (out - to);
    }

    /// An earlier position at which the three bytes at `at` also occur; -1 if none is known. Also records `at`.
    private int findMatch(long from, int at) {
        int three = readThreeBytes(from + at);
        int cell = (three * HASH_FACTOR) >>> (32 - HASH_TABLE_BITS);
        int place = lastPositions[cell] - positionBase;
        lastPositions[cell] = at + positionBase;
        return place >= 0 && at - place <= DISTANCE_MAX && readThreeBytes(from + place) == three ? place : -1;
    }

    private static int readThreeBytes(long address) {
        return (Memory.getShort(address) & 0xffff) | (Memory.getByte(address + 2) << 16);
    }

    private static int matchLength(long from, int match, int at, int length) {
        int lengthMax = Math.min(MATCH_LENGTH_MAX, length - at);
        int run = MATCH_LENGTH_MIN;
        while (run < lengthMax && Memory.getByte(from + match + run) == Memory.getByte(from + at + run)) {
            run++;
        }
        return run;
    }

    private static long putLiterals(long from, int count, long out, long end) {
        if (out + 1 + count > end) {
            return -1;
        }
        Memory.putByte(out, (byte) (count - 1));
        Memory.copy(from, out + 1, count);
        return out + 1 + count;
    }

    private static long putBackReference(int distance, int length, long out, long end) {
        if (out + 3 > end) {
            return -1;
        }
        long next = out;
        if (length < LONG_MATCH_THRESHOLD) {
            Memory.putByte(next++, (byte) ((length << 5) | (distance >>> 8)));
        } else {
            Memory.putByte(next++, (byte) ((LONG_MATCH_THRESHOLD << 5) | (distance >>> 8)));
            Memory.putByte(next++, (byte) (length - LONG_MATCH_THRESHOLD));
        }
        Memory.putByte(next++, (byte) distance);
        return next;
    }

    /// The size after decompression, as far as the input is valid.
    static long decompressedLength(long from, long compressedBytes) {
        long at = from;
        long end = from + compressedBytes;
        long length = 0;
        while (at < end) {
            int control = Memory.getByte(at++) & 0xff;
            if (control < LITERALS_MAX) {
                length += control + 1;
                at += control + 1;
                continue;
            }
            int run = control >>> 5;
            if (run == LONG_MATCH_THRESHOLD && at < end) {
                run += Memory.getByte(at++) & 0xff;
            }
            length += run + 2;
            at++;
        }
        return length;
    }

    /// Decompresses bytes from an untrusted source; checks every length and reference.
    ///
    /// @param length the expected size, for which there is room at `to`
    /// @return whether the result has this size
    static boolean decompress(long from, long compressedBytes, long to, long length) {
        long at = from;
        long end = from + compressedBytes;
        long out = to;
        long outEnd = to + length;
        while (at < end) {
            int control = Memory.getByte(at++) & 0xff;
            if (control < LITERALS_MAX) {
                int count = control + 1;
                if (count > end - at || count > outEnd - out) {
                    return false;
                }
                Memory.copy(at, out, count);
                at += count;
                out += count;
                continue;
            }
            int run = (control >>> 5) + 2;
            if (run == LONG_MATCH_THRESHOLD + 2) {
                if (at == end) {
                    return false;
                }
                run += Memory.getByte(at++) & 0xff;
            }
            if (at == end) {
                return false;
            }
            long source = out - ((control & 31) << 8) - (Memory.getByte(at++) & 0xff) - 1;
            if (source < to || run > outEnd - out) {
                return false;
            }
            for (int i = 0; i < run; i++) {
                Memory.putByte(out++, Memory.getByte(source++));
            }
        }
        return out == outEnd;
    }
}
