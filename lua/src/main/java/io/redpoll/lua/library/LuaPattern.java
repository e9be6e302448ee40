package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import java.util.Arrays;

/// A parsed pattern of Lua 5.1: a list of items. Immutable.
///
/// An error in the pattern becomes an item as well, because a script gets the error only if the match reaches it. A
/// pattern ends at its first zero byte.
final class LuaPattern {
    static final byte END_OF_PATTERN = 0;
    static final byte END_OF_SUBJECT = 1;
    static final byte OPEN_CAPTURE = 2;
    static final byte OPEN_POSITION_CAPTURE = 3;
    static final byte CLOSE_CAPTURE = 4;
    static final byte BALANCED_MATCH = 5;
    static final byte FRONTIER = 6;
    static final byte BACK_REFERENCE = 7;
    static final byte ANY_BYTE = 8;
    static final byte LITERAL_BYTE = 9;
    static final byte BYTE_SET = 10;
    static final byte MALFORMED = 11;

    /// For each byte of the source. Two bytes can make a set, whose array is copied while it grows.
    private static final int ITEM_BYTES = 46;

    private static final int LONGS_PER_SET = 4;
    private static final String CLASS_LETTERS = "acdlpsuwxzACDLPSUWXZ";

    /// The set of each of these letters.
    private static final long[][] BYTE_SETS_BY_CLASS =
            CLASS_LETTERS.chars().mapToObj(LuaPattern::byteSetOfClass).toArray(long[][]::new);

    final byte[] itemKinds;
    /// For each item: `?`, `*`, `+` or `-`; 0 if it is not repeated.
    final byte[] quantifiers;
    /// For each item: a byte, a pair of bytes, the digit of a capture, or the offset of its set.
    final int[] itemOperands;
    /// For each set of bytes, four words of 64 bits.
    long[] byteSets = new long[0];
    String errorText = "";
    final boolean isAnchored;
    /// Number of captures.
    int captureCount;

    private final byte[] source;
    private final int sourceLength;
    private int byteSetCount;

    /// @param mayBeAnchored whether `^` at the start is an anchor instead of a plain character
    LuaPattern(LuaRun run, byte[] source, boolean mayBeAnchored) {
        this.source = source;
        this.sourceLength = lengthUntilZeroByte(source);
        run.chargeAndHold(memoryBytes());
        itemKinds = new byte[sourceLength + 1];
        quantifiers = new byte[sourceLength + 1];
        itemOperands = new int[sourceLength + 1];
        isAnchored = mayBeAnchored && byteAt(0) == '^';
        readItems(run, isAnchored ? 1 : 0);
    }

    /// An upper estimate of the pattern's memory.
    long memoryBytes() {
        return (sourceLength + 1L) * ITEM_BYTES;
    }

    static int lengthUntilZeroByte(byte[] source) {
        int length = 0;
        while (length < source.length && source[length] != 0) {
            length++;
        }
        return length;
    }

    /// Whether a pattern has no special characters.
    static boolean hasNoSpecialCharacters(byte[] source) {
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

    private int byteAt(int index) {
        return index < sourceLength ? source[index] & 0xff : 0;
    }

    private void readItems(LuaRun run, int start) {
        int from = start;
        int item = 0;
        while (from < sourceLength && from >= 0) {
            run.checkpoint();
            from = readItem(item++, from);
        }
    }

    /// Parses one item and returns the index of the next one, -1 after an error.
    private int readItem(int item, int from) {
        int next = byteAt(from + 1);
        return switch (byteAt(from)) {
            case '(' -> {
                captureCount++;
                itemKinds[item] = next == ')' ? OPEN_POSITION_CAPTURE : OPEN_CAPTURE;
                yield next == ')' ? from + 2 : from + 1;
            }
            case ')' -> {
                itemKinds[item] = CLOSE_CAPTURE;
                yield from + 1;
            }
            case '$' -> {
                if (from + 1 < sourceLength) {
                    yield readSingleByteItem(item, from);
                }
                itemKinds[item] = END_OF_SUBJECT;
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
                    itemKinds[item] = BACK_REFERENCE;
                    itemOperands[item] = next;
                    yield from + 2;
                }
                yield readSingleByteItem(item, from);
            }
            default -> readSingleByteItem(item, from);
        };
    }

    private int readBalance(int item, int from) {
        if (from + 1 >= sourceLength) {
            return markMalformed(item, "unbalanced pattern");
        }
        itemKinds[item] = BALANCED_MATCH;
        itemOperands[item] = byteAt(from) << 8 | byteAt(from + 1);
        return from + 2;
    }

