package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Invalid configurations and files: a node says what is wrong and where, and exits with an error.
@ExtendWith(ServersOfATest.class)
@Needs(PROCESS)
class BadInputTest {
    private static final Duration WITHIN = Duration.ofSeconds(30);

    /// Starts a program that must refuse to run, and returns its output.
    private static String refusal(String... command) {
        var outcome = Programs.run(WITHIN, command);
        assertNotEquals(0, outcome.code(), outcome.output());
        assertTrue(!outcome.output().contains("\tat "), () -> "a stack trace is no message: " + outcome.output());
        return outcome.output();
    }

    private static void assertOutputContains(String output, String... parts) {
        for (var part : parts) {
            assertTrue(output.contains(part), () -> "'" + part + "' is not said in: " + output);
        }
    }

    @Test
    void anUnknownDirectiveIsRefused(LocalServers servers) throws IOException {
        var node = servers.member(Kind.NODE);
        assertOutputContains(
                refusal(Programs.node(), "--port", "" + node.port(), "--no-such-thing", "yes"), "no-such-thing");
        var file = servers.home(node).resolve("redis.conf");
        Files.writeString(file, "port " + node.port() + "\nno-such-thing yes\n");
        assertOutputContains(refusal(Programs.node(), file.toString()), "no-such-thing", "2", "Bad directive");
    }

    @Test
    void aWrongValueIsRefused(LocalServers servers) {
        assertOutputContains(refusal(Programs.node(), "--port", "seven"), "port", "seven");
        assertOutputContains(refusal(Programs.node(), "--appendonly", "perhaps"), "appendonly");
    }

    @Test
    void aMissingFileIsRefused(LocalServers servers) {
        assertOutputContains(refusal(Programs.node(), "/no/such/file.conf"), "/no/such/file.conf");
        assertOutputContains(refusal(Programs.sentinel(), "/no/such/file.conf"), "/no/such/file.conf");
    }

    @Test
    @Rotates
    void aPortInUseIsRefused(LocalServers servers) throws IOException {
        var node = servers.startNode();
        var output = refusal(
                Programs.node(),
                "--port",
                "" + node.port(),
                "--dir",
                servers.home(node).toString());
        assertOutputContains(output, "" + node.port(), "in use");
        assertEquals("PONG", Wire.ask(node, "PING"), "the first is not disturbed");
    }

    /// Nobody, not even root, can create files in /proc.
    @Test
    void aDirectoryThatCannotBeWrittenIsRefused(LocalServers servers) {
        var node = servers.member(Kind.NODE);
        for (var directory : List.of("/proc", "/no/such/directory/below")) {
            var output =
                    refusal(Programs.node(), "--port", "" + node.port(), "--dir", directory, "--appendonly", "yes");
            if (directory.equals("/proc")) {
                assertOutputContains(output, directory);
            }
        }
    }

    @Test
    void aChangedByteInTheLogIsRefusedUntilItIsAccepted(LocalServers servers) throws Exception {
        var node = writtenNode(servers);
        var increment = increment(servers, node);
        byte[] bytes = Files.readAllBytes(increment);
        int inValue = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("value", bytes.length / 2);
        bytes[inValue] = 0;
        Files.write(increment, bytes);
        var server = servers.server(node);
        server.start();
        assertNotEquals(0, server.awaitExit(WITHIN));
        assertOutputContains(server.log(), increment.getFileName().toString());
        assertOutputContains(server.log(), "cluster-cli aof accept");

        var accepted = Programs.cli(WITHIN, "aof", "accept", servers.home(node).toString());
        assertEquals(0, accepted.code(), accepted.output());
        server.startAndAwait(LocalServers.START);
        assertEquals(1000L, Wire.ask(node, "DBSIZE"));
    }

    @Test
    void tornTailIsTruncatedAndLogged(LocalServers servers) throws Exception {
        var node = writtenNode(servers);
        var increment = increment(servers, node);
        byte[] bytes = Files.readAllBytes(increment);
        Files.write(increment, Arrays.copyOf(bytes, bytes.length - 3));
        servers.server(node).startAndAwait(LocalServers.START);
        long keys = (Long) Objects.requireNonNull(Wire.ask(node, "DBSIZE"));
        assertTrue(keys >= 990, keys + " keys are left");
        assertOutputContains(servers.server(node).log(), increment.getFileName().toString());
    }

    @Test
    void tornTailIsRefusedIfConfigured(LocalServers servers) throws Exception {
        var node = writtenNode(servers, "--aof-load-truncated", "no");
        var increment = increment(servers, node);
        byte[] bytes = Files.readAllBytes(increment);
        Files.write(increment, Arrays.copyOf(bytes, bytes.length - 3));
        var server = servers.server(node);
        server.start();
        assertNotEquals(0, server.awaitExit(WITHIN));
        assertOutputContains(server.log(), increment.getFileName().toString());
    }

    private static ClusterServer writtenNode(LocalServers servers, String... options) throws Exception {
        var all = new ArrayList<>(List.of("--appendonly", "yes"));
        all.addAll(List.of(options));
        var node = servers.startNode(all.toArray(String[]::new));
        try (var wire = new Wire(node)) {
            for (int i = 0; i < 1000; i++) {
                assertEquals("OK", wire.ask("SET", "key:" + i, "value " + i));
            }
        }
        servers.server(node).terminate(Duration.ofSeconds(10));
        return node;
    }

    private static Path increment(LocalServers servers, ClusterServer node) throws IOException {
        try (var files = Files.list(servers.home(node).resolve("appendonlydir"))) {
            return files.filter(file -> file.toString().endsWith(".incr.aof"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }
}
