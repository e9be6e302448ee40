package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.text.MessageFormat;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RefusalLogTest {
    private static final Logger LOGGER = Logger.getLogger(RefusalLog.class.getName());

    private final List<String> lines = new ArrayList<>();
    private final Queue<Runnable> oneMinuteDelay = new ArrayDeque<>();
    private final RefusalLog log = new RefusalLog(oneMinuteDelay::add);
    private final Handler handler = new Handler() {
        @Override
        public void publish(LogRecord line) {
            lines.add(MessageFormat.format(line.getMessage(), line.getParameters()));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    };

    @BeforeEach
    void startCapturingLog() {
        LOGGER.addHandler(handler);
        LOGGER.setUseParentHandlers(false);
    }

    @AfterEach
    void stopCapturingLog() {
        LOGGER.removeHandler(handler);
        LOGGER.setUseParentHandlers(true);
    }

    private List<String> linesOf(Runnable action) {
        lines.clear();
        action.run();
        return List.copyOf(lines);
    }

    private void aMinutePasses() {
        for (int due = oneMinuteDelay.size(); due > 0; due--) {
            oneMinuteDelay.remove().run();
        }
    }

    @Test
    void eachAddressIsLoggedOnceAMinute() {
        assertEquals(
                List.of("Refused a connection from 10.0.0.9: no proof", "Refused a connection from 10.0.0.8: no proof"),
                linesOf(() -> {
                    for (int i = 0; i < 10_000; i++) {
                        log.recordRefusal("10.0.0.9", "no proof");
                    }
                    log.recordRefusal("10.0.0.8", "no proof");
                }));
        assertEquals(
                List.of("Refused 9999 more connections from 10.0.0.9 within a minute"), linesOf(this::aMinutePasses));
        assertEquals(List.of(), linesOf(this::aMinutePasses));
        assertEquals(0, oneMinuteDelay.size());
        assertEquals(
                List.of("Refused a connection from 10.0.0.9: no proof"),
                linesOf(() -> log.recordRefusal("10.0.0.9", "no proof")));
    }

    @Test
    void addressesBeyondTheLimitAreCountedTogether() {
        assertEquals(
                1_001,
                linesOf(() -> {
                            for (int i = 0; i < 5_000; i++) {
                                log.recordRefusal("10.0." + i / 256 + "." + i % 256, "no proof");
                            }
                        })
                        .size());
        assertEquals(
                List.of("Refused 3999 more connections from other addresses within a minute"),
                linesOf(this::aMinutePasses));
    }
}
