package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.support.caching.CacheAccessor;
import io.lettuce.core.support.caching.ClientSideCaching;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that cache what they read: after all messages have arrived, no cached value is out of date.
class CachingClientsTest {
    private static final int KEYS = 20;
    private static final int ROUNDS = 300;
    private static final int BATCH = 4;

    /// Otherwise a replica with thousands of such clients would fall behind its master.
    @Test
    void replicaSendsOneBroadcastForManyWrites() throws IOException {
        int writes = 1_000;
        try (var master = TestServers.start();
                var replica = TestServers.start("--replicaof", "127.0.0.1 " + master.port());
                var writer = new RespClient(master.port());
                var tracker = new RespClient(replica.port())) {
            Await.infoContains(tracker, "replication", "master_link_status:up");
            tracker.ask("HELLO 3");
            assertEquals("+OK", tracker.ask("CLIENT TRACKING ON BCAST"));

            writer.sendInline(IntStream.range(0, writes)
                    .mapToObj(i -> "SET key" + i + " value")
                    .collect(Collectors.joining("\r\n")));

            int messages = 0;
            for (int keys = 0; keys < writes; messages++) {
                keys += tracker.read().split("key", -1).length - 1;
            }
            assertTrue(messages < writes, messages + " messages");
        }
    }

    /// A client with one connection, which reads several keys at once and caches the values.
    private static final class Keeper implements AutoCloseable {
        private final RespClient peer = new RespClient(TestServers.nodePort());
        private final Map<String, String> kept = new HashMap<>();

        Keeper(String mode) throws IOException {
            peer.ask("HELLO 3");
            assertEquals("+OK", peer.ask("CLIENT TRACKING ON " + mode));
        }

        void read(SplittableRandom random) throws IOException {
            var asked = new ArrayList<String>();
            for (int i = 0; i < BATCH; i++) {
                var key = "k" + random.nextInt(KEYS);
                peer.send("GET " + key);
                asked.add(key);
            }
            for (var key : asked) {
                kept.put(key, next());
            }
        }

        /// Reads the next reply, and processes the messages before it.
        private String next() throws IOException {
            while (true) {
                var line = peer.read();
                if (!line.startsWith("[$invalidate, [")) {
                    return line;
                }
                for (var key : line.substring("[$invalidate, [".length(), line.length() - 2)
                        .split(", ", -1)) {
                    kept.remove(key.substring(1));
                }
            }
        }

        /// Processes the messages that are still in transit.
        void settle() throws IOException {
            peer.send("PING");
            assertEquals("+PONG", next());
        }

        @Override
        public void close() throws IOException {
            peer.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "BCAST", "BCAST PREFIX k1 PREFIX k2", "OPTOUT"})
    void noCachedValueStaysStale(String mode) throws Exception {
        try (var threads = Executors.newFixedThreadPool(4);
                var first = new Keeper(mode);
                var second = new Keeper(mode)) {
            var all = new ArrayList<Future<?>>();
            all.add(threads.submit(write(1)));
            all.add(threads.submit(write(2)));
            all.add(threads.submit(read(first, 3)));
            all.add(threads.submit(read(second, 4)));
            for (var each : all) {
                each.get(60, TimeUnit.SECONDS);
            }
            for (var keeper : new Keeper[] {first, second}) {
                keeper.settle();
                keeper.settle();
                try (var peer = new RespClient(TestServers.nodePort())) {
                    for (var entry : keeper.kept.entrySet()) {
                        if (!mode.contains("PREFIX") || entry.getKey().matches("k[12].*")) {
                            assertEquals(peer.ask("GET " + entry.getKey()), entry.getValue(), entry.getKey());
                        }
                    }
                }
            }
        }
    }

    private static Callable<Integer> write(long round) {
        return () -> {
            var random = new SplittableRandom(Seed.of(round));
            try (var peer = new RespClient(TestServers.nodePort())) {
                for (int i = 0; i < ROUNDS; i++) {
                    var key = "k" + random.nextInt(KEYS);
                    peer.ask(
                            switch (random.nextInt(4)) {
                                case 0 -> "DEL " + key;
                                case 1 -> "MSET " + key + " " + i + " k" + random.nextInt(KEYS) + " " + i;
                                case 2 -> "SET " + key + " " + i + " PX " + (1 + random.nextInt(20));
                                default -> "SET " + key + " " + round + ":" + i;
                            });
                }
                for (int i = 0; i < KEYS; i++) {
                    peer.ask("SET k" + i + " last");
                }
            }
            return ROUNDS;
        };
    }

    private static Callable<Integer> read(Keeper keeper, long round) {
        return () -> {
            var random = new SplittableRandom(Seed.of(round));
            for (int i = 0; i < ROUNDS; i++) {
                keeper.read(random);
            }
            return ROUNDS;
        };
    }

    /// When a client has the reply to a change, other clients are notified of the change before they get their next
    /// reply.
    @ParameterizedTest
    @ValueSource(strings = {"", "BCAST"})
    void otherClientsGetTheInvalidationBeforeTheirNextReply(String mode) throws IOException {
        try (var tracker = new RespClient(TestServers.nodePort());
                var writer = new RespClient(TestServers.nodePort())) {
            tracker.ask("HELLO 3");
            tracker.ask("CLIENT TRACKING ON " + mode);
            for (int i = 0; i < 500; i++) {
                tracker.ask("GET ordered");
                assertEquals("+OK", writer.ask("SET ordered " + i));
                tracker.send("PING");
                assertEquals("[$invalidate, [$ordered]]", tracker.read());
                assertEquals("+PONG", tracker.read());
            }
        }
    }

    @Test
    @SuppressWarnings("deprecation") // existing applications use it
    void lettuceClientSideCacheIsInvalidated() throws Exception {
        var client = RedisClient.create(RedisURI.create("127.0.0.1", TestServers.nodePort()));
        try (var connection = client.connect();
                var writer = new RespClient(TestServers.nodePort())) {
            writer.ask("SET k 1");
            var kept = new ConcurrentHashMap<String, String>();
            var cache =
                    ClientSideCaching.enable(CacheAccessor.forMap(kept), connection, TrackingArgs.Builder.enabled());
            assertEquals("1", cache.get("k"));
            assertTrue(kept.containsKey("k"));
            writer.ask("SET k 2");
            for (int i = 0; i < 500 && kept.containsKey("k"); i++) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
            assertEquals("2", cache.get("k"));
        } finally {
            client.shutdown();
        }
    }
}
