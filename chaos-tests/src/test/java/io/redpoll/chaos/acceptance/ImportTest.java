package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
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
import io.redpoll.testing.Ports;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.SampleData;
import io.redpoll.testing.ServerRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// `cluster-cli import` copies the data of a real redis-server.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
class ImportTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final String LATER = "4102444800000";

    private static RedisServer redis(LocalServers servers) throws IOException {
        var directory = Files.createDirectory(servers.directory().resolve("redis"));
        return new RedisServer(directory, "--requirepass", "secret", "--repl-diskless-sync-delay", "0");
    }

    private static Wire client(RedisServer redis) throws IOException {
        var wire = new Wire("127.0.0.1", redis.port());
        assertEquals("OK", wire.ask("AUTH", "secret"));
        return wire;
    }

    private static List<String> importFrom(RedisServer redis, ClusterServer target, String... options) {
        return importFrom("redis://:secret@127.0.0.1:" + redis.port(), target, options);
    }

    private static List<String> importWithoutPassword(RedisServer redis, ClusterServer target, String... options) {
        return importFrom("redis://127.0.0.1:" + redis.port(), target, options);
    }

    private static List<String> importFrom(String url, ClusterServer target, String... options) {
        var command = new ArrayList<>(List.of(Programs.clusterCli(), "import", "--from", url, target.address()));
        command.addAll(List.of(options));
        return command;
    }

    private static Programs.Outcome run(List<String> command) {
        return Programs.run(WAIT_MAX, command.toArray(String[]::new));
    }

    @Test
    void importCopiesAllDatabasesAndAsksBeforeReplacingKeys(LocalServers servers) throws Exception {
        var target = servers.startNode("--save", "");
        try (var redis = redis(servers);
                var from = client(redis);
                var to = new Wire(target)) {
            from.ask("SET", "string", "value", "PXAT", LATER);
            from.ask("RPUSH", "list", "a", "b", "c");
            from.ask("SELECT", "3");
            from.ask("SADD", "set", "1", "2", "3");
            var copied = run(importFrom(redis, target, "--compare"));
            assertEquals(0, copied.code(), copied.output());
            assertTrue(copied.output().contains("3 keys compared, 0 differ"), copied.output());
            assertEquals(Long.valueOf(LATER), to.ask("PEXPIRETIME", "string"));
            assertEquals(List.of("a", "b", "c"), to.ask("LRANGE", "list", "0", "-1"));
            to.ask("SELECT", "3");
            assertEquals(3L, to.ask("SCARD", "set"));

            var again = run(importFrom(redis, target));
            assertEquals(1, again.code(), again.output());
            assertTrue(again.output().contains("the target is not empty: it holds 3 keys"), again.output());
            from.ask("SADD", "set", "4");
            var replaced = run(importFrom(redis, target, "--replace"));
            assertEquals(0, replaced.code(), replaced.output());
            assertEquals(4L, to.ask("SCARD", "set"));
        }
    }

    /// The newest Redis, and one other release unless the tier is full.
    static Stream<ServerRelease> releases() {
        var others = List.copyOf(EnumSet.complementOf(EnumSet.of(ServerRelease.REDIS_8_8)));
        return Stream.concat(
                Rotation.sample(List.of(ServerRelease.REDIS_8_8), 1).stream(), Rotation.sample(others, 1).stream());
    }

    @ParameterizedTest
    @MethodSource("releases")
    void copiesAndFollowsEveryTypeOfARelease(ServerRelease release, LocalServers servers) throws Exception {
        var target = servers.startNode("--save", "");
        var enter = servers.directory().resolve("enter");
        try (var source =
                release.start(Files.createDirectory(servers.directory().resolve("redis")))) {
            SampleData.write(source.port(), "saved_");
            var command = importWithoutPassword(source, target, "--follow", "--compare");
            var imported =
                    CompletableFuture.supplyAsync(() -> run(withEnter(enter, command)), Thread::startVirtualThread);
            Await.until(
                    "the first copy",
                    WAIT_MAX,
                    () -> imported.isDone() || Wire.ask(target, "GET", "saved_string") != null);
            SampleData.write(source.port(), "streamed_");
            Files.createFile(enter);

            var outcome = imported.join();
            assertEquals(0, outcome.code(), outcome.output());
            SampleData.assertSameData(source.port(), target.port());
        }
    }

    @Test
    void newCommandsAreFollowedFromANodeThatHasAnOldRedisReplica(LocalServers servers) throws Exception {
        var source = servers.startNode("--save", "");
        var target = servers.startNode("--save", "");
        var enter = servers.directory().resolve("enter");
        var replicaDirectory = Files.createDirectory(servers.directory().resolve("redis"));
        try (var replica = new RedisServer(replicaDirectory, "--replicaof", "127.0.0.1 " + source.port());
                var from = new RespClient(source.port());
                var to = new RespClient(target.port())) {
            from.ask("SET a 1");
            Await.until("the replica has the key", WAIT_MAX, () -> hasKey(replica.port(), "a"));
            var command = importFrom("redis://" + source.address(), target, "--follow");
            var imported =
                    CompletableFuture.supplyAsync(() -> run(withEnter(enter, command)), Thread::startVirtualThread);
            Await.until("the first copy", WAIT_MAX, () -> imported.isDone() || hasKey(target.port(), "a"));

            from.ask("ARSET array 7 x");
            from.ask("BF.ADD filter x");
            Files.createFile(enter);

            var outcome = imported.join();
            assertEquals(0, outcome.code(), outcome.output());
            assertEquals("$x", to.ask("ARGET array 7"));
            assertEquals(":1", to.ask("BF.EXISTS filter x"));
        }
    }

    private static boolean hasKey(int port, String key) throws IOException {
        try (var client = new RespClient(port)) {
            return client.ask("EXISTS " + key).equals(":1");
        }
    }

    @Test
    void keysOfModulesAreNamedBeforeAnythingIsCopied(LocalServers servers) throws Exception {
        var target = servers.startNode("--save", "");
        try (var source = ServerRelease.REDIS_8_8.start(
                        Files.createDirectory(servers.directory().resolve("redis")));
                var from = new Wire("127.0.0.1", source.port())) {
            from.ask("MSET", "a", "1", "b", "2");
            from.ask("VADD", "vectors", "VALUES", "2", "1", "2", "element");

            var refused = run(importWithoutPassword(source, target));
            assertEquals(1, refused.code(), refused.output());
            assertTrue(
                    refused.output().contains("'vectorset' in version 0 ('vectors' in database 0)"), refused.output());
            assertEquals(0L, Wire.ask(target, "DBSIZE"));

            var partial = run(importWithoutPassword(source, target, "--skip-module-keys"));
            assertEquals(1, partial.code(), partial.output());
            assertTrue(
                    partial.output().contains("not imported: 1 keys of the module type vectorset"), partial.output());
            assertEquals(2L, Wire.ask(target, "DBSIZE"));
        }
    }

    @Test
    @Rotates
    void slotThatValkeyFlushesIsDeletedInTheTarget(LocalServers servers) throws Exception {
        var target = servers.startNode("--save", "");
        var enter = servers.directory().resolve("enter");
        String[] directives = {
            "--cluster-enabled", "yes", "--cluster-port", "" + Ports.take(), "--cluster-announce-ip", "127.0.0.1"
        };
        try (var source = ServerRelease.VALKEY_9_1.start(
                        Files.createDirectory(servers.directory().resolve("valkey")), directives);
                var from = new RespClient(source.port())) {
            assertEquals("+OK", from.ask("CLUSTER ADDSLOTSRANGE 0 16383"));
            Await.until(
                    "the cluster serves",
                    WAIT_MAX,
                    () -> from.ask("SET a stays").equals("+OK"));
            assertEquals("+OK", from.ask("SET b deleted"));
            var command = importWithoutPassword(source, target, "--follow");
            var imported =
                    CompletableFuture.supplyAsync(() -> run(withEnter(enter, command)), Thread::startVirtualThread);
            Await.until("the first copy", WAIT_MAX, () -> imported.isDone() || Wire.ask(target, "GET", "b") != null);

            assertEquals("+OK", from.ask("CLUSTER FLUSHSLOT 3300"));
            Files.createFile(enter);

            var outcome = imported.join();
            assertEquals(0, outcome.code(), outcome.output());
            assertEquals(List.of("a"), Wire.ask(target, "KEYS", "*"));
        }
    }

    @Test
    void aFlushAtTheSourceDoesNotDeleteTheKeysOfTheTarget(LocalServers servers) throws Exception {
        var target = servers.startNode("--save", "");
        Wire.ask(target, "SET", "own", "1");
        var enter = servers.directory().resolve("enter");
        try (var redis = redis(servers);
                var from = client(redis)) {
            from.ask("SET", "copied", "1");
            var imported = CompletableFuture.supplyAsync(
                    () -> run(withEnter(enter, importFrom(redis, target, "--follow", "--replace"))),
                    Thread::startVirtualThread);
            Await.until("the first copy", WAIT_MAX, () -> Wire.ask(target, "GET", "copied") != null);

            from.ask("FLUSHDB");
            Files.createFile(enter);

            var outcome = imported.join();
            assertEquals(1, outcome.code(), outcome.output());
            assertTrue(outcome.output().contains("a client of the source sent FLUSHDB"), outcome.output());
            assertEquals("1", Wire.ask(target, "GET", "own"));
        }
    }

    /// The writer extends the expiry of keys before they are copied, and renames lists to other slots.
    @Test
    @Rotates
    void importIntoClusterFollowsOngoingWrites(LocalServers servers) throws Exception {
        var target = servers.startNode("--cluster-enabled", "yes", "--save", "");
        assertEquals("OK", Wire.ask(target, "CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        Await.until("the cluster serves", WAIT_MAX, () -> "OK".equals(Wire.ask(target, "SET", "before", "1")));
        assertEquals(1L, Wire.ask(target, "DEL", "before"));
        var enter = servers.directory().resolve("enter");
        try (var redis = redis(servers);
                var from = client(redis)) {
            from.ask("SELECT", "1");
            from.ask("SET", "elsewhere", "1");
            var isOver = new AtomicBoolean();
            var writes = CompletableFuture.supplyAsync(() -> write(redis, isOver), Thread::startVirtualThread);
            var imported = CompletableFuture.supplyAsync(
                    () -> run(withEnter(enter, importFrom(redis, target, "--follow", "--compare"))),
                    Thread::startVirtualThread);
            Await.until(
                    "the first copy", WAIT_MAX, () -> imported.isDone() || Wire.ask(target, "GET", "counter") != null);
            var first = Objects.requireNonNull(Wire.ask(target, "GET", "counter"));
            Await.until("commands follow", WAIT_MAX, () -> !first.equals(Wire.ask(target, "GET", "counter")));
            isOver.set(true);
            var count = writes.join();
            Files.createFile(enter);
            var outcome = imported.join();
            assertEquals(1, outcome.code(), outcome.output());
            assertTrue(
                    outcome.output().contains("not imported: 1 keys in database 1, which a cluster does not have"),
                    outcome.output());
            assertTrue(outcome.output().contains("keys compared, 0 differ"), outcome.output());
            assertEquals(count.toString(), Wire.ask(target, "GET", "counter"));
            assertEquals(List.of("import-mode", "no"), Wire.ask(target, "CONFIG", "GET", "import-mode"));
        }
    }

    /// Presses Enter once a file exists.
    private static List<String> withEnter(Path file, List<String> command) {
        var script =
                "{ n=0; while [ ! -e \"$0\" ] && [ $n -lt 1200 ]; do n=$((n + 1)); sleep 0.1; done; echo; } | \"$@\"";
        var words = new ArrayList<>(List.of("sh", "-c", script, file.toString()));
        words.addAll(command);
        return words;
    }

    private static int write(RedisServer redis, AtomicBoolean isOver) {
        try (var client = client(redis)) {
            int writes = 0;
            client.ask("SET", "session", "value");
            while (!isOver.get()) {
                client.ask("PEXPIRE", "session", "1000");
                client.ask("RPUSH", "list:" + writes % 100, "" + writes);
                client.ask("RENAME", "list:" + writes % 100, "list:" + (writes + 50) % 100);
                client.ask("SUNIONSTORE", "union", "union", "set:" + writes % 7);
                client.ask("SADD", "set:" + writes % 7, "" + writes % 1000);
                writes++;
                client.ask("INCR", "counter");
            }
            client.ask("PERSIST", "session");
            return writes;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
