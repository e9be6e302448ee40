package io.redpoll.node.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A [KeyspaceMirror] stays equal to what a client reads, however the keys change.
class KeyspaceObserverTest {
    private static final int DATABASES = 3;

    /// The version and the checksum at the end of a DUMP payload.
    private static final int DUMP_TRAILER_BYTES = 10;

    /// Too long for the compact encodings.
    private static final String LONG = "x".repeat(100);

    private static final String WRITES = """
            SET string a
            APPEND string b
            SETRANGE string 5 c
            INCR number
            SETBIT bits 9 1
            BITOP NOT inverted bits
            PFADD visitors a b c
            PFCOUNT visitors
            MSET one 1 two 2 three 3
            SET volatile v EX 1000
            EXPIRE one 2000
            PERSIST volatile
            GETEX two EX 3000
            GETDEL three
            RENAME one renamed
            RPUSH list c a b
            LMOVE list other-list LEFT RIGHT
            SORT list ALPHA STORE sorted
            LPOP other-list
            SADD set a b c
            SADD numbers 1 2 3
            SMOVE set other-set a
            SUNIONSTORE union set numbers
            SREM other-set a
            HSET hash a 1 b 2 c 3
            HDEL hash a
            HEXPIRE hash 1000 FIELDS 1 b
            HSET table a %1$s
            ZADD scores 1 a 2 b
            ZINCRBY scores 5 %1$s
            ZUNIONSTORE top 1 scores
            ZPOPMIN scores
            GEOADD places 13.4 52.5 berlin
            XADD stream 1-1 a b
            XADD stream 2-1 c d
            XGROUP CREATE stream group 0
            XREADGROUP GROUP group consumer STREAMS stream >
            XACK stream group 1-1
            XDEL stream 1-1
            COPY hash copied DB 1
            COPY stream copied-stream
            MOVE numbers 2
            UNLINK number inverted
            """.formatted(LONG);

    @TempDir
    Path directory;

    @Test
    void mirrorFollowsWritesOfEveryType() throws IOException {
        try (var node = start()) {
            node.runAndCompareEach(WRITES);
            var payload = new StringBuilder();
            for (byte each : node.dump("hash")) {
                payload.append("\\x%02x".formatted(each));
            }
            node.runAndCompareEach("RESTORE string 100000 \"" + payload + "\" REPLACE");
        }
    }

    @Test
    void mirrorFollowsTransactionsAndScripts() throws IOException {
        try (var node = start()) {
            node.run("MULTI\n" + WRITES + "SWAPDB 0 1\nSET after swap\nEXEC");
            node.assertMirrorIsExact();
            node.runAndCompareEach("""
                    EVAL "redis.call('SET', KEYS[1], 1) redis.call('RPUSH', KEYS[2], 1)" 2 a b
                    EVAL "redis.call('DEL', KEYS[1]) redis.call('SELECT', 2) redis.call('SADD', 'c', 1)" 1 a
                    """);
            assertTrue(node.client
                    .ask("EVAL \"redis.call('SET', KEYS[1], 1) error('late')\" 1 failed")
                    .startsWith("-"));
            node.assertMirrorIsExact();
        }
    }

    @Test
    void mirrorFollowsCommandsOfBlockedClients() throws IOException {
        try (var node = start();
                var blocked = new RespClient(node.port())) {
            blocked.send("BLMOVE from to LEFT LEFT 0");
            Await.infoContains(node.client, "clients", "blocked_clients:1");
            node.run("RPUSH from a");
            assertEquals("$a", blocked.read());
            node.assertMirrorIsExact();
            assertEquals(Set.of("to"), node.keysInMirror());
        }
    }

    @Test
    void mirrorFollowsLazyExpiry() throws IOException {
        try (var node = start()) {
            node.run("DEBUG SET-ACTIVE-EXPIRE 0");
            node.run(expiringKeys());
            node.run("DEBUG SLEEP 0.01");
            assertEquals(Set.of("key", "some-fields", "all-fields"), node.keysInMirror());
            node.run("GET key\nHDEL some-fields a\nHDEL all-fields a");
            assertEquals(Set.of("some-fields"), node.keysInMirror());
            node.assertMirrorIsExact();
        }
    }

    @Test
    void mirrorFollowsBackgroundExpiry() throws IOException {
        try (var node = start()) {
            node.run(expiringKeys());
            node.awaitExpiry();
            node.assertMirrorIsExact();
            assertEquals(Set.of("some-fields"), node.keysInMirror());
        }
    }

    /// In a transaction, so that nothing expires before the last command.
    private static String expiringKeys() {
        return """
                MULTI
                SET key v PX 1
                HSET some-fields a 1 b 2
                HPEXPIRE some-fields 1 FIELDS 1 a
                HSET all-fields a 1
                HPEXPIRE all-fields 1 FIELDS 1 a
                EXEC
                """;
    }

    @Test
    void mirrorFollowsEviction() throws IOException {
        try (var node = start("--maxmemory", "1mb", "--maxmemory-policy", "allkeys-random")) {
            node.run("DEBUG POPULATE 1000 key 2000\nCONFIG SET maxmemory 0");
            assertNotEquals(0, node.client.infoNumber("evicted_keys"));
            node.assertMirrorIsExact();
        }
    }

    @Test
    void mirrorFollowsFlushAndSwap() throws IOException {
        try (var node = start()) {
            node.run(WRITES);
            node.runAndCompareEach("SWAPDB 0 1\nFLUSHDB\nSWAPDB 2 0\nFLUSHALL ASYNC");
        }
    }

