package io.redpoll.cli.activity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.proto.cluster.HostAndPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds the keys that cause the most load during a period, by running HOTKEYS on every master.
public final class HotKeys {
    /// One in this many commands is measured, so that the search costs little.
    static final int COMMANDS_PER_SAMPLE = 10;

    private static final int TIMEOUT_MS = 5_000;

    /// A key and the load that it caused on its master.
    ///
    /// @param cpuUsOrBytes processor time in microseconds, or network bytes; includes only the sampled commands
    public record HotKey(KeyName key, HostAndPort node, long cpuUsOrBytes) {}

    /// The result of a search.
    ///
    /// @param topKeysByCpuTime by processor time, the largest first
    /// @param topKeysByBytes by bytes of requests and replies, the largest first
    public record Found(List<HotKey> topKeysByCpuTime, List<HotKey> topKeysByBytes, SilentNodes unresponsiveNodes) {}

    private HotKeys() {}

    /// Watches all masters at the same time.
    ///
    /// @param keysMax the length of each list, at most 64
    /// @throws OperatorException if a node refuses, for example because another search is running
    public static Found search(ClusterView view, Credentials credentials, int keysMax, Duration samplingDuration) {
        var keysByCpuTime = new ArrayList<HotKey>();
        var keysByBytes = new ArrayList<HotKey>();
        var unresponsiveNodes = new ArrayList<HostAndPort>();
        try (var tasks = new Tasks<Found>()) {
            for (var shard : view.map().getShardsList()) {
                var master = view.address(shard.getMaster());
                if (view.status(shard.getMaster()) == null) {
                    unresponsiveNodes.add(master);
                } else {
                    tasks.submit(() -> searchNode(master, credentials, keysMax, samplingDuration));
                }
            }
            for (var found : tasks.awaitAll(() -> {})) {
                keysByCpuTime.addAll(found.topKeysByCpuTime);
                keysByBytes.addAll(found.topKeysByBytes);
                unresponsiveNodes.addAll(found.unresponsiveNodes.addresses());
            }
        }
        return new Found(
                mostExpensiveKeys(keysByCpuTime, keysMax),
                mostExpensiveKeys(keysByBytes, keysMax),
                SilentNodes.of(unresponsiveNodes));
    }

    private static List<HotKey> mostExpensiveKeys(List<HotKey> keys, int keysMax) {
        return keys.stream()
                .sorted(Comparator.comparingLong(HotKey::cpuUsOrBytes).reversed())
                .limit(keysMax)
                .toList();
    }

    private static Found searchNode(HostAndPort node, Credentials credentials, int keysMax, Duration samplingDuration) {
        try (var connection = new ServerConnection(node, credentials)) {
            var startCommand = "HOTKEYS START METRICS 2 CPU NET COUNT %d DURATION %d SAMPLE %d"
                    .formatted(keysMax, Math.max(1, samplingDuration.toSeconds()), COMMANDS_PER_SAMPLE);
            callOrThrow(connection, startCommand);
            try {
                Pause.sleep(samplingDuration);
            } finally {
                connection.call(List.of("HOTKEYS", "STOP"));
            }
            var reply = connection.callForBinaryReply(TIMEOUT_MS, List.of(Pipeline.toArguments("HOTKEYS", "GET")));
            callOrThrow(connection, "HOTKEYS RESET");
            return parseReply(node, reply);
        } catch (NoAnswerException e) {
            return new Found(List.of(), List.of(), new SilentNodes(List.of(node)));
        }
    }

    private static void callOrThrow(ServerConnection connection, String command) {
        var reply = String.valueOf(connection.call(List.of(command.split(" ", -1))));
        if (reply.startsWith("(error)")) {
            throw new OperatorException(
                    connection.address().displayText() + ": " + reply.substring("(error) ".length()));
        }
    }

    private static Found parseReply(HostAndPort node, @Nullable Object reply) {
        var keysByCpuTime = new ArrayList<HotKey>();
        var keysByBytes = new ArrayList<HotKey>();
        if (reply instanceof List<?> searches && !searches.isEmpty() && searches.getFirst() instanceof List<?> fields) {
            for (int i = 0; i + 1 < fields.size(); i += 2) {
                if (fields.get(i) instanceof byte[] name && fields.get(i + 1) instanceof List<?> keys) {
                    switch (new String(name, US_ASCII)) {
                        case "by-cpu-time-us" -> addKeys(node, keys, keysByCpuTime);
                        case "by-net-bytes" -> addKeys(node, keys, keysByBytes);
                        default -> {}
                    }
                }
            }
        }
        return new Found(keysByCpuTime, keysByBytes, new SilentNodes(List.of()));
    }

    private static void addKeys(HostAndPort node, List<?> keyCostPairs, List<HotKey> hotKeys) {
        for (int i = 0; i + 1 < keyCostPairs.size(); i += 2) {
            if (keyCostPairs.get(i) instanceof byte[] key && keyCostPairs.get(i + 1) instanceof Long cost) {
                hotKeys.add(new HotKey(KeyName.of(key), node, cost));
            }
        }
    }
}
