package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.history.RegisterHistory;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisException;

/// Threads that read and write a few keys as fast as possible, and record all results. After some hundred operations
/// they continue with other keys.
final class RegisterClients implements AutoCloseable {
    private static final int KEYS = 4;
    private static final int OPERATIONS_PER_KEY = 100;

    private final RegisterHistory history;
    private final HostAndPort seed;
    private final ClientThreads threads = new ClientThreads();
    private final AtomicLong begun = new AtomicLong();
    private final AtomicLong answered = new AtomicLong();

    RegisterClients(ClusterServer seed, int clients, RegisterHistory history, Random random) {
        this.seed = new HostAndPort(seed.host(), seed.port());
        this.history = history;
        for (int i = 0; i < clients; i++) {
            var choices = new Random(random.nextLong());
            threads.start("client " + i, () -> work(choices));
        }
    }

    private void work(Random random) {
        try (var client = AppendingWriters.connect(seed)) {
            boolean isAnswered = true;
            while (!threads.isStopping()) {
                long number = begun.getAndIncrement();
                var key = "register:" + number / (KEYS * OPERATIONS_PER_KEY) + ":" + random.nextInt(KEYS);
                // After a failure, the client only reads until it gets a reply, because a history with many writes of
                // unknown outcome cannot be checked.
                boolean reads = !isAnswered || random.nextBoolean();
                isAnswered = reads ? read(client, key) : write(client, key, "" + number);
                if (isAnswered) {
                    answered.incrementAndGet();
                } else {
                    ClientThreads.pause();
                }
            }
        }
    }

    private boolean read(RedisClusterClient client, String key) {
        var operation = history.read(key);
        try {
            operation.answered(client.get(key));
            return true;
        } catch (JedisException failed) {
            operation.withdrawn();
            return false;
        }
    }

    private boolean write(RedisClusterClient client, String key, String value) {
        var operation = history.write(key, value);
        try {
            client.set(key, value);
            operation.acknowledged();
            return true;
        } catch (JedisException failed) {
            if (AppendingWriters.isRefusal(failed)) {
                operation.withdrawn();
            }
            return false;
        }
    }

    /// Number of operations with a reply.
    long answered() {
        return answered.get();
    }

    /// Lets each client complete its current operation.
    void stop() throws InterruptedException {
        threads.stop();
    }

    @Override
    public void close() {
        threads.close();
    }
}
