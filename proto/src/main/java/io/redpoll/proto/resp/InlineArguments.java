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
    static boolean split(long from, long lineEnd, long targetAddress, Requests requests) {
        long to = from;
        while (to < lineEnd && Memory.getByte(to) != 0) {
            to++;
        }
        long at = from;
        long out = targetAddress;
        while (true) {
            while (at < to && isBlank(Memory.getByte(at))) {
                at++;
            }
            if (at == to) {
                return true;
            }
            at = readArgument(at, to, out, requests);
            if (at < 0) {
                return false;
            }
            out += requests.pendingArgumentLength(requests.pendingArgumentCount() - 1);
        }
    }

    /// Reads one argument and returns the address after it, or −1.
    private static long readArgument(long from, long to, long targetAddress, Requests requests) {
        long at = from;
        long out = targetAddress;
        while (at < to) {
            byte next = Memory.getByte(at);
            if (isSeparator(next)) {
                break;
            }
            at++;
            if (next != '"' && next != '\'') {
                Memory.putByte(out++, next);
                continue;
            }
            boolean closed = false;
            while (at < to && !closed) {
                byte quoted = Memory.getByte(at++);
                if (quoted == next) {
                    closed = true;
                } else if (quoted == '\\' && at < to && (next == '"' || Memory.getByte(at) == '\'')) {
                    byte escaped = Memory.getByte(at++);
                    if (escaped == 'x'
                            && next == '"'
                            && at + 2 <= to
                            && hexDigitAt(at) >= 0
                            && hexDigitAt(at + 1) >= 0) {
                        Memory.putByte(out++, (byte) (hexDigitAt(at) * 16 + hexDigitAt(at + 1)));
                        at += 2;
                    } else {
                        Memory.putByte(out++, next == '"' ? unescape(escaped) : escaped);
                    }
                } else {
                    Memory.putByte(out++, quoted);
                }
            }
            if (!closed || (at < to && !isBlank(Memory.getByte(at)))) {
                return -1;
            }
            break;
        }
        requests.addArgument(targetAddress, (int) (out - targetAddress));
        return at;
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
