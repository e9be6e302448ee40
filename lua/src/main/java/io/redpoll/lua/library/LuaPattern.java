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
    private static final int MEMORY_BYTES_PER_ITEM = 46;

    private static final int LONGS_PER_BYTE_SET = 4;
    private static final String CHARACTER_CLASS_LETTERS = "acdlpsuwxzACDLPSUWXZ";

    /// The set of each of these letters.
    private static final long[][] BYTE_SETS_BY_CLASS =
            CHARACTER_CLASS_LETTERS.chars().mapToObj(LuaPattern::byteSetOfClass).toArray(long[][]::new);

    final byte[] itemKinds;
    /// For each item: `?`, `*`, `+` or `-`; 0 if it is not repeated.
    final byte[] itemQuantifiers;
    /// For each item: a byte, a pair of bytes, the digit of a capture, or the offset of its set.
    final int[] itemOperands;
    /// For each set of bytes, four words of 64 bits.
    long[] byteSetBitmaps = new long[0];
    String malformedPatternMessage = "";
    final boolean isAnchored;
    /// Number of captures.
    int captureCount;

    private final byte[] patternText;
    private final int patternLength;
    private int byteSetCount;

    /// @param mayBeAnchored whether `^` at the start is an anchor instead of a plain character
    LuaPattern(LuaRun run, byte[] patternText, boolean mayBeAnchored) {
        this.patternText = patternText;
        this.patternLength = lengthUntilZeroByte(patternText);
        run.chargeAndHold(memoryBytes());
        itemKinds = new byte[patternLength + 1];
        itemQuantifiers = new byte[patternLength + 1];
        itemOperands = new int[patternLength + 1];
        isAnchored = mayBeAnchored && byteAt(0) == '^';
        parseItems(run, isAnchored ? 1 : 0);
    }

    /// An upper estimate of the pattern's memory.
    long memoryBytes() {
        return (patternLength + 1L) * MEMORY_BYTES_PER_ITEM;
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
        return index < patternLength ? patternText[index] & 0xff : 0;
    }

    private void parseItems(LuaRun run, int start) {
        int patternOffset = start;
        int itemIndex = 0;
        while (patternOffset < patternLength && patternOffset >= 0) {
            run.checkpoint();
            patternOffset = parseItem(itemIndex++, patternOffset);
        }
    }

    /// Parses one item and returns the index of the next one, -1 after an error.
    private int parseItem(int itemIndex, int patternOffset) {
        int nextByte = byteAt(patternOffset + 1);
        return switch (byteAt(patternOffset)) {
            case '(' -> {
                captureCount++;
                itemKinds[itemIndex] = nextByte == ')' ? OPEN_POSITION_CAPTURE : OPEN_CAPTURE;
                yield nextByte == ')' ? patternOffset + 2 : patternOffset + 1;
            }
            case ')' -> {
                itemKinds[itemIndex] = CLOSE_CAPTURE;
                yield patternOffset + 1;
            }
            case '$' -> {
                if (patternOffset + 1 < patternLength) {
                    yield parseSingleByteItem(itemIndex, patternOffset);
                }
                itemKinds[itemIndex] = END_OF_SUBJECT;
                yield patternOffset + 1;
            }
            case '%' -> {
                if (nextByte == 'b') {
                    yield parseBalancedMatch(itemIndex, patternOffset + 2);
                }
                if (nextByte == 'f') {
                    yield parseFrontier(itemIndex, patternOffset + 2);
                }
                if (nextByte >= '0' && nextByte <= '9') {
                    itemKinds[itemIndex] = BACK_REFERENCE;
                    itemOperands[itemIndex] = nextByte;
                    yield patternOffset + 2;
                }
                yield parseSingleByteItem(itemIndex, patternOffset);
            }
            default -> parseSingleByteItem(itemIndex, patternOffset);
        };
    }

    private int parseBalancedMatch(int itemIndex, int patternOffset) {
        if (patternOffset + 1 >= patternLength) {
            return markMalformed(itemIndex, "unbalanced pattern");
        }
        itemKinds[itemIndex] = BALANCED_MATCH;
        itemOperands[itemIndex] = byteAt(patternOffset) << 8 | byteAt(patternOffset + 1);
        return patternOffset + 2;
    }

    private int parseFrontier(int itemIndex, int patternOffset) {
        if (byteAt(patternOffset) != '[') {
            return markMalformed(itemIndex, "missing '[' after '%f' in pattern");
        }
        int setEnd = offsetAfterByteSet(patternOffset);
        if (setEnd < 0) {
            return markMalformed(itemIndex, "malformed pattern (missing ']')");
        }
        itemKinds[itemIndex] = FRONTIER;
        itemOperands[itemIndex] = parseByteSet(patternOffset, setEnd - 1);
        return setEnd;
    }

    private int markMalformed(int itemIndex, String message) {
        itemKinds[itemIndex] = MALFORMED;
        malformedPatternMessage = message;
        return -1;
    }

    private int parseSingleByteItem(int itemIndex, int patternOffset) {
        int nextOffset = patternOffset + 1;
        switch (byteAt(patternOffset)) {
            case '.' -> itemKinds[itemIndex] = ANY_BYTE;
            case '[' -> {
                nextOffset = offsetAfterByteSet(patternOffset);
                if (nextOffset < 0) {
                    return markMalformed(itemIndex, "malformed pattern (missing ']')");
                }
                itemKinds[itemIndex] = BYTE_SET;
                itemOperands[itemIndex] = parseByteSet(patternOffset, nextOffset - 1);
            }
            case '%' -> {
                if (nextOffset == patternLength) {
                    return markMalformed(itemIndex, "malformed pattern (ends with '%')");
                }
                parseCharacterClass(itemIndex, byteAt(nextOffset++));
            }
            default -> {
                itemKinds[itemIndex] = LITERAL_BYTE;
                itemOperands[itemIndex] = byteAt(patternOffset);
            }
        }
        switch (byteAt(nextOffset)) {
            case '?', '*', '+', '-' -> itemQuantifiers[itemIndex] = (byte) byteAt(nextOffset++);
            default -> {}
        }
        return nextOffset;
    }

    private void parseCharacterClass(int itemIndex, int letter) {
        if (isClassLetter(letter)) {
            itemKinds[itemIndex] = BYTE_SET;
            itemOperands[itemIndex] = allocateByteSet();
            addCharacterClassToSet(itemOperands[itemIndex], letter);
        } else {
            itemKinds[itemIndex] = LITERAL_BYTE;
            itemOperands[itemIndex] = letter;
        }
    }

    /// The index after the set that begins at `patternOffset`, or -1 if it is not closed.
    private int offsetAfterByteSet(int patternOffset) {
        int index = patternOffset + 1;
        if (byteAt(index) == '^') {
            index++;
        }
        do {
            if (index >= patternLength) {
                return -1;
            }
            if (byteAt(index++) == '%' && index < patternLength) {
                index++;
            }
        } while (byteAt(index) != ']');
        return index + 1;
    }

    private int allocateByteSet() {
        int bitmapOffset = LONGS_PER_BYTE_SET * byteSetCount++;
        if (bitmapOffset == byteSetBitmaps.length) {
            byteSetBitmaps = Arrays.copyOf(byteSetBitmaps, bitmapOffset + LONGS_PER_BYTE_SET * (1 + byteSetCount / 2));
        }
        return bitmapOffset;
    }

    /// @param closingBracketOffset index of the closing bracket
    private int parseByteSet(int patternOffset, int closingBracketOffset) {
        int bitmapOffset = allocateByteSet();
        int index = patternOffset + 1;
        boolean isNegated = byteAt(index) == '^';
        if (isNegated) {
            index++;
        }
        for (; index < closingBracketOffset; index++) {
            if (byteAt(index) == '%') {
                addCharacterClassToSet(bitmapOffset, byteAt(++index));
            } else if (byteAt(index + 1) == '-' && index + 2 < closingBracketOffset) {
                addByteRangeToSet(bitmapOffset, byteAt(index), byteAt(index + 2));
                index += 2;
            } else {
                add(bitmapOffset, byteAt(index));
            }
        }
        if (isNegated) {
            for (int i = bitmapOffset; i < bitmapOffset + LONGS_PER_BYTE_SET; i++) {
                byteSetBitmaps[i] = ~byteSetBitmaps[i];
            }
        }
        return bitmapOffset;
    }

    private void add(int bitmapOffset, int c) {
        byteSetBitmaps[bitmapOffset + (c >> 6)] |= 1L << c;
    }

    private void addByteRangeToSet(int bitmapOffset, int first, int last) {
        for (int c = first; c <= last; c = (c | 63) + 1) {
            byteSetBitmaps[bitmapOffset + (c >> 6)] |= (-1L << c) & (-1L >>> (63 - Math.min(last, c | 63)));
        }
    }

    private void addCharacterClassToSet(int bitmapOffset, int letter) {
        if (!isClassLetter(letter)) {
            add(bitmapOffset, letter);
            return;
        }
        var members = BYTE_SETS_BY_CLASS[CHARACTER_CLASS_LETTERS.indexOf(letter)];
        for (int i = 0; i < LONGS_PER_BYTE_SET; i++) {
            byteSetBitmaps[bitmapOffset + i] |= members[i];
        }
    }

    private static long[] byteSetOfClass(int letter) {
        var members = new long[LONGS_PER_BYTE_SET];
        for (int c = 0; c < 256; c++) {
            members[c >> 6] |= isOfClass(c, letter) ? 1L << c : 0;
        }
        return members;
    }

    private static boolean isClassLetter(int letter) {
        return CHARACTER_CLASS_LETTERS.indexOf(letter) >= 0;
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
