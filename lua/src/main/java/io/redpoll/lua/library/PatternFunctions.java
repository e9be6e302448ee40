package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.KeptBytes;
import io.redpoll.lua.LuaCalls;
import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.lua.LuaValues;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The functions of `string` that take patterns. Shared by runs and threads.
///
/// Parsed short patterns are cached.
final class PatternFunctions {
    private static final int CACHED_PATTERNS_MAX = 128;
    private static final int CACHED_PATTERN_BYTES_MAX = 64;
    private static final int BYTES_BETWEEN_CHECKPOINTS = 1 << 16;

    private record CachedPattern(LuaString source, boolean mayBeAnchored, LuaPattern pattern) {}

    /// Written without locks, because entries are immutable and a lost one is only parsed again.
    private final @Nullable CachedPattern[] patternCache = new CachedPattern[CACHED_PATTERNS_MAX];

    private LuaPattern findCachedOrParsePattern(HostCall call, LuaString patternText, boolean mayBeAnchored) {
        if (patternText.length() > CACHED_PATTERN_BYTES_MAX || call.run().isRepeatable()) {
            return new LuaPattern(call.run(), patternText.bytes(), mayBeAnchored);
        }
        int hash = patternText.hashCode();
        int cacheIndex = (hash ^ hash >>> 7) & (CACHED_PATTERNS_MAX - 1);
        var cached = patternCache[cacheIndex];
        if (cached == null || cached.mayBeAnchored != mayBeAnchored || !cached.source.equals(patternText)) {
            var pattern = new LuaPattern(call.run(), patternText.bytes(), mayBeAnchored);
            cached = new CachedPattern(patternText, mayBeAnchored, pattern);
            patternCache[cacheIndex] = cached;
        }
        return cached.pattern;
    }

    void find(HostCall call) {
        findOrMatch(call, true);
    }

    void match(HostCall call) {
        findOrMatch(call, false);
    }

    private void findOrMatch(HostCall call, boolean isFind) {
        var subject = call.stringArgument(1);
        var patternText = call.stringArgument(2);
        long position = StringLibrary.absolutePosition(call.integerArgument(3, 1), subject.length()) - 1;
        int start = (int) Math.clamp(position, 0L, subject.length());
        if (isFind && (LuaValues.isTrue(call.at(4)) || LuaPattern.hasNoSpecialCharacters(patternText.bytes()))) {
            findPlain(call, subject, patternText, start);
            return;
        }
        var pattern = findCachedOrParsePattern(call, patternText, true);
        var match = new PatternMatch(call, subject, pattern);
        int lastStartOffset = pattern.isAnchored ? start : subject.length();
        for (int at = start; at <= lastStartOffset; at++) {
            int end = match.matchAt(at);
            if (end >= 0) {
                if (isFind) {
                    call.push(at + 1.0);
                    call.push((double) end);
                }
                match.pushCaptures(at, end, !isFind);
                return;
            }
        }
        call.push(null);
    }

    private static void findPlain(HostCall call, LuaString subject, LuaString needle, int start) {
        int matchOffset = indexOf(call, subject.bytes(), needle.bytes(), start);
        if (matchOffset < 0) {
            call.push(null);
        } else {
            call.push(matchOffset + 1.0);
            call.push((double) matchOffset + needle.length());
        }
    }

    private static int indexOf(HostCall call, byte[] subject, byte[] needle, int start) {
        if (needle.length == 0) {
            return start;
        }
        byte first = needle[0];
        int lastStartOffset = subject.length - needle.length;
        int bytesSinceCheckpoint = 0;
        for (int at = start; at <= lastStartOffset; at++) {
            if (subject[at] == first) {
                int mismatch = Arrays.mismatch(subject, at, at + needle.length, needle, 0, needle.length);
                if (mismatch < 0) {
                    return at;
                }
                bytesSinceCheckpoint += mismatch;
            }
            if (++bytesSinceCheckpoint > BYTES_BETWEEN_CHECKPOINTS) {
                call.run().checkpoint();
                bytesSinceCheckpoint = 0;
            }
        }
        return -1;
    }

    void gmatch(HostCall call) {
        var subject = call.stringArgument(1);
        var patternText = call.stringArgument(2);
        var pattern = findCachedOrParsePattern(call, patternText, false);
        var matches = new Matches(subject, pattern);
        var iterator =
                new HostFunction(matches::pushNextMatch, subject, patternText, new KeptBytes(pattern.memoryBytes()));
        call.run().charge(iterator.heapBytes() + pattern.memoryBytes());
        call.push(iterator);
    }

    /// The state of one iterator of `gmatch`.
    private static final class Matches {
        private final LuaString subject;
        private final LuaPattern pattern;
        private int nextSearchOffset;

