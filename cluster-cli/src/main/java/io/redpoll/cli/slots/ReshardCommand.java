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
    private SeedNode seedNode = new SeedNode();

    @Option(
            names = "--from",
            split = ",",
            paramLabel = "NODE",
            description = "Nodes of the source shards: HOST:PORT or the beginning of the ID (default: all).")
    private List<String> sourceNodeNames = List.of();

    @Option(names = "--to", required = true, paramLabel = "NODE", description = "A node of the target shard.")
    private String targetNodeName = "";

    @Option(names = "--slots", required = true, paramLabel = "N", description = "The number of slots.")
    private int slotsToMoveCount;

    @Mixin
    private MoveOptions moveOptions = new MoveOptions();

    public ReshardCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(moveOptions.clusterOptions().credentials())) {
            var view = moveOptions.finishPendingMoves(
                    terminal, moveOptions.clusterOptions().findSentinels(seedNode.address(), channels));
            var targetShard = view.requireShardOf(targetNodeName);
            var sourceShards = (sourceNodeNames.isEmpty()
                            ? view.map().getShardsList().stream()
                            : sourceNodeNames.stream().map(node -> view.requireShardOf(node)))
                    .distinct()
                    .filter(shard -> !shard.equals(targetShard))
                    .toList();
            int availableSlotCount =
                    sourceShards.stream().mapToInt(SlotPlan::slotCount).sum();
            if (slotsToMoveCount > availableSlotCount) {
                throw new OperatorException(
                        "%d slots were requested, and there are %d".formatted(slotsToMoveCount, availableSlotCount));
            }
            var adviceOnFailure = "%s should have %d slots in the end. cluster-cli info shows how many it has now: "
                            .formatted(targetShard.getName(), SlotPlan.slotCount(targetShard) + slotsToMoveCount)
                    + "run the command again with the difference as --slots";
            return moveOptions.confirmAndRun(
                            terminal,
                            view,
                            SlotPlan.reshard(sourceShards, targetShard, slotsToMoveCount),
                            adviceOnFailure)
                    ? 0
                    : 1;
        }
    }
}
