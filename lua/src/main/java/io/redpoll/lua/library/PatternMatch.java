package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Matches one pattern against one subject, by backtracking. It can be stopped at any step.
final class PatternMatch {
    private static final int CAPTURES_MAX = 32;
    /// The maximum recursion depth of a match. Each item with a quantifier and each capture adds one level.
    private static final int DEPTH_MAX = 200;
    private static final int NO_MATCH = -1;
    private static final int UNFINISHED_CAPTURE = -1;
    private static final int POSITION_CAPTURE = -2;
    private static final int STEPS_BETWEEN_CHECKPOINTS = 4096;
    private static final int BYTES_COMPARED_PER_STEP = 16;

    private final HostCall call;
    private final byte[] subject;
    private final LuaPattern pattern;
    private final byte[] itemKinds;
    private final byte[] quantifiers;
    private final int[] itemOperands;
    private final long[] byteSets;
    private final int[] captureStarts;
    private final int[] captureLengths;
    private int captureCount;
    private int recursionDepth;
    private int stepsUntilCheckpoint = STEPS_BETWEEN_CHECKPOINTS;

    PatternMatch(HostCall call, LuaString subject, LuaPattern pattern) {
        this.call = call;
        this.subject = subject.bytes();
        this.pattern = pattern;
        this.itemKinds = pattern.itemKinds;
        this.quantifiers = pattern.quantifiers;
        this.itemOperands = pattern.itemOperands;
        this.byteSets = pattern.byteSets;
        int captures = Math.min(pattern.captureCount, CAPTURES_MAX);
        this.captureStarts = new int[captures];
        this.captureLengths = new int[captures];
    }

    /// The end of a match that begins at `start`, or -1.
    int matchAt(int start) {
        captureCount = 0;
        recursionDepth = 0;
        return matchFrom(start, 0);
    }

    private void countStep() {
        if (--stepsUntilCheckpoint < 0) {
            call.run().checkpoint();
            stepsUntilCheckpoint = STEPS_BETWEEN_CHECKPOINTS;
        }
    }

    private int matchFrom(int start, int firstItem) {
        if (++recursionDepth > DEPTH_MAX) {
            throw call.error("pattern too complex");
        }
        int result = matchItems(start, firstItem);
        recursionDepth--;
        return result;
    }

    private int matchItems(int start, int firstItem) {
        int at = start;
        int item = firstItem;
        while (true) {
            countStep();
            switch (itemKinds[item]) {
                case LuaPattern.END_OF_PATTERN -> {
                    return at;
                }
                case LuaPattern.END_OF_SUBJECT -> {
                    return at == subject.length ? at : NO_MATCH;
                }
                case LuaPattern.OPEN_CAPTURE -> {
                    return openCapture(at, item + 1, UNFINISHED_CAPTURE);
                }
                case LuaPattern.OPEN_POSITION_CAPTURE -> {
                    return openCapture(at, item + 1, POSITION_CAPTURE);
                }
                case LuaPattern.CLOSE_CAPTURE -> {
                    return closeCapture(at, item + 1);
                }
                case LuaPattern.BALANCED_MATCH -> at = matchBalanced(at, itemOperands[item]);
                case LuaPattern.FRONTIER -> at = isFrontier(at, itemOperands[item]) ? at : NO_MATCH;
                case LuaPattern.BACK_REFERENCE -> at = matchBackReference(at, itemOperands[item] - '1');
                case LuaPattern.MALFORMED -> throw call.error(pattern.errorText);
                default -> {
                    switch (quantifiers[item]) {
                        case 0 -> at = matchesByteAt(at, item) ? at + 1 : NO_MATCH;
                        case '?' -> {
                            int found = matchesByteAt(at, item) ? matchFrom(at + 1, item + 1) : NO_MATCH;
                            if (found != NO_MATCH) {
                                return found;
                            }
                        }
                        case '*' -> {
                            return matchGreedy(at, item);
                        }
                        case '+' -> {
                            return matchesByteAt(at, item) ? matchGreedy(at + 1, item) : NO_MATCH;
                        }
                        default -> {
                            return matchLazy(at, item);
                        }
                    }
                }
            }
            if (at == NO_MATCH) {
                return NO_MATCH;
            }
            item++;
        }
    }

    private boolean matchesByteAt(int at, int item) {
        if (at >= subject.length) {
            return false;
        }
        int c = subject[at] & 0xff;
        return switch (itemKinds[item]) {
            case LuaPattern.LITERAL_BYTE -> c == itemOperands[item];
            case LuaPattern.BYTE_SET -> isInSet(c, itemOperands[item]);
            default -> true;
        };
    }

    private boolean isInSet(int c, int set) {
        return (byteSets[set + (c >> 6)] >>> c & 1) != 0;
    }

