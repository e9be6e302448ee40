package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.ForwardingDisk;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Files of earlier servers, from which a node with `appendonly yes` starts.
class AofUpgradeTest {
    @TempDir
    Path directory;

    private Node node(String appendOnly) throws IOException {
        return TestServers.start("--dir", directory.toString(), "--save", "", "--appendonly", appendOnly);
    }

    private void assertHolds(String command, String reply) throws IOException {
        for (int start = 0; start < 2; start++) {
            try (var node = node("yes");
                    var peer = new RespClient(node.port())) {
                assertEquals(reply, peer.ask(command), start == 0 ? "at the first start" : "at the second start");
            }
        }
    }

    @Test
    void appendOnlyFileOfRedis6IsUpgraded() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"),
                RespCommands.encode(
                        "SELECT 0",
                        "SET counter 1",
                        "EVAL return(redis.call('incrby',KEYS[1],ARGV[1])) 1 counter 5",
                        "EVAL return(redis.call('set','undeclared',redis.call('get',KEYS[1]),'ex','100')) 1 counter",
                        "LPUSH counter fails-here-as-it-did-when-it-was-logged",
                        "MULTI",
                        "INCR counter",
                        "EXEC"));
        assertHolds("MGET counter undeclared", "[$7, $6]");
        assertTrue(Files.exists(directory.resolve("appendonly.aof")), "Redis 6 needs it");
        assertTrue(Files.isDirectory(directory.resolve("appendonlydir")));
    }

    /// The files get the names that they have between the steps of the rewrite's end.
    @Test
    void firstRewriteIsCompletedAfterACrash() throws IOException {
        try (var node = node("no");
                var peer = new RespClient(node.port())) {
            peer.ask("SET key value");
            peer.ask("CONFIG SET appendonly yes");
            Await.infoContains(peer, "persistence", "aof_rewrites:1");
            peer.ask("SET later value");
        }
        var files = directory.resolve("appendonlydir");
        Files.move(files.resolve("appendonly.aof.manifest"), files.resolve("temp-appendonly.aof.manifest.next"));
        Files.move(files.resolve("appendonly.aof.1.incr.aof"), files.resolve("temp-appendonly.aof.1.incr.aof"));

        assertHolds("EXISTS key later", ":2");
    }

    /// The commands are as Redis 8.8.0 and Valkey 9.1.0 write them. The keys are in the slots 15495, 3300, 7365, 11298.
    @Test
    void slotMigrationsAreReplayed() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"),
                RespCommands.encode(
                        "CLUSTER SYNCSLOTS ESTABLISH SOURCE 35b7 NAME 2a68 SLOTSRANGE 15000 15600",
                        "MSET a 1 b 1 c 1 d 1",
                        "CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME 2a68",
                        "SET {a}late 1",
                        "TRIMSLOTS RANGES 2 15000 15495 3300 3300",
                        "SET b 2",
                        "CLUSTER FLUSHSLOT 7365 ASYNC"));
        assertHolds("MGET a {a}late b c d", "[$nil, $nil, $2, $nil, $1]");
    }

    @Test
    void definitionsOfSearchIndexesAreSkipped() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"),
                RespCommands.encode("FT.CREATE index SCHEMA f TEXT", "HSET h f v", "FT._DROPINDEXIFX index"));
        assertHolds("HGET h f", "$v");
    }

    @Test
    void lsetOfRedis8UsesTheLow32BitsOfItsIndex() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"), RespCommands.encode("RPUSH list a b c", "LSET list 4294967297 x"));
        assertHolds("LRANGE list 0 -1", "[$a, $x, $c]");
    }

    /// The file is as Redis 8.6.3 writes it: a duplicate XADD has `*` instead of an entry id.
    @Test
    void entriesOfIdempotentProducersAreLoaded() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"),
                RespCommands.encode(
                        "SELECT 0",
                        "XADD s IDMP p a 1-1 f v",
                        "XADD s IDMP p a * f v",
                        "XCFGSET s IDMP-DURATION 10",
                        "XIDMPRECORD s p a 1-1",
                        "XADD s IDMPAUTO p 1-2 f v"));
        assertHolds("XRANGE s - +", "[[$1-1, [$f, $v]], [$1-2, [$f, $v]]]");
    }

    /// The master may have dropped them at once. They still push out the ids that they did on the master.
    @Test
    void expiredIdsOfProducersAreNotLoaded() throws IOException {
        Files.write(
                directory.resolve("appendonly.aof"),
                RespCommands.encode(
                        "SELECT 0",
                        "XADD s 1-1 f v",
                        "XADD s 99999999999999-1 f v",
                        "XCFGSET s IDMP-MAXSIZE 1",
                        "XIDMPRECORD s p live 99999999999999-1",
                        "XIDMPRECORD s p expired 1-1"));
        try (var node = node("yes");
                var client = new RespClient(node.port())) {
            var info = client.ask("XINFO STREAM s");
            assertTrue(info.contains("$iids-tracked, :0, $iids-added, :2"), info);
        }
    }

    @Test
    void legacyAofMayHaveAnRdbPreambleAndATruncatedCommand() throws IOException {
        try (var node = node("no");
                var peer = new RespClient(node.port())) {
            peer.ask("SET old value");
            peer.ask("SAVE");
        }
        var file = new ByteArrayOutputStream();
        file.write(Files.readAllBytes(directory.resolve("dump.rdb")));
        file.write(
                RespCommands.encode("SELECT 0", "APPEND old s", "APPEND old t"),
                0,
                RespCommands.encode("SELECT 0", "APPEND old s").length + 9);
        Files.write(directory.resolve("appendonly.aof"), file.toByteArray());
        assertHolds("GET old", "$values");
    }

    @Test
    void anRdbFileBecomesTheBaseOfANewLog() throws IOException {
        try (var node = node("no");
                var peer = new RespClient(node.port())) {
            peer.ask("SET old value");
            peer.ask("SAVE");
        }
        assertHolds("GET old", "$value");
        Files.delete(directory.resolve("dump.rdb"));
        assertHolds("GET old", "$value");
    }

    @Test
    void strictVerificationAcceptsAnRdbFileAsTheFirstBase() throws IOException {
        try (var node = node("no");
                var peer = new RespClient(node.port())) {
            peer.ask("SET counter 0");
            peer.ask("SAVE");
        }
        for (int start = 1; start <= 2; start++) {
            try (var node = TestServers.start(
                            "--dir", directory.toString(), "--appendonly", "yes", "--aof-verify", "strict");
                    var peer = new RespClient(node.port())) {
                assertEquals(":" + start, peer.ask("INCR counter"));
            }
        }
    }

    @Test
    void rdbFileBecomesTheAofBaseEvenWithoutDiskSpaceForACopy() throws IOException {
        try (var node = node("no");
                var peer = new RespClient(node.port())) {
            peer.ask("SET old value");
            peer.ask("SAVE");
        }
        var full = new ForwardingDisk(Disk.system()) {
            @Override
            public DiskFile openForAppend(Path path) throws IOException {
                var file = super.openForAppend(path);
                if (path.endsWith("temp-dump.rdb")) {
                    file.writeAll("REDIS");
                    file.close();
                    throw new IOException("No space left on device");
                }
                return file;
            }
        };

        try (var node = TestServers.start(full, directory, error -> {}, "--bind", "127.0.0.1", "--appendonly", "yes");
                var peer = new RespClient(node.port())) {
            assertEquals(":6", peer.ask("APPEND old s"));
            assertEquals("+OK", peer.ask("SAVE"));
        }

        assertHolds("GET old", "$values");
    }

    @Test
    void anRdbFileThatCannotBeLoadedLeavesNoLogBehind() throws IOException {
        Files.writeString(directory.resolve("dump.rdb"), "REDIS0009damaged");
        assertThrows(IOException.class, () -> start(directory));
        Files.delete(directory.resolve("dump.rdb"));
        assertHolds("DBSIZE", ":0");
    }

    @Test
    void unknownCommandIsReportedWithItsPosition() throws IOException {
        var before = RespCommands.encode("SELECT 0", "SET a 1");
        var file = new ByteArrayOutputStream();
        file.write(before);
        file.write(RespCommands.encode("JSON.SET a $ 1"));
        Files.write(directory.resolve("appendonly.aof"), file.toByteArray());
        var error = assertThrows(IOException.class, () -> start(directory));
        assertTrue(
                Objects.requireNonNull(error.getMessage())
                        .contains("appendonly.aof, at byte " + before.length + ": unknown command 'JSON.SET' for 'a'"),
                error.getMessage());
        assertArrayEquals(file.toByteArray(), Files.readAllBytes(directory.resolve("appendonly.aof")));
        assertFalse(Files.exists(directory.resolve("appendonlydir/appendonly.aof.manifest")));
    }

    private static void start(Path directory) throws IOException {
        TestServers.start(Disk.system(), directory, error -> {}, "--bind", "127.0.0.1", "--appendonly", "yes")
                .close();
    }
}
