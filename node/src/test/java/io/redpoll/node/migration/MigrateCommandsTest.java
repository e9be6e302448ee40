package io.redpoll.node.migration;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.AllKinds;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MigrateCommandsTest {
    private static final int INCREMENTS = 3000;
    private static final List<String> KEYS = List.of(
            "like-a-number",
            "large",
            "list:long",
            "set:numbers",
            "set:texts",
            "hash:packed",
            "hash:long",
            "sorted:packed",
            "sorted:long",
            "stream:odd");
    private static final Pattern SCORE = Pattern.compile("(?<=\\$)-?\\d+\\.\\d{12,}");
    private static final List<String> LOOKS = List.of(
            "GET like-a-number",
            "GET large",
            "LRANGE list:long 0 -1",
            "SMEMBERS set:numbers",
            "SCARD set:texts",
            "HGETALL hash:packed",
            "HGET hash:long field:77",
            "ZRANGE sorted:packed 0 -1 WITHSCORES",
            "ZRANGE sorted:long 0 -1 WITHSCORES",
            "XRANGE stream:odd - +",
            "XPENDING stream:odd readers");

    @TempDir
    Path directory;

    private Node node;
    private Node other;
    private RespClient here;
    private RespClient there;

    @BeforeEach
    void startNodes() throws IOException {
        node = TestServers.start();
        other = TestServers.start("--requirepass", "secret");
        here = new RespClient(node.port());
        there = new RespClient(other.port());
        assertEquals("+OK", there.ask("AUTH secret"));
    }

    @AfterEach
    void stopNodes() throws IOException {
        here.close();
        there.close();
        node.close();
        other.close();
    }

    private String to(String rest) throws IOException {
        return here.ask("MIGRATE 127.0.0.1 " + other.port() + " " + rest);
    }

    /// Moves the key `k`, and runs an action before each reply of the other server arrives.
    private void migrateWhile(Relay.Action action, int timeoutMs) throws IOException {
        try (var relay = new Relay(other.port(), action)) {
            assertEquals("+OK", here.ask("MIGRATE 127.0.0.1 " + relay.port() + " k 0 " + timeoutMs + " AUTH secret"));
        }
    }

    @Test
    void keyMovesWithItsTimeToLive() throws IOException {
        here.ask("SET k v PX 100000");
        assertEquals("+OK", to("k 3 5000 AUTH secret"));
        assertEquals("$nil", here.ask("GET k"));
        there.ask("SELECT 3");
        assertEquals("$v", there.ask("GET k"));
        long ttl = Long.parseLong(there.ask("PTTL k").substring(1));
        assertTrue(ttl > 50_000 && ttl <= 100_000, "left are " + ttl);
        here.ask("SET more v");
        assertEquals("+OK", to("more 0 5000 AUTH2 default secret"), "by the connection that is there");
        there.ask("SELECT 0");
        assertEquals("$v", there.ask("GET more"));
    }

    /// @param write commands, separated by semicolons
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET k new",
                "MSET j v k new",
                "MULTI;SET k new;EXEC",
                "EVAL \"redis.call('SET', KEYS[1], 'new')\" 1 k"
            })
    void writesWaitWhileAChangedKeyIsSentAgain(String write) throws IOException {
        here.ask("SET k old");
        var commands = write.split(";", -1);
        try (var writer = new RespClient(node.port())) {
            Relay.Action change = () -> {
                var copy = there.ask("GET k");
                if (copy.equals("$old")) {
                    writer.ask("SET k changed");
                } else if (copy.equals("$changed")) {
                    for (int i = 0; i < commands.length - 1; i++) {
                        writer.ask(commands[i]);
                    }
                    writer.send(commands[commands.length - 1]);
                    assertTrue(writer.isSilentFor(50));
                }
            };
            migrateWhile(change, 10_000);
            writer.read();
        }

        assertEquals("$changed", there.ask("GET k"));
        assertEquals("$new", here.ask("GET k"));
    }

    @Test
    void hashIsNotSentAgainBecauseItsFieldsExpire() throws IOException {
        here.ask("HSET k stays v expires v");
        here.ask("HPEXPIRE k 500 FIELDS 1 expires");
        try (var observer = new RespClient(node.port())) {
            Relay.Action expire = () -> {
                if (there.ask("EXISTS k").equals(":1")) {
                    Await.infoContains(observer, "stats", "expired_subkeys:1");
                }
            };
            migrateWhile(expire, 60_000);
        }

        assertTrue(there.ask("INFO commandstats").contains("cmdstat_restore:calls=1,"));
        assertEquals("[$stays, $v]", there.ask("HGETALL k"));
    }

    /// One more key expires before each reply of the other server.
    @Test
    void keysMoveAlthoughOthersKeepExpiring() throws IOException {
        var keys = IntStream.range(0, 12).mapToObj(Integer::toString).toList();
        long nowMs = System.currentTimeMillis();
        here.ask("SET k stays");
        for (int i = 0; i < keys.size(); i++) {
            here.ask("SET " + i + " v PXAT " + (nowMs + 200 + 100L * i));
        }
        try (var observer = new RespClient(node.port());
                var relay = new Relay(other.port(), () -> {
                    var any = "EXISTS " + String.join(" ", keys);
                    var count = observer.ask(any);
                    Await.until(
                            "a key expires",
                            () -> count.equals(":0") || !observer.ask(any).equals(count));
                })) {
            var options = " \"\" 0 60000 AUTH secret KEYS k " + String.join(" ", keys);
            assertEquals("+OK", here.ask("MIGRATE 127.0.0.1 " + relay.port() + options));
        }

        assertEquals("$stays", there.ask("GET k"));
        assertEquals(":0", here.ask("EXISTS k"));
    }

    @Test
    void thousandsOfKeysMoveWithOneCommand() throws IOException {
        var keys = IntStream.range(0, 3_000).mapToObj(Integer::toString).toList();
        here.ask("MSET " + String.join(" v ", keys) + " v");

        assertEquals("+OK", to("\"\" 0 5000 AUTH secret KEYS " + String.join(" ", keys)));

        assertEquals(":0", here.ask("DBSIZE"));
        assertEquals(":3000", there.ask("DBSIZE"));
    }

    /// The snapshot stalls at the first key, whose slot comes before that of the list.
    @Test
    void largeValueMovesDuringASnapshot() throws Exception {
        here.ask("SETRANGE b 30000000 x");
        here.ask("RPUSH a" + " m".repeat(100_000));
        try (var replica = new TestPeer(node.port())) {
            var stream = ReplicationGrpc.newBlockingV2Stub(replica.channel).stream();
            stream.write(ReplicaMessage.newBuilder()
                    .setHello(Hello.newBuilder().setNodeId("c".repeat(40)))
                    .build());
            Await.until(
                    "the snapshot runs",
                    () -> Objects.requireNonNull(stream.read()).hasSnapshot());

            assertEquals("+OK", to("a 0 5000 AUTH secret"));
        }

        assertEquals(":100000", there.ask("LLEN a"));
    }

    @Test
    void keysMoveAwayFromAFullServer() throws IOException {
        here.ask("MSET a 1 b 2");
        here.ask("CONFIG SET maxmemory 1");
        assertEquals("+OK", to("\"\" 0 5000 AUTH secret KEYS a b"));
        assertEquals(":0", here.ask("DBSIZE"));
        assertEquals("[$1, $2]", there.ask("MGET a b"));
    }

    @Test
    void severalKeysMoveAndMissingKeysAreSkipped() throws IOException {
        assertEquals("+NOKEY", to("k 0 5000 AUTH secret"));
        assertEquals("+NOKEY", to("\"\" 0 5000 AUTH secret KEYS a b"));
        here.ask("MSET a 1 c 3");
        there.ask("SET c taken");
        assertEquals(
                "-ERR Target instance replied with error: BUSYKEY Target key name already exists.",
                to("\"\" 0 5000 AUTH secret KEYS a b c"));
        assertEquals("[$nil, $3]", here.ask("MGET a c"));
        assertEquals("[$1, $taken]", there.ask("MGET a c"));
        assertEquals("+OK", to("\"\" 0 5000 COPY REPLACE AUTH secret KEYS a b c"));
        assertEquals("$3", here.ask("GET c"));
        assertEquals("$3", there.ask("GET c"));
    }

    @Test
    void errorsMatchRedis() throws IOException {
        here.ask("SET k v");
        assertEquals(
                "-IOERR error or timeout writing to target instance",
                here.ask("MIGRATE 127.0.0.1 " + Ports.take() + " k 0 1000"));
        assertEquals(
                "-ERR When using MIGRATE KEYS option, the key argument must be set to the empty string",
                to("k 0 1000 KEYS a"));
        assertEquals("-ERR syntax error", to("k 0 1000 FAST"));
        assertEquals("-ERR value is not an integer or out of range", to("k x 1000"));
        assertTrue(to("k 0 1000").startsWith("-ERR Target instance replied with error: NOAUTH"));
        assertEquals(
                "-ERR Target instance replied with error: ERR DB index is out of range", to("k 99 1000 AUTH secret"));
        assertEquals("$v", here.ask("GET k"));
    }

    @Test
    void concurrentWriteIsNotLost() throws IOException {
        try (var counting = new RespClient(node.port())) {
            for (int i = 0; i < INCREMENTS; i++) {
                counting.send("INCR k");
            }
            Await.until("it counts", () -> !here.ask("GET k").equals("$nil"));
            assertEquals("+OK", to("k 0 20000 AUTH secret"));
            for (int i = 0; i < INCREMENTS; i++) {
                counting.read();
            }
            var rest = here.ask("GET k");
            int left = rest.equals("$nil") ? 0 : Integer.parseInt(rest.substring(1));
            assertEquals(INCREMENTS, left + Integer.parseInt(there.ask("GET k").substring(1)));
        }
    }

    @Test
    void migrateWaitsWhileWritesArePaused() throws IOException {
        here.ask("SET k v");
        here.ask("CLIENT PAUSE 100000 WRITE");
        here.send("MIGRATE 127.0.0.1 " + other.port() + " k 0 5000 AUTH secret");
        try (var peer = new RespClient(node.port())) {
            assertEquals("$v", peer.ask("GET k"));
            assertEquals("+OK", peer.ask("CLIENT UNPAUSE"));
        }
        assertEquals("+OK", here.read());
        assertEquals("$v", there.ask("GET k"));
    }

    @Test
    void deletionIsJournalled() throws IOException {
        try (var kept = TestServers.start("--dir", directory.toString(), "--appendonly", "yes");
                var peer = new RespClient(kept.port())) {
            peer.ask("MSET k v stays v");
            assertEquals("+OK", peer.ask("MIGRATE 127.0.0.1 " + other.port() + " k 0 5000 AUTH secret"));
        }
        try (var kept = TestServers.start("--dir", directory.toString(), "--appendonly", "yes");
                var peer = new RespClient(kept.port())) {
            assertEquals("[$nil, $v]", peer.ask("MGET k stays"));
        }
    }

    @Test
    @Needs(REAL_SERVER)
    void valuesOfAllTypesMoveToRedisAndBack() throws IOException {
        try (var redis = new RedisServer(directory);
                var peer = new RespClient(redis.port())) {
            AllKinds.fill(here);
            var before = look(here);
            var keys = String.join(" ", KEYS);
            assertEquals("+OK", here.ask("MIGRATE 127.0.0.1 " + redis.port() + " \"\" 0 5000 KEYS " + keys));
            assertEquals(":0", here.ask("EXISTS " + keys));
            assertEquals(before, look(peer));
            assertEquals("+OK", peer.ask("MIGRATE 127.0.0.1 " + node.port() + " \"\" 0 5000 KEYS " + keys));
            assertEquals(":0", peer.ask("EXISTS " + keys));
            assertEquals(before, look(here));
        }
    }

    private static List<String> look(RespClient peer) throws IOException {
        var seen = new ArrayList<String>();
        for (var command : LOOKS) {
            // Redis 7.0 shows scores with 17 digits.
            seen.add(SCORE.matcher(peer.ask(command))
                    .replaceAll(score -> Double.toString(Double.parseDouble(score.group()))));
        }
        return seen;
    }

    @Test
    void idleConnectionsAreLimited() throws IOException {
        here.ask("SET key value");
        try (var target = TestServers.start("--bind", "0.0.0.0", "--requirepass", "secret")) {
            long before = HeapBudget.MIGRATIONS.usedBytes();
            for (int i = 1; i <= 80; i++) {
                assertEquals(
                        "+OK",
                        here.ask("MIGRATE 127.0.0." + i + " " + target.port()
                                + " key 0 10000 COPY REPLACE AUTH secret"));
            }
            long connections = (HeapBudget.MIGRATIONS.usedBytes() - before) / MigrationTarget.HEAP_BYTES_PER_CONNECTION;
            assertTrue(connections > 0 && connections <= 64, connections + " connections");
        }
    }

    @Test
    void migrateIsRefusedWhileItsHeapBudgetIsFull() throws IOException {
        here.ask("SET key value");
        var command = "MIGRATE 127.0.0.1 " + other.port() + " key 0 10000 AUTH secret";
        var heap = HeapBudget.MIGRATIONS.openAccount();
        heap.forceCharge(heap.bytesMax());
        try {
            assertEquals("-ERR too many keys are being migrated, try again later", here.ask(command));
        } finally {
            heap.release(heap.bytesMax());
        }
        assertEquals("+OK", here.ask(command));
    }

    /// Its successor may have moved the same key, so that the other server has the only copy.
    @Test
    void formerMasterDoesNotDeleteTheKeyOnTheOtherServer() throws IOException {
        here.ask("SET k v");
        try (var operator = new RespClient(node.port());
                var relay = new Relay(other.port(), () -> {
                    if (there.ask("EXISTS k").equals(":1")) {
                        operator.ask("REPLICAOF 127.0.0.1 1");
                    }
                })) {
            var reply = here.ask("MIGRATE 127.0.0.1 " + relay.port() + " k 0 5000 AUTH secret");

            assertTrue(reply.startsWith("-READONLY"), reply);
        }
        assertEquals("$v", there.ask("GET k"));
    }

    /// If the other server is this node, or has sent the key here, the copy is the only one.
    @Test
    void failedMigrateWithReplaceKeepsTheKeyOnTheTarget() throws IOException {
        here.ask("SET k old");
        try (var writer = new RespClient(node.port());
                var relay = new Relay(other.port(), () -> {
                    if (there.ask("GET k").equals(writer.ask("GET k"))) {
                        writer.ask("SET k new");
                        there.ask("CONFIG SET maxmemory 1");
                    }
                })) {
            var reply = here.ask("MIGRATE 127.0.0.1 " + relay.port() + " k 0 20000 REPLACE AUTH secret");
            assertTrue(reply.contains("OOM"), reply);
        }

        assertEquals("$new", here.ask("GET k"));
        assertEquals("$old", there.ask("GET k"));
    }

    @Test
    @Tag("slow")
    @Rotates
    void migrationToTheNodeItselfEndsAndKeepsTheKey() throws IOException {
        here.ask("SET k 1");

        var reply = here.ask("MIGRATE 127.0.0.1 " + node.port() + " k 0 2000000000 REPLACE");

        assertEquals("-IOERR error or timeout reading to target instance", reply);
        assertEquals(":2", here.ask("INCR k"));
    }
}
