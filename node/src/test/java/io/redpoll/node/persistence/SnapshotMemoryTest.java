package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Snapshots and replication of nodes in a container.
@EnabledOnOs(OS.LINUX)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Rotates
class SnapshotMemoryTest {
    private static final int LIMIT_MIB = 512;

    /// The limit without the part of the heap that these tests leave unused.
    private static final int PEAK_MIB_MAX = LIMIT_MIB - 100;

    @TempDir
    Path directory;

    private NodeProcess start(String name) throws IOException {
        var home = Files.createDirectories(directory.resolve(name));
        return NodeProcess.limitedTo(LIMIT_MIB, home, "--enable-debug-command", "yes");
    }

    /// Runs a command on `key`, with a repeated argument. Faster than [RespClient#ask(String)].
    private static String write(RespClient client, String command, String argument, int count) throws IOException {
        var request = "*" + (count + 2) + "\r\n" + bulk(command) + bulk("key");
        client.sendRaw(request.concat(bulk(argument).repeat(count)).getBytes(StandardCharsets.US_ASCII));
        return client.read();
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static void assertWithinLimit(NodeProcess node) throws IOException {
        assertTrue(node.peakMib() < PEAK_MIB_MAX, node.peakMib() + " MiB");
    }

    @Test
    void listThatFillsMaxmemoryIsSavedAndReplicatedWhileItChanges() throws IOException {
        try (var master = start("master");
                var client = new RespClient(master.port)) {
            for (int i = 0; i < 180; i++) {
                write(client, "RPUSH", i + "x".repeat(1_000), 1_000);
            }
            assertEquals(":180000", client.ask("LLEN key"));
            saveAndReplicate(master, client, "LSET key -1 last");
        }
    }

    @Test
    void stringThatFillsMaxmemoryIsSavedAndReplicatedWhileItChanges() throws IOException {
        try (var master = start("master");
                var client = new RespClient(master.port)) {
            client.ask("SET key \"\" EX 100000");
            for (int offset = 190_000_000; offset > 0; offset -= 9_999_999) {
                assertEquals(":190000009", client.ask("SETRANGE key " + offset + " " + offset));
            }
            saveAndReplicate(master, client, "SETRANGE key 0 first");
        }
    }

    /// @param write changes the key, and has the same result each time
    private void saveAndReplicate(NodeProcess master, RespClient client, String write) throws IOException {
        var reply = client.ask(write);
        var digest = client.ask("DEBUG DIGEST");
        client.ask("BGSAVE");
        do {
            assertEquals(reply, client.ask(write));
        } while (client.ask("INFO persistence").contains("rdb_bgsave_in_progress:1"));
        assertWithinLimit(master);

        var home = Files.createDirectory(directory.resolve("replica"));
        Files.move(directory.resolve("master/dump.rdb"), home.resolve("dump.rdb"));
        try (var replica = start("replica");
                var other = new RespClient(replica.port)) {
            assertEquals(digest, other.ask("DEBUG DIGEST"));
            other.ask("SET stale 1");
            other.ask("REPLICAOF 127.0.0.1 " + master.port);
            do {
                assertEquals(reply, client.ask(write));
            } while (!client.ask("WAIT 1 10").equals(":1"));
            assertEquals(digest, other.ask("DEBUG DIGEST"));
            assertEquals(client.ask("PEXPIRETIME key"), other.ask("PEXPIRETIME key"));
        }
        assertTrue(client.ask("INFO stats").contains("sync_full:1"));
        assertTrue(client.ask("DUMP key").startsWith("-OOM"));
        assertWithinLimit(master);
    }

    @Test
    void psyncStreamOfAStalledReplicaStaysWithinTheLimit() throws IOException {
        try (var master = NodeProcess.limitedTo(
                        256,
                        directory,
                        "--repl-backlog-size",
                        "10gb",
                        "--client-output-buffer-limit",
                        "replica 0 0 0");
                var stalled = new RespClient(master.port);
                var client = new RespClient(master.port)) {
            stalled.send("PSYNC ? -1");
            while (!client.ask("INFO replication").contains("state=online")) {
                client.ask("WAIT 2 10");
            }
            for (int i = 0; i < 1_000; i++) {
                assertEquals("+OK", write(client, "SET", "x".repeat(250_000), 1));
            }
            assertTrue(master.peakMib() < 256, master.peakMib() + " MiB");
            assertTrue(client.ask("INFO replication").contains("connected_slaves:0"));
        }
    }
}
