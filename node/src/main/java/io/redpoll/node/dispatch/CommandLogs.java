package io.redpoll.node.dispatch;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.CommandLog;
import io.redpoll.node.metrics.HotKeys;
import io.redpoll.node.metrics.LatencyEvents;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The logs of slow, large and administrative commands: the slow log, the logs of large requests and replies,
/// latency events, hot keys and the audit log. Shared by all loops; safe for any thread.
public final class CommandLogs {
    // As in Redis (slowlog.h).
    private static final int LOGGED_ARGUMENTS_MAX = 32;
    private static final int LOGGED_ARGUMENT_BYTES_MAX = 128;

    private static final byte[] REDACTED_PLACEHOLDER = "(redacted)".getBytes(StandardCharsets.US_ASCII);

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
    private final AuditLog auditLog;

    public CommandLogs(Clock clock, AuditLog auditLog) {
        this.auditLog = auditLog;
        this.clock = clock;
        this.latencyEvents = new LatencyEvents(clock);
    }

    public void configure(MonitoringConfig settings) {
        logLimits = Limits.of(settings);
        latencyEvents.setThresholdMs(settings.latencyMonitorThresholdMs());
    }

    /// Writes an administrative command that has run to the audit log.
    void writeAuditEntry(Call call) {
        if (auditLog.isEnabled()) {
            auditLog.logCommand(call.session().delegation().originSession(), argumentsForLog(call));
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
        log.add(
                clock.nowMs() / 1000,
                durationOrBytes,
                argumentsForLog(call),
                session.connection().remoteAddress(),
                new String(session.info().name(), StandardCharsets.US_ASCII),
                entriesMax);
    }

    /// Copies the arguments for a log entry, shortened as in Redis (slowlog.c, slowlogCreateEntry). If there are more
    /// than 32 arguments, 31 are kept. An argument is cut after 128 bytes. A note says how much is missing.
    private static List<byte[]> argumentsForLog(Call call) {
        int count = call.count();
        int loggedCount = Math.min(count, LOGGED_ARGUMENTS_MAX);
        var arguments = new ArrayList<byte[]>(loggedCount);
        for (int i = 0; i < loggedCount; i++) {
            if (loggedCount < count && i == loggedCount - 1) {
                arguments.add(toAsciiBytes("... (" + (count - loggedCount + 1) + " more arguments)"));
            } else {
                arguments.add(call.isSecret(i) ? REDACTED_PLACEHOLDER : truncateArgument(call, i));
            }
        }
        return arguments;
    }

    private static byte[] truncateArgument(Call call, int index) {
        var argument = call.at(index);
        if (argument.length() <= LOGGED_ARGUMENT_BYTES_MAX) {
            return argument.toBytes();
        }
        var truncationSuffix = toAsciiBytes("... (" + (argument.length() - LOGGED_ARGUMENT_BYTES_MAX) + " more bytes)");
        var bytes = new byte[LOGGED_ARGUMENT_BYTES_MAX + truncationSuffix.length];
        for (int i = 0; i < LOGGED_ARGUMENT_BYTES_MAX; i++) {
            bytes[i] = argument.at(i);
        }
        System.arraycopy(truncationSuffix, 0, bytes, LOGGED_ARGUMENT_BYTES_MAX, truncationSuffix.length);
        return bytes;
    }

    private static byte[] toAsciiBytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
