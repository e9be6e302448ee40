package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import java.net.ConnectException;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class RedisLogFormatterTest {
    @ParameterizedTest
    @CsvSource({"WARNING,#", "SEVERE,#", "INFO,*", "FINE,-", "FINEST,."})
    void lineFormatMatchesRedis(String level, String sign) {
        var entry = new LogRecord(Level.parse(level), "Ready to accept connections {0}");
        entry.setParameters(new Object[] {"tcp"});
        var line = lines(RedisLogFormatter.Format.LEGACY, RedisLogFormatter.TimestampFormat.LEGACY)
                .format(entry);
        assertTrue(
                line.matches("\\d+:M \\d\\d [A-Z][a-z]{2} \\d{4} \\d\\d:\\d\\d:\\d\\d\\.\\d{3} \\" + sign
                        + " Ready to accept connections tcp\n"),
                line);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            delimiter = ';',
            value = {
                "LOGFMT; pid=PID role=primary timestamp=\"1700000000123\" level=notice message=\"a \\\"b\\\"\\nc\"",
                "JSON; {\"pid\":PID,\"role\":\"primary\",\"timestamp\":\"1700000000123\",\"level\":\"notice\",\"message\":\"a \\\"b\\\"\\nc\"}"
            })
    void fieldNamesMatchValkey(RedisLogFormatter.Format format, String expected) {
        var entry = new LogRecord(Level.INFO, "a \"b\"\nc");
        entry.setInstant(Instant.ofEpochMilli(1_700_000_000_123L));
        assertEquals(
                expected.replace("PID", Long.toString(ProcessHandle.current().pid())) + "\n",
                lines(format, RedisLogFormatter.TimestampFormat.MILLISECONDS).format(entry));
    }

    @Test
    void messageCannotImitateAnotherLine() {
        var lines = lines(RedisLogFormatter.Format.LEGACY, RedisLogFormatter.TimestampFormat.LEGACY);
        var text = lines.format(new LogRecord(Level.INFO, "Refused: a\n1:X b\r1:X c"));
        assertTrue(text.endsWith(" * Refused: a\n  1:X b\n  1:X c\n"), text);
    }

    @ParameterizedTest
    @EnumSource
    void longTextsAreTruncated(RedisLogFormatter.Format format) {
        var text = "\1".repeat(1 << 20);
        var entry = new LogRecord(Level.INFO, "Shard {0}" + text);
        entry.setParameters(new Object[] {text});
        entry.setThrown(new IllegalStateException(text));

        var line = lines(format, RedisLogFormatter.TimestampFormat.LEGACY).format(entry);

        assertTrue(line.contains("Shard ") && line.length() < 256 << 10, line.length() + " characters");
    }

    @Test
    void onlyBugsAreLoggedWithAStackTrace() {
        var lines = lines(RedisLogFormatter.Format.LEGACY, RedisLogFormatter.TimestampFormat.LEGACY);
        var entry = new LogRecord(Level.SEVERE, "The failover failed");
        entry.setThrown(new CompletionException(Status.UNAVAILABLE
                .withCause(new ConnectException("Connection refused"))
                .asRuntimeException()));
        assertTrue(lines.format(entry).endsWith(" # The failover failed: Connection refused\n"), lines.format(entry));
        entry.setThrown(new NullPointerException());
        assertTrue(lines.format(entry).contains("\tat io.redpoll."), lines.format(entry));
    }

    private static RedisLogFormatter lines(
            RedisLogFormatter.Format format, RedisLogFormatter.TimestampFormat timestamps) {
        return new RedisLogFormatter(() -> RedisLogFormatter.ROLE_MASTER, format, timestamps);
    }
}