    private int matchGreedy(int from, int item) {
        int at = from;
        while (matchesByteAt(at, item)) {
            countStep();
            at++;
        }
        for (; at >= from; at--) {
            int found = matchFrom(at, item + 1);
            if (found != NO_MATCH) {
                return found;
            }
        }
        return NO_MATCH;
    }

    private int matchLazy(int from, int item) {
        for (int at = from; ; at++) {
            int found = matchFrom(at, item + 1);
            if (found != NO_MATCH) {
                return found;
            }
            if (!matchesByteAt(at, item)) {
                return NO_MATCH;
            }
        }
    }

    private int matchBalanced(int from, int pair) {
        int opening = pair >> 8;
        int closing = pair & 0xff;
        if (from >= subject.length || (subject[from] & 0xff) != opening) {
            return NO_MATCH;
        }
        int open = 1;
        for (int at = from + 1; at < subject.length; at++) {
            countStep();
            int c = subject[at] & 0xff;
            if (c == closing) {
                if (--open == 0) {
                    return at + 1;
                }
            } else if (c == opening) {
                open++;
            }
        }
        return NO_MATCH;
    }

    private boolean isFrontier(int at, int set) {
        int before = at == 0 ? 0 : subject[at - 1] & 0xff;
        int after = at == subject.length ? 0 : subject[at] & 0xff;
        return !isInSet(before, set) && isInSet(after, set);
    }

    private int openCapture(int at, int nextItem, int length) {
        if (captureCount >= CAPTURES_MAX) {
            throw call.error("too many captures");
        }
        captureStarts[captureCount] = at;
        captureLengths[captureCount] = length;
        captureCount++;
        int found = matchFrom(at, nextItem);
        if (found == NO_MATCH) {
            captureCount--;
        }
        return found;
    }

    private int closeCapture(int at, int nextItem) {
        int capture = captureCount - 1;
        while (capture >= 0 && captureLengths[capture] != UNFINISHED_CAPTURE) {
            capture--;
        }
        if (capture < 0) {
            throw call.error("invalid pattern capture");
        }
        captureLengths[capture] = at - captureStarts[capture];
        int found = matchFrom(at, nextItem);
        if (found == NO_MATCH) {
            captureLengths[capture] = UNFINISHED_CAPTURE;
        }
        return found;
    }

    private int matchBackReference(int at, int capture) {
        if (capture < 0 || capture >= captureCount || captureLengths[capture] == UNFINISHED_CAPTURE) {
            throw call.error("invalid capture index");
        }
        int length = captureLengths[capture];
        int start = captureStarts[capture];
        if (length < 0 || length > subject.length - at) {
            return NO_MATCH;
        }
        stepsUntilCheckpoint -= length / BYTES_COMPARED_PER_STEP;
        return Arrays.equals(subject, start, start + length, subject, at, at + length) ? at + length : NO_MATCH;
    }

    /// Number of values of the last match: its captures or, if there are none, the match itself.
    int resultCount() {
        return captureCount == 0 ? 1 : captureCount;
    }

    /// A capture of the last match, counted from 0. If there are no captures, index 0 is the whole match.
    @Nullable
    Object captureValue(int index, int start, int end) {
        if (index >= captureCount) {
            if (index > 0) {
                throw call.error("invalid capture index");
            }
            return substring(start, end);
        }
        return switch (captureLengths[index]) {
            case UNFINISHED_CAPTURE -> throw call.error("unfinished capture");
            case POSITION_CAPTURE -> Double.valueOf(captureStarts[index] + 1);
            default -> substring(captureStarts[index], captureStarts[index] + captureLengths[index]);
        };
    }

    private LuaString substring(int from, int to) {
        call.run().chargeString(to - from);
        return LuaString.copyOf(subject, from, to);
    }

    /// Pushes the captures of the last match. If there are none, pushes the match itself, if `defaultsToMatch` is
    /// set.
    void pushCaptures(int start, int end, boolean defaultsToMatch) {
        int count = captureCount == 0 && defaultsToMatch ? 1 : captureCount;
        if (!call.tryReserveResults(count)) {
            throw call.error("stack overflow (too many captures)");
        }
        for (int i = 0; i < count; i++) {
            call.push(captureValue(i, start, end));
        }
    }

    /// The captures of the last match, or the match itself if there are none.
    @Nullable
    Object[] captures(int start, int end) {
        var captures = new @Nullable Object[resultCount()];
        for (int i = 0; i < captures.length; i++) {
            captures[i] = captureValue(i, start, end);
            call.push(captures[i]); // so that its memory counts
        }
        for (int i = 0; i < captures.length; i++) {
            call.pop();
        }
        return captures;
    }
}
