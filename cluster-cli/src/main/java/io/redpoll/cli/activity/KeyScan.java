package io.redpoll.cli.activity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the keys that use the most memory or expire first, with SCAN and one command for every key. Asks a replica of
/// each shard if there is one, so that the clients of the masters are not affected. It pauses after each batch for as
/// long as the batch took, which leaves the node at least half of its time.
public final class KeyScan {
    /// Number of keys that one SCAN returns. The node runs the commands for these keys in groups, and serves its other
    /// clients in between.
    private static final String SCAN_BATCH_SIZE = "256";

    /// Elements of a collection that are measured to estimate its size.
    private static final String MEMORY_USAGE_SAMPLES = "5";

    private static final int TIMEOUT_MS = 10_000;
    private static final Comparator<ScannedKey> BY_SORT_SCORE = Comparator.comparingLong(ScannedKey::sortScore);

    /// Which keys are wanted.
    public enum Order {
        LARGEST,
        FIRST_TO_EXPIRE
    }

    /// A key and its size.
    ///
    /// @param ttlMs −1 if the key does not expire
    /// @param sortScore the size in bytes or the negated time of expiry, depending on the [Order]
    public record ScannedKey(
            KeyName key, HostAndPort node, String type, long memoryBytes, long ttlMs, long sortScore) {}

    /// The result of a search.
    ///
    /// @param keys the highest rank first
    /// @param refusedKeyCount the number of keys that the user is not allowed to read, or that have just moved to
    ///     another shard
    public record Found(List<ScannedKey> keys, long refusedKeyCount, SilentNodes unresponsiveNodes) {}

    /// Error replies that concern only one key, so the search continues with the next key.
    private static final Pattern REFUSED_KEY_ERROR =
            Pattern.compile("\\(error\\) (NOPERM .* (access a key|one of the keys .*)|(MOVED|ASK|TRYAGAIN) .*)");

    private final Credentials credentials;
    private final Order order;
    private final int resultsMax;
    private final AtomicLong scannedKeyCount = new AtomicLong();
    private final AtomicLong refusedKeyCount = new AtomicLong();
    private final Set<HostAndPort> unresponsiveNodes = ConcurrentHashMap.newKeySet();
    private final PriorityQueue<ScannedKey> topKeys = new PriorityQueue<>(BY_SORT_SCORE);

    private KeyScan(Credentials credentials, Order order, int resultsMax) {
        this.credentials = credentials;
        this.order = order;
        this.resultsMax = resultsMax;
    }

    /// Examines all keys, and returns the first ones in this order.
    ///
    /// @param progressListener called once a second with the number of keys so far and the result for them
    public static Found search(
            ClusterView view,
            Credentials credentials,
            Order order,
            int resultsMax,
            BiConsumer<Long, List<ScannedKey>> progressListener) {
        var search = new KeyScan(credentials, order, resultsMax);
        try (var tasks = new Tasks<Boolean>()) {
            for (var shard : view.map().getShardsList()) {
                if (shard.getSlotsCount() > 0) {
                    nodeToScan(view, shard)
                            .ifPresentOrElse(
                                    source -> tasks.submit(() -> search.scanNode(source)),
                                    () -> search.unresponsiveNodes.add(view.address(shard.getMaster())));
                }
            }
            tasks.awaitAll(() -> progressListener.accept(search.scannedKeyCount.get(), search.sortedTopKeys()));
        }
        return new Found(
                search.sortedTopKeys(), search.refusedKeyCount.get(), SilentNodes.of(search.unresponsiveNodes));
    }

    /// A replica that has all data, or else the master; empty if none answers.
    private static Optional<HostAndPort> nodeToScan(ClusterView view, ShardEntry shard) {
        return shard.getReplicasList().stream()
                .filter(id -> isCaughtUp(view.status(id)))
                .findFirst()
                .or(() -> Optional.of(shard.getMaster()).filter(id -> view.status(id) != null))
                .map(view::address);
    }

