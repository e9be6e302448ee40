package io.redpoll.node.server;

import io.redpoll.node.config.OutputLimits;
import java.util.concurrent.TimeUnit;

/// Checks a client's unread output against `client-output-buffer-limit`. The limit is exceeded if the output is above
/// the hard limit, or stays above the soft limit for too long. Belongs to the client's event loop.
final class UnreadOutput {
    private boolean isAboveSoftLimit;
    private long aboveSoftLimitSinceNs;

    /// Called when the client has read everything.
    void reset() {
        isAboveSoftLimit = false;
    }

    /// Whether the unread output exceeds the limit. Called after each reply and once a second, if there is unread
    /// output.
    ///
    /// @param unreadBytes the number of bytes that the client has not read
    /// @param nowNs the current time of the monotonic clock
    boolean exceedsLimit(long unreadBytes, OutputLimits.Limit limit, long nowNs) {
        if (limit.hardLimitBytes() > 0 && unreadBytes > limit.hardLimitBytes()) {
            return true;
        }
        if (limit.softLimitBytes() == 0 || unreadBytes <= limit.softLimitBytes()) {
            reset();
            return false;
        }
        if (!isAboveSoftLimit) {
            isAboveSoftLimit = true;
            aboveSoftLimitSinceNs = nowNs;
        }
        return nowNs - aboveSoftLimitSinceNs > TimeUnit.SECONDS.toNanos(limit.softLimitSeconds());
    }
}
