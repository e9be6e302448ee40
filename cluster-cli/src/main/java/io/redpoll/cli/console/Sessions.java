package io.redpoll.cli.console;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The users who are logged in, by the secret in their cookie. Safe for any thread.
final class Sessions implements AutoCloseable {
    private static final int SESSIONS_MAX = 100;

    private static final int CONCURRENT_LOGINS_MAX = 4;

    /// Each waiting login holds one of the console's connections.
    private static final int WAITING_LOGINS_MAX = 32;

    private static final long LOGIN_PERMIT_TIMEOUT_SECONDS = 5;
    private static final int SECRET_BYTES = 32;
    private static final Duration WRONG_PASSWORD_DELAY = Duration.ofSeconds(1);
    private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

    private final ClusterAccess clusterAccess;
    private final ClusterMonitor clusterMonitor;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Session> sessionsById = new ConcurrentHashMap<>();
    private final Semaphore loginPermits = new Semaphore(CONCURRENT_LOGINS_MAX);
    private final Thread cleanupThread;

    Sessions(ClusterAccess clusterAccess) {
        this.clusterAccess = clusterAccess;
        clusterMonitor = new ClusterMonitor(clusterAccess);
        cleanupThread = Thread.ofVirtual().name("sessions").start(this::cleanupLoop);
    }

    private void cleanupLoop() {
        try {
            while (true) {
                chooseMonitorCredentials();
                Thread.sleep(CLEANUP_INTERVAL);
                endInvalidSessions();
            }
        } catch (InterruptedException closed) {
            // The console is shutting down.
        }
    }

    /// Logs out each user who has closed all pages, was deleted, or whose password has changed.
    void endInvalidSessions() {
        sessionsById.forEach((id, session) -> {
            if (session.isExpired() || clusterAccess.areCredentialsRefused(session.credentials)) {
                logOut(id);
            }
        });
    }

    /// Chooses valid credentials for the monitor: those from the command line, or else those of a logged-in user.
    private void chooseMonitorCredentials() {
        var currentCredentials = clusterMonitor.credentials();
        if (currentCredentials == null || clusterAccess.areCredentialsRefused(currentCredentials)) {
            Stream.concat(
                            Stream.of(clusterAccess.commandLineCredentials()),
                            sessionsById.values().stream().map(session -> session.credentials))
                    .filter(login -> !clusterAccess.areCredentialsRefused(login))
                    .findFirst()
                    .ifPresent(clusterMonitor::useCredentials);
        }
    }

    /// Logs a user in, and returns the secret for the cookie. To slow down password guessing, only a few logins run at
    /// a time, and each wrong password takes a second.
    ///
    /// @throws OperatorException if the cluster refuses
    String logIn(String user, String password) throws InterruptedException {
        if (loginPermits.getQueueLength() >= WAITING_LOGINS_MAX
                || !loginPermits.tryAcquire(LOGIN_PERMIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new OperatorException("too many logins at the same time: try again");
        }
        try {
            var credentials = clusterAccess.logIn(user, password);
            var sessionId = newSecret();
            synchronized (this) {
                if (sessionsById.size() >= SESSIONS_MAX) {
                    sessionsById.entrySet().stream()
                            .max(Comparator.comparingLong(
                                    entry -> entry.getValue().idleNs()))
                            .ifPresent(idle -> logOut(idle.getKey()));
                }
                sessionsById.put(sessionId, new Session(user, credentials, clusterMonitor, newSecret()));
            }
            if (clusterMonitor.isPollingFailing()) {
                clusterMonitor.useCredentials(credentials);
            } else {
                chooseMonitorCredentials();
            }
            return sessionId;
        } catch (OperatorException e) {
            if (!password.isEmpty()) {
                Pause.sleep(WRONG_PASSWORD_DELAY);
            }
            throw e;
        } finally {
            loginPermits.release();
        }
    }

    private String newSecret() {
        var bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /// The session of a cookie; null if there is none.
    @Nullable
    Session findAndMarkUsed(String sessionId) {
        var session = sessionsById.get(sessionId);
        if (session == null || session.isExpired()) {
            return null;
        }
        session.requireActiveAndMarkUsed();
        return session;
    }

    void logOut(String sessionId) {
        var session = sessionsById.remove(sessionId);
        if (session != null) {
            session.end();
        }
    }

    @Override
    public void close() {
        cleanupThread.interrupt();
        sessionsById.keySet().forEach(this::logOut);
        clusterMonitor.close();
    }
}