    private static boolean isCaughtUp(@Nullable StatusReply replicaStatus) {
        return replicaStatus != null && replicaStatus.getLinkUp() && replicaStatus.getCaughtUp();
    }

    private synchronized List<ScannedKey> sortedTopKeys() {
        return topKeys.stream().sorted(BY_SORT_SCORE.reversed()).toList();
    }

    private boolean scanNode(HostAndPort node) {
        try (var connection = new ServerConnection(node, credentials)) {
            connection.call(List.of("READONLY"));
            var cursor = "0".getBytes(US_ASCII);
            do {
                long batchStartNs = System.nanoTime();
                var reply = connection.callForBinaryReply(
                        TIMEOUT_MS, List.of(Pipeline.toArguments("SCAN", cursor, "COUNT", SCAN_BATCH_SIZE)));
                if (!(reply instanceof List<?> parts
                        && parts.getFirst() instanceof byte[] nextCursor
                        && parts.getLast() instanceof List<?> keys)) {
                    throw new OperatorException(node.displayText() + " refused to list its keys: " + reply);
                }
                measureAndKeepTopKeys(
                        connection, keys.stream().map(key -> (byte[]) key).toList());
                cursor = nextCursor;
                LockSupport.parkNanos(System.nanoTime() - batchStartNs);
            } while (!new String(cursor, US_ASCII).equals("0") && !Thread.interrupted());
            return true;
        } catch (NoAnswerException e) {
            unresponsiveNodes.add(node);
            return false;
        }
    }

    private void measureAndKeepTopKeys(ServerConnection connection, List<byte[]> keys) {
        for (var key : keys) {
            if (order == Order.LARGEST) {
                sendMemoryUsage(connection, key);
            } else {
                connection.send(Pipeline.toArguments("PEXPIRETIME", key));
            }
        }
        var replies = connection.readReplies(keys.size());
        scannedKeyCount.addAndGet(keys.size());
        long scoreToBeat = scoreToEnterTopKeys();
        for (int i = 0; i < keys.size(); i++) {
            if (replies.get(i) instanceof String refusal) {
                if (REFUSED_KEY_ERROR.matcher(refusal).matches()) {
                    refusedKeyCount.incrementAndGet();
                    continue;
                }
                throw new OperatorException(
                        connection.address().displayText() + ": " + refusal.replace("(error) ", ""));
            }
            if (replies.get(i) instanceof Long bytesOrExpiryMs && bytesOrExpiryMs >= 0) {
                long sortScore = order == Order.LARGEST ? bytesOrExpiryMs : -bytesOrExpiryMs;
                if (sortScore > scoreToBeat) {
                    addToTopKeys(readKeyDetails(connection, keys.get(i), sortScore));
                    scoreToBeat = scoreToEnterTopKeys();
                }
            }
        }
    }

    private static void sendMemoryUsage(ServerConnection connection, byte[] key) {
        connection.send(Pipeline.toArguments("MEMORY", "USAGE", key, "SAMPLES", MEMORY_USAGE_SAMPLES));
    }

    /// The rank that a key must exceed to be in the result.
    private synchronized long scoreToEnterTopKeys() {
        var lowestTopKey = topKeys.peek();
        return lowestTopKey == null || topKeys.size() < resultsMax ? Long.MIN_VALUE : lowestTopKey.sortScore();
    }

    private synchronized void addToTopKeys(ScannedKey key) {
        topKeys.add(key);
        if (topKeys.size() > resultsMax) {
            topKeys.remove();
        }
    }

    private static ScannedKey readKeyDetails(ServerConnection connection, byte[] key, long sortScore) {
        connection.send(Pipeline.toArguments("TYPE", key));
        connection.send(Pipeline.toArguments("PTTL", key));
        sendMemoryUsage(connection, key);
        var replies = connection.readReplies(3);
        return new ScannedKey(
                KeyName.of(key),
                connection.address(),
                String.valueOf(replies.getFirst()),
                replies.getLast() instanceof Long bytes ? bytes : 0,
                replies.get(1) instanceof Long ttl ? ttl : -1,
                sortScore);
    }
}
