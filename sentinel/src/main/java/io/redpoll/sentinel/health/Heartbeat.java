package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.sentinel.channel.Probe;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/// Sends periodic requests to a peer over one [Probe], and measures how long the peer has been silent.
///
/// Silence begins with a request that is not answered, or with a connection that fails. It is backdated a little,
/// because the peer may have failed between two requests, but never to before the peer's last reply.
///
/// Used by the event loop; any thread may read the result.
final class Heartbeat<R> implements Probe.Listener<R> {
    /// After this time, a request is repeated over a new connection. That helps only if a proxy has lost the old one,
    /// because the [Probes] notice a network outage sooner. It would not help a slow peer.
    private static final long REPLY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(8);

    private final MonotonicClock clock;
    private final SuspendAwareClock suspendAwareClock;
    private final Predicate<R> tryAcceptReply;
    private final Runnable onConnectionFailure;
    private final Probe probe;
    private final CrashDetector crashDetector = new CrashDetector();

    private boolean isRequestInFlight;
    private boolean isImmediateRequestDue;
    private boolean wasTimeoutRestarted;

    private volatile long lastRequestAtNs;
    private volatile long lastReplyAtNs;
    private volatile long silentSinceNs;
    private volatile boolean isSilent;
    private volatile boolean isConnectionRefused;
    private volatile boolean hasConnectionFailed;

    /// Whether the first request is still open. Its reply may take long, because both processes may have just started,
    /// and may be opening many connections.
    private volatile boolean isFirstRequestPending = true;

    private volatile String refusalReason = "";

    /// @param probeFactory creates the probe
    /// @param tryAcceptReply processes a reply; returns false if it comes from another process and must be ignored
    /// @param onConnectionFailure called when a connection fails, and when the peer's process has or may have
    ///     ended
    Heartbeat(
            MonotonicClock clock,
            SuspendAwareClock suspendAwareClock,
            Function<Probe.Listener<R>, Probe> probeFactory,
            Predicate<R> tryAcceptReply,
            Runnable onConnectionFailure) {
        this.clock = clock;
        this.suspendAwareClock = suspendAwareClock;
        this.tryAcceptReply = tryAcceptReply;
        this.onConnectionFailure = onConnectionFailure;
        this.lastReplyAtNs = suspendAwareClock.nowNs();
        this.probe = probeFactory.apply(this);
        this.isImmediateRequestDue = true;
    }

    /// Sends a request if it is due. All heartbeats of this machine are sent at the same time, so that a peer that gets
    /// several of them wakes up only once. Sends more often while the peer's process may have ended.
    void tick(long usualPeriodNs) {
        long nowNs = clock.nowNs();
        crashDetector.endSuspicionIfDue(suspendAwareClock.nowNs());
        long periodNs = crashDetector.isCrashSuspected()
                ? Math.min(usualPeriodNs, CrashDetector.RECONNECT_DELAY_NS)
                : usualPeriodNs;
        if (isRequestInFlight && nowNs - lastRequestAtNs > REPLY_TIMEOUT_NS) {
            probe.resetConnection();
            isFirstRequestPending = false;
            isRequestInFlight = false;
            isImmediateRequestDue = true;
        }
        boolean isRequestDue =
                isImmediateRequestDue || Math.floorDiv(nowNs, periodNs) != Math.floorDiv(lastRequestAtNs, periodNs);
        if (isRequestDue && !isRequestInFlight) {
            isRequestInFlight = true;
            isImmediateRequestDue = false;
            lastRequestAtNs = nowNs;
            startSilenceIfNotStarted();
            probe.sendRequest();
        }
    }

    /// Sends the next request as soon as the last one is answered.
    void sendRequestAtNextTick() {
        isImmediateRequestDue = true;
    }

    /// When the last request was sent.
    long lastRequestAtNs() {
        return lastRequestAtNs;
    }

    private void startSilenceIfNotStarted() {
        if (!isSilent) {
            silentSinceNs = suspendAwareClock.nowNs();
            isSilent = true;
        }
    }

    @Override
    public void onReply(R reply) {
        isFirstRequestPending = false;
        isRequestInFlight = false;

        crashDetector.recordReply();
        refusalReason = "";
        if (tryAcceptReply.test(reply)) {
            lastReplyAtNs = suspendAwareClock.nowNs();
            wasTimeoutRestarted = false;
            isSilent = false;
            isConnectionRefused = false;
            hasConnectionFailed = false;
        }
    }

    @Override
    public void onDisconnect(boolean wasConnectionRefused) {
        boolean wasIdle = !isRequestInFlight;
        isFirstRequestPending = false;
        isRequestInFlight = false;

        isConnectionRefused = wasConnectionRefused;
        hasConnectionFailed = true;
        startSilenceIfNotStarted();
        boolean hasCrashStateChanged = crashDetector.recordFailure(wasConnectionRefused, suspendAwareClock.nowNs());
        // Limit the rate of retries, because a peer with too many clients replies with an error and disconnects every
        // time.
        isImmediateRequestDue |= wasIdle && clock.nowNs() - lastRequestAtNs >= CrashDetector.RECONNECT_DELAY_NS;
        if (isImmediateRequestDue || hasCrashStateChanged) {
            onConnectionFailure.run();
        }
    }

    @Override
    public void onMisconfiguration(String reason) {
        refusalReason = reason;
    }

    /// Why the peer has refused this sentinel since its last reply; empty if it has not.
    String refusalReason() {
        return refusalReason;
    }

    /// Whether the last request is not answered yet, or the connection has failed.
    boolean isSilent() {
        return isSilent;
    }

    /// How long the peer has been silent; 0 if no reply is missing, or if the first one may still come.
    ///
    /// @param backdateNs how far to backdate the silence, because the peer may have failed before this was noticed
    long silenceNs(long backdateNs) {
        return isSilent && !isFirstRequestPending
                ? Math.max(0, suspendAwareClock.nowNs() - Math.max(lastReplyAtNs, silentSinceNs - backdateNs))
                : 0;
    }

    long lastReplyAgeNs() {
        return Math.max(0, suspendAwareClock.nowNs() - lastReplyAtNs);
    }

    /// Whether the connection has failed since the last reply, so that the peer may have been restarted.
    boolean hasConnectionFailed() {
        return hasConnectionFailed;
    }

    /// Whether the peer's machine refuses connections, because the process has ended.
    boolean isConnectionRefused() {
        return isConnectionRefused;
    }

    /// Whether the peer's process may have ended, which will be known soon.
    boolean mayHaveCrashed() {
        return crashDetector.isCrashSuspected();
    }

    /// Whether the peer's process has ended: its machine has refused connections for long enough.
    boolean hasCrashed() {
        return crashDetector.hasCrashed();
    }

    /// Like [#restartTimeout()], but at most once between two replies.
    void restartTimeoutOncePerSilence() {
        if (!wasTimeoutRestarted) {
            wasTimeoutRestarted = true;
            restartTimeout();
        }
    }

    /// Restarts the measurement from zero.
    void restartTimeout() {
        long nowNs = suspendAwareClock.nowNs();
        lastReplyAtNs = nowNs;
        silentSinceNs = nowNs;
    }

    void close() {
        probe.close();
    }
}
