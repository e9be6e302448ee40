package io.redpoll.node.server;

import io.redpoll.node.session.Sessions;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Closes clients that are idle for longer than `timeout`, or that exceed the soft output limit for too long. If all
/// clients together use too much memory, it also closes the clients that use the most.
final class ClientLimitEnforcer {
    private static final long BUSY_PERIOD_MS = 100;
    private static final long IDLE_PERIOD_MS = 1_000;
    private static final long CLIENT_CHECK_PERIOD_MS = 1_000;

    /// The node counts as idle if it receives no more than this many bytes in a period. Sentinels and monitoring tools
    /// send less.
    private static final long IDLE_TRAFFIC_BYTES_MAX = 64 << 10;

    private final Sessions sessions;
    private final TlsHandshakes handshakes;
    private final ScheduledExecutorService timer;
    private long periodMs = BUSY_PERIOD_MS;
    private long timeSinceClientCheckMs;
    private long lastBytesReceived;

    /// @param timer has a single thread, which does all the work
    ClientLimitEnforcer(Sessions sessions, TlsHandshakes handshakes, ScheduledExecutorService timer) {
        this.sessions = sessions;
        this.handshakes = handshakes;
        this.timer = timer;
    }

    void start() {
        scheduleNextRun();
    }

    private void scheduleNextRun() {
        timer.schedule(this::enforceLimits, periodMs, TimeUnit.MILLISECONDS);
    }

    private void enforceLimits() {
        try {
            sessions.budget().enforceLimits();
            handshakes.closeNewestIfOverCeiling();
            timeSinceClientCheckMs += periodMs;
            if (timeSinceClientCheckMs >= CLIENT_CHECK_PERIOD_MS) {
                timeSinceClientCheckMs = 0;
                scheduleClientChecks();
            }
            long received = sessions.bytesReceived();
            periodMs = received - lastBytesReceived > IDLE_TRAFFIC_BYTES_MAX ? BUSY_PERIOD_MS : IDLE_PERIOD_MS;
            lastBytesReceived = received;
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
