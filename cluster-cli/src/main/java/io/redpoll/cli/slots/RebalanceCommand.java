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
    private SeedNode seed = new SeedNode();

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
    private Measure measure = Measure.SLOTS;

    @Mixin
    private MoveOptions options = new MoveOptions();

    public RebalanceCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    public RebalanceCommand(Terminal terminal, MoveOptions options, Measure measure) {
        this(terminal);
        this.options = options;
        this.measure = measure;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.clusterOptions().credentials())) {
            var view = options.finishPendingMoves(
                    terminal, options.clusterOptions().findSentinels(seed.address(), channels));
            var shards = view.map().getShardsList();
            var plan = measure == Measure.SLOTS
                    ? SlotPlan.rebalance(shards)
                    : SlotPlan.rebalance(shards, slotWeights(readClusterLoads(view, channels)));
            return options.confirmAndRun(terminal, view, plan) ? 0 : 1;
        }
    }

    private long[] slotWeights(SlotLoads loads) {
        return switch (measure) {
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
                var reply = readNodeLoads(channels.address(master), channels);
                boolean isMeasured = reply.getProcessorUsCount() == HashSlot.COUNT && reply.getMeasuredUs() > 0;
                SlotRanges.of(shard.getSlotsList()).stream()
                        .forEach(slot -> loads.set(
                                slot,
                                reply.getKeys(slot),
                                reply.getBytes(slot),
                                isMeasured ? (double) reply.getProcessorUs(slot) / reply.getMeasuredUs() : 0));
            }
        }
        return loads;
    }

    private static SlotLoadsReply readNodeLoads(HostAndPort address, RpcChannels channels) {
        try {
            return SlotBalanceGrpc.newBlockingStub(channels.toNode(address))
                    .withDeadlineAfter(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .loads(SlotLoadsRequest.newBuilder().setAlways(true).build());
        } catch (StatusRuntimeException e) {
            throw new OperatorException("%s does not report the load of its slots: %s"
                    .formatted(address.displayText(), RpcChannels.failureReason(e)));
        }
    }
}