    /// A reload may change the encoding of a value, and the mirror must have the new one.
    @ParameterizedTest
    @ValueSource(strings = {"DEBUG RELOAD", "DEBUG LOADAOF"})
    void mirrorFollowsReload(String reload) throws IOException {
        try (var node = start("--appendonly", "yes")) {
            node.run(WRITES);
            var before = node.mirror.copyOf(0);
            node.runAndCompareEach("CONFIG SET hash-max-listpack-value 1000\n" + reload);
            assertNotEquals(before.get("table"), node.mirror.copyOf(0).get("table"));
        }
    }

    @Test
    void observerSeesKeysLoadedFromRdbAfterRestart() throws IOException {
        try (var node = start()) {
            node.run(WRITES + "SAVE");
        }
        try (var node = start()) {
            node.assertMirrorIsExact();
            assertTrue(node.keysInMirror().contains("stream"));
        }
    }

    @Test
    void mirrorHasKeysOfAppendOnlyFileAfterRestart() throws IOException {
        try (var node = start("--appendonly", "yes")) {
            node.run(WRITES + "BGREWRITEAOF");
            Await.infoContains(node.client, "persistence", "aof_rewrites:1");
            Await.infoContains(node.client, "persistence", "aof_rewrite_in_progress:0");
            node.run("DEL string\nSET after rewrite\nSWAPDB 1 2");
        }
        try (var node = start("--appendonly", "yes")) {
            node.assertMirrorIsExact();
            assertTrue(node.keysInMirror().containsAll(Set.of("stream", "after")));
        }
    }

    @Test
    void mirrorOfReplicaFollowsFullSyncAndStream() throws IOException {
        try (var master = start();
                var replica = new MirroredNode(Files.createDirectory(directory.resolve("replica")))) {
            master.run(WRITES);
            replica.run("SET outdated key\nREPLICAOF 127.0.0.1 " + master.port());
            Await.infoContains(replica.client, "replication", "master_link_status:up");
            replica.assertMirrorIsExact();
            assertEquals(master.keysInMirror(), replica.keysInMirror());

            for (var write :
                    ("FLUSHALL\n" + WRITES + "SWAPDB 0 1\nFLUSHDB").lines().toList()) {
                master.run(write);
                master.awaitReplica();
                replica.assertMirrorIsExact();
            }
            master.run(expiringKeys());
            master.awaitExpiry();
            master.awaitReplica();
            replica.assertMirrorIsExact();
            assertEquals(Set.of("some-fields"), replica.keysInMirror());
        }
    }

    @Test
    void inactiveObserverGetsNoValues() throws IOException {
        try (var node = start()) {
            node.mirror.deactivate();
            node.run("WATCH string\n" + WRITES + "DEBUG RELOAD");
            assertEquals(Set.of(), node.keysInMirror());
        }
    }

    private MirroredNode start(String... directives) throws IOException {
        return new MirroredNode(directory, directives);
    }

    private static final class MirroredNode implements AutoCloseable {
        final KeyspaceMirror mirror = new KeyspaceMirror();
        final RespClient client;
        private final Node node;

        MirroredNode(Path directory, String... directives) throws IOException {
            var all = Stream.concat(Stream.of("--enable-debug-command", "yes", "--save", ""), Stream.of(directives));
            node = TestServers.start(mirror, directory, all.toArray(String[]::new));
            client = new RespClient(node.port());
        }

        int port() {
            return node.port();
        }

        /// Runs one command for each line.
        void run(String commands) throws IOException {
            for (var command : commands.lines().toList()) {
                var reply = client.ask(command);
                assertFalse(reply.startsWith("-") || reply.contains("-ERR"), command + ": " + reply);
            }
        }

        void runAndCompareEach(String commands) throws IOException {
            for (var command : commands.lines().toList()) {
                run(command);
                assertMirrorIsExact();
            }
        }

        /// Waits for the background expiry of [#expiringKeys()], without reading them.
        void awaitExpiry() throws IOException {
            Await.until(
                    "the key and both fields have expired",
                    () -> client.infoNumber("expired_keys") == 1 && client.infoNumber("expired_subkeys") == 2);
            run("DEBUG DIGEST"); // waits for the slot locks of the last sweep
        }

        /// Waits until the replica has all changes so far, also those that no client has made.
        void awaitReplica() throws IOException {
            run("SET barrier 1\nDEL barrier");
            assertEquals(":1", client.ask("WAIT 1 10000"));
        }

        Set<String> keysInMirror() {
            return mirror.copyOf(0).keySet();
        }

        void assertMirrorIsExact() throws IOException {
            for (int database = 0; database < DATABASES; database++) {
                run("SELECT " + database);
                var mirrored = mirror.copyOf(database); // first, because reads may remove expired keys
                assertEquals(readDatabase(), mirrored, "database " + database);
            }
            run("SELECT 0");
        }

        private Map<String, KeyspaceMirror.Value> readDatabase() throws IOException {
            var values = new TreeMap<String, KeyspaceMirror.Value>();
            for (var key : keys()) {
                var dump = dump(key);
                var payload = HexFormat.of().formatHex(dump, 0, dump.length - DUMP_TRAILER_BYTES);
                long expiresAtMs =
                        Long.parseLong(client.ask("PEXPIRETIME " + key).substring(1));
                values.put(key, new KeyspaceMirror.Value(payload, expiresAtMs));
            }
            return values;
        }

        byte[] dump(String key) throws IOException {
            var withLineEnd = client.askBytes("DUMP " + key);
            return Arrays.copyOf(withLineEnd, withLineEnd.length - 2);
        }

        private List<String> keys() throws IOException {
            var names = client.ask("KEYS *").replaceAll("[\\[\\]$]", "");
            return names.isEmpty() ? List.of() : List.of(names.split(", "));
        }

        @Override
        public void close() throws IOException {
            client.close();
            node.close();
        }
    }
}
