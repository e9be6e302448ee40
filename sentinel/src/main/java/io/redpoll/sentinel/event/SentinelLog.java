package io.redpoll.sentinel.event;

import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.platform.process.Syslog;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.time.WarningThrottle;
import java.io.PrintStream;
import java.time.Clock;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Writes log lines in the format of Redis Sentinel: `PID:X date time # text`. Safe for use by any thread.
public final class SentinelLog implements EventLogger {
    /// Kept in a field, because a logger without references loses its level.
    private static final Logger REDPOLL_LOGGER = Logger.getLogger("io.redpoll");

    private final PrintStream out;
    private final @Nullable Syslog syslog;
    private final Clock clock;
    private volatile Level lowestLoggedLevel = Level.INFO;
    private volatile RedisLogFormatter formatter =
            newFormatter(RedisLogFormatter.Format.LEGACY, RedisLogFormatter.TimestampFormat.LEGACY);

    public SentinelLog(PrintStream out, Clock clock) {
        this(out, null, clock);
    }

    /// @param syslog also gets the messages; null for none
    public SentinelLog(PrintStream out, @Nullable Syslog syslog, Clock clock) {
        this.syslog = syslog;
        this.out = out;
        this.clock = clock;
    }

    /// Applies `loglevel`, `log-format` and `log-timestamp-format`.
    public void configure(ProcessConfig config) {
        lowestLoggedLevel = config.logLevel().lowestJavaLevel();
        formatter = newFormatter(config.logFormat(), config.logTimestampFormat());
    }

    private static RedisLogFormatter newFormatter(
            RedisLogFormatter.Format format, RedisLogFormatter.TimestampFormat timestampFormat) {
        return new RedisLogFormatter(() -> RedisLogFormatter.ROLE_SENTINEL, format, timestampFormat);
    }

    @Override
    public void warning(String text) {
        writeLine(Level.WARNING, text);
    }

    @Override
    public void notice(String text) {
        writeLine(Level.INFO, text);
    }

    private void writeLine(Level level, String text) {
        writeLine(new LogRecord(level, text));
    }

    private void writeLine(LogRecord logRecord) {
        if (logRecord.getLevel().intValue() >= lowestLoggedLevel.intValue()) {
            logRecord.setInstant(clock.instant());
            out.print(formatter.format(logRecord));
            out.flush();
            formatter.sendToSyslog(logRecord, syslog);
        }
    }

    /// Redirects the logs of libraries to this one. Ratis and gRPC log every lost connection in detail, which the
    /// sentinel's own checks report anyway, so only their severe messages are kept. Packages that sentinels share
    /// with nodes log the same as in a node.
    public void redirectLibraryLogs() {
        LogManager.getLogManager().reset();
        var rootLogger = Logger.getLogger("");
        rootLogger.setLevel(Level.SEVERE);
        REDPOLL_LOGGER.setLevel(Level.INFO);
        var throttle = new WarningThrottle(MonotonicClock.SYSTEM);
        rootLogger.addHandler(new Handler() {
            @Override
            public void publish(LogRecord record) {
                if (throttle.isLoggable(record)) {
                    writeLine(record);
                }
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        });
    }
}
