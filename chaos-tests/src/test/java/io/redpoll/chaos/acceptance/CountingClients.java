package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.ClusterServer;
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
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/// Clients that increment their own keys, and know each expected value. Any error, and any other reply, fails the
/// test.
final class CountingClients implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final int CLIENTS = 2;

    /// The pause between two commands of a client, so that the servers get enough processor time.
    private static final long PAUSE_NS = 500_000;

    /// Number of keys of each client: enough that every slot that moves contains some keys.
    private static final int KEYS = 2_000;

    /// How many keys there are after [#stop()].
    static final int ALL_KEYS = CLIENTS * KEYS;

    private final AtomicBoolean isStopping = new AtomicBoolean();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    private final List<Future<?>> clients = new ArrayList<>();

    CountingClients(ClusterServer seedNode) {
        for (int i = 0; i < CLIENTS; i++) {
            var name = "counter:" + i + ":";
            clients.add(threads.submit(() -> count(seedNode, name)));
        }
    }

    private void count(ClusterServer seedNode, String name) {
        try (var client = client(seedNode)) {
            long round = 0;
            while (!isStopping.get()) {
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

    /// Does not use Jedis, because Jedis retries a command after a timeout, and a repeated INCR would count twice.
    private static RedisClusterClient client(ClusterServer seedNode) {
        return RedisClusterClient.builder()
                .nodes(Set.of(new HostAndPort(seedNode.host(), seedNode.port())))
                .clientConfig(DefaultJedisClientConfig.builder()
                        .timeoutMillis((int) TIMEOUT.toMillis())
                        .build())
                .build();
    }

    private static String orZero(@Nullable String value) {
        return value == null ? "0" : value;
    }

    /// Returns when each client has finished its round.
    void stop() throws Exception {
        isStopping.set(true);
        for (var client : clients) {
            client.get();
        }
    }

    @Override
    public void close() {
        isStopping.set(true);
        threads.shutdown();
    }
}
