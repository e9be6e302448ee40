package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Await;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The effects of CONFIG SET on a node's process: its log, its score and its end.
@Needs(Need.PROCESS)
class ProcessDirectivesTest {
    @TempDir
    Path directory;

    private NodeProcess node;
    private RespClient client;

    @BeforeEach
    void startNode() throws IOException {
        node = NodeProcess.receivingSigint(
                directory, "--enable-debug-command", "yes", "--hz", "50", "--shutdown-timeout", "0");
        client = new RespClient(node.port);
    }

    @AfterEach
    void closeNode() throws IOException {
        client.close();
        node.close();
    }

    private void set(String assignments) throws IOException {
        assertEquals("+OK", client.ask("CONFIG SET " + assignments));
    }

    @Test
    @EffectOf({"loglevel", "log-format", "log-timestamp-format", "shutdown-on-sigint"})
    void logChangesAndSigintSaves() throws IOException {
        assertTrue(node.log().contains("# The directive hz has no effect here"), node.log());
        set("log-format logfmt log-timestamp-format milliseconds");
        client.ask("DEBUG LOG shown");
        assertTrue(
                Pattern.compile("timestamp=\"\\d{13}\" level=warning message=.*shown")
                        .matcher(node.log())
                        .find(),
                node.log());
        set("loglevel nothing");
        client.ask("DEBUG LOG hidden");
        assertFalse(node.log().contains("hidden"));

        set("shutdown-on-sigint save");
        assertSavesAt("INT");
    }

    @Test
    @EffectOf({"shutdown-timeout", "shutdown-on-sigterm"})
    void shutdownWaitsForAReplicaUnlessSigtermSaysNow() throws IOException {
        try (var silentReplica = new RespClient(node.port);
                var operator = new RespClient(node.port)) {
            silentReplica.send("PSYNC ? -1");
            Await.infoContains(client, "replication", "state=online");
            client.ask("SET k v");
            set("shutdown-timeout 1000");
            operator.send("SHUTDOWN");
            Await.until("the shutdown waits", () -> client.ask("SHUTDOWN ABORT").equals("+OK"));
            assertTrue(operator.read().startsWith("-ERR"));

            set("shutdown-on-sigterm \"save now\"");
            assertSavesAt("TERM");
        }
    }

    private void assertSavesAt(String signal) throws IOException {
        node.signal(signal);
        assertTrue(node.awaitEnd(20_000), node.log());
        assertTrue(Files.exists(directory.resolve("dump.rdb")));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EffectOf({"oom-score-adj", "oom-score-adj-values"})
    void scoreFollowsTheRole() throws IOException {
        int original = oomScore();
        set("oom-score-adj-values \"1 2 3\" oom-score-adj relative");
        assertEquals(Math.min(original + 1, 1000), oomScore());
        set("oom-score-adj-values \"999 1000 1000\" oom-score-adj absolute");
        assertEquals(999, oomScore());
        client.ask("REPLICAOF 127.0.0.1 " + Ports.take());
        Await.until("the replica has its score", () -> oomScore() == 1000);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EffectOf("bind-source-addr")
    void connectionsComeFromTheSourceAddress() throws IOException {
        set("bind-source-addr 127.0.0.7");
        client.ask("SET k v");
        // MIGRATE uses a blocking socket, and REPLICAOF one of Netty.
        for (var command : List.of("MIGRATE 127.0.0.1 %d k 0 100", "REPLICAOF 127.0.0.1 %d")) {
            try (var server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
                server.setSoTimeout(20_000);
                client.send(command.formatted(server.getLocalPort()));
                try (var connection = server.accept()) {
                    assertEquals("127.0.0.7", connection.getInetAddress().getHostAddress(), command);
                }
            }
        }
    }

    private int oomScore() throws IOException {
        return Integer.parseInt(Files.readString(Path.of("/proc/" + node.pid() + "/oom_score_adj"))
                .strip());
    }
}
