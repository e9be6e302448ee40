package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import java.util.Arrays;

/// A parsed pattern of Lua 5.1: a list of items. Immutable.
///
/// An error in the pattern becomes an item as well, because a script gets the error only if the match reaches it. A
/// pattern ends at its first zero byte.
final class LuaPattern {
    static final byte END = 0;
    static final byte END_OF_SUBJECT = 1;
    static final byte OPEN = 2;
    static final byte OPEN_POSITION = 3;
    static final byte CLOSE = 4;
    static final byte BALANCE = 5;
    static final byte FRONTIER = 6;
    static final byte REFERENCE = 7;
    static final byte ANY = 8;
    static final byte BYTE = 9;
    static final byte SET = 10;
    static final byte MALFORMED = 11;

    /// For each byte of the source. Two bytes can make a set, whose array is copied while it grows.
    private static final int ITEM_BYTES = 46;

    private static final int SET_LONGS = 4;
    private static final String CLASS_LETTERS = "acdlpsuwxzACDLPSUWXZ";

    /// The set of each of these letters.
    private static final long[][] CLASSES =
            CLASS_LETTERS.chars().mapToObj(LuaPattern::setOfClass).toArray(long[][]::new);

    final byte[] kinds;
    /// For each item: `?`, `*`, `+` or `-`; 0 if it is not repeated.
    final byte[] repeats;
    /// For each item: a byte, a pair of bytes, the digit of a capture, or the offset of its set.
    final int[] values;
    /// For each set of bytes, four words of 64 bits.
    long[] sets = new long[0];
    String errorText = "";
    final boolean isAnchored;
    /// Number of captures.
    int captures;

    private final byte[] source;
    private final int end;
    private int setCount;

    /// @param mayBeAnchored whether `^` at the start is an anchor instead of a plain character
    LuaPattern(LuaRun run, byte[] source, boolean mayBeAnchored) {
        this.source = source;
        this.end = lengthOfText(source);
        run.chargeAndHold(bytes());
        kinds = new byte[end + 1];
        repeats = new byte[end + 1];
        values = new int[end + 1];
        isAnchored = mayBeAnchored && at(0) == '^';
        read(run, isAnchored ? 1 : 0);
    }

    /// An upper estimate of the pattern's memory.
    long bytes() {
        return (end + 1L) * ITEM_BYTES;
    }

    static int lengthOfText(byte[] source) {
        int length = 0;
        while (length < source.length && source[length] != 0) {
            length++;
        }
        return length;
    }

    /// Whether a pattern has no special characters.
    static boolean isPlain(byte[] source) {
        for (byte c : source) {
            switch (c) {
                case 0 -> {
                    return true;
                }
                case '^', '$', '*', '+', '?', '.', '(', '[', '%', '-' -> {
                    return false;
                }
                default -> {}
            }
        }
        return true;
    }

    private int at(int index) {
        return index < end ? source[index] & 0xff : 0;
    }

    private void read(LuaRun run, int start) {
        int from = start;
        int item = 0;
        while (from < end && from >= 0) {
            run.checkpoint();
            from = readItem(item++, from);
        }
    }

    /// Parses one item and returns the index of the next one, -1 after an error.
    private int readItem(int item, int from) {
        int next = at(from + 1);
        return switch (at(from)) {
            case '(' -> {
                captures++;
                kinds[item] = next == ')' ? OPEN_POSITION : OPEN;
                yield next == ')' ? from + 2 : from + 1;
            }
            case ')' -> {
                kinds[item] = CLOSE;
                yield from + 1;
            }
            case '$' -> {
                if (from + 1 < end) {
                    yield readSingle(item, from);
                }
                kinds[item] = END_OF_SUBJECT;
                yield from + 1;
            }
            case '%' -> {
                if (next == 'b') {
                    yield readBalance(item, from + 2);
                }
                if (next == 'f') {
                    yield readFrontier(item, from + 2);
                }
                if (next >= '0' && next <= '9') {
                    kinds[item] = REFERENCE;
                    values[item] = next;
                    yield from + 2;
                }
                yield readSingle(item, from);
            }
            default -> readSingle(item, from);
        };
    }

    private int readBalance(int item, int from) {
        if (from + 1 >= end) {
            return malformed(item, "unbalanced pattern");
        }
        kinds[item] = BALANCE;
        values[item] = at(from) << 8 | at(from + 1);
        return from + 2;
    }

