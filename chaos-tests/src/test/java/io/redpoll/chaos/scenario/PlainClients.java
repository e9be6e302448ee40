package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/// Threads that write through one client with its default settings, as an application does, and record every error.
///
/// Each thread adds its numbers, in order, to sorted sets in several slots. The writes must be idempotent, because the
/// client retries commands that got no reply.
final class PlainClients implements AutoCloseable {
    private static final int SETS_PER_WRITER = 8;
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private final RedisClusterClient client;
    private final AppendHistory history;
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopping;

    PlainClients(ClusterServer seed, int writers, AppendHistory history) {
        client = RedisClusterClient.create(new HostAndPort(seed.host(), seed.port()));
        this.history = history;
        for (int i = 0; i < writers; i++) {
            var name = "added:" + i + ":" + System.nanoTime() + ":";
            threads.add(Thread.ofPlatform().name("client " + i).start(() -> write(name)));
        }
    }

    private void write(String name) {
        for (int number = 0; !stopping; number++) {
            var set = name + number % SETS_PER_WRITER;
            var element = String.valueOf(number);
            try {
                client.zadd(set, number, element);
                history.add(set, element, Outcome.ACKNOWLEDGED);
            } catch (RuntimeException failed) {
                errors.add(set + " " + element + ": " + failed);
                history.add(set, element, Outcome.UNKNOWN);
            }
        }
    }

    void awaitWrites(int count) {
        long wanted = history.answered() + count;
        Await.until(count + " more writes", WAIT_MAX, () -> history.answered() >= wanted);
    }

    /// Stops the threads.
    ///
    /// @return the exceptions of the client
    List<String> stop() throws InterruptedException {
        stopping = true;
        for (var thread : threads) {
            thread.join();
        }
        return errors;
    }

    /// The present content of the sets.
    Map<String, List<String>> found() {
        var found = new HashMap<String, List<String>>();
        history.lists().forEach(set -> found.put(set, client.zrange(set, 0, -1)));
        return found;
    }

    @Override
    public void close() {
        stopping = true;
        client.close();
    }
}
