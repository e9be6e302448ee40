package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Commands for the files of a node that is not running.
@ExtendWith(ServersOfATest.class)
@Needs({PROCESS, REAL_SERVER})
class FilesOfANodeTest {
    private static final Duration WITHIN = Duration.ofMinutes(1);
    private static final String[] WITH_TIMESTAMPS = {"--appendonly", "yes", "--aof-timestamp-enabled", "yes"};

    private static Programs.Outcome cli(String... words) {
        return Programs.cli(WITHIN, words);
    }

    private static void terminate(LocalServers servers, ClusterServer node) throws InterruptedException {
        int code = servers.server(node).terminate(Duration.ofSeconds(10));
        assertTrue(code == 0 || code == 143, "exit code " + code);
    }

    private static long now() {
        return System.currentTimeMillis() / 1000;
    }

    @Test
    @Rotates
    void dataIsRestoredToAPointInTime(LocalServers servers) throws Exception {
        var node = servers.startNode(WITH_TIMESTAMPS);
        long restorePointSeconds;
        try (var wire = new Wire(node)) {
            assertEquals("OK", wire.ask("SET", "in the base", "1"));
            assertTrue(wire.text("BGREWRITEAOF").contains("started"));
            Await.until(
                    "the rewrite",
                    WITHIN,
                    () -> wire.text("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            assertEquals("OK", wire.ask("SET", "behind it", "2"));
            restorePointSeconds = now();
            Await.until("the next second", WITHIN, () -> now() > restorePointSeconds + 1);
            assertEquals("OK", wire.ask("FLUSHALL"));
        }
        terminate(servers, node);
        var data = servers.home(node);
        var checked = cli("aof", "check", data.toString());
        assertEquals(0, checked.code(), checked.output());
        assertTrue(checked.output().contains("1 keys in the base, 2 commands in 1 increments"), checked.output());
        var manifest = data.resolve("appendonlydir/appendonly.aof.manifest");
        var redis = Programs.run(WITHIN, "redis-check-aof", manifest.toString());
        assertEquals(0, redis.code(), redis.output());

        var copy = servers.directory().resolve("copy");
        var made = cli("aof", "truncate", "--at", "@" + restorePointSeconds, "--to", copy.toString(), data.toString());
        assertEquals(0, made.code(), made.output());
        var again = cli("aof", "truncate", "--at", "@" + restorePointSeconds, "--to", copy.toString(), data.toString());
        assertEquals(1, again.code(), again.output());
        assertTrue(again.output().contains("is not empty"), again.output());
        var early = cli("aof", "truncate", "--at", "2020-01-01T00:00:00Z", "--to", copy + "-2", data.toString());
        assertEquals(1, early.code(), early.output());
        assertTrue(early.output().contains("has timestamps only from"), early.output());

        var restored = servers.startNode("--dir", copy.toString(), "--appendonly", "yes", "--aof-verify", "strict");
        assertEquals("1", Wire.ask(restored, "GET", "in the base"));
        assertEquals("2", Wire.ask(restored, "GET", "behind it"));
    }

    @Test
    void damagedFilesAreDetected(LocalServers servers) throws Exception {
        var node = servers.startNode(WITH_TIMESTAMPS);
        assertEquals("OK", Wire.ask(node, "SET", "k", "a value to be damaged"));
        assertEquals("OK", Wire.ask(node, "SAVE"));
        terminate(servers, node);
        var data = servers.home(node);
        var rdb = data.resolve("dump.rdb");
        var intact = cli("rdb", "check", rdb.toString());
        assertEquals(0, intact.code(), intact.output());
        assertTrue(intact.output().contains("1 keys in 1 databases, 0 of them with an expiry"), intact.output());

        damage(rdb);
        var damaged = cli("rdb", "check", rdb.toString());
        assertEquals(1, damaged.code(), damaged.output());
        assertTrue(damaged.output().contains("checksum"), damaged.output());
        damage(data.resolve("appendonlydir/appendonly.aof.1.incr.aof"));
        var checked = cli("aof", "check", "--json", data.toString());
        assertEquals(1, checked.code(), checked.output());
        assertTrue(checked.output().contains("do not match its checksum"), checked.output());
        var noFile = cli("rdb", "check", data.resolve("other.rdb").toString());
        assertEquals(1, noFile.code(), noFile.output());
        assertTrue(noFile.output().contains("there is no file"), noFile.output());
        var missing = cli("aof", "check", servers.directory().resolve("nothing").toString());
        assertEquals(1, missing.code(), missing.output());
        assertTrue(missing.output().contains("no *.manifest"), missing.output());
    }

    /// Flips a bit in the middle of the value.
    private static void damage(Path file) throws Exception {
        var bytes = Files.readAllBytes(file);
        var text = new String(bytes, StandardCharsets.ISO_8859_1);
        bytes[text.indexOf("value to be")] ^= 1;
        Files.write(file, bytes);
    }
}
