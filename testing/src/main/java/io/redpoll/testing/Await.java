package io.redpoll.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Waits for a condition that another thread or process makes true, with a timeout.
public final class Await {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(20);
    private static final long PAUSE_NS_MIN = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long PAUSE_NS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private Await() {}

    /// A condition that can describe what is still missing.
    @FunctionalInterface
    public interface Condition {
        /// What is missing; null if nothing is.
        @Nullable
        String describeMissing() throws Exception;
    }

    /// Waits until a condition is true. An exception counts as false.
    public static void until(String claim, Callable<Boolean> condition) {
        until(claim, DEFAULT_TIMEOUT, condition);
    }

    /// Like [#until(String, Callable)], with another timeout.
    public static void until(String claim, Duration timeout, Callable<Boolean> condition) {
        untilNothingMissing(timeout, () -> condition.call() ? null : claim);
    }

    /// Waits until a section of a server's INFO contains a text.
    public static void infoContains(RespClient client, String section, String text) {
        until(
                "INFO " + section + " with " + text,
                () -> client.ask("INFO " + section).contains(text));
    }

    /// Waits until nothing is missing.
    ///
    /// @throws AssertionError with the last description
    public static void untilNothingMissing(Duration timeout, Condition condition) {
        long beganNs = System.nanoTime();
        while (true) {
            String missing;
            Exception cause = null;
            try {
                missing = condition.describeMissing();
            } catch (Exception failed) {
                missing = String.valueOf(failed);
                cause = failed;
            }
            if (missing == null) {
                return;
            }
            if (System.nanoTime() - beganNs > timeout.toNanos()) {
                throw new AssertionError("not within " + timeout.toMillis() + " ms: " + missing, cause);
            }
            pause(missing, beganNs);
        }
    }

    /// Repeats an attempt until it throws no exception, and returns its result. An `Error` ends the wait at once.
    public static <T> T resultOf(String what, Callable<T> attempt) {
        long beganNs = System.nanoTime();
        while (true) {
            try {
                return attempt.call();
            } catch (Exception notYet) {
                if (System.nanoTime() - beganNs > DEFAULT_TIMEOUT.toNanos()) {
                    throw new AssertionError("waited in vain for " + what, notYet);
                }
                pause(what, beganNs);
            }
        }
    }

    /// Pauses for a twentieth of the time so far. Frequent checks would take the processor from the servers that a long
    /// wait is for.
    private static void pause(String waitingFor, long beganNs) {
        LockSupport.parkNanos(Math.clamp((System.nanoTime() - beganNs) / 20, PAUSE_NS_MIN, PAUSE_NS_MAX));
        if (Thread.currentThread().isInterrupted()) {
            throw new AssertionError("interrupted while waiting for: " + waitingFor);
        }
    }
}