    private int readFrontier(int item, int from) {
        if (byteAt(from) != '[') {
            return markMalformed(item, "missing '[' after '%f' in pattern");
        }
        int setEnd = endOfSet(from);
        if (setEnd < 0) {
            return markMalformed(item, "malformed pattern (missing ']')");
        }
        itemKinds[item] = FRONTIER;
        itemOperands[item] = readSet(from, setEnd - 1);
        return setEnd;
    }

    private int markMalformed(int item, String message) {
        itemKinds[item] = MALFORMED;
        errorText = message;
        return -1;
    }

    private int readSingleByteItem(int item, int from) {
        int after = from + 1;
        switch (byteAt(from)) {
            case '.' -> itemKinds[item] = ANY_BYTE;
            case '[' -> {
                after = endOfSet(from);
                if (after < 0) {
                    return markMalformed(item, "malformed pattern (missing ']')");
                }
                itemKinds[item] = BYTE_SET;
                itemOperands[item] = readSet(from, after - 1);
            }
            case '%' -> {
                if (after == sourceLength) {
                    return markMalformed(item, "malformed pattern (ends with '%')");
                }
                readClass(item, byteAt(after++));
            }
            default -> {
                itemKinds[item] = LITERAL_BYTE;
                itemOperands[item] = byteAt(from);
            }
        }
        switch (byteAt(after)) {
            case '?', '*', '+', '-' -> quantifiers[item] = (byte) byteAt(after++);
            default -> {}
        }
        return after;
    }

    private void readClass(int item, int letter) {
        if (isClassLetter(letter)) {
            itemKinds[item] = BYTE_SET;
            itemOperands[item] = newSet();
            addClass(itemOperands[item], letter);
        } else {
            itemKinds[item] = LITERAL_BYTE;
            itemOperands[item] = letter;
        }
    }

    /// The index after the set that begins at `from`, or -1 if it is not closed.
    private int endOfSet(int from) {
        int index = from + 1;
        if (byteAt(index) == '^') {
            index++;
        }
        do {
            if (index >= sourceLength) {
                return -1;
            }
            if (byteAt(index++) == '%' && index < sourceLength) {
                index++;
            }
        } while (byteAt(index) != ']');
        return index + 1;
    }

    private int newSet() {
        int set = LONGS_PER_SET * byteSetCount++;
        if (set == byteSets.length) {
            byteSets = Arrays.copyOf(byteSets, set + LONGS_PER_SET * (1 + byteSetCount / 2));
        }
        return set;
    }

    /// @param closingBracket index of the closing bracket
    private int readSet(int from, int closingBracket) {
        int set = newSet();
        int index = from + 1;
        boolean isNegated = byteAt(index) == '^';
        if (isNegated) {
            index++;
        }
        for (; index < closingBracket; index++) {
            if (byteAt(index) == '%') {
                addClass(set, byteAt(++index));
            } else if (byteAt(index + 1) == '-' && index + 2 < closingBracket) {
                addRange(set, byteAt(index), byteAt(index + 2));
                index += 2;
            } else {
                add(set, byteAt(index));
            }
        }
        if (isNegated) {
            for (int i = set; i < set + LONGS_PER_SET; i++) {
                byteSets[i] = ~byteSets[i];
            }
        }
        return set;
    }

    private void add(int set, int c) {
        byteSets[set + (c >> 6)] |= 1L << c;
    }

    private void addRange(int set, int first, int last) {
        for (int c = first; c <= last; c = (c | 63) + 1) {
            byteSets[set + (c >> 6)] |= (-1L << c) & (-1L >>> (63 - Math.min(last, c | 63)));
        }
    }

    private void addClass(int set, int letter) {
        if (!isClassLetter(letter)) {
            add(set, letter);
            return;
        }
        var members = BYTE_SETS_BY_CLASS[CLASS_LETTERS.indexOf(letter)];
        for (int i = 0; i < LONGS_PER_SET; i++) {
            byteSets[set + i] |= members[i];
        }
    }

    private static long[] byteSetOfClass(int letter) {
        var members = new long[LONGS_PER_SET];
        for (int c = 0; c < 256; c++) {
            members[c >> 6] |= isOfClass(c, letter) ? 1L << c : 0;
        }
        return members;
    }

    private static boolean isClassLetter(int letter) {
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
