package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `daemonize yes`, which is in many sentinel.conf files.
@Needs(PROCESS)
class SentinelDaemonTest {
    @Test
    void daemonizedSentinelKeepsRunningAfterCommandReturns(@TempDir Path directory) throws Exception {
        int port = Ports.take(1);
        var pidFile = directory.resolve("sentinel.pid");
        var file = Files.writeString(directory.resolve("sentinel.conf"), """
                port %d
                dir %s
                daemonize yes
                pidfile %s
                logfile %s
                """.formatted(
                        port, directory, pidFile, directory.resolve("sentinel.log")));
        var outcome = Programs.run(Duration.ofMinutes(1), Programs.sentinel(), file.toString());
        assertEquals(0, outcome.code(), outcome.output());
        Await.until(
                "the pid file",
                LocalServers.START,
                () -> Files.readString(pidFile).endsWith("\n"));
        long pid = Long.parseLong(Files.readString(pidFile).strip());
        var sentinel = ProcessHandle.of(pid).orElseThrow();
        try (var client = new RespClient(port)) {
            assertEquals("+PONG", client.ask("PING"));
            sentinel.destroy();
            Await.until("the end", () -> !sentinel.isAlive());
        } finally {
            sentinel.destroyForcibly();
        }
    }
}
