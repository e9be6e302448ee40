package io.redpoll.sentinel.health;

import java.util.concurrent.TimeUnit;

/// Decides from refused connections whether a peer's process has ended.
///
/// A machine refuses a connection at once if no process listens on the port. This is clearer than silence, which may
/// also be a pause or a network failure, so there is no need to wait for `down-after-milliseconds`. It only counts if
/// the peer has answered before; otherwise it may not have started yet.
///
/// One refusal is not enough. A process that reopens its port refuses connections for a few milliseconds, and some
/// systems refuse them while the queue of new connections is full. Both are shorter than [#CRASH_CONFIRMATION_NS]. A
/// restart of the process takes longer, but there is no reason to wait for it: a replica has the data and can take
/// over sooner than the process can load it, and an election would be needed anyway.
///
/// Used by the event loop; any thread may read the result.
final class CrashDetector {
    /// The pause between two attempts to connect while it is uncertain whether the process has ended.
    static final long RECONNECT_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /// How long connections must be refused before the process counts as ended. This is enough for four attempts even
    /// if some are slow, and is a sixth of the target time for replacing a crashed master.
    static final long CRASH_CONFIRMATION_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int REFUSALS_FOR_CRASH_MIN = 4;

    /// For how long after the first failure the attempts are repeated every [#RECONNECT_DELAY_NS]. While a process
    /// ends, its port may still accept connections and close them.
    private static final long SUSPICION_DURATION_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    private int consecutiveFailureCount;
    private long failingSinceNs;
    private int consecutiveRefusalCount;
    private long refusedSinceNs;
    private volatile boolean hasEverAnswered;
    private volatile boolean isCrashSuspected;
    private volatile boolean hasCrashed;

    /// Called when the peer has answered.
    void recordReply() {
        hasEverAnswered = true;
        consecutiveFailureCount = 0;
        consecutiveRefusalCount = 0;
        isCrashSuspected = false;
        hasCrashed = false;
    }

    /// Called when a connection has ended, or could not be opened.
    ///
    /// @param wasConnectionRefused whether the peer's machine refused it
    /// @return whether [#isCrashSuspected()] or [#hasCrashed()] has changed
    boolean recordFailure(boolean wasConnectionRefused, long nowNs) {
        boolean wasSuspect = isCrashSuspected;
        boolean hadCrashed = hasCrashed;
        if (consecutiveFailureCount++ == 0) {
            failingSinceNs = nowNs;
        }
        consecutiveRefusalCount = wasConnectionRefused ? consecutiveRefusalCount + 1 : 0;
        if (consecutiveRefusalCount == 1) {
            refusedSinceNs = nowNs;
        }
        // This result is kept until the peer answers, even if its machine fails, too.
        hasCrashed |= hasEverAnswered
                && consecutiveRefusalCount >= REFUSALS_FOR_CRASH_MIN
                && nowNs - refusedSinceNs >= CRASH_CONFIRMATION_NS;
        isCrashSuspected = hasEverAnswered && !hasCrashed && nowNs - failingSinceNs < SUSPICION_DURATION_NS_MAX;
        return isCrashSuspected != wasSuspect || hasCrashed != hadCrashed;
    }

    /// Ends a suspicion that no further failure has ended, because the peer has accepted a connection and is silent.
    void endSuspicionIfDue(long nowNs) {
        if (isCrashSuspected && nowNs - failingSinceNs >= SUSPICION_DURATION_NS_MAX) {
            isCrashSuspected = false;
        }
    }

    /// Whether to connect again soon, because the peer's process may have ended.
    boolean isCrashSuspected() {
        return isCrashSuspected;
    }

    /// Whether the peer's process has ended.
    boolean hasCrashed() {
        return hasCrashed;
    }
}
