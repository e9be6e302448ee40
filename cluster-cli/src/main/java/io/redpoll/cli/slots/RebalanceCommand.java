package io.redpoll.cli.slots;

import io.grpc.StatusRuntimeException;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotLoads;
import io.redpoll.proto.cluster.SlotPlan;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotLoadsRequest;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Gives all shards the same number of slots, or the same load.
@Command(
        name = "rebalance",
        mixinStandardHelpOptions = true,
        description = {
            "Gives all shards the same number of slots, or the same load, without interrupting clients.",
            "If it is interrupted, run the same command again to continue."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli rebalance --dry-run",
            "  cluster-cli rebalance --by keys     # if some slots have many more keys than others"
        })
public final class RebalanceCommand implements Callable<Integer> {
    private static final long READ_TIMEOUT_SECONDS = 30;

    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    /// What is distributed evenly.
    public enum Measure {
        SLOTS,
        KEYS,
        BYTES,
        LOAD
    }

    @Option(
            names = "--by",
            paramLabel = "slots|keys|bytes|load",
            description = {
                "What to distribute evenly (default: slots).",
                "load: the mean of their shares of keys, bytes and CPU time"
            })
    private Measure balanceMeasure = Measure.SLOTS;

    @Mixin
    private MoveOptions moveOptions = new MoveOptions();

    public RebalanceCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    public RebalanceCommand(Terminal terminal, MoveOptions moveOptions, Measure balanceMeasure) {
        this(terminal);
        this.moveOptions = moveOptions;
        this.balanceMeasure = balanceMeasure;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(moveOptions.clusterOptions().credentials())) {
            var view = moveOptions.finishPendingMoves(
                    terminal, moveOptions.clusterOptions().findSentinels(seedNode.address(), channels));
            var shards = view.map().getShardsList();
            var plan = balanceMeasure == Measure.SLOTS
                    ? SlotPlan.rebalance(shards)
                    : SlotPlan.rebalance(shards, slotWeights(readClusterLoads(view, channels)));
            return moveOptions.confirmAndRun(terminal, view, plan) ? 0 : 1;
        }
    }

    private long[] slotWeights(SlotLoads loads) {
        return switch (balanceMeasure) {
            case SLOTS -> throw new IllegalStateException();
            case KEYS -> loads.keyCounts();
            case BYTES -> loads.byteCounts();
            case LOAD -> loads.computeSlotWeights();
        };
    }

    private static SlotLoads readClusterLoads(ClusterView view, RpcChannels channels) {
        var loads = new SlotLoads();
        for (var shard : view.map().getShardsList()) {
            if (shard.getSlotsCount() > 0) {
                var master = view.node(shard.getMaster());
                var reply = readNodeLoads(channels.connectAddressOf(master), channels);
                boolean hasCpuMeasurements = reply.getProcessorUsCount() == HashSlot.COUNT && reply.getMeasuredUs() > 0;
                SlotRanges.of(shard.getSlotsList()).stream()
                        .forEach(slot -> loads.set(
                                slot,
                                reply.getKeys(slot),
                                reply.getBytes(slot),
                                hasCpuMeasurements ? (double) reply.getProcessorUs(slot) / reply.getMeasuredUs() : 0));
            }
        }
        return loads;
    }

    private static SlotLoadsReply readNodeLoads(HostAndPort address, RpcChannels channels) {
        try {
            return SlotBalanceGrpc.newBlockingStub(channels.channelToNode(address))
                    .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .loads(SlotLoadsRequest.newBuilder().setAlways(true).build());
        } catch (StatusRuntimeException e) {
            throw new OperatorException("%s does not report the load of its slots: %s"
                    .formatted(address.displayText(), RpcChannels.failureReason(e)));
        }
    }
}
