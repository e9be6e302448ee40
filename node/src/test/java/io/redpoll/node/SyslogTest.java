package io.redpoll.node;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.platform.process.Syslog;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class SyslogTest {
    private static final String TIME = "[A-Z][a-z]{2} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d";

    @TempDir
    Path directory;

    private Path socket() {
        return directory.resolve("log");
    }

    @Test
    void messageIsOneLineWithPriorityTimeAndTag() throws IOException {
        try (var daemon = new FakeSyslog(socket())) {
            var syslog = new Syslog(socket(), "cache", Syslog.Facility.LOCAL3);
            syslog.send(Level.WARNING, Instant.now(), "two\nlines");
            syslog.send(Level.FINE, Instant.now(), "é".repeat(100_000));

            assertLinesMatch(
                    List.of(
                            "<156>" + TIME + " cache\\[\\d+]: two lines",
                            "<158>" + TIME + " cache\\[\\d+]: é{4000,4048}"),
                    daemon.takeMessages());
        }
    }

    @Test
    void fullDaemonDoesNotBlockAndLearnsOfDroppedMessages() throws IOException {
        try (var daemon = new FakeSyslog(socket())) {
            var syslog = new Syslog(socket(), "cache", Syslog.Facility.USER);
            int sentCount = 2000;
            for (int i = 0; i < sentCount; i++) {
                syslog.send(Level.INFO, Instant.now(), "x".repeat(1000));
            }
            int droppedCount = sentCount - daemon.takeMessages().size();
            syslog.send(Level.INFO, Instant.now(), "later");

            assertLinesMatch(
                    List.of("<12>.*: " + droppedCount + " messages were dropped.*", "<13>.*: later"),
                    daemon.takeMessages());
        }
    }

    @Test
    @Needs(PROCESS)
    void nodeStartsWithoutADaemonAndLogsToOneThatStartsLater() throws IOException {
        var directives =
                "--syslog-enabled yes --syslog-ident redis_6379 --syslog-facility USER --enable-debug-command yes";
        try (var node = NodeProcess.withProperty(
                        "redpoll.syslog-socket=" + socket(), directory, directives.split(" "));
                var client = new RespClient(node.port)) {
            assertTrue(node.log().contains("until a syslog daemon listens on " + socket()), node.log());
            try (var daemon = new FakeSyslog(socket())) {
                assertEquals("+OK", client.ask("DEBUG LOG hello"));

                var messages = String.join("\n", daemon.takeMessages());
                assertTrue(
                        messages.matches("(?s).*<12>" + TIME + " redis_6379\\[" + node.pid() + "]: [^\n]*hello.*"),
                        messages);
                assertTrue(node.log().contains("hello"), node.log());
            }
        }
    }
}
