package io.redpoll.cli.activity;

import io.redpoll.cli.activity.HotKeys.HotKey;
import io.redpoll.cli.activity.KeyScan.Order;
import io.redpoll.cli.activity.KeyScan.ScannedKey;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.TextTable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Finds the hot or the large keys of a cluster.
@Command(
        name = "keys",
        mixinStandardHelpOptions = true,
        description = "Finds the keys that use the most CPU time, network traffic or memory.",
        footer = {
            "",
            "Large keys are searched for on the replicas, so that clients of the masters do not notice it.",
            "",
            "Examples:",
            "  cluster-cli keys --hot --seconds 30",
            "  cluster-cli keys --large --count 50 127.0.0.1:7000"
        })
public final class KeysCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seed = new SeedNode();

    static final class Kind {
        @Option(names = "--hot", description = "By CPU time and by bytes of the network, while they are watched.")
        private boolean findsHotKeys;

        @Option(names = "--large", description = "By memory.")
        private boolean findsLargeKeys;

        boolean findsHotKeys() {
            return findsHotKeys && !findsLargeKeys;
        }
    }

    @ArgGroup(multiplicity = "1")
    private Kind searchKind = new Kind();

    @Option(names = "--seconds", paramLabel = "N", description = "With --hot: how long to watch (default: 10).")
    private int watchSeconds = 10;

    @Option(names = "--count", paramLabel = "N", description = "How many keys to show, at most 64 (default: 20).")
    private int keysMax = 20;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public KeysCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var view = ClusterView.fetch(options.readMap(seed.address(), channels), channels);
            if (searchKind.findsHotKeys()) {
                printResult(HotKeys.search(view, options.credentials(), keysMax, Duration.ofSeconds(watchSeconds)));
            } else {
                printResult(KeyScan.search(view, options.credentials(), Order.LARGEST, keysMax, this::showProgress));
            }
            return 0;
        }
    }

    private void showProgress(long scanned, List<ScannedKey> found) {
        if (!options.isJson()) {
            terminal.showProgress("%s keys examined".formatted(Terminal.formatNumber(scanned)));
        }
    }

    private void printResult(HotKeys.Found found) {
        if (options.isJson()) {
            Json.print(terminal, toJson(found));
            return;
        }
        printHotKeys("ms", found.topKeysByCpuTime(), 1e3);
        terminal.printLine("");
        printHotKeys("kB", found.topKeysByBytes(), 1e3);
        found.silentNodes().printWarning(terminal);
        terminal.printLine("Costs are of one in %d commands".formatted(HotKeys.SAMPLE_RATIO));
    }

    private void printHotKeys(String unit, List<HotKey> keys, double divisor) {
        var table = new TextTable(">" + unit, "node", "key");
        keys.forEach(key -> table.addRow(
                "%.1f".formatted(key.cost() / divisor),
                key.node().displayText(),
                key.key().displayText()));
        table.print(terminal);
    }

    private void printResult(KeyScan.Found found) {
        if (options.isJson()) {
            Json.print(terminal, toJson(found));
            return;
        }
        var table = new TextTable(">bytes", "type", "node", "key");
        found.keys()
                .forEach(key -> table.addRow(
                        Terminal.formatNumber(key.bytes()),
                        key.type(),
                        key.node().displayText(),
                        key.key().displayText()));
        table.print(terminal);
        found.silentNodes().printWarning(terminal);
        if (found.refusedKeyCount() > 0) {
            terminal.printLine("Keys that this user must not read, or that were just moved: %s"
                    .formatted(Terminal.formatNumber(found.refusedKeyCount())));
        }
    }

    /// The keys by CPU time in microseconds and by bytes.
    public static ObjectNode toJson(HotKeys.Found found) {
        var root = Json.newObject().put("sampleRatio", HotKeys.SAMPLE_RATIO);
        addHotKeys(found.topKeysByCpuTime(), root.putArray("byTime"), "microseconds");
        addHotKeys(found.topKeysByBytes(), root.putArray("byBytes"), "bytes");
        found.silentNodes().addTo(root);
        return root;
    }

    private static void addHotKeys(List<HotKey> keys, ArrayNode to, String unit) {
        keys.forEach(key -> to.addObject()
                .put("key", key.key().displayText())
                .put("id", key.key().urlSafeId())
                .put("node", key.node().displayText())
                .put(unit, key.cost()));
    }

    public static ObjectNode toJson(KeyScan.Found found) {
        var root = Json.newObject().put("refused", found.refusedKeyCount());
        root.set("keys", toJson(found.keys()));
        found.silentNodes().addTo(root);
        return root;
    }

    public static ArrayNode toJson(List<ScannedKey> keys) {
        var list = Json.newObject().putArray("keys");
        for (var key : keys) {
            var json = list.addObject()
                    .put("key", key.key().displayText())
                    .put("id", key.key().urlSafeId())
                    .put("node", key.node().displayText())
                    .put("type", key.type())
                    .put("bytes", key.bytes())
                    .put("ttlMs", key.ttlMs());
            if (key.rank() < 0) {
                json.put("expiresAt", -key.rank());
            }
        }
        return list;
    }
}
