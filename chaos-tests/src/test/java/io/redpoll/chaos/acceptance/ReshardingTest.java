package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/// A cluster grows and shrinks while clients write and read: [Load] counts exactly, and [DefaultClients] are the
/// popular libraries as applications use them.
@Tag("slow")
class ReshardingTest {
    private static final Duration STEP = Duration.ofMinutes(4);
    private static final int ATTEMPTS = 3;
    private static final int CLIENTS = 2;

    /// The pause between two commands of a client, so that the servers get enough processor time.
    private static final long PAUSE_NS = 500_000;

    /// Number of keys of each client: enough that every slot that moves contains some keys.
    private static final int KEYS = 2_000;

    /// Slots are moved key by key.
    @Test
    @EnabledIf("io.redpoll.chaos.cluster.Programs#hasRedisCli")
    void clientsGoOnWhileRedisCliChangesTheCluster() throws Exception {
        changeUnderLoad(ReshardingTest::growAndShrink);
    }

    /// Whole slots are moved at once.
    @Test
    void clientsGoOnWhileClusterCliChangesTheCluster() throws Exception {
        changeUnderLoad((cluster, entrance) -> {
            var library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";
            for (var former : cluster.masters()) {
                assertEquals("one", Wire.ask(former, "FUNCTION", "LOAD", library));
            }
            var master = cluster.startNewNode();
            succeed(cluster.cli("add", master.address()));
            awaitRole(master, "master");
            assertEquals(1L, Wire.ask(master, "FCALL", "one", "0"));
            succeed(cluster.cli("rebalance", "--yes"));
            assertEquals(5461, slots(entrance, id(master)), 1);
            succeed(cluster.cli("remove", master.address(), "--yes"));
            assertEquals(0L, Wire.ask(master, "DBSIZE"));
            assertEquals(4, view(entrance).entries().size());
        });
    }

    private static void succeed(Programs.Outcome outcome) {
        assertEquals(0, outcome.code(), outcome.output());
    }

    private interface Change {
        void apply(LocalProcesses cluster, ClusterServer entrance) throws Exception;
    }

    private static void changeUnderLoad(Change change) throws Exception {
        try (var cluster = new LocalProcesses("resharding", 2)) {
            try {
                cluster.start();
                var entrance = cluster.nodes().getFirst();
                int written;
                try (var load = new Load(entrance);
                        var clients = new DefaultClients(entrance)) {
                    clients.start();
                    change.apply(cluster, entrance);
                    clients.stop();
                    load.stop();
                    written = CLIENTS * KEYS + clients.keys();
                }
                Await.met(STEP, () -> {
                    long keys = 0;
                    for (var master : cluster.masters()) {
                        keys += assertInstanceOf(Long.class, Wire.ask(master, "DBSIZE"));
                    }
                    // Copies on the former owners are deleted in the background.
                    return keys == written ? null : keys + " keys instead of " + written;
                });
            } catch (Exception | AssertionError e) {
                cluster.failed();
                throw e;
            }
        }
    }

    private static void growAndShrink(LocalProcesses cluster, ClusterServer entrance) throws Exception {
        var master = cluster.startNewNode();
        var replica = cluster.startNewNode();
        run(entrance, "add-node", master.address(), entrance.address());
        var id = id(master);
        awaitRole(master, "master");
        run(entrance, "add-node", replica.address(), entrance.address(), "--cluster-slave", "--cluster-master-id", id);
        awaitRole(replica, "slave");
        check(entrance);

        run(
                entrance,
                "reshard",
                entrance.address(),
                "--cluster-from",
                "all",
                "--cluster-to",
                id,
                "--cluster-slots",
                "30",
                "--cluster-yes");
        assertTrue(slots(entrance, id) >= 30);
        check(entrance);

        // With this weight, the new master should get 1/330 of the slots, and the other masters the rest.
        run(entrance, "rebalance", entrance.address(), "--cluster-weight", id + "=0.006");
        assertEquals(49, slots(entrance, id), 2);
        check(entrance);

        var first = id(entrance);
        run(
                entrance,
                "reshard",
                entrance.address(),
                "--cluster-from",
                id,
                "--cluster-to",
                first,
                "--cluster-slots",
                "60",
                "--cluster-yes");
        assertEquals(0, slots(entrance, id));
        run(entrance, "del-node", entrance.address(), id(replica));
        run(entrance, "del-node", entrance.address(), id);
        check(entrance);
        assertEquals(4, view(entrance).entries().size());
        for (var removed : List.of(master, replica)) {
            assertEquals(1, view(removed).entries().size(), "it is as a new node");
            assertEquals(0L, Wire.ask(removed, "DBSIZE"));
        }
    }

