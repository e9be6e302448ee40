package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisCluster;

/// JedisCluster, Lettuce, redis-py and ioredis with their default settings. The last two run only if they are
/// installed.
///
/// In each round, a client reads each of its keys, expects the number of the previous round, and writes the next one.
/// It does not use INCR, because these clients may repeat a command that got no reply. Any error fails the test.
final class DefaultClients implements AutoCloseable {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final int KEYS = 200;

    /// The pause after each key, so that the servers get enough processor time.
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(2);

    /// The tools move the first slots of a shard. Half of the keys are in so many first slots of the first shard.
    private static final int FIRST_SLOTS = 15;

    private record Script(String name, Process process, Path output) {}

    private final ClusterServer entrance;
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private final Set<String> readyThreads = ConcurrentHashMap.newKeySet();
    private final List<Script> scripts = new ArrayList<>();
    private final CompletableFuture<RedisClusterClient> lettuceClient = new CompletableFuture<>();
    private volatile boolean isOver;

    DefaultClients(ClusterServer entrance) {
        this.entrance = entrance;
    }

    /// Starts the clients, and returns when each has finished its first round.
    void start() throws IOException {
        Stream.<Runnable>of(this::jedis, this::lettuce)
                .forEach(client -> threads.add(CompletableFuture.runAsync(client, Thread.ofPlatform()::start)));
        start("/usr/bin/python3", "resharding.py");
        start("node", "resharding.mjs");
        Await.until(
                "the Java clients have finished a round",
                WAIT_MAX,
                () -> readyThreads.size() == threads.size() || threads.stream().anyMatch(CompletableFuture::isDone));
        for (var script : scripts) {
            Await.until(script.name + " has finished a round", WAIT_MAX, () -> Files.size(script.output) > 0);
        }
    }

    private void start(String interpreter, String name) throws IOException {
        var program = ApplicationsTest.DIRECTORY.resolve(name).toString();
        var command = Stream.concat(
                Stream.of(interpreter, program, entrance.host(), Integer.toString(entrance.port())),
                keys(name).stream());
        var output = Files.createTempFile("redpoll-", ".out");
        scripts.add(new Script(name, Programs.start(output, command.toArray(String[]::new)), output));
    }

    private static List<String> keys(String client) {
        var inFirstSlots = Stream.iterate(0, i -> i + 1)
                .map(i -> client + ":first:" + i)
                .filter(key -> Slice.of(key).slot() < FIRST_SLOTS);
        var anywhere = Stream.iterate(0, i -> i + 1).map(i -> client + ":" + i);
        return Stream.concat(inFirstSlots.limit(KEYS / 2), anywhere.limit(KEYS / 2))
                .toList();
    }

    @SuppressWarnings("deprecation") // most applications still use this class; the other tests use its successor
    private void jedis() {
        try (var client = new JedisCluster(new HostAndPort(entrance.host(), entrance.port()))) {
            run("jedis", client::get, client::set);
        }
    }

    private void lettuce() {
        var client = RedisClusterClient.create("redis://" + entrance.address());
        try (var connection = client.connect()) {
            lettuceClient.complete(client);
            run("lettuce", connection.sync()::get, connection.sync()::set);
        } finally {
            client.shutdown(Duration.ZERO, WAIT_MAX);
        }
    }

    private void run(String client, UnaryOperator<String> get, BinaryOperator<String> set) {
        var keys = keys(client);
        boolean isLast = false;
        for (int round = 1; !isLast; round++) {
            isLast = isOver;
            for (var key : keys) {
                assertEquals(round == 1 ? null : Integer.toString(round - 1), get.apply(key), key);
                assertEquals("OK", set.apply(key, Integer.toString(round)), key);
                LockSupport.parkNanos(PAUSE_NS);
            }
            readyThreads.add(client);
        }
    }

    /// Waits until Lettuce sends no more commands to a node without slots, so that the node can leave the cluster.
    /// Lettuce updates its slot map at most every five seconds. If the node has left by then, it closes the
    /// connection, and a command that it is just sending fails. The other clients update their maps at the first
    /// MOVED.
    void awaitNoCommandsTo(ClusterServer node) {
        var slots = keys("lettuce").stream().map(SlotHash::getSlot).toList();
        var client = lettuceClient.resultNow();
        Await.until(
                "Lettuce knows that " + node + " has no slots",
                WAIT_MAX,
                () -> slots.stream()
                        .map(client.getPartitions()::getPartitionBySlot)
                        .allMatch(owner -> owner != null && owner.getUri().getPort() != node.port()));
    }

    /// The number of keys that the clients write.
    int keys() {
        return KEYS * (threads.size() + scripts.size());
    }

    /// Lets each client run one more round, and fails if it has seen an error or a wrong value.
    void stop() throws Exception {
        isOver = true;
        scripts.forEach(script -> script.process.destroy());
        for (var thread : threads) {
            thread.get(WAIT_MAX.toSeconds(), TimeUnit.SECONDS);
        }
        for (var script : scripts) {
            script.process.waitFor(WAIT_MAX);
            assertEquals("ready\ndone\n", Files.readString(script.output), script.name);
        }
    }

    @Override
    public void close() throws IOException {
        isOver = true;
        for (var script : scripts) {
            script.process.destroyForcibly();
            Files.delete(script.output);
        }
    }
}
