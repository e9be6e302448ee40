package io.redpoll.node.replication.psync;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.AllKinds;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// One of our nodes that follows a redis-server.
@Needs(REAL_SERVER)
class RedisMasterTest {
    @TempDir
    Path directory;

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (var each : opened.reversed()) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T opened(T each) {
        opened.add(each);
        return each;
    }

    private RespClient redis(String... directives) throws IOException {
        var all = new ArrayList<>(List.of("--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(directives));
        var server = opened(new RedisServer(directory, all.toArray(String[]::new)));
        return opened(new RespClient(server.port()));
    }

    private static int port(RespClient peer) throws IOException {
        return Integer.parseInt(info(peer, "server", "tcp_port"));
    }

    private RespClient peer(Node node) throws IOException {
        return opened(new RespClient(node.port()));
    }

    private RespClient replicaOf(RespClient master, String... directives) throws IOException {
        var all = new ArrayList<>(List.of("--enable-debug-command", "yes", "--replicaof", "127.0.0.1 " + port(master)));
        all.addAll(List.of(directives));
        return peer(opened(TestServers.start(all.toArray(String[]::new))));
    }

    private static String info(RespClient peer, String section, String field) throws IOException {
        for (var line : peer.ask("INFO " + section).split("\\\\r\\\\n", -1)) {
            if (line.startsWith(field + ":")) {
                return line.substring(field.length() + 1);
            }
        }
        return "";
    }

    private static void awaitLink(RespClient replica) {
        Await.until(
                "the link is up",
                () -> info(replica, "replication", "master_link_status").equals("up"));
    }

    private static void awaitSame(RespClient master, RespClient replica) throws IOException {
        awaitLink(replica);
        master.ask("SET last 1"); // because WAIT applies to writes of this client
        Await.until(
                "the replica has everything", () -> master.ask("WAIT 1 1000").equals(":1"));
        assertEquals(look(master), look(replica));
        assertEquals(master.ask("FUNCTION LIST WITHCODE"), replica.ask("FUNCTION LIST WITHCODE"));
    }

    /// Redis does not replicate how many entries of a stream a group has read.
    private static String look(RespClient peer) throws IOException {
        return AllKinds.look(peer).toString().replaceAll("entries-read, [^,]*, \\$lag, [^,]*", "");
    }

    @Test
    void replicaGetsExistingDataAndLaterWrites() throws IOException {
        var redis = redis("--repl-diskless-sync", "no");
        AllKinds.fill(redis);
        var ours = replicaOf(redis);
        awaitSame(redis, ours);
        RedisReplicaTest.write(redis);
        awaitSame(redis, ours);
        redis.ask("FLUSHALL");
        awaitSame(redis, ours);
    }

    @Test
    void streamsAreTrimmedWithALimit() throws IOException {
        var redis = redis("--stream-node-max-entries", "10");
        var ours = replicaOf(redis);
        awaitLink(ours);

        for (int i = 0; i < 100; i++) {
            redis.ask("XADD s MAXLEN ~ 70 LIMIT 20 * field " + i);
        }
        redis.ask("XTRIM s MAXLEN ~ 5 LIMIT 30");

        awaitSame(redis, ours);
        assertEquals(redis.ask("XRANGE s - +"), ours.ask("XRANGE s - +"));
    }

    @Test
    void replicaSyncsFromADisklessMaster() throws IOException {
        var redis = redis("--repl-diskless-sync", "yes");
        AllKinds.fill(redis);
        awaitSame(redis, replicaOf(redis));
    }

    @Test
    void replicaOfRedisReportsTheUsualRole() throws IOException {
        var redis = redis();
        var ours = replicaOf(redis);
        awaitSame(redis, ours);
        assertEquals("slave", info(ours, "replication", "role"));
        assertEquals(Integer.toString(port(redis)), info(ours, "replication", "master_port"));
        assertEquals("-READONLY You can't write against a read only replica.", ours.ask("SET key value"));
        Await.until(
                "both show the same offset",
                () -> info(ours, "replication", "slave_repl_offset")
                        .equals(info(redis, "replication", "master_repl_offset")));
        assertTrue(info(redis, "replication", "slave0")
                .startsWith("ip=127.0.0.1,port=" + port(ours) + ",state=online,offset="));
        assertTrue(ours.ask("ROLE").contains("connected"), ours.ask("ROLE"));
    }

    @Test
    void replicaResumesAfterADisconnect() throws IOException {
        var redis = redis();
        var ours = replicaOf(redis);
        awaitLink(ours);
        AllKinds.fill(redis);
        assertEquals(":1", redis.ask("CLIENT KILL TYPE replica"));
        RedisReplicaTest.write(redis);
        awaitSame(redis, ours);
        assertEquals("1", info(redis, "stats", "sync_full"));
        assertEquals("1", info(redis, "stats", "sync_partial_ok"));
    }

    @Test
    void replicaResumesWithAnotherMasterOfTheSameData() throws IOException {
        var first = redis();
        var second = redis("--replicaof", "127.0.0.1 " + port(first));
        awaitLink(second);
        var ours = replicaOf(first);
        awaitLink(ours);
        first.ask("SET key value");
        Await.until("both have it", () -> first.ask("WAIT 2 1000").equals(":2"));
        second.ask("REPLICAOF NO ONE");
        assertEquals("+OK", ours.ask("REPLICAOF 127.0.0.1 " + port(second)));
        second.ask("SET key other");
        awaitSame(second, ours);
        assertEquals("1", info(second, "stats", "sync_partial_ok"));
        assertEquals("0", info(second, "stats", "sync_full"));
    }

    @Test
    void chainedReplicasGetAllData() throws IOException {
        var redis = redis();
        AllKinds.fill(redis);
        var ours = replicaOf(redis);
        awaitLink(ours);
        var node = replicaOf(ours);
        var server = redis("--replicaof", "127.0.0.1 " + port(ours));
        awaitLink(node);
        awaitLink(server);
        RedisReplicaTest.write(redis);
        awaitSame(redis, ours);
        for (var last : List.of(node, server)) {
            Await.until("the last replica has everything", () -> look(last).equals(look(redis)));
        }
    }

    @Test
    void replicaofNoOnePromotesTheReplica() throws IOException {
        var redis = redis();
        AllKinds.fill(redis);
        var ours = replicaOf(redis);
        awaitSame(redis, ours);
        var node = replicaOf(ours);
        awaitLink(node);
        assertEquals("+OK", ours.ask("REPLICAOF NO ONE"));
        assertEquals("master", info(ours, "replication", "role"));
        assertEquals(look(redis), look(ours));
        RedisReplicaTest.write(ours);
        awaitSame(ours, node);
    }

    /// The same commands that Redis's sentinels send.
    @Test
    void replicaofNoOneInATransactionPromotesTheReplica() throws IOException {
        var redis = redis();
        var ours = replicaOf(redis);
        awaitSame(redis, ours);
        for (var command : List.of("MULTI", "SLAVEOF NO ONE", "CONFIG REWRITE", "CLIENT KILL TYPE normal")) {
            ours.ask(command);
        }
        assertEquals("[+OK, -ERR The server is running without a config file, :0]", ours.ask("EXEC"));
        assertEquals("+OK", ours.ask("SET key value"));
        ours.ask("MULTI");
        ours.ask("SLAVEOF 127.0.0.1 " + port(redis));
        assertEquals("[+OK]", ours.ask("EXEC"));
        awaitSame(redis, ours);
        assertEquals("$nil", ours.ask("GET key"));
    }

    @Test
    @Rotates
    void replicaConnectsToAMasterThatStartsLater() throws Exception {
        int port = Ports.take();
        var ours = peer(opened(TestServers.start("--replicaof", "127.0.0.1 " + port)));
        Await.until("nobody is there", () -> ours.ask("PING").equals("+PONG"));
        var later = new ProcessBuilder("redis-server", "--port", Integer.toString(port), "--save", "")
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            awaitLink(ours);
        } finally {
            later.destroy();
            later.waitFor();
        }
    }

    @Test
    void replicaAuthenticatesWithItsPassword() throws IOException {
        var redis = redis("--requirepass", "secret");
        redis.ask("AUTH secret");
        redis.ask("ACL SETUSER replica on >other +psync +replconf +ping");
        var first = replicaOf(redis, "--masterauth", "secret");
        awaitSame(redis, first);
        assertEquals("+OK", first.ask("REPLICAOF NO ONE")); // so that WAIT counts the other one
        awaitSame(redis, replicaOf(redis, "--masterauth", "other", "--masteruser", "replica"));
    }

    @Test
    void replicaKeepsItsDataUntilTheNewSnapshotIsComplete() throws IOException {
        var redis = redis("--repl-diskless-sync", "yes", "--rdb-key-save-delay", "100000");
        redis.ask("DEBUG POPULATE 20");
        var ours = peer(opened(TestServers.start("--enable-debug-command", "yes")));
        ours.ask("SET old 1");
        assertEquals("+OK", ours.ask("REPLICAOF 127.0.0.1 " + port(redis)));
        Await.until(
                "the master sends data",
                () -> info(ours, "replication", "master_sync_in_progress").equals("1"));
        assertEquals("$1", ours.ask("GET old"));
        awaitSame(redis, ours);
    }

    @Test
    @Rotates
    void masterThatLostItsDataEmptiesTheReplicaOnlyAfterASave() throws Exception {
        int port;
        RespClient ours;
        try (var server = new RedisServer(directory);
                var redis = new RespClient(server.port())) {
            port = server.port();
            redis.ask("SET key value");
            ours = replicaOf(redis, "--replica-on-master-data-loss", "refuse");
            awaitSame(redis, ours);
        }
        var empty = new ProcessBuilder(
                        "redis-server",
                        "--port",
                        Integer.toString(port),
                        "--save",
                        "",
                        "--repl-diskless-sync-delay",
                        "0")
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            Await.until("the data was refused", () -> ours.ask("GET key").startsWith("-MASTERDOWN"));
            assertTrue(info(ours, "keyspace", "db0").startsWith("keys="), "it keeps its keys");

            assertEquals("+OK", ours.ask("CONFIG SET replica-on-master-data-loss follow"));
            Await.until("it follows", () -> ours.ask("DBSIZE").equals(":0"));
            var dir = ours.ask("CONFIG GET dir");
            try (var files = Files.list(Path.of(dir.substring(dir.indexOf('/'), dir.length() - 1)))) {
                assertTrue(files.anyMatch(file -> file.toString().contains("/before-resync-")));
            }
        } finally {
            empty.destroy();
            empty.waitFor();
        }
    }
}