    private static Topology view(ClusterServer node) throws IOException {
        return Topology.parse(String.valueOf(Wire.ask(node, "CLUSTER", "NODES")));
    }

    private static int slots(ClusterServer node, String id) throws IOException {
        return new Topology(view(node).entries().stream()
                        .filter(entry -> entry.id().equals(id))
                        .toList())
                .servedSlots()
                .cardinality();
    }

    private static String id(ClusterServer node) throws IOException {
        return String.valueOf(Wire.ask(node, "CLUSTER", "MYID"));
    }

    private static void awaitRole(ClusterServer node, String role) {
        Await.met(
                STEP,
                () -> Wire.ask(node, "ROLE") instanceof List<?> reply
                                && role.equals(reply.getFirst())
                                && (role.equals("master") || "connected".equals(reply.get(3)))
                        ? null
                        : node + " is no " + role + " yet");
    }

    private static void run(ClusterServer entrance, String... words) {
        var command = new ArrayList<>(List.of("redis-cli", "--cluster"));
        command.addAll(List.of(words));
        var outcome = Programs.run(STEP, command.toArray(String[]::new));
        for (int i = 0; i < ATTEMPTS && outcome.output().contains("the sentinels do not answer"); i++) {
            // Redis-cli may find a slot still open on a busy machine.
            Programs.run(STEP, "redis-cli", "--cluster", "fix", entrance.address());
            outcome = Programs.run(STEP, command.toArray(String[]::new));
        }
        assertEquals(0, outcome.code(), outcome.output());
        assertFalse(outcome.output().contains("[ERR]"), outcome.output());
    }

    private static void check(ClusterServer node) {
        var outcome = Programs.run(STEP, "redis-cli", "--cluster", "check", node.address());
        assertEquals(0, outcome.code(), outcome::output);
        assertTrue(outcome.output().contains("[OK] All 16384 slots covered."), outcome::output);
        assertFalse(outcome.output().contains("[ERR]") || outcome.output().contains("[WARNING]"), outcome::output);
    }

    /// Clients that increment their own keys, and know each expected value. Any error, and any other reply, fails the
    /// test.
    private static final class Load implements AutoCloseable {
        private final AtomicBoolean isOver = new AtomicBoolean();
        private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        private final List<Future<?>> clients = new ArrayList<>();

        Load(ClusterServer entrance) {
            for (int i = 0; i < CLIENTS; i++) {
                var name = "counter:" + i + ":";
                clients.add(threads.submit(() -> count(entrance, name)));
            }
        }

        private void count(ClusterServer entrance, String name) {
            try (var client = client(entrance)) {
                long round = 0;
                while (!isOver.get()) {
                    round++;
                    for (int i = 0; i < KEYS; i++) {
                        assertEquals(round, client.incr(name + i), name + i);
                        LockSupport.parkNanos(PAUSE_NS);
                        int other = (i * 7 + 1) % KEYS;
                        assertEquals(Long.toString(other <= i ? round : round - 1), orZero(client.get(name + other)));
                    }
                }
            }
        }

        /// The timeout is long, because Jedis retries a command after a timeout, and a repeated INCR would count twice.
        private static RedisClusterClient client(ClusterServer entrance) {
            return RedisClusterClient.builder()
                    .nodes(Set.of(new HostAndPort(entrance.host(), entrance.port())))
                    .clientConfig(DefaultJedisClientConfig.builder()
                            .timeoutMillis((int) STEP.toMillis())
                            .build())
                    .build();
        }

        private static String orZero(@Nullable String value) {
            return value == null ? "0" : value;
        }

        /// Returns when each client has finished its round.
        void stop() throws Exception {
            isOver.set(true);
            for (var client : clients) {
                client.get();
            }
        }

        @Override
        public void close() {
            isOver.set(true);
            threads.shutdown();
        }
    }
}
