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
        private boolean isHot;

        @Option(names = "--large", description = "By memory.")
        private boolean isLarge;

        boolean isHot() {
            return isHot && !isLarge;
        }
    }

    @ArgGroup(multiplicity = "1")
    private Kind kind = new Kind();

    @Option(names = "--seconds", paramLabel = "N", description = "With --hot: how long to watch (default: 10).")
    private int seconds = 10;

    @Option(names = "--count", paramLabel = "N", description = "How many keys to show, at most 64 (default: 20).")
    private int count = 20;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public KeysCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var view = ClusterView.of(options.map(seed.address(), channels), channels);
            if (kind.isHot()) {
                show(HotKeys.search(view, options.credentials(), count, Duration.ofSeconds(seconds)));
            } else {
                show(KeyScan.search(view, options.credentials(), Order.LARGEST, count, this::progress));
            }
            return 0;
        }
    }

    private void progress(long scanned, List<ScannedKey> found) {
        if (!options.isJson()) {
            terminal.progress("%s keys examined".formatted(Terminal.figure(scanned)));
        }
    }

    private void show(HotKeys.Found found) {
        if (options.isJson()) {
            Json.print(terminal, json(found));
            return;
        }
        table("ms", found.byTime(), 1e3);
        terminal.line("");
        table("kB", found.byBytes(), 1e3);
        found.silent().warn(terminal);
        terminal.line("Costs are of one in %d commands".formatted(HotKeys.SAMPLE_RATIO));
    }

    private void table(String unit, List<HotKey> keys, double divisor) {
        var table = new TextTable(">" + unit, "node", "key");
        keys.forEach(key -> table.row(
                "%.1f".formatted(key.cost() / divisor),
                key.node().displayText(),
                key.key().shown()));
        table.print(terminal);
    }

    private void show(KeyScan.Found found) {
        if (options.isJson()) {
            Json.print(terminal, json(found));
            return;
        }
        var table = new TextTable(">bytes", "type", "node", "key");
        found.keys()
                .forEach(key -> table.row(
                        Terminal.figure(key.bytes()),
                        key.type(),
                        key.node().displayText(),
                        key.key().shown()));
        table.print(terminal);
        found.silent().warn(terminal);
        if (found.refused() > 0) {
            terminal.line("Keys that this user must not read, or that were just moved: %s"
                    .formatted(Terminal.figure(found.refused())));
        }
    }

    /// The keys by CPU time in microseconds and by bytes.
    public static ObjectNode json(HotKeys.Found found) {
        var root = Json.object().put("sampleRatio", HotKeys.SAMPLE_RATIO);
        add(found.byTime(), root.putArray("byTime"), "microseconds");
        add(found.byBytes(), root.putArray("byBytes"), "bytes");
        found.silent().addTo(root);
        return root;
    }

    private static void add(List<HotKey> keys, ArrayNode to, String unit) {
        keys.forEach(key -> to.addObject()
                .put("key", key.key().shown())
                .put("id", key.key().id())
                .put("node", key.node().displayText())
                .put(unit, key.cost()));
    }

    public static ObjectNode json(KeyScan.Found found) {
        var root = Json.object().put("refused", found.refused());
        root.set("keys", json(found.keys()));
        found.silent().addTo(root);
        return root;
    }

    public static ArrayNode json(List<ScannedKey> keys) {
        var list = Json.object().putArray("keys");
        for (var key : keys) {
            var json = list.addObject()
                    .put("key", key.key().shown())
                    .put("id", key.key().id())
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
