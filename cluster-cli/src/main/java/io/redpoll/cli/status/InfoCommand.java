package io.redpoll.cli.status;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.cli.terminal.TextTable;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// One line for each shard: its nodes, its slots and its number of keys.
@Command(
        name = "info",
        mixinStandardHelpOptions = true,
        description = "Shows the shards of a cluster: masters, slots, keys, replicas.",
        footer = {"", "Example:", "  cluster-cli info 127.0.0.1:7000"})
public final class InfoCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public InfoCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var view = ClusterView.fetch(options.readMap(seedNode.address(), channels), channels);
            if (options.isJsonOutput()) {
                Json.print(terminal, ClusterJson.of(view));
            } else {
                printShards(view);
            }
            return view.errorByUnresponsiveNodeId().isEmpty() ? 0 : 1;
        }
    }

    private void printShards(ClusterView view) {
        var table = new TextTable("shard", "master", "slots", ">count", ">keys", ">epoch", "replicas");
        for (var shard : view.map().getShardsList()) {
            table.addRow(
                    shard.getName(),
                    styledAddress(view, shard.getMaster()),
                    SlotRanges.format(shard.getSlotsList()),
                    SlotRanges.countSlots(shard.getSlotsList()),
                    keyCountText(view, shard),
                    shard.getEpoch(),
                    String.join(
                            " ",
                            shard.getReplicasList().stream()
                                    .map(id -> styledAddress(view, id))
                                    .toList()));
        }
        table.print(terminal);
        terminal.printLine("%s keys in %d shards on %d nodes, map version %d"
                .formatted(
                        Terminal.formatNumber(view.totalKeys()),
                        view.map().getShardsCount(),
                        view.map().getNodesCount(),
                        view.map().getVersion()));
    }

    private String styledAddress(ClusterView view, String nodeId) {
        String address = view.address(nodeId).displayText();
        return view.errorByUnresponsiveNodeId().containsKey(nodeId)
                ? terminal.styled(Style.BAD, address + " (no answer)")
                : address;
    }

    private static String keyCountText(ClusterView view, ShardEntry shard) {
        var masterStatus = view.status(shard.getMaster());
        return masterStatus == null ? "?" : Terminal.formatNumber(masterStatus.getKeys());
    }
}
