package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a node finds on disk after it was killed.
@Needs(PROCESS)
@Rotates
class RestartTest {
    @TempDir
    private Path directory;

    /// Redis behaves the same, because it writes the RDB file as part of FLUSHALL.
    @Test
    void deletedDataDoesNotComeBack() throws IOException {
        try (var node = new NodeProcess(directory, "--save", "3600 1");
                var peer = new RespClient(node.port)) {
            peer.ask("SET a 1");
            peer.ask("SAVE");
            peer.ask("FLUSHALL");
            Await.infoContains(peer, "persistence", "rdb_changes_since_last_save:0");
        }
        try (var node = new NodeProcess(directory);
                var peer = new RespClient(node.port)) {
            assertEquals(":0", peer.ask("DBSIZE"));
        }
    }

    /// The journal has the SPOP as one record with a million arguments.
    @Test
    void spopOfAMillionMembersIsReplayedAfterARestart() throws IOException {
        try (var node = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "always");
                var peer = new RespClient(node.port)) {
            peer.ask("EVAL \"for i = 1, 1100 do local t = {} for j = 1, 1000 do t[j] = i * 1000 + j end"
                    + " redis.call('SADD', KEYS[1], unpack(t)) end\" 1 set");
            peer.send("SPOP set 1099999");
            peer.skipReply();
        }
        try (var node = new NodeProcess(directory, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            assertEquals(":1", peer.ask("SCARD set"));
        }
    }

    /// Until the append-only file is rewritten, the one on disk has the data from before the replication.
    @Test
    void nodeStoppedRightAfterReceivingItsDataKeepsIt() throws IOException {
        var fresh = Files.createDirectories(directory.resolve("fresh"));
        try (var old = new NodeProcess(Files.createDirectories(directory.resolve("old")));
                var source = new RespClient(old.port);
                var node = new NodeProcess(fresh, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            source.ask("SETRANGE large 100000000 x");
            peer.ask("REPLICAOF 127.0.0.1 " + old.port);
            Await.infoContains(peer, "replication", "master_link_status:up");
            peer.send("REPLICAOF NO ONE");
            peer.send("SET new 1");
            peer.send("SHUTDOWN");
            assertTrue(node.awaitEnd(20_000));
        }
        try (var node = new NodeProcess(fresh, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            assertEquals(":2", peer.ask("DBSIZE"));
        }
    }

    @Test
    void configChangesDuringTheLoadLeaveTheFileIntact() throws IOException, InterruptedException {
        var script = "for i = 1, 30000000 do end redis.call('SET', 'b', 1)";
        Files.writeString(
                directory.resolve("appendonly.aof"),
                "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n*3\r\n$4\r\nEVAL\r\n$%d\r\n%s\r\n$1\r\n0\r\n"
                        .formatted(script.length(), script));
        var words = new ArrayList<>(NodeProgram.COMMAND);
        int port = Ports.take();
        words.addAll(List.of("--dir", directory.toString(), "--port", "" + port, "--appendonly", "yes"));
        var process = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        try {
            Await.until("it serves", () -> {
                try (var peer = new RespClient(port)) {
                    peer.ask("CONFIG SET auto-aof-rewrite-min-size 1kb");
                    return peer.ask("EXISTS b").equals(":1");
                } catch (IOException notYet) {
                    return false;
                }
            });
        } finally {
            process.destroyForcibly().waitFor();
        }
        try (var node = new NodeProcess(directory, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            assertEquals(":2", peer.ask("DBSIZE"));
        }
    }
}
