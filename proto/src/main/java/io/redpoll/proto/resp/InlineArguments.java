package io.redpoll.proto.resp;

import io.redpoll.platform.bytes.Memory;

/// Splits an inline command into arguments, by Redis's rules, which are similar to those of a shell (sds.c,
/// sdssplitargs): arguments are separated by blanks, and vertical tabs and form feeds are ignored only before an
/// argument and after a quote; `"…"` allows the escapes `\n \r \t \b \a \xHH`; `'…'` allows only `\'`; a closing quote
/// must be followed by a blank or the end; a zero byte ends the line.
///
/// The result of unquoting is never longer than the text.
final class InlineArguments {
    private InlineArguments() {}

    /// Adds copies of a line's arguments to `requests`.
    ///
    /// @param targetAddress memory for as many bytes as the line has
    /// @return false if quotes are not balanced
    static boolean split(long lineAddress, long lineEndAddress, long targetAddress, Requests requests) {
        long endAddress = lineAddress;
        while (endAddress < lineEndAddress && Memory.getByte(endAddress) != 0) {
            endAddress++;
        }
        long readAddress = lineAddress;
        long writeAddress = targetAddress;
        while (true) {
            while (readAddress < endAddress && isBlank(Memory.getByte(readAddress))) {
                readAddress++;
            }
            if (readAddress == endAddress) {
                return true;
            }
            readAddress = readArgument(readAddress, endAddress, writeAddress, requests);
            if (readAddress < 0) {
                return false;
            }
            writeAddress += requests.pendingArgumentLength(requests.pendingArgumentCount() - 1);
        }
    }

    /// Reads one argument and returns the address after it, or −1.
    private static long readArgument(long startAddress, long endAddress, long targetAddress, Requests requests) {
        long readAddress = startAddress;
        long writeAddress = targetAddress;
        while (readAddress < endAddress) {
            byte nextByte = Memory.getByte(readAddress);
            if (isSeparator(nextByte)) {
                break;
            }
            readAddress++;
            if (nextByte != '"' && nextByte != '\'') {
                Memory.putByte(writeAddress++, nextByte);
                continue;
            }
            boolean isQuoteClosed = false;
            while (readAddress < endAddress && !isQuoteClosed) {
                byte quotedByte = Memory.getByte(readAddress++);
                if (quotedByte == nextByte) {
                    isQuoteClosed = true;
                } else if (quotedByte == '\\'
                        && readAddress < endAddress
                        && (nextByte == '"' || Memory.getByte(readAddress) == '\'')) {
                    byte escapedByte = Memory.getByte(readAddress++);
                    if (escapedByte == 'x'
                            && nextByte == '"'
                            && readAddress + 2 <= endAddress
                            && hexDigitAt(readAddress) >= 0
                            && hexDigitAt(readAddress + 1) >= 0) {
                        Memory.putByte(
                                writeAddress++, (byte) (hexDigitAt(readAddress) * 16 + hexDigitAt(readAddress + 1)));
                        readAddress += 2;
                    } else {
                        Memory.putByte(writeAddress++, nextByte == '"' ? unescape(escapedByte) : escapedByte);
                    }
                } else {
                    Memory.putByte(writeAddress++, quotedByte);
                }
            }
            if (!isQuoteClosed || (readAddress < endAddress && !isBlank(Memory.getByte(readAddress)))) {
                return -1;
            }
            break;
        }
        requests.addArgument(targetAddress, (int) (writeAddress - targetAddress));
        return readAddress;
    }

    private static byte unescape(byte letter) {
        return switch (letter) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> letter;
        };
    }

    private static int hexDigitAt(long address) {
        return Character.digit(Memory.getByte(address), 16);
    }

    private static boolean isBlank(byte value) {
        return value == ' ' || (value >= '\t' && value <= '\r');
    }

    private static boolean isSeparator(byte value) {
        return value == ' ' || value == '\t' || value == '\n' || value == '\r';
    }
}
