package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Matches one pattern against one subject, by backtracking. It can be stopped at any step.
final class PatternMatch {
    private static final int CAPTURES_MAX = 32;
    /// The maximum recursion depth of a match. Each item with a quantifier and each capture adds one level.
    private static final int RECURSION_DEPTH_MAX = 200;
    private static final int NO_MATCH = -1;
    private static final int UNFINISHED_CAPTURE = -1;
    private static final int POSITION_CAPTURE = -2;
    private static final int STEPS_BETWEEN_CHECKPOINTS = 4096;
    private static final int BYTES_COMPARED_PER_STEP = 16;

    private final HostCall call;
    private final byte[] subject;
    private final LuaPattern pattern;
    private final byte[] itemKinds;
    private final byte[] itemQuantifiers;
    private final int[] itemOperands;
    private final long[] byteSetBitmaps;
    private final int[] captureStartOffsets;
    private final int[] captureLengths;
    private int captureCount;
    private int recursionDepth;
    private int stepsUntilCheckpoint = STEPS_BETWEEN_CHECKPOINTS;

    PatternMatch(HostCall call, LuaString subject, LuaPattern pattern) {
        this.call = call;
        this.subject = subject.bytes();
        this.pattern = pattern;
        this.itemKinds = pattern.itemKinds;
        this.itemQuantifiers = pattern.itemQuantifiers;
        this.itemOperands = pattern.itemOperands;
        this.byteSetBitmaps = pattern.byteSetBitmaps;
        int captureCapacity = Math.min(pattern.captureCount, CAPTURES_MAX);
        this.captureStartOffsets = new int[captureCapacity];
        this.captureLengths = new int[captureCapacity];
    }

    /// The end of a match that begins at `start`, or -1.
    int matchAt(int start) {
        captureCount = 0;
        recursionDepth = 0;
        return matchFrom(start, 0);
    }

    private void countStepAndCheckpointIfDue() {
        if (--stepsUntilCheckpoint < 0) {
            call.run().checkpoint();
            stepsUntilCheckpoint = STEPS_BETWEEN_CHECKPOINTS;
        }
    }

    private int matchFrom(int start, int firstItemIndex) {
        if (++recursionDepth > RECURSION_DEPTH_MAX) {
            throw call.error("pattern too complex");
        }
        int matchEnd = matchItems(start, firstItemIndex);
        recursionDepth--;
        return matchEnd;
    }

    private int matchItems(int start, int firstItemIndex) {
        int subjectOffset = start;
        int itemIndex = firstItemIndex;
        while (true) {
            countStepAndCheckpointIfDue();
            switch (itemKinds[itemIndex]) {
                case LuaPattern.END_OF_PATTERN -> {
                    return subjectOffset;
                }
                case LuaPattern.END_OF_SUBJECT -> {
                    return subjectOffset == subject.length ? subjectOffset : NO_MATCH;
                }
                case LuaPattern.OPEN_CAPTURE -> {
                    return openCapture(subjectOffset, itemIndex + 1, UNFINISHED_CAPTURE);
                }
                case LuaPattern.OPEN_POSITION_CAPTURE -> {
                    return openCapture(subjectOffset, itemIndex + 1, POSITION_CAPTURE);
                }
                case LuaPattern.CLOSE_CAPTURE -> {
                    return closeCapture(subjectOffset, itemIndex + 1);
                }
                case LuaPattern.BALANCED_MATCH -> subjectOffset = matchBalanced(subjectOffset, itemOperands[itemIndex]);
                case LuaPattern.FRONTIER ->
                    subjectOffset = isFrontier(subjectOffset, itemOperands[itemIndex]) ? subjectOffset : NO_MATCH;
                case LuaPattern.BACK_REFERENCE ->
                    subjectOffset = matchBackReference(subjectOffset, itemOperands[itemIndex] - '1');
                case LuaPattern.MALFORMED -> throw call.error(pattern.malformedPatternMessage);
                default -> {
                    switch (itemQuantifiers[itemIndex]) {
                        case 0 ->
                            subjectOffset = matchesByteAt(subjectOffset, itemIndex) ? subjectOffset + 1 : NO_MATCH;
                        case '?' -> {
                            int matchEnd = matchesByteAt(subjectOffset, itemIndex)
                                    ? matchFrom(subjectOffset + 1, itemIndex + 1)
                                    : NO_MATCH;
                            if (matchEnd != NO_MATCH) {
                                return matchEnd;
                            }
                        }
                        case '*' -> {
                            return matchGreedy(subjectOffset, itemIndex);
                        }
                        case '+' -> {
                            return matchesByteAt(subjectOffset, itemIndex)
                                    ? matchGreedy(subjectOffset + 1, itemIndex)
                                    : NO_MATCH;
                        }
                        default -> {
                            return matchLazy(subjectOffset, itemIndex);
                        }
                    }
                }
            }
            if (subjectOffset == NO_MATCH) {
                return NO_MATCH;
            }
            itemIndex++;
        }
    }

