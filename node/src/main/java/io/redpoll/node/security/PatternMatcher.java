package io.redpoll.node.security;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Flag;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// Compares names with a user's patterns, and limits the work of one permission check. That work is the product of
/// the command's names and the user's patterns. Each thread has one instance.
///
/// Matching works outside the heap, so a pattern is copied for each match. A lasting copy would be freed only by the
/// garbage collector, so ACL SETUSER could pile them up.
final class PatternMatcher {
    /// Work is counted in compared bytes, of about 2 ns each. This is the work for a pattern besides its bytes.
    private static final int BASE_STEPS_PER_PATTERN = 10;

    /// Above this work, a command leaves its event loop if it can.
    private static final long OFFLOAD_THRESHOLD_STEPS = 1 << 19;

    /// Above this work, nothing matches any more.
    private static final long EVENT_LOOP_STEPS_MAX = 1 << 26;

    /// The same for a command that has left its event loop.
    private static final long OFFLOADED_STEPS_MAX = 1L << 31;

    private static final ThreadLocal<PatternMatcher> THREAD_MATCHER = ThreadLocal.withInitial(PatternMatcher::new);

    private final Slice patternSlice = new Slice();
    private MemorySegment patternBuffer = Arena.ofAuto().allocate(256);
    private @Nullable Call offloadableCall;
    private long stepsSpent;
    private long stepsMax;

    private PatternMatcher() {}

    /// Begins a check that stays on this thread.
    static PatternMatcher beginCheck() {
        var matcher = THREAD_MATCHER.get();
        matcher.offloadableCall = null;
        matcher.stepsSpent = 0;
        matcher.stepsMax = EVENT_LOOP_STEPS_MAX;
        return matcher;
    }

    /// Begins the check of a command that has not run yet. A match may then throw as [Call#expectWork(long)] does.
    static PatternMatcher beginCheck(Call call) {
        var matcher = beginCheck();
        var session = call.session();
        if (session.isOffloaded()) {
            matcher.stepsMax = OFFLOADED_STEPS_MAX;
        } else if (call.command().mayMoveToWorker() && !call.command().has(Flag.BLOCKING)) {
            // A worker thread does not apply the rules for subscribers and monitors, which follow this check.
            matcher.offloadableCall = session.subscriptions().isSubscriber()
                            || session.subscriptions().isMonitor()
                    ? null
                    : call;
        }
        return matcher;
    }

    boolean matches(GlobPattern pattern, Slice name) {
        if (!trySpendWork(BASE_STEPS_PER_PATTERN + pattern.bytes.length / 16)) {
            return false;
        }
        int signedComparedBytes =
                Glob.matchAndCountBytes(copyOffHeap(pattern), name, false, Glob.REPEATED_COMPARISONS_MAX);
        stepsSpent += Math.abs((long) signedComparedBytes);
        return signedComparedBytes > 0;
    }

    /// Whether the name has the same bytes as the pattern.
    boolean equalsLiterally(GlobPattern pattern, Slice name) {
        return trySpendWork(BASE_STEPS_PER_PATTERN + pattern.bytes.length / 16)
                && copyOffHeap(pattern).sameAs(name);
    }

    /// Counts work that is about to be done; false if the check has reached its limit, so that it must deny.
    boolean trySpendWork(long steps) {
        stepsSpent += steps;
        var call = offloadableCall;
        if (stepsSpent > OFFLOAD_THRESHOLD_STEPS && call != null) {
            offloadableCall = null;
            call.expectWork(Long.MAX_VALUE);
        }
        return !isWorkLimitExceeded();
    }

    boolean isWorkLimitExceeded() {
        return stepsSpent > stepsMax;
    }

    private Slice copyOffHeap(GlobPattern pattern) {
        var bytes = pattern.bytes;
        if (bytes.length > patternBuffer.byteSize()) {
            patternBuffer = Arena.ofAuto().allocate(2L * bytes.length);
        }
        Memory.copy(bytes, 0, patternBuffer.address(), bytes.length);
        return patternSlice.point(patternBuffer.address(), bytes.length);
    }
}
