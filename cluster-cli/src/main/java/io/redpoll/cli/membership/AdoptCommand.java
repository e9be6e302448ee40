package io.redpoll.cli.membership;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.StatusRuntimeException;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Approval;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Restores the cluster map of sentinels that have lost their disks, from the map of the nodes.
@Command(
        name = "adopt",
        mixinStandardHelpOptions = true,
        description = {
            "Gives sentinels that have lost their data directories the newest cluster map that the nodes have.",
            "If most nodes have the same map, the sentinels do this automatically."
        },
        footer = {"", "Example:", "  cluster-cli adopt 10.0.0.7:6379 --yes"})
public final class AdoptCommand implements Callable<Integer> {
    private static final long STATUS_TIMEOUT_SECONDS = 10;

    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Mixin
    private Approval approval = new Approval();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public AdoptCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var node = ClusterOptions.nodeOrDefault(seedNode.address());
            var sentinels = options.findSentinels(node, channels);
            if (sentinels.readMap().getNodesCount() > 0) {
                throw new OperatorException("the sentinels have a cluster map: there is nothing to adopt");
            }
            var newestMap = findNewestMap(node, channels);
            terminal.printLine("The newest map has version %d, %d shards and %d nodes."
                    .formatted(newestMap.getVersion(), newestMap.getShardsCount(), newestMap.getNodesCount()));
            if (!approval.confirm(terminal, "Give it to the sentinels?")) {
                return 1;
            }
            var reply = sentinels.propose(Proposal.newBuilder()
                    .setAdopt(AdoptMap.newBuilder().setMap(newestMap))
                    .build());
            if (!reply.getAccepted()) {
                throw new OperatorException("the sentinels refuse the map: " + reply.getReason());
            }
            terminal.printLine(terminal.styled(Style.GOOD, "[OK]") + " the sentinels have the map; its version is now "
                    + reply.getMap().getVersion());
            return 0;
        }
    }

    /// The newest map of a node and of all nodes in its map.
    private ClusterMap findNewestMap(HostAndPort node, RpcChannels channels) {
        var maps = new ArrayList<ClusterMap>();
        try {
            maps.add(ClusterView.awaitStatus(requestStatusWithMap(node, channels))
                    .getMap());
        } catch (StatusRuntimeException e) {
            throw new OperatorException("node " + node.displayText() + " " + RpcChannels.describeFailure(e));
        }
        var statusFutures = maps.getFirst().getNodesList().stream()
                .map(other -> requestStatusWithMap(channels.connectAddressOf(other), channels))
                .toList();
        for (var statusFuture : statusFutures) {
            try {
                maps.add(ClusterView.awaitStatus(statusFuture).getMap());
            } catch (StatusRuntimeException silent) {
                // The other nodes may be enough.
            }
        }
        var newestMap = maps.stream()
                .max(Comparator.comparingLong(ClusterMap::getVersion))
                .orElseThrow();
        if (newestMap.getNodesCount() == 0) {
            throw new OperatorException(
                    "node " + node.displayText() + " has no cluster map; name another node of the cluster");
        }
        return newestMap;
    }

    private static ListenableFuture<StatusReply> requestStatusWithMap(HostAndPort address, RpcChannels channels) {
        return ShardGrpc.newFutureStub(channels.channelToNode(address))
                .withDeadlineAfter(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .status(StatusRequest.newBuilder().setWithMap(true).build());
    }
}
