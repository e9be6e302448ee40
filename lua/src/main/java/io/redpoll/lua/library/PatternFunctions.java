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
    private static final int CACHE_SIZE = 128;
    private static final int CACHED_LENGTH_MAX = 64;
    private static final int BYTES_BETWEEN_CHECKPOINTS = 1 << 16;

    private record CachedPattern(LuaString source, boolean mayBeAnchored, LuaPattern pattern) {}

    /// Written without locks, because entries are immutable and a lost one is only parsed again.
    private final @Nullable CachedPattern[] cache = new CachedPattern[CACHE_SIZE];

    private LuaPattern parsePattern(HostCall call, LuaString source, boolean mayBeAnchored) {
        if (source.length() > CACHED_LENGTH_MAX || call.run().isRepeatable()) {
            return new LuaPattern(call.run(), source.bytes(), mayBeAnchored);
        }
        int hash = source.hashCode();
        int cacheIndex = (hash ^ hash >>> 7) & (CACHE_SIZE - 1);
        var cached = cache[cacheIndex];
        if (cached == null || cached.mayBeAnchored != mayBeAnchored || !cached.source.equals(source)) {
            var pattern = new LuaPattern(call.run(), source.bytes(), mayBeAnchored);
            cached = new CachedPattern(source, mayBeAnchored, pattern);
            cache[cacheIndex] = cached;
        }
        return cached.pattern;
    }

    void find(HostCall call) {
        search(call, true);
    }

    void match(HostCall call) {
        search(call, false);
    }

    private void search(HostCall call, boolean isFind) {
        var subject = call.stringArgument(1);
        var source = call.stringArgument(2);
        long position = StringLibrary.absolutePosition(call.integerArgument(3, 1), subject.length()) - 1;
        int start = (int) Math.clamp(position, 0L, subject.length());
        if (isFind && (LuaValues.isTrue(call.at(4)) || LuaPattern.hasNoSpecialCharacters(source.bytes()))) {
            findPlain(call, subject, source, start);
            return;
        }
        var pattern = parsePattern(call, source, true);
        var match = new PatternMatch(call, subject, pattern);
        int last = pattern.isAnchored ? start : subject.length();
        for (int at = start; at <= last; at++) {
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
        int found = indexOf(call, subject.bytes(), needle.bytes(), start);
        if (found < 0) {
            call.push(null);
        } else {
            call.push(found + 1.0);
            call.push((double) found + needle.length());
        }
    }

    private static int indexOf(HostCall call, byte[] subject, byte[] needle, int start) {
        if (needle.length == 0) {
            return start;
        }
        byte first = needle[0];
        int last = subject.length - needle.length;
        int compared = 0;
        for (int at = start; at <= last; at++) {
            if (subject[at] == first) {
                int mismatch = Arrays.mismatch(subject, at, at + needle.length, needle, 0, needle.length);
                if (mismatch < 0) {
                    return at;
                }
                compared += mismatch;
            }
            if (++compared > BYTES_BETWEEN_CHECKPOINTS) {
                call.run().checkpoint();
                compared = 0;
            }
        }
        return -1;
    }

    void gmatch(HostCall call) {
        var subject = call.stringArgument(1);
        var source = call.stringArgument(2);
        var pattern = parsePattern(call, source, false);
        var matches = new Matches(subject, pattern);
        var iterator = new HostFunction(matches::next, subject, source, new KeptBytes(pattern.memoryBytes()));
        call.run().charge(iterator.heapBytes() + pattern.memoryBytes());
        call.push(iterator);
    }

    /// The state of one iterator of `gmatch`.
    private static final class Matches {
        private final LuaString subject;
        private final LuaPattern pattern;
        private int nextStart;

        Matches(LuaString subject, LuaPattern pattern) {
            this.subject = subject;
            this.pattern = pattern;
        }

        void next(HostCall call) {
            var match = new PatternMatch(call, subject, pattern);
            for (int at = nextStart; at <= subject.length(); at++) {
                int end = match.matchAt(at);
                if (end >= 0) {
                    nextStart = end == at ? end + 1 : end;
                    match.pushCaptures(at, end, true);
                    return;
                }
            }
        }
    }

    void gsub(HostCall call) {
        var subject = call.stringArgument(1);
        var source = call.stringArgument(2);
        var replacementValue = call.at(3);
        int countMax = call.int32Argument(4, subject.length() + 1);
        if (!(replacementValue instanceof Double
                || replacementValue instanceof LuaString
                || replacementValue instanceof LuaFunction
                || replacementValue instanceof LuaTable)) {
            throw call.argumentError(3, "string/function/table expected");
        }
        var pattern = parsePattern(call, source, true);
        var replacement = new Replacement(call, subject, pattern, replacementValue);
        int count = replacement.run(countMax);
        call.push(replacement.result.toLuaString());
        call.push((double) count);
    }

    /// One call of `gsub`.
    private static final class Replacement {
        private final HostCall call;
        private final byte[] subject;
        private final boolean isAnchored;
        private final @Nullable Object replacementValue;
        /// The given string or number, null for a table or a function.
        private final @Nullable LuaString template;
        private final boolean isTemplateLiteral;
        private final PatternMatch match;
        final ByteText result;

        Replacement(HostCall call, LuaString subject, LuaPattern pattern, Object replacementValue) {
            this.call = call;
            this.subject = subject.bytes();
            this.isAnchored = pattern.isAnchored;
            this.replacementValue = replacementValue;
            this.template = call.run().asString(replacementValue);
            this.isTemplateLiteral = template != null && hasNoEscapes(template.bytes());
            this.match = new PatternMatch(call, subject, pattern);
            this.result = new ByteText(call.run(), subject.length() + 16L);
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
            int count = 0;
            int at = 0;
            while (count < countMax) {
                int end = match.matchAt(at);
                if (end >= 0) {
                    count++;
                    add(at, end);
                }
                if (end > at) {
                    at = end;
                } else if (at < subject.length) {
                    result.add(subject[at++]);
                } else {
                    break;
                }
                if (isAnchored) {
                    break;
                }
            }
            result.add(subject, at, subject.length);
            return count;
        }

        private void add(int start, int end) {
            if (template == null) {
                appendComputedReplacement(start, end);
            } else if (isTemplateLiteral) {
                result.add(template);
            } else {
                appendExpandedTemplate(template.bytes(), start, end);
            }
        }

        /// Adds the template with its `%0` to `%9` replaced. A percent sign at the end of the template adds a zero
        /// byte.
        private void appendExpandedTemplate(byte[] template, int start, int end) {
            call.run().checkpoint();
            int at = 0;
            while (at < template.length) {
                int c = template[at++];
                if (c != '%') {
                    result.add(c);
                    continue;
                }
                int escaped = at < template.length ? template[at] : 0;
                at++;
                if (escaped < '0' || escaped > '9') {
                    result.add(escaped);
                } else if (escaped == '0') {
                    result.add(subject, start, end);
                } else {
                    appendValue(match.captureValue(escaped - '1', start, end));
                }
            }
        }

        private void appendComputedReplacement(int start, int end) {
            var value = computeReplacement(start, end);
            if (LuaValues.isTrue(value)) {
                appendValue(value);
            } else {
                result.add(subject, start, end);
            }
        }

        private @Nullable Object computeReplacement(int start, int end) {
            return replacementValue instanceof LuaTable
                    ? LuaCalls.index(call, replacementValue, match.captureValue(0, start, end))
                    : LuaCalls.callBack(call, replacementValue, match.captures(start, end));
        }

        private void appendValue(@Nullable Object value) {
            var string = call.run().asString(value);
            if (string == null) {
                throw call.error("invalid replacement value (a " + LuaValues.typeName(value) + ")");
            }
            result.add(string);
        }
    }
}