    private int readFrontier(int item, int from) {
        if (at(from) != '[') {
            return malformed(item, "missing '[' after '%f' in pattern");
        }
        int setEnd = endOfSet(from);
        if (setEnd < 0) {
            return malformed(item, "malformed pattern (missing ']')");
        }
        kinds[item] = FRONTIER;
        values[item] = readSet(from, setEnd - 1);
        return setEnd;
    }

    private int malformed(int item, String message) {
        kinds[item] = MALFORMED;
        errorText = message;
        return -1;
    }

    private int readSingle(int item, int from) {
        int after = from + 1;
        switch (at(from)) {
            case '.' -> kinds[item] = ANY;
            case '[' -> {
                after = endOfSet(from);
                if (after < 0) {
                    return malformed(item, "malformed pattern (missing ']')");
                }
                kinds[item] = SET;
                values[item] = readSet(from, after - 1);
            }
            case '%' -> {
                if (after == end) {
                    return malformed(item, "malformed pattern (ends with '%')");
                }
                readClass(item, at(after++));
            }
            default -> {
                kinds[item] = BYTE;
                values[item] = at(from);
            }
        }
        switch (at(after)) {
            case '?', '*', '+', '-' -> repeats[item] = (byte) at(after++);
            default -> {}
        }
        return after;
    }

    private void readClass(int item, int letter) {
        if (isClass(letter)) {
            kinds[item] = SET;
            values[item] = newSet();
            addClass(values[item], letter);
        } else {
            kinds[item] = BYTE;
            values[item] = letter;
        }
    }

    /// The index after the set that begins at `from`, or -1 if it is not closed.
    private int endOfSet(int from) {
        int index = from + 1;
        if (at(index) == '^') {
            index++;
        }
        do {
            if (index >= end) {
                return -1;
            }
            if (at(index++) == '%' && index < end) {
                index++;
            }
        } while (at(index) != ']');
        return index + 1;
    }

    private int newSet() {
        int set = SET_LONGS * setCount++;
        if (set == sets.length) {
            sets = Arrays.copyOf(sets, set + SET_LONGS * (1 + setCount / 2));
        }
        return set;
    }

    /// @param bracket index of the closing bracket
    private int readSet(int from, int bracket) {
        int set = newSet();
        int index = from + 1;
        boolean isNegated = at(index) == '^';
        if (isNegated) {
            index++;
        }
        for (; index < bracket; index++) {
            if (at(index) == '%') {
                addClass(set, at(++index));
            } else if (at(index + 1) == '-' && index + 2 < bracket) {
                addRange(set, at(index), at(index + 2));
                index += 2;
            } else {
                add(set, at(index));
            }
        }
        if (isNegated) {
            for (int i = set; i < set + SET_LONGS; i++) {
                sets[i] = ~sets[i];
            }
        }
        return set;
    }

    private void add(int set, int c) {
        sets[set + (c >> 6)] |= 1L << c;
    }

    private void addRange(int set, int first, int last) {
        for (int c = first; c <= last; c = (c | 63) + 1) {
            sets[set + (c >> 6)] |= (-1L << c) & (-1L >>> (63 - Math.min(last, c | 63)));
        }
    }

    private void addClass(int set, int letter) {
        if (!isClass(letter)) {
            add(set, letter);
            return;
        }
        var members = CLASSES[CLASS_LETTERS.indexOf(letter)];
        for (int i = 0; i < SET_LONGS; i++) {
            sets[set + i] |= members[i];
        }
    }

    private static long[] setOfClass(int letter) {
        var members = new long[SET_LONGS];
        for (int c = 0; c < 256; c++) {
            members[c >> 6] |= isOfClass(c, letter) ? 1L << c : 0;
        }
        return members;
    }

    private static boolean isClass(int letter) {
        return CLASS_LETTERS.indexOf(letter) >= 0;
    }

    /// Whether a character belongs to a class. As in the C locale, only ASCII characters belong to any.
    private static boolean isOfClass(int c, int letter) {
        boolean isMember = switch (letter | 0x20) {
            case 'a' -> isLetter(c);
            case 'c' -> c < ' ' || c == 0x7f;
            case 'd' -> isDigit(c);
            case 'l' -> c >= 'a' && c <= 'z';
            case 'p' -> c > ' ' && c < 0x7f && !isLetter(c) && !isDigit(c);
            case 's' -> c == ' ' || (c >= '\t' && c <= '\r');
            case 'u' -> c >= 'A' && c <= 'Z';
            case 'w' -> isLetter(c) || isDigit(c);
            case 'x' -> isDigit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f');
            default -> c == 0;
        };
        return isMember == letter >= 'a';
    }

    private static boolean isLetter(int c) {
        return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }
}