    private boolean matchesByteAt(int subjectOffset, int itemIndex) {
        if (subjectOffset >= subject.length) {
            return false;
        }
        int c = subject[subjectOffset] & 0xff;
        return switch (itemKinds[itemIndex]) {
            case LuaPattern.LITERAL_BYTE -> c == itemOperands[itemIndex];
            case LuaPattern.BYTE_SET -> isInSet(c, itemOperands[itemIndex]);
            default -> true;
        };
    }

    private boolean isInSet(int c, int bitmapOffset) {
        return (byteSetBitmaps[bitmapOffset + (c >> 6)] >>> c & 1) != 0;
    }

    private int matchGreedy(int startOffset, int itemIndex) {
        int subjectOffset = startOffset;
        while (matchesByteAt(subjectOffset, itemIndex)) {
            countStepAndCheckpointIfDue();
            subjectOffset++;
        }
        for (; subjectOffset >= startOffset; subjectOffset--) {
            int matchEnd = matchFrom(subjectOffset, itemIndex + 1);
            if (matchEnd != NO_MATCH) {
                return matchEnd;
            }
        }
        return NO_MATCH;
    }

    private int matchLazy(int startOffset, int itemIndex) {
        for (int at = startOffset; ; at++) {
            int matchEnd = matchFrom(at, itemIndex + 1);
            if (matchEnd != NO_MATCH) {
                return matchEnd;
            }
            if (!matchesByteAt(at, itemIndex)) {
                return NO_MATCH;
            }
        }
    }

    private int matchBalanced(int startOffset, int packedDelimiters) {
        int opening = packedDelimiters >> 8;
        int closing = packedDelimiters & 0xff;
        if (startOffset >= subject.length || (subject[startOffset] & 0xff) != opening) {
            return NO_MATCH;
        }
        int nestingDepth = 1;
        for (int at = startOffset + 1; at < subject.length; at++) {
            countStepAndCheckpointIfDue();
            int c = subject[at] & 0xff;
            if (c == closing) {
                if (--nestingDepth == 0) {
                    return at + 1;
                }
            } else if (c == opening) {
                nestingDepth++;
            }
        }
        return NO_MATCH;
    }

    private boolean isFrontier(int subjectOffset, int bitmapOffset) {
        int previousByte = subjectOffset == 0 ? 0 : subject[subjectOffset - 1] & 0xff;
        int nextByte = subjectOffset == subject.length ? 0 : subject[subjectOffset] & 0xff;
        return !isInSet(previousByte, bitmapOffset) && isInSet(nextByte, bitmapOffset);
    }

    private int openCapture(int subjectOffset, int nextItemIndex, int captureKindMarker) {
        if (captureCount >= CAPTURES_MAX) {
            throw call.error("too many captures");
        }
        captureStartOffsets[captureCount] = subjectOffset;
        captureLengths[captureCount] = captureKindMarker;
        captureCount++;
        int matchEnd = matchFrom(subjectOffset, nextItemIndex);
        if (matchEnd == NO_MATCH) {
            captureCount--;
        }
        return matchEnd;
    }

    private int closeCapture(int subjectOffset, int nextItemIndex) {
        int captureIndex = captureCount - 1;
        while (captureIndex >= 0 && captureLengths[captureIndex] != UNFINISHED_CAPTURE) {
            captureIndex--;
        }
        if (captureIndex < 0) {
            throw call.error("invalid pattern capture");
        }
        captureLengths[captureIndex] = subjectOffset - captureStartOffsets[captureIndex];
        int matchEnd = matchFrom(subjectOffset, nextItemIndex);
        if (matchEnd == NO_MATCH) {
            captureLengths[captureIndex] = UNFINISHED_CAPTURE;
        }
        return matchEnd;
    }

    private int matchBackReference(int subjectOffset, int captureIndex) {
        if (captureIndex < 0 || captureIndex >= captureCount || captureLengths[captureIndex] == UNFINISHED_CAPTURE) {
            throw call.error("invalid capture index");
        }
        int length = captureLengths[captureIndex];
        int start = captureStartOffsets[captureIndex];
        if (length < 0 || length > subject.length - subjectOffset) {
            return NO_MATCH;
        }
        stepsUntilCheckpoint -= length / BYTES_COMPARED_PER_STEP;
        return Arrays.equals(subject, start, start + length, subject, subjectOffset, subjectOffset + length)
                ? subjectOffset + length
                : NO_MATCH;
    }

    /// Number of values of the last match: its captures or, if there are none, the match itself.
    int resultCount() {
        return captureCount == 0 ? 1 : captureCount;
    }

    /// A capture of the last match, counted from 0. If there are no captures, index 0 is the whole match.
    @Nullable
    Object captureValue(int captureIndex, int start, int end) {
        if (captureIndex >= captureCount) {
            if (captureIndex > 0) {
                throw call.error("invalid capture index");
            }
            return substring(start, end);
        }
        return switch (captureLengths[captureIndex]) {
            case UNFINISHED_CAPTURE -> throw call.error("unfinished capture");
            case POSITION_CAPTURE -> Double.valueOf(captureStartOffsets[captureIndex] + 1);
            default ->
                substring(
                        captureStartOffsets[captureIndex],
                        captureStartOffsets[captureIndex] + captureLengths[captureIndex]);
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
    Object[] captureValues(int start, int end) {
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
