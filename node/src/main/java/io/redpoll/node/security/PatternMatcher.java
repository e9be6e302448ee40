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
    private static final int PATTERN_WORK = 10;

    /// Above this work, a command leaves its event loop if it can.
    private static final long SLOW_WORK = 1 << 19;

    /// Above this work, nothing matches any more.
    private static final long WORK_MAX = 1 << 26;

    /// The same for a command that has left its event loop.
    private static final long OFFLOADED_WORK_MAX = 1L << 31;

    private static final ThreadLocal<PatternMatcher> OF_THREAD = ThreadLocal.withInitial(PatternMatcher::new);

    private final Slice view = new Slice();
    private MemorySegment memory = Arena.ofAuto().allocate(256);
    private @Nullable Call offloadableCall;
    private long work;
    private long workMax;

    private PatternMatcher() {}

    /// Begins a check that stays on this thread.
    static PatternMatcher begin() {
        var matcher = OF_THREAD.get();
        matcher.offloadableCall = null;
        matcher.work = 0;
        matcher.workMax = WORK_MAX;
        return matcher;
    }

    /// Begins the check of a command that has not run yet. A match may then throw as [Call#expectWork(long)] does.
    static PatternMatcher begin(Call call) {
        var matcher = begin();
        var session = call.session();
        if (session.isOffloaded()) {
            matcher.workMax = OFFLOADED_WORK_MAX;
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
        if (!trySpend(PATTERN_WORK + pattern.bytes.length / 16)) {
            return false;
        }
        int compared = Glob.matchAndCountBytes(copyOf(pattern), name, false, Glob.REPEATED_COMPARISONS_MAX);
        work += Math.abs((long) compared);
        return compared > 0;
    }

    /// Whether the name has the same bytes as the pattern.
    boolean isSame(GlobPattern pattern, Slice name) {
        return trySpend(PATTERN_WORK + pattern.bytes.length / 16)
                && copyOf(pattern).sameAs(name);
    }

    /// Counts work that is about to be done; false if the check has reached its limit, so that it must deny.
    boolean trySpend(long more) {
        work += more;
        var call = offloadableCall;
        if (work > SLOW_WORK && call != null) {
            offloadableCall = null;
            call.expectWork(Long.MAX_VALUE);
        }
        return !isExhausted();
    }

    boolean isExhausted() {
        return work > workMax;
    }

    private Slice copyOf(GlobPattern pattern) {
        var bytes = pattern.bytes;
        if (bytes.length > memory.byteSize()) {
            memory = Arena.ofAuto().allocate(2L * bytes.length);
        }
        Memory.copy(bytes, 0, memory.address(), bytes.length);
        return view.point(memory.address(), bytes.length);
    }
}
