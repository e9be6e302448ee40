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
    private SeedNode seedNode = new SeedNode();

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
    private int samplingSeconds = 10;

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
            var view = ClusterView.fetch(options.readMap(seedNode.address(), channels), channels);
            if (searchKind.findsHotKeys()) {
                printResult(HotKeys.search(view, options.credentials(), keysMax, Duration.ofSeconds(samplingSeconds)));
            } else {
                printResult(KeyScan.search(view, options.credentials(), Order.LARGEST, keysMax, this::showProgress));
            }
            return 0;
        }
    }

    private void showProgress(long scannedKeyCount, List<ScannedKey> topKeys) {
        if (!options.isJsonOutput()) {
            terminal.showProgress("%s keys examined".formatted(Terminal.formatNumber(scannedKeyCount)));
        }
    }

    private void printResult(HotKeys.Found result) {
        if (options.isJsonOutput()) {
            Json.print(terminal, toJson(result));
            return;
        }
        printHotKeys("ms", result.topKeysByCpuTime(), 1e3);
        terminal.printLine("");
        printHotKeys("kB", result.topKeysByBytes(), 1e3);
        result.unresponsiveNodes().printWarning(terminal);
        terminal.printLine("Costs are of one in %d commands".formatted(HotKeys.COMMANDS_PER_SAMPLE));
    }

    private void printHotKeys(String unit, List<HotKey> keys, double costPerDisplayUnit) {
        var table = new TextTable(">" + unit, "node", "key");
        keys.forEach(key -> table.addRow(
                "%.1f".formatted(key.cpuUsOrBytes() / costPerDisplayUnit),
                key.node().displayText(),
                key.key().displayText()));
        table.print(terminal);
    }

    private void printResult(KeyScan.Found result) {
        if (options.isJsonOutput()) {
            Json.print(terminal, toJson(result));
            return;
        }
        var table = new TextTable(">bytes", "type", "node", "key");
        result.keys()
                .forEach(key -> table.addRow(
                        Terminal.formatNumber(key.memoryBytes()),
                        key.type(),
                        key.node().displayText(),
                        key.key().displayText()));
        table.print(terminal);
        result.unresponsiveNodes().printWarning(terminal);
        if (result.refusedKeyCount() > 0) {
            terminal.printLine("Keys that this user must not read, or that were just moved: %s"
                    .formatted(Terminal.formatNumber(result.refusedKeyCount())));
        }
    }

    /// The keys by CPU time in microseconds and by bytes.
    public static ObjectNode toJson(HotKeys.Found result) {
        var root = Json.newObject().put("sampleRatio", HotKeys.COMMANDS_PER_SAMPLE);
        addHotKeys(result.topKeysByCpuTime(), root.putArray("byTime"), "microseconds");
        addHotKeys(result.topKeysByBytes(), root.putArray("byBytes"), "bytes");
        result.unresponsiveNodes().addToJson(root);
        return root;
    }

    private static void addHotKeys(List<HotKey> keys, ArrayNode jsonArray, String costFieldName) {
        keys.forEach(key -> jsonArray
                .addObject()
                .put("key", key.key().displayText())
                .put("id", key.key().base64UrlKey())
                .put("node", key.node().displayText())
                .put(costFieldName, key.cpuUsOrBytes()));
    }

    public static ObjectNode toJson(KeyScan.Found result) {
        var root = Json.newObject().put("refused", result.refusedKeyCount());
        root.set("keys", toJson(result.keys()));
        result.unresponsiveNodes().addToJson(root);
        return root;
    }

    public static ArrayNode toJson(List<ScannedKey> keys) {
        var list = Json.newObject().putArray("keys");
        for (var key : keys) {
            var json = list.addObject()
                    .put("key", key.key().displayText())
                    .put("id", key.key().base64UrlKey())
                    .put("node", key.node().displayText())
                    .put("type", key.type())
                    .put("bytes", key.memoryBytes())
                    .put("ttlMs", key.ttlMs());
            if (key.sortScore() < 0) {
                json.put("expiresAt", -key.sortScore());
            }
        }
        return list;
    }
}
