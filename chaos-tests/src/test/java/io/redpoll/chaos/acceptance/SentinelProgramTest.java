package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The sentinel program as a user sees it on the command line.
@Needs(PROCESS)
class SentinelProgramTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);

    private static String output(String argument) throws IOException, InterruptedException {
        var outcome = Programs.run(WAIT_MAX, Programs.sentinel(), argument);
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    @Test
    void helpAndVersionArePrinted() throws IOException, InterruptedException {
        assertTrue(output("--help").startsWith("Usage: redpoll-sentinel "));
        assertTrue(output("--version").startsWith("Redis server v="));
    }

    @Test
    @ExtendWith(ServersOfATest.class)
    void shutdownEndsTheProcessWithoutAReply(LocalServers servers) throws Exception {
        var sentinel = servers.member(Kind.SENTINEL);
        var home = servers.home(sentinel);
        var file = Files.writeString(
                home.resolve("sentinel.conf"), "port %d\nbind 127.0.0.1\ndir %s\n".formatted(sentinel.port(), home));
        servers.add(sentinel, List.of(Programs.sentinel(), file.toString()));
        servers.start();
        assertEquals(new Wire.Failure("ERR No shutdown in progress."), Wire.ask(sentinel, "SHUTDOWN", "ABORT"));
        assertEquals(new Wire.Failure("ERR syntax error"), Wire.ask(sentinel, "SHUTDOWN", "LATER"));
        assertThrows(IOException.class, () -> Wire.ask(sentinel, "SHUTDOWN"));
        assertEquals(0, servers.server(sentinel).awaitExit(WAIT_MAX));
    }
}
