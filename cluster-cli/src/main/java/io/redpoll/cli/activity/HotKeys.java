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
    static final int SAMPLE_RATIO = 10;

    private static final int TIMEOUT_MS = 5_000;

    /// A key and the load that it caused on its master.
    ///
    /// @param cost processor time in microseconds, or network bytes; includes only the sampled commands
    public record HotKey(KeyName key, HostAndPort node, long cost) {}

    /// The result of a search.
    ///
    /// @param topKeysByCpuTime by processor time, the largest first
    /// @param topKeysByBytes by bytes of requests and replies, the largest first
    public record Found(List<HotKey> topKeysByCpuTime, List<HotKey> topKeysByBytes, SilentNodes silentNodes) {}

    private HotKeys() {}

    /// Watches all masters at the same time.
    ///
    /// @param count the length of each list, at most 64
    /// @throws OperatorException if a node refuses, for example because another search is running
    public static Found search(ClusterView view, Credentials credentials, int count, Duration time) {
        var byTime = new ArrayList<HotKey>();
        var byBytes = new ArrayList<HotKey>();
        var silent = new ArrayList<HostAndPort>();
        try (var tasks = new Tasks<Found>()) {
            for (var shard : view.map().getShardsList()) {
                var master = view.address(shard.getMaster());
                if (view.status(shard.getMaster()) == null) {
                    silent.add(master);
                } else {
                    tasks.submit(() -> searchNode(master, credentials, count, time));
                }
            }
            for (var found : tasks.awaitAll(() -> {})) {
                byTime.addAll(found.topKeysByCpuTime);
                byBytes.addAll(found.topKeysByBytes);
                silent.addAll(found.silentNodes.addresses());
            }
        }
        return new Found(mostExpensiveKeys(byTime, count), mostExpensiveKeys(byBytes, count), SilentNodes.of(silent));
    }

    private static List<HotKey> mostExpensiveKeys(List<HotKey> keys, int count) {
        return keys.stream()
                .sorted(Comparator.comparingLong(HotKey::cost).reversed())
                .limit(count)
                .toList();
    }

    private static Found searchNode(HostAndPort node, Credentials credentials, int count, Duration time) {
        try (var resp = new ServerConnection(node, credentials)) {
            var start = "HOTKEYS START METRICS 2 CPU NET COUNT %d DURATION %d SAMPLE %d"
                    .formatted(count, Math.max(1, time.toSeconds()), SAMPLE_RATIO);
            callOrThrow(resp, start);
            try {
                Pause.sleep(time);
            } finally {
                resp.call(List.of("HOTKEYS", "STOP"));
            }
            var reply = resp.callBytes(TIMEOUT_MS, List.of(Pipeline.toArguments("HOTKEYS", "GET")));
            callOrThrow(resp, "HOTKEYS RESET");
            return parseReply(node, reply);
        } catch (NoAnswerException e) {
            return new Found(List.of(), List.of(), new SilentNodes(List.of(node)));
        }
    }

    private static void callOrThrow(ServerConnection resp, String command) {
        var reply = String.valueOf(resp.call(List.of(command.split(" ", -1))));
        if (reply.startsWith("(error)")) {
            throw new OperatorException(resp.address().displayText() + ": " + reply.substring("(error) ".length()));
        }
    }

    private static Found parseReply(HostAndPort node, @Nullable Object reply) {
        var byTime = new ArrayList<HotKey>();
        var byBytes = new ArrayList<HotKey>();
        if (reply instanceof List<?> searches && !searches.isEmpty() && searches.getFirst() instanceof List<?> fields) {
            for (int i = 0; i + 1 < fields.size(); i += 2) {
                if (fields.get(i) instanceof byte[] name && fields.get(i + 1) instanceof List<?> keys) {
                    switch (new String(name, US_ASCII)) {
                        case "by-cpu-time-us" -> addKeys(node, keys, byTime);
                        case "by-net-bytes" -> addKeys(node, keys, byBytes);
                        default -> {}
                    }
                }
            }
        }
        return new Found(byTime, byBytes, new SilentNodes(List.of()));
    }

    private static void addKeys(HostAndPort node, List<?> keys, List<HotKey> to) {
        for (int i = 0; i + 1 < keys.size(); i += 2) {
            if (keys.get(i) instanceof byte[] key && keys.get(i + 1) instanceof Long cost) {
                to.add(new HotKey(KeyName.of(key), node, cost));
            }
        }
    }
}
