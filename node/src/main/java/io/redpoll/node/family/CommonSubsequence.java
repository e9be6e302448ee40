package io.redpoll.node.family;

import io.redpoll.node.memory.SwappablePages;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;

/// The longest common subsequence of two strings: what remains of both if as few bytes as possible are removed.
///
/// Let L(i, j) be its length for the first i bytes of the first string and the first j bytes of the second. The
/// textbook algorithm fills a table with all values of L. But neighbours in a row differ by 0 or 1, so a row
/// can be stored as one bit for each byte of the second string. A row follows from the row above by an
/// addition, 64 bits at a time (Crochemore et al. 2001, in the form of Hyyrö 2004):
///
/// ```
///   V ← all ones                                       a 0 at j says: L(i, j) = L(i, j − 1) + 1
///   for each byte of one:  U ← V & M[byte];  V ← (V + U) | (V & ~M[byte])      M: where the byte is in the other
/// ```
///
/// Backtracking from the lower right corner needs only these bits. If the bytes differ, L(i, j) is the larger of its
/// upper and its left neighbour. If V has a 0 at j, the left neighbour is smaller, so the path goes up; otherwise it
/// goes left. Redis takes the same path (t_string.c, lcsCommand), so both find the same subsequence if several are
/// equally long. A table entry needs one bit here, and 32 bits in Redis.
///
/// Used with a short-lived arena by one thread.
final class CommonSubsequence {
    private final long firstAddress;
    private final int firstLength;
    private final long secondAddress;
    private final int secondLength;
    private final Arena arena;
    private final int wordsPerRow;

    /// Bytes from one row to the next. The last word of a row may overlap the next row, which is written later and
    /// ignores the bits there.
    private final int rowStrideBytes;

    /// For each byte value, the address of its bits in M; 0 if one of the strings does not contain it.
    private final long[] maskAddresses = new long[256];

    private final long emptyMaskAddress;
    private long rowsAddress;

    /// @param arena the arena from which all memory is allocated; the strings must stay valid until it is closed
    CommonSubsequence(Slice one, Slice other, Arena arena) {
        this.firstAddress = one.address();
        this.firstLength = one.length();
        this.secondAddress = other.address();
        this.secondLength = other.length();
        this.arena = arena;
        this.wordsPerRow = (secondLength + 63) >>> 6;
        this.rowStrideBytes = (secondLength + 7) >>> 3;
        this.emptyMaskAddress = allocate(wordsPerRow * 8L);
        for (int i = 0; i < firstLength; i++) {
            int value = Memory.getByte(this.firstAddress + i) & 0xff;
            if (maskAddresses[value] == 0) {
                maskAddresses[value] = allocate(wordsPerRow * 8L);
            }
        }
        for (int j = 0; j < secondLength; j++) {
            long mask = maskAddresses[Memory.getByte(this.secondAddress + j) & 0xff];
            if (mask != 0) {
                long at = mask + ((j >>> 6) << 3);
                Memory.putLong(at, Memory.getLong(at) | (1L << j));
            }
        }
    }

    /// An upper estimate of the memory for two strings: a row of bits for each byte of the first, and the masks.
    static long estimateMemoryBytes(Slice one, Slice other) {
        return (one.length() + 260L) * (other.length() / Byte.SIZE + 2 * Long.BYTES);
    }

    private long allocate(long bytes) {
        return SwappablePages.allocate(Math.max(8, bytes), arena);
    }

    /// Returns only the length, and needs memory for a single row.
    int computeLength() {
        long row = allocate(wordsPerRow * 8L);
        fillRowWithOnes(row);
        for (int i = 0; i < firstLength; i++) {
            computeNextRow(row, row, i);
        }
        return countZeroBits(row);
    }

    /// Returns the length, and keeps all rows for [#backtrack(Matches)].
    int computeLengthKeepingRows() {
        rowsAddress = allocate((firstLength + 1L) * rowStrideBytes + 8);
        fillRowWithOnes(rowsAddress);
        for (int i = 0; i < firstLength; i++) {
            computeNextRow(rowAddress(i), rowAddress(i + 1), i);
        }
        return countZeroBits(rowAddress(firstLength));
    }

    private long rowAddress(int number) {
        return rowsAddress + (long) number * rowStrideBytes;
    }

    private void fillRowWithOnes(long row) {
        Memory.fill(row, wordsPerRow * 8L, (byte) -1);
    }

    private void computeNextRow(long above, long row, int index) {
        int value = Memory.getByte(firstAddress + index) & 0xff;
        long mask = maskAddresses[value] == 0 ? emptyMaskAddress : maskAddresses[value];
        long carry = 0;
        for (int at = 0; at < wordsPerRow << 3; at += 8) {
            long before = Memory.getLong(above + at);
            long matches = Memory.getLong(mask + at);
            long added = before & matches;
            long sum = before + added;
            long carried = sum + carry;
            carry = Long.compareUnsigned(sum, before) < 0 || Long.compareUnsigned(carried, sum) < 0 ? 1 : 0;
            Memory.putLong(row + at, carried | (before & ~matches));
        }
    }

    private int countZeroBits(long row) {
        int zeros = 0;
        for (int word = 0; word < wordsPerRow; word++) {
            int bits = Math.min(64, secondLength - (word << 6));
            long valid = -1L >>> (64 - bits);
            zeros += Long.bitCount(~Memory.getLong(row + ((long) word << 3)) & valid);
        }
        return zeros;
    }

    /// Receives the matching bytes, from the last to the first.
    interface Matches {
        /// Reports that byte `i` of the first string matches byte `j` of the second, and is part of the subsequence.
        /// Called from the last match to the first.
        void onMatch(int i, int j);
    }

    /// Backtracks from the end of both strings and reports each match. Call [#computeLengthKeepingRows()] first.
    void backtrack(Matches matches) {
        int i = firstLength;
        int j = secondLength;
        while (i > 0 && j > 0) {
            if (Memory.getByte(firstAddress + i - 1) == Memory.getByte(secondAddress + j - 1)) {
                i--;
                j--;
                matches.onMatch(i, j);
            } else if (lengthGrowsAt(i, j)) {
                i--;
            } else {
                j--;
            }
        }
    }

    /// Whether L(i, j) is more than L(i, j − 1).
    private boolean lengthGrowsAt(int i, int j) {
        long word = Memory.getLong(rowAddress(i) + (((j - 1) >>> 6) << 3));
        return ((word >>> (j - 1)) & 1) == 0;
    }
}
