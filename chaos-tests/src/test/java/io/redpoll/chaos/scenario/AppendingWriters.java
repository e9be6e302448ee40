package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.testing.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.JedisClusterCRC16;

/// Threads that append unique elements to their own lists as fast as the server replies, and record each outcome. A
/// list is stored as a string with separators.
///
/// Each thread has its own client with one connection to each node, so that WAIT applies to the last append; on another
/// connection WAIT would return at once. The client must not retry, because a write could then run twice unnoticed.
final class AppendingWriters implements AutoCloseable {
    private static final int LISTS_PER_WRITER = 8;
    private static final String SEPARATOR = ";";
    private static final long REPLICATION_MS_MAX = 100;
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    /// Distinguishes the lists from those of earlier tests.
    private final long run = System.nanoTime();

    private final AppendHistory history;
    private final HostAndPort seed;
    private final ClientThreads threads = new ClientThreads();

    AppendingWriters(ClusterServer seed, int writers, AppendHistory history) {
        this.seed = new HostAndPort(seed.host(), seed.port());
        this.history = history;
        for (int i = 0; i < writers; i++) {
            var name = "w" + i;
            threads.start("writer " + name, () -> write(name));
        }
    }

    /// A client with one connection to each node.
    static RedisClusterClient client(HostAndPort seed, int attempts) {
        var pool = new ConnectionPoolConfig();
        pool.setMaxTotal(1);
        pool.setMaxWait(Duration.ofSeconds(2));
        return RedisClusterClient.builder()
                .nodes(Set.of(seed))
                .clientConfig(DefaultJedisClientConfig.builder()
                        .connectionTimeoutMillis(1000)
                        .socketTimeoutMillis(2000)
                        .build())
                .poolConfig(pool)
                .maxAttempts(attempts)
                .build();
    }

    /// A client that never retries a command. Waits until the seed has told it the slots of the cluster.
    static RedisClusterClient connect(HostAndPort seed) {
        return Await.resultOf("the slots from " + seed, () -> client(seed, 1));
    }

    private List<String> lists(String writer) {
        return IntStream.range(0, LISTS_PER_WRITER)
                .mapToObj(i -> "appended:" + run + ":" + writer + ":" + i)
                .toList();
    }

    private void write(String writer) {
        var lists = lists(writer);
        try (var client = connect(seed)) {
            for (int number = 0; !threads.isStopping(); number++) {
                var list = lists.get(number % lists.size());
                var element = writer + "-" + number;
                var outcome = append(client, list, element);
                while (outcome == Outcome.REFUSED && !threads.isStopping()) {
                    ClientThreads.pause();
                    outcome = append(client, list, element);
                }
                history.add(list, element, outcome);
                if (outcome == Outcome.UNKNOWN) {
                    ClientThreads.pause();
                }
            }
        }
    }

    private static Outcome append(RedisClusterClient client, String list, String element) {
        try {
            client.append(list, element + SEPARATOR);
        } catch (JedisException failed) {
            for (var cause : failed.getSuppressed()) {
                if (cause instanceof JedisAskDataException ask) {
                    return appendAfterAskRedirect(ask.getTargetNode(), list, element);
                }
            }
            return isRefusal(failed) ? Outcome.REFUSED : Outcome.UNKNOWN;
        }
        try (var connection = client.getConnectionFromSlot(JedisClusterCRC16.getSlot(list))) {
            var replicas = connection.executeCommand(
                    new CommandArguments(Protocol.Command.WAIT).add(1).add(REPLICATION_MS_MAX));
            return (long) replicas >= 1 ? Outcome.REPLICATED : Outcome.ACKNOWLEDGED;
        } catch (JedisException failed) {
            return Outcome.ACKNOWLEDGED;
        }
    }

    /// Follows an ASK redirection, which a client that makes only one attempt does not do by itself.
    private static Outcome appendAfterAskRedirect(HostAndPort target, String list, String element) {
        var outcome = Outcome.UNKNOWN;
        try (var node = new Jedis(target)) {
            node.asking();
            node.append(list, element + SEPARATOR);
            outcome = Outcome.ACKNOWLEDGED;
            return node.waitReplicas(1, REPLICATION_MS_MAX) >= 1 ? Outcome.REPLICATED : outcome;
        } catch (JedisException failed) {
            return outcome == Outcome.UNKNOWN && isRefusal(failed) ? Outcome.REFUSED : outcome;
        }
    }

    /// Whether the server has refused the command, also by a redirection, so that nothing was done.
    static boolean isRefusal(JedisException failed) {
        return Stream.concat(Stream.of(failed), Stream.of(failed.getSuppressed()))
                .anyMatch(JedisDataException.class::isInstance);
    }

    /// Waits until this many more writes were answered.
    void awaitWrites(int count, String when) {
        long wanted = history.answered() + count;
        Await.until(count + " more writes " + when, WAIT_MAX, () -> history.answered() >= wanted);
    }

    /// Lets each writer complete its current write.
    void stop() throws InterruptedException {
        threads.stop();
    }

    /// The present content of the lists.
    Map<String, List<String>> found() {
        Map<String, List<String>> found = new HashMap<>();
        try (var client = client(seed, 5)) {
            for (var list : history.lists()) {
                var text = client.get(list);
                found.put(list, text == null ? List.of() : List.of(text.split(SEPARATOR)));
            }
        }
        return found;
    }

    @Override
    public void close() {
        threads.close();
    }
}