        Matches(LuaString subject, LuaPattern pattern) {
            this.subject = subject;
            this.pattern = pattern;
        }

        void pushNextMatch(HostCall call) {
            var match = new PatternMatch(call, subject, pattern);
            for (int at = nextSearchOffset; at <= subject.length(); at++) {
                int end = match.matchAt(at);
                if (end >= 0) {
                    nextSearchOffset = end == at ? end + 1 : end;
                    match.pushCaptures(at, end, true);
                    return;
                }
            }
        }
    }

    void gsub(HostCall call) {
        var subject = call.stringArgument(1);
        var patternText = call.stringArgument(2);
        var replacementValue = call.at(3);
        int countMax = call.int32Argument(4, subject.length() + 1);
        if (!(replacementValue instanceof Double
                || replacementValue instanceof LuaString
                || replacementValue instanceof LuaFunction
                || replacementValue instanceof LuaTable)) {
            throw call.argumentError(3, "string/function/table expected");
        }
        var pattern = findCachedOrParsePattern(call, patternText, true);
        var replacement = new Replacement(call, subject, pattern, replacementValue);
        int count = replacement.run(countMax);
        call.push(replacement.resultText.toLuaString());
        call.push((double) count);
    }

    /// One call of `gsub`.
    private static final class Replacement {
        private final HostCall call;
        private final byte[] subject;
        private final boolean isAnchored;
        private final @Nullable Object replacementValue;
        /// The given string or number, null for a table or a function.
        private final @Nullable LuaString replacementTemplate;
        private final boolean isTemplateLiteral;
        private final PatternMatch matcher;
        final ByteText resultText;

        Replacement(HostCall call, LuaString subject, LuaPattern pattern, Object replacementValue) {
            this.call = call;
            this.subject = subject.bytes();
            this.isAnchored = pattern.isAnchored;
            this.replacementValue = replacementValue;
            this.replacementTemplate = call.run().asString(replacementValue);
            this.isTemplateLiteral = replacementTemplate != null && hasNoEscapes(replacementTemplate.bytes());
            this.matcher = new PatternMatch(call, subject, pattern);
            this.resultText = new ByteText(call.run(), subject.length() + 16L);
        }

        private static boolean hasNoEscapes(byte[] template) {
            for (byte c : template) {
                if (c == '%') {
                    return false;
                }
            }
            return true;
        }

        int run(int countMax) {
            int replacementCount = 0;
            int subjectOffset = 0;
            while (replacementCount < countMax) {
                int end = matcher.matchAt(subjectOffset);
                if (end >= 0) {
                    replacementCount++;
                    add(subjectOffset, end);
                }
                if (end > subjectOffset) {
                    subjectOffset = end;
                } else if (subjectOffset < subject.length) {
                    resultText.add(subject[subjectOffset++]);
                } else {
                    break;
                }
                if (isAnchored) {
                    break;
                }
            }
            resultText.add(subject, subjectOffset, subject.length);
            return replacementCount;
        }

        private void add(int start, int end) {
            if (replacementTemplate == null) {
                appendComputedReplacement(start, end);
            } else if (isTemplateLiteral) {
                resultText.add(replacementTemplate);
            } else {
                appendExpandedTemplate(replacementTemplate.bytes(), start, end);
            }
        }

        /// Adds the template with its `%0` to `%9` replaced. A percent sign at the end of the template adds a zero
        /// byte.
        private void appendExpandedTemplate(byte[] template, int start, int end) {
            call.run().checkpoint();
            int templateOffset = 0;
            while (templateOffset < template.length) {
                int c = template[templateOffset++];
                if (c != '%') {
                    resultText.add(c);
                    continue;
                }
                int escaped = templateOffset < template.length ? template[templateOffset] : 0;
                templateOffset++;
                if (escaped < '0' || escaped > '9') {
                    resultText.add(escaped);
                } else if (escaped == '0') {
                    resultText.add(subject, start, end);
                } else {
                    appendValue(matcher.captureValue(escaped - '1', start, end));
                }
            }
        }

        private void appendComputedReplacement(int start, int end) {
            var value = computeReplacement(start, end);
            if (LuaValues.isTrue(value)) {
                appendValue(value);
            } else {
                resultText.add(subject, start, end);
            }
        }

        private @Nullable Object computeReplacement(int start, int end) {
            return replacementValue instanceof LuaTable
                    ? LuaCalls.index(call, replacementValue, matcher.captureValue(0, start, end))
                    : LuaCalls.callFromHost(call, replacementValue, matcher.captureValues(start, end));
        }

        private void appendValue(@Nullable Object value) {
            var string = call.run().asString(value);
            if (string == null) {
                throw call.error("invalid replacement value (a " + LuaValues.typeName(value) + ")");
            }
            resultText.add(string);
        }
    }
}
