package io.redpoll.platform.time;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WarningThrottleTest {
    private long nowNs;
    private final WarningThrottle throttle = new WarningThrottle(() -> nowNs);

    @Test
    void warningFloodIsSuppressedWithoutHidingOtherLines() {
        var flood = logged("clients", Level.WARNING, 10_000);

        assertEquals(WarningThrottle.LINES_PER_MINUTE_MAX + 1, flood.size());
        assertTrue(flood.getLast().contains("further ones are dropped"));
        assertEquals(List.of("text"), logged("disk", Level.WARNING, 1));
        assertEquals(List.of("text"), logged("clients", Level.INFO, 1));

        nowNs += TimeUnit.MINUTES.toNanos(1);
        assertEquals(List.of("text"), logged("clients", Level.WARNING, 1));
    }

    private List<String> logged(String logger, Level level, int count) {
        return Stream.generate(() -> new LogRecord(level, "text"))
                .limit(count)
                .filter(entry -> {
                    entry.setLoggerName(logger);
                    return throttle.isLoggable(entry);
                })
                .map(LogRecord::getMessage)
                .toList();
    }
}
