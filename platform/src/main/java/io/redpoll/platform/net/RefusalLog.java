package io.redpoll.platform.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Logs refused connections. The first refusal for an address is logged at once; further refusals are counted, and the
/// count is logged once a minute. Safe for use by any thread.
public final class RefusalLog {
    private static final Logger LOG = Logger.getLogger(RefusalLog.class.getName());

    /// The most addresses that are counted separately; further ones are counted together.
    private static final int TRACKED_ADDRESSES_MAX = 1_000;

    private static final String OTHER_ADDRESSES_LABEL = "other addresses";

    private final Executor oneMinuteDelayExecutor;

    /// Number of refusals for each address since its last line in the log.
    @GuardedBy("unreported")
    private final Map<String, Long> unreported = new HashMap<>();

    public RefusalLog() {
        this(CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES));
    }

    /// @param oneMinuteDelayExecutor runs a task after a minute
    RefusalLog(Executor oneMinuteDelayExecutor) {
        this.oneMinuteDelayExecutor = oneMinuteDelayExecutor;
    }

    /// Counts a refused connection from an address.
    public void recordRefusal(String address, String reason) {
        String countedAddress;
        synchronized (unreported) {
            countedAddress = unreported.size() < TRACKED_ADDRESSES_MAX || unreported.containsKey(address)
                    ? address
                    : OTHER_ADDRESSES_LABEL;
            if (unreported.computeIfPresent(countedAddress, (known, count) -> count + 1) != null) {
                return;
            }
            unreported.put(countedAddress, 0L);
        }
        LOG.log(Level.WARNING, "Refused a connection from {0}: {1}", new Object[] {address, reason});
        oneMinuteDelayExecutor.execute(() -> logRefusalCount(countedAddress));
    }

    private void logRefusalCount(String address) {
        long count;
        synchronized (unreported) {
            count = unreported.getOrDefault(address, 0L);
            if (count == 0) {
                unreported.remove(address);
                return;
            }
            unreported.put(address, 0L);
        }
        LOG.log(Level.WARNING, "Refused {0} more connections from {1} within a minute", new Object[] {
            Long.toString(count), address
        });
        oneMinuteDelayExecutor.execute(() -> logRefusalCount(address));
    }
}
