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
    private static final int LITERAL_RUN_BYTES_MAX = 32;
    private static final int MATCH_DISTANCE_MAX = 1 << 13;
    private static final int MATCH_LENGTH_MIN = 3;
    private static final int MATCH_LENGTH_MAX = 264;
    private static final int LONG_MATCH_THRESHOLD = 7;
    private static final int HASH_FACTOR = 0x9e3779b1;

    /// The position of the last occurrence of three bytes, plus [#positionOffsetOfInput]. Lower values belong to
    /// earlier inputs.
    private final int[] lastPositionByHash = new int[1 << HASH_TABLE_BITS];

    private int positionOffsetOfInput = 1;

    /// Compresses bytes.
    ///
    /// @param capacityBytes number of bytes available at `outputAddress`
    /// @return the compressed size; 0 if there was no room
    public int compress(long inputAddress, int length, long outputAddress, int capacityBytes) {
        if (positionOffsetOfInput > Integer.MAX_VALUE - length) {
            Arrays.fill(lastPositionByHash, 0);
            positionOffsetOfInput = 1;
        }
        long writeAddress = outputAddress;
        long outputEndAddress = outputAddress + capacityBytes;
        int pendingLiteralCount = 0;
        int inputOffset = 0;
        while (inputOffset < length) {
            int matchOffset = inputOffset + MATCH_LENGTH_MIN <= length ? findMatch(inputAddress, inputOffset) : -1;
            if (matchOffset < 0) {
                pendingLiteralCount++;
                inputOffset++;
                if (pendingLiteralCount == LITERAL_RUN_BYTES_MAX || inputOffset == length) {
                    writeAddress = putLiterals(
                            inputAddress + inputOffset - pendingLiteralCount,
                            pendingLiteralCount,
                            writeAddress,
                            outputEndAddress);
                    pendingLiteralCount = 0;
                }
            } else {
                writeAddress = pendingLiteralCount == 0
                        ? writeAddress
                        : putLiterals(
                                inputAddress + inputOffset - pendingLiteralCount,
                                pendingLiteralCount,
                                writeAddress,
                                outputEndAddress);
                pendingLiteralCount = 0;
                int matchBytes = matchLength(inputAddress, matchOffset, inputOffset, length);
                writeAddress = writeAddress < 0
                        ? writeAddress
                        : putBackReference(
                                inputOffset - matchOffset - 1, matchBytes - 2, writeAddress, outputEndAddress);
                inputOffset += matchBytes;
            }
            if (writeAddress < 0) {
                break;
            }
        }
        positionOffsetOfInput += length;
        return writeAddress < 0 ? 0 : (int) (writeAddress - outputAddress);
    }

    /// An earlier position at which the three bytes at `inputOffset` also occur; -1 if none is known. Also records
    /// `inputOffset`.
    private int findMatch(long inputAddress, int inputOffset) {
        int nextThreeBytes = readThreeBytes(inputAddress + inputOffset);
        int hashIndex = (nextThreeBytes * HASH_FACTOR) >>> (32 - HASH_TABLE_BITS);
        int candidateOffset = lastPositionByHash[hashIndex] - positionOffsetOfInput;
        lastPositionByHash[hashIndex] = inputOffset + positionOffsetOfInput;
        return candidateOffset >= 0
                        && inputOffset - candidateOffset <= MATCH_DISTANCE_MAX
                        && readThreeBytes(inputAddress + candidateOffset) == nextThreeBytes
                ? candidateOffset
                : -1;
    }

    private static int readThreeBytes(long address) {
        return (Memory.getShort(address) & 0xffff) | (Memory.getByte(address + 2) << 16);
    }

    private static int matchLength(long inputAddress, int matchOffset, int inputOffset, int length) {
        int lengthMax = Math.min(MATCH_LENGTH_MAX, length - inputOffset);
        int matchBytes = MATCH_LENGTH_MIN;
        while (matchBytes < lengthMax
                && Memory.getByte(inputAddress + matchOffset + matchBytes)
                        == Memory.getByte(inputAddress + inputOffset + matchBytes)) {
            matchBytes++;
        }
        return matchBytes;
    }

    private static long putLiterals(long inputAddress, int count, long writeAddress, long outputEndAddress) {
        if (writeAddress + 1 + count > outputEndAddress) {
            return -1;
        }
        Memory.putByte(writeAddress, (byte) (count - 1));
        Memory.copy(inputAddress, writeAddress + 1, count);
        return writeAddress + 1 + count;
    }

    private static long putBackReference(int distance, int length, long writeAddress, long outputEndAddress) {
        if (writeAddress + 3 > outputEndAddress) {
            return -1;
        }
        long nextWriteAddress = writeAddress;
        if (length < LONG_MATCH_THRESHOLD) {
            Memory.putByte(nextWriteAddress++, (byte) ((length << 5) | (distance >>> 8)));
        } else {
            Memory.putByte(nextWriteAddress++, (byte) ((LONG_MATCH_THRESHOLD << 5) | (distance >>> 8)));
            Memory.putByte(nextWriteAddress++, (byte) (length - LONG_MATCH_THRESHOLD));
        }
        Memory.putByte(nextWriteAddress++, (byte) distance);
        return nextWriteAddress;
    }

    /// The size after decompression, as far as the input is valid.
    static long decompressedLength(long inputAddress, long compressedBytes) {
        long readAddress = inputAddress;
        long inputEndAddress = inputAddress + compressedBytes;
        long length = 0;
        while (readAddress < inputEndAddress) {
            int controlByte = Memory.getByte(readAddress++) & 0xff;
            if (controlByte < LITERAL_RUN_BYTES_MAX) {
                length += controlByte + 1;
                readAddress += controlByte + 1;
                continue;
            }
            int matchBytes = controlByte >>> 5;
            if (matchBytes == LONG_MATCH_THRESHOLD && readAddress < inputEndAddress) {
                matchBytes += Memory.getByte(readAddress++) & 0xff;
            }
            length += matchBytes + 2;
            readAddress++;
        }
        return length;
    }

    /// Decompresses bytes from an untrusted source; checks every length and reference.
    ///
    /// @param length the expected size, for which there is room at `outputAddress`
    /// @return whether the result has this size
    static boolean decompress(long inputAddress, long compressedBytes, long outputAddress, long length) {
        long readAddress = inputAddress;
        long inputEndAddress = inputAddress + compressedBytes;
        long writeAddress = outputAddress;
        long outputEndAddress = outputAddress + length;
        while (readAddress < inputEndAddress) {
            int controlByte = Memory.getByte(readAddress++) & 0xff;
            if (controlByte < LITERAL_RUN_BYTES_MAX) {
                int literalCount = controlByte + 1;
                if (literalCount > inputEndAddress - readAddress || literalCount > outputEndAddress - writeAddress) {
                    return false;
                }
                Memory.copy(readAddress, writeAddress, literalCount);
                readAddress += literalCount;
                writeAddress += literalCount;
                continue;
            }
            int matchBytes = (controlByte >>> 5) + 2;
            if (matchBytes == LONG_MATCH_THRESHOLD + 2) {
                if (readAddress == inputEndAddress) {
                    return false;
                }
                matchBytes += Memory.getByte(readAddress++) & 0xff;
            }
            if (readAddress == inputEndAddress) {
                return false;
            }
            long matchAddress = writeAddress - ((controlByte & 31) << 8) - (Memory.getByte(readAddress++) & 0xff) - 1;
            if (matchAddress < outputAddress || matchBytes > outputEndAddress - writeAddress) {
                return false;
            }
            for (int i = 0; i < matchBytes; i++) {
                Memory.putByte(writeAddress++, Memory.getByte(matchAddress++));
            }
        }
        return writeAddress == outputEndAddress;
    }
}
