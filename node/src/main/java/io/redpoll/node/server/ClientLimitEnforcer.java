package io.redpoll.node.server;

import io.redpoll.node.session.Sessions;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Closes clients that are idle for longer than `timeout`, or that exceed the soft output limit for too long. If all
/// clients together use too much memory, it also closes the clients that use the most.
final class ClientLimitEnforcer {
    private static final long CHECK_PERIOD_WHEN_BUSY_MS = 100;
    private static final long CHECK_PERIOD_WHEN_IDLE_MS = 1_000;
    private static final long PER_CLIENT_CHECK_PERIOD_MS = 1_000;

    /// The node counts as idle if it receives no more than this many bytes in a period. Sentinels and monitoring tools
    /// send less.
    private static final long IDLE_TRAFFIC_BYTES_MAX = 64 << 10;

    private final Sessions sessions;
    private final TlsHandshakes tlsHandshakes;
    private final ScheduledExecutorService timer;
    private long checkPeriodMs = CHECK_PERIOD_WHEN_BUSY_MS;
    private long timeSinceClientCheckMs;
    private long bytesReceivedAtLastCheck;

    /// @param timer has a single thread, which does all the work
    ClientLimitEnforcer(Sessions sessions, TlsHandshakes tlsHandshakes, ScheduledExecutorService timer) {
        this.sessions = sessions;
        this.tlsHandshakes = tlsHandshakes;
        this.timer = timer;
    }

    void start() {
        scheduleNextRun();
    }

    private void scheduleNextRun() {
        timer.schedule(this::enforceLimits, checkPeriodMs, TimeUnit.MILLISECONDS);
    }

    private void enforceLimits() {
        try {
            sessions.budget().enforceLimits();
            tlsHandshakes.closeNewestIfOverMemoryCeiling();
            timeSinceClientCheckMs += checkPeriodMs;
            if (timeSinceClientCheckMs >= PER_CLIENT_CHECK_PERIOD_MS) {
                timeSinceClientCheckMs = 0;
                scheduleClientChecks();
            }
            long totalBytesReceived = sessions.bytesReceived();
            checkPeriodMs = totalBytesReceived - bytesReceivedAtLastCheck > IDLE_TRAFFIC_BYTES_MAX
                    ? CHECK_PERIOD_WHEN_BUSY_MS
                    : CHECK_PERIOD_WHEN_IDLE_MS;
            bytesReceivedAtLastCheck = totalBytesReceived;
        } finally {
            scheduleNextRun();
        }
    }

    private void scheduleClientChecks() {
        for (var session : sessions.all()) {
            if (session.connection() instanceof ClientConnection connection && connection.needsLimitCheck()) {
                connection.scheduleLimitCheck();
            }
        }
    }
}
