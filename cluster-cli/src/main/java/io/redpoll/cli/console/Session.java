package io.redpoll.cli.console;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.terminal.OperatorException;
import java.time.Duration;

/// A user who is logged in with one browser. An open page uses the session at least once a minute.
final class Session {
    private static final long IDLE_TIMEOUT_NS = Duration.ofMinutes(5).toNanos();

    final String user;
    final Credentials credentials;
    final ClusterMonitor clusterMonitor;
    /// The CSRF token. Every request that changes something must contain it, so that pages of other sites cannot send
    /// such requests.
    final String csrfToken;

    private volatile boolean isEnded;
    private volatile long lastUsedAtNs = System.nanoTime();

    Session(String user, Credentials credentials, ClusterMonitor clusterMonitor, String csrfToken) {
        this.user = user;
        this.credentials = credentials;
        this.clusterMonitor = clusterMonitor;
        this.csrfToken = csrfToken;
    }

    /// Called by each request, and by an open page once a second.
    ///
    /// @throws OperatorException if the user was logged out
    void requireActiveAndMarkUsed() {
        if (isEnded) {
            throw new OperatorException("not logged in");
        }
        lastUsedAtNs = System.nanoTime();
    }

    long idleNs() {
        return System.nanoTime() - lastUsedAtNs;
    }

    boolean isExpired() {
        return idleNs() > IDLE_TIMEOUT_NS;
    }

    void end() {
        isEnded = true;
    }
}
