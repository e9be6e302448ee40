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
    /// @param repeatedMax how many bytes may be compared again; if more were needed, the pattern does not match
    /// @return how many bytes were compared, at least 1; negative if the pattern does not match
    public static int matchAndCountBytes(Slice pattern, Slice text, boolean ignoresCase, int repeatedMax) {
        int patternIndex = 0;
        int textIndex = 0;
        int lastStarIndex = NO_INDEX;
        int starMatchEnd = 0;
        int repeated = 0;
        while (textIndex < text.length() && repeated <= repeatedMax) {
            if (patternIndex < pattern.length() && pattern.at(patternIndex) == '*') {
                lastStarIndex = patternIndex++;
                starMatchEnd = textIndex;
                repeated++;
                continue;
            }
            int next = NO_INDEX;
            if (patternIndex < pattern.length()) {
                next = matchElement(pattern, patternIndex, text.at(textIndex), ignoresCase);
                repeated += (next < 0 ? ~next : next) - patternIndex - 1; // the other bytes of a class
            }
            if (next >= 0) {
                patternIndex = next;
                textIndex++;
            } else if (lastStarIndex != NO_INDEX) {
                repeated += textIndex - starMatchEnd;
                patternIndex = lastStarIndex + 1;
                textIndex = ++starMatchEnd;
            } else {
                return -1 - textIndex - repeated;
            }
        }
        while (patternIndex < pattern.length() && pattern.at(patternIndex) == '*' && repeated <= repeatedMax) {
            patternIndex++;
            repeated++;
        }
        int compared = 1 + textIndex + repeated;
        return textIndex == text.length() && patternIndex == pattern.length() ? compared : -compared;
    }

    /// Matches the pattern element at index `at` against one byte. Returns the index `next` of the following element if
    /// it matches, otherwise `~next`.
    private static int matchElement(Slice pattern, int at, byte value, boolean ignoresCase) {
        return switch (pattern.at(at)) {
            case '?' -> at + 1;
            case '[' -> matchCharacterClass(pattern, at + 1, value, ignoresCase);
            case '\\' -> {
                int literal = at + 1 < pattern.length() ? at + 1 : at;
                yield isSameByte(pattern.at(literal), value, ignoresCase) ? literal + 1 : ~(literal + 1);
            }
            default -> isSameByte(pattern.at(at), value, ignoresCase) ? at + 1 : ~(at + 1);
        };
    }

    /// As in Redis, a class without a closing bracket extends to the end of the pattern, and the ends of a range may be
    /// in any order (util.c, stringmatchlen).
    private static int matchCharacterClass(Slice pattern, int begin, byte value, boolean ignoresCase) {
        int at = begin;
        boolean isNegated = at < pattern.length() && pattern.at(at) == '^';
        if (isNegated) {
            at++;
        }
        boolean found = false;
        while (at < pattern.length() && pattern.at(at) != ']') {
            if (at - begin > CHARACTER_CLASS_BYTES_MAX) {
                return ~pattern.length();
            }
            if (pattern.at(at) == '\\' && at + 1 < pattern.length()) {
                at++;
                found |= isSameByte(pattern.at(at), value, ignoresCase);
                at++;
            } else if (at + 2 < pattern.length() && pattern.at(at + 1) == '-') {
                int one = foldCase(pattern.at(at), ignoresCase);
                int other = foldCase(pattern.at(at + 2), ignoresCase);
                int folded = foldCase(value, ignoresCase);
                found |= folded >= Math.min(one, other) && folded <= Math.max(one, other);
                at += 3;
            } else {
                found |= isSameByte(pattern.at(at), value, ignoresCase);
                at++;
            }
        }
        int next = Math.min(at + 1, pattern.length());
        return found == isNegated ? ~next : next;
    }

    private static boolean isSameByte(byte one, byte other, boolean ignoresCase) {
        return one == other || (ignoresCase && foldCase(one, true) == foldCase(other, true));
    }

    private static int foldCase(byte value, boolean ignoresCase) {
        return ignoresCase && value >= 'A' && value <= 'Z' ? value + 32 : value & 0xff;
    }
}
