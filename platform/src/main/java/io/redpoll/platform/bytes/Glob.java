package io.redpoll.platform.bytes;

/// Matches the patterns of KEYS, SCAN, CONFIG GET and PSUBSCRIBE: `*` matches any bytes; `?` matches one byte; `[abc]`,
/// `[a-z]` and `[^a]` match one byte of a class; `\` escapes the next byte.
///
/// Works on bytes and allocates nothing. On a mismatch it backtracks only to the last `*`, which consumes one more
/// byte, and compares the rest again. Backtracking to an earlier `*` would not find any other match. A client can
/// choose a pattern and a text for which this would take minutes, such as a long text of `a` and the pattern
/// `*aaaa…b*`, or a class of a million bytes. So a pattern that needs too many repeated comparisons does not match.
public final class Glob {
    private static final int NO_INDEX = -1;

    /// The limit for repeated comparisons. It is never reached if the pattern's length times the text's length is below
    /// it.
    public static final int REPEATED_COMPARISONS_MAX = 1 << 18;

    /// A longer character class matches nothing. No class needs more than all 256 bytes, each of them escaped.
    private static final int CHARACTER_CLASS_BYTES_MAX = 4096;

    private Glob() {}

    public static boolean matches(Slice pattern, Slice text) {
        return matches(pattern, text, false);
    }

    /// Whether the pattern matches the whole text.
    ///
    /// @param ignoresCase whether ASCII letters match in either case
    public static boolean matches(Slice pattern, Slice text, boolean ignoresCase) {
        return matchAndCountBytes(pattern, text, ignoresCase, REPEATED_COMPARISONS_MAX) > 0;
    }

    /// Like [#matches(Slice, Slice, boolean)], for callers that compare many texts and limit the work for all of them.
    ///
    /// @param repeatedComparisonsMax how many bytes may be compared again; if more were needed, the pattern does
    ///     not match
    /// @return how many bytes were compared, at least 1; negative if the pattern does not match
    public static int matchAndCountBytes(Slice pattern, Slice text, boolean ignoresCase, int repeatedComparisonsMax) {
        int patternIndex = 0;
        int textIndex = 0;
        int lastStarIndex = NO_INDEX;
        int starMatchEndIndex = 0;
        int repeatedComparisons = 0;
        while (textIndex < text.length() && repeatedComparisons <= repeatedComparisonsMax) {
            if (patternIndex < pattern.length() && pattern.at(patternIndex) == '*') {
                lastStarIndex = patternIndex++;
                starMatchEndIndex = textIndex;
                repeatedComparisons++;
                continue;
            }
            int nextPatternIndex = NO_INDEX;
            if (patternIndex < pattern.length()) {
                nextPatternIndex = matchPatternElement(pattern, patternIndex, text.at(textIndex), ignoresCase);
                repeatedComparisons += (nextPatternIndex < 0 ? ~nextPatternIndex : nextPatternIndex)
                        - patternIndex
                        - 1; // the other bytes of a class
            }
            if (nextPatternIndex >= 0) {
                patternIndex = nextPatternIndex;
                textIndex++;
            } else if (lastStarIndex != NO_INDEX) {
                repeatedComparisons += textIndex - starMatchEndIndex;
                patternIndex = lastStarIndex + 1;
                textIndex = ++starMatchEndIndex;
            } else {
                return -1 - textIndex - repeatedComparisons;
            }
        }
        while (patternIndex < pattern.length()
                && pattern.at(patternIndex) == '*'
                && repeatedComparisons <= repeatedComparisonsMax) {
            patternIndex++;
            repeatedComparisons++;
        }
        int comparedBytes = 1 + textIndex + repeatedComparisons;
        return textIndex == text.length() && patternIndex == pattern.length() ? comparedBytes : -comparedBytes;
    }

    /// Matches the pattern element at index `patternIndex` against one byte. Returns the index `nextPatternIndex`
    /// of the following element if it matches, otherwise `~next`.
    private static int matchPatternElement(Slice pattern, int patternIndex, byte textByte, boolean ignoresCase) {
        return switch (pattern.at(patternIndex)) {
            case '?' -> patternIndex + 1;
            case '[' -> matchCharacterClass(pattern, patternIndex + 1, textByte, ignoresCase);
            case '\\' -> {
                int literalIndex = patternIndex + 1 < pattern.length() ? patternIndex + 1 : patternIndex;
                yield isSameByte(pattern.at(literalIndex), textByte, ignoresCase)
                        ? literalIndex + 1
                        : ~(literalIndex + 1);
            }
            default ->
                isSameByte(pattern.at(patternIndex), textByte, ignoresCase) ? patternIndex + 1 : ~(patternIndex + 1);
        };
    }

    /// As in Redis, a class without a closing bracket extends to the end of the pattern, and the ends of a range may be
    /// in any order (util.c, stringmatchlen).
    private static int matchCharacterClass(Slice pattern, int classStartIndex, byte textByte, boolean ignoresCase) {
        int patternIndex = classStartIndex;
        boolean isNegated = patternIndex < pattern.length() && pattern.at(patternIndex) == '^';
        if (isNegated) {
            patternIndex++;
        }
        boolean isInClass = false;
        while (patternIndex < pattern.length() && pattern.at(patternIndex) != ']') {
            if (patternIndex - classStartIndex > CHARACTER_CLASS_BYTES_MAX) {
                return ~pattern.length();
            }
            if (pattern.at(patternIndex) == '\\' && patternIndex + 1 < pattern.length()) {
                patternIndex++;
                isInClass |= isSameByte(pattern.at(patternIndex), textByte, ignoresCase);
                patternIndex++;
            } else if (patternIndex + 2 < pattern.length() && pattern.at(patternIndex + 1) == '-') {
                int rangeStart = foldCase(pattern.at(patternIndex), ignoresCase);
                int rangeEnd = foldCase(pattern.at(patternIndex + 2), ignoresCase);
                int foldedTextByte = foldCase(textByte, ignoresCase);
                isInClass |= foldedTextByte >= Math.min(rangeStart, rangeEnd)
                        && foldedTextByte <= Math.max(rangeStart, rangeEnd);
                patternIndex += 3;
            } else {
                isInClass |= isSameByte(pattern.at(patternIndex), textByte, ignoresCase);
                patternIndex++;
            }
        }
        int nextPatternIndex = Math.min(patternIndex + 1, pattern.length());
        return isInClass == isNegated ? ~nextPatternIndex : nextPatternIndex;
    }

    private static boolean isSameByte(byte one, byte other, boolean ignoresCase) {
        return one == other || (ignoresCase && foldCase(one, true) == foldCase(other, true));
    }

    private static int foldCase(byte value, boolean ignoresCase) {
        return ignoresCase && value >= 'A' && value <= 'Z' ? value + 32 : value & 0xff;
    }
}
