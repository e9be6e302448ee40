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
    private final long[] matchMaskAddressByByte = new long[256];

    private final long emptyMaskAddress;
    private long rowsAddress;

    /// @param arena the arena from which all memory is allocated; the strings must stay valid until it is closed
    CommonSubsequence(Slice first, Slice second, Arena arena) {
        this.firstAddress = first.address();
        this.firstLength = first.length();
        this.secondAddress = second.address();
        this.secondLength = second.length();
        this.arena = arena;
        this.wordsPerRow = (secondLength + 63) >>> 6;
        this.rowStrideBytes = (secondLength + 7) >>> 3;
        this.emptyMaskAddress = allocate(wordsPerRow * 8L);
        for (int i = 0; i < firstLength; i++) {
            int byteValue = Memory.getByte(this.firstAddress + i) & 0xff;
            if (matchMaskAddressByByte[byteValue] == 0) {
                matchMaskAddressByByte[byteValue] = allocate(wordsPerRow * 8L);
            }
        }
        for (int j = 0; j < secondLength; j++) {
            long maskAddress = matchMaskAddressByByte[Memory.getByte(this.secondAddress + j) & 0xff];
            if (maskAddress != 0) {
                long wordAddress = maskAddress + ((j >>> 6) << 3);
                Memory.putLong(wordAddress, Memory.getLong(wordAddress) | (1L << j));
            }
        }
    }

    /// An upper estimate of the memory for two strings: a row of bits for each byte of the first, and the masks.
    static long estimateMemoryBytes(Slice first, Slice second) {
        return (first.length() + 260L) * (second.length() / Byte.SIZE + 2 * Long.BYTES);
    }

    private long allocate(long bytes) {
        return SwappablePages.allocate(Math.max(8, bytes), arena);
    }

    /// Returns only the length, and needs memory for a single row.
    int computeLength() {
        long rowAddress = allocate(wordsPerRow * 8L);
        fillRowWithOnes(rowAddress);
        for (int i = 0; i < firstLength; i++) {
            computeNextRow(rowAddress, rowAddress, i);
        }
        return countZeroBits(rowAddress);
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

    private long rowAddress(int rowIndex) {
        return rowsAddress + (long) rowIndex * rowStrideBytes;
    }

    private void fillRowWithOnes(long rowAddress) {
        Memory.fill(rowAddress, wordsPerRow * 8L, (byte) -1);
    }

    private void computeNextRow(long previousRowAddress, long rowAddress, int firstStringIndex) {
        int byteValue = Memory.getByte(firstAddress + firstStringIndex) & 0xff;
        long maskAddress =
                matchMaskAddressByByte[byteValue] == 0 ? emptyMaskAddress : matchMaskAddressByByte[byteValue];
        long carry = 0;
        for (int byteOffset = 0; byteOffset < wordsPerRow << 3; byteOffset += 8) {
            long previousWord = Memory.getLong(previousRowAddress + byteOffset);
            long matches = Memory.getLong(maskAddress + byteOffset);
            long matchedBits = previousWord & matches;
            long sum = previousWord + matchedBits;
            long sumWithCarry = sum + carry;
            carry = Long.compareUnsigned(sum, previousWord) < 0 || Long.compareUnsigned(sumWithCarry, sum) < 0 ? 1 : 0;
            Memory.putLong(rowAddress + byteOffset, sumWithCarry | (previousWord & ~matches));
        }
    }

    private int countZeroBits(long rowAddress) {
        int zeros = 0;
        for (int wordIndex = 0; wordIndex < wordsPerRow; wordIndex++) {
            int bitCount = Math.min(64, secondLength - (wordIndex << 6));
            long validBitsMask = -1L >>> (64 - bitCount);
            zeros += Long.bitCount(~Memory.getLong(rowAddress + ((long) wordIndex << 3)) & validBitsMask);
        }
        return zeros;
    }

    /// Receives the matching bytes, from the last to the first.
    interface Matches {
        /// Reports that byte `indexInFirst` of the first string matches byte `indexInSecond` of the second,
        /// and is part of the subsequence. Called from the last match to the first.
        void onMatch(int indexInFirst, int indexInSecond);
    }

    /// Backtracks from the end of both strings and reports each match. Call [#computeLengthKeepingRows()] first.
    void backtrack(Matches matchVisitor) {
        int i = firstLength;
        int j = secondLength;
        while (i > 0 && j > 0) {
            if (Memory.getByte(firstAddress + i - 1) == Memory.getByte(secondAddress + j - 1)) {
                i--;
                j--;
                matchVisitor.onMatch(i, j);
            } else if (lengthGrowsAt(i, j)) {
                i--;
            } else {
                j--;
            }
        }
    }

    /// Whether L(i, j) is more than L(i, j − 1).
    private boolean lengthGrowsAt(int firstPrefixLength, int secondPrefixLength) {
        long word = Memory.getLong(rowAddress(firstPrefixLength) + (((secondPrefixLength - 1) >>> 6) << 3));
        return ((word >>> (secondPrefixLength - 1)) & 1) == 0;
    }
}
