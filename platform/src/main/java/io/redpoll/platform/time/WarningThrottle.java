package io.redpoll.platform.time;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.LogRecord;

/// Limits the warnings and errors of each logger, because clients can cause many of them at will. The last line
/// before a gap says so. Safe for any thread.
public final class WarningThrottle implements Filter {
    static final int LINES_PER_MINUTE_MAX = 200;

    private static final String SUPPRESSION_NOTICE =
            " (too many such warnings: further ones are dropped for up to a minute)";

    private record Throttles(LogThrottle lineThrottle, LogThrottle noticeThrottle) {}

    private final MonotonicClock clock;
    private final Map<String, Throttles> throttlesByLogger = new ConcurrentHashMap<>();

    public WarningThrottle(MonotonicClock clock) {
        this.clock = clock;
    }

    @Override
    public boolean isLoggable(LogRecord logRecord) {
        if (logRecord.getLevel().intValue() < Level.WARNING.intValue()) {
            return true;
        }
        var throttles = throttlesByLogger.computeIfAbsent(
                String.valueOf(logRecord.getLoggerName()),
                _ -> new Throttles(new LogThrottle(clock, LINES_PER_MINUTE_MAX), new LogThrottle(clock)));
        if (throttles.lineThrottle().tryAcquire()) {
            return true;
        }
        if (!throttles.noticeThrottle().tryAcquire()) {
            return false;
        }
        logRecord.setMessage(logRecord.getMessage() + SUPPRESSION_NOTICE);
        return true;
    }
}
