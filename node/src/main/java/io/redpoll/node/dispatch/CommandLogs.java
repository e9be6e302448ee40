package io.redpoll.node.dispatch;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.CommandLog;
import io.redpoll.node.metrics.HotKeys;
import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The logs of slow, large and administrative commands: the slow log, the logs of large requests and replies,
/// latency events, hot keys and the audit log. Shared by all loops; safe for any thread.
public final class CommandLogs {
    /// Commands that were slow.
    public final CommandLog slowLog = new CommandLog();

    /// Commands whose request was large.
    public final CommandLog largeRequestLog = new CommandLog();

    /// Commands whose reply was large.
    public final CommandLog largeReplyLog = new CommandLog();

    public final LatencyEvents latencyEvents;

    /// The search for hot keys that is running, or the last one.
    public final AtomicReference<@Nullable HotKeys> hotKeySearch = new AtomicReference<>();

    private final Clock clock;
    private volatile Limits logLimits = Limits.NONE;
    private volatile ArgumentTruncation truncation = ArgumentTruncation.DEFAULT;
    private final AuditLog auditLog;

    public CommandLogs(Clock clock, AuditLog auditLog) {
        this.auditLog = auditLog;
        this.clock = clock;
        this.latencyEvents = new LatencyEvents(clock);
    }

    public void configure(MonitoringConfig settings) {
        logLimits = Limits.of(settings);
        truncation = new ArgumentTruncation(settings.loggedArgumentsMax(), settings.loggedArgumentBytesMax());
        latencyEvents.setThresholdMs(settings.latencyMonitorThresholdMs());
    }

    /// Writes an administrative command that has run to the audit log.
    void writeAuditEntry(Call call) {
        if (auditLog.isEnabled()) {
            auditLog.logCommand(
                    call.session().delegation().originSession(), ArgumentTruncation.DEFAULT.copyArguments(call));
        }
    }

    Limits logLimits() {
        return logLimits;
    }

    /// The search for hot keys that is running, or null.
    ///
    /// @param nowNs the value of `System.nanoTime()`
    @Nullable
    HotKeys runningHotKeySearch(long nowNs) {
        var search = hotKeySearch.get();
        return search != null && search.isRunning(nowNs) ? search : null;
    }

    /// The thresholds, prepared for quick comparisons: −1 is replaced by a number that is never reached.
    record Limits(
            long slowLogThresholdNs,
            long largeRequestThresholdBytes,
            long largeReplyThresholdBytes,
            long latencyThresholdNs,
            boolean tracksLatency,
            long slowLogEntriesMax,
            long largeRequestEntriesMax,
            long largeReplyEntriesMax) {
        static final Limits NONE =
                new Limits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, true, 0, 0, 0);

        static Limits of(MonitoringConfig settings) {
            return new Limits(
                    saturatedMultiply(unlimitedIfNegative(settings.slowLogThresholdUs()), 1000),
                    unlimitedIfNegative(settings.largeRequestThresholdBytes()),
                    unlimitedIfNegative(settings.largeReplyThresholdBytes()),
                    settings.latencyMonitorThresholdMs() == 0
                            ? Long.MAX_VALUE
                            : saturatedMultiply(settings.latencyMonitorThresholdMs(), 1_000_000),
                    settings.tracksCommandLatency(),
                    settings.slowLogEntriesMax(),
                    settings.largeRequestLogEntriesMax(),
                    settings.largeReplyLogEntriesMax());
        }

        private static long unlimitedIfNegative(long limit) {
            return limit < 0 ? Long.MAX_VALUE : limit;
        }

        private static long saturatedMultiply(long limit, long factor) {
            return limit > Long.MAX_VALUE / factor ? Long.MAX_VALUE : limit * factor;
        }
    }

    /// Adds the call to a log.
    ///
    /// @param session the client's session
    /// @param durationOrBytes the duration in microseconds, or the size in bytes
    void addEntry(CommandLog log, Call call, Session session, long durationOrBytes, long entriesMax) {
        var client = call.dialect().has(Behavior.SLOW_LOG_NAMES_SCRIPT_CALLER)
                ? session.delegation().originSession()
                : session;
        log.add(
                clock.nowMs() / 1000,
                durationOrBytes,
                truncation.copyArguments(call),
                client.connection().remoteAddress(),
                new String(client.info().name(), StandardCharsets.US_ASCII),
                entriesMax);
    }
}
