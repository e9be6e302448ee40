package io.redpoll.cli.slots;

import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.SlotPlan;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Moves a number of slots to one shard.
@Command(
        name = "reshard",
        mixinStandardHelpOptions = true,
        description = {
            "Moves slots with their keys from some shards to another, without interrupting clients.",
            "If you run the command again, it moves the same number of slots once more. If some slots could not be"
                    + " moved, the error says how many the shard should have."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli reshard --to 127.0.0.1:7006 --slots 1000",
            "  cluster-cli reshard --from 127.0.0.1:7000 --to 127.0.0.1:7006 --slots 1000 --dry-run"
        })
public final class ReshardCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private SeedNode seed = new SeedNode();

    @Option(
            names = "--from",
            split = ",",
            paramLabel = "NODE",
            description = "Nodes of the source shards: HOST:PORT or the beginning of the ID (default: all).")
    private List<String> sourceNodes = List.of();

    @Option(names = "--to", required = true, paramLabel = "NODE", description = "A node of the target shard.")
    private String targetNode = "";

    @Option(names = "--slots", required = true, paramLabel = "N", description = "The number of slots.")
    private int slotCount;

    @Mixin
    private MoveOptions options = new MoveOptions();

    public ReshardCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.clusterOptions().credentials())) {
            var view = options.finishPendingMoves(
                    terminal, options.clusterOptions().findSentinels(seed.address(), channels));
            var target = view.requireShardOf(targetNode);
            var sources = (sourceNodes.isEmpty()
                            ? view.map().getShardsList().stream()
                            : sourceNodes.stream().map(node -> view.requireShardOf(node)))
                    .distinct()
                    .filter(shard -> !shard.equals(target))
                    .toList();
            int available = sources.stream().mapToInt(SlotPlan::slotCount).sum();
            if (slotCount > available) {
                throw new OperatorException(
                        "%d slots were requested, and there are %d".formatted(slotCount, available));
            }
            var advice = "%s should have %d slots in the end. cluster-cli info shows how many it has now: "
                            .formatted(target.getName(), SlotPlan.slotCount(target) + slotCount)
                    + "run the command again with the difference as --slots";
            return options.confirmAndRun(terminal, view, SlotPlan.reshard(sources, target, slotCount), advice) ? 0 : 1;
        }
    }
}
