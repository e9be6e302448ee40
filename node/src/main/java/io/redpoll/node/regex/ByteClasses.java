package io.redpoll.node.regex;

import java.util.BitSet;

/// Sets of bytes. Only ASCII bytes are letters, digits and so on.
final class ByteClasses {
    static final int BYTE_VALUES = 256;

    private static final BitSet WORD = ofRanges("09AZaz__");

    private ByteClasses() {}

    /// A new set for a name as in `[:alpha:]`.
    static BitSet named(String name) throws RegexException {
        return ofRanges(
                switch (name) {
                    case "alnum" -> "09AZaz";
                    case "alpha" -> "AZaz";
                    case "blank" -> "\t\t  ";
                    case "cntrl" -> "\0\37\177\177";
                    case "digit" -> "09";
                    case "graph" -> "!~";
                    case "lower" -> "az";
                    case "print" -> " ~";
                    case "punct" -> "!/:@[`{~";
                    case "space" -> "\t\r  ";
                    case "upper" -> "AZ";
                    case "xdigit" -> "09AFaf";
                    default -> throw RegexException.invalid("Unknown character class name");
                });
    }

    /// A new set for `\w`.
    static BitSet word() {
        return (BitSet) WORD.clone();
    }

    static boolean isWordByte(int value) {
        return WORD.get(value);
    }

    /// Adds the other case of each letter.
    static void addOtherCase(BitSet bytes) {
        for (int lower = 'a', upper = 'A'; lower <= 'z'; lower++, upper++) {
            if (bytes.get(lower) || bytes.get(upper)) {
                bytes.set(lower);
                bytes.set(upper);
            }
        }
    }

    /// Replaces the set by its complement, and returns it.
    static BitSet negate(BitSet bytes) {
        bytes.flip(0, BYTE_VALUES);
        return bytes;
    }

    /// @param ranges the first and the last byte of each range
    private static BitSet ofRanges(String ranges) {
        var bytes = new BitSet(BYTE_VALUES);
        for (int i = 0; i < ranges.length(); i += 2) {
            bytes.set(ranges.charAt(i), ranges.charAt(i + 1) + 1);
        }
        return bytes;
    }
}
