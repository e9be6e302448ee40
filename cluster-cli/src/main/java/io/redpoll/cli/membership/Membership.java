package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.Role;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adds nodes to a cluster and removes them.
record Membership(Credentials credentials, RpcChannels channels, Sentinels sentinels) {
    /// Enough time to compile many libraries.
    private static final int FUNCTIONS_TIMEOUT_MS = 60_000;

    /// Longer than the time that a leaving node waits for another node to replace its sentinel.
    private static final int RESET_TIMEOUT_MS = 40_000;

    /// Adds an empty node, and waits until it is a master or a replica. A node that was added before, by a command
    /// that did not finish, is not added again.
    ///
    /// @param master the node that it must follow; null to make it the master of a new shard
    /// @return its id
    String addNode(HostAndPort address, @Nullable String master, ClusterReadyWaiter readyWaiter) {
        var newNodes = new NewNodes(credentials, channels);
        var before = new ClusterView(sentinels.readMap(), Map.of(), Map.of());
        var node = identifyNewNode(before, address, master);
        if (before.shardOf(node.getId()) == null) {
            if (master == null) {
                copyFunctions(before, address);
            }
            sentinels.proposeOrThrow(
                    Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(node)));
        }
        if (!newNodes.haveConfiguredSentinels(List.of(address))) {
            newNodes.introduceToCluster(
                    sentinels.readMap().getNodes(0), List.of(node), ClusterMap.getDefaultInstance());
        }
        if (master != null && !isInShardOf(before, node.getId(), master)) {
            requireNoKeys(address, node.getId());
            sentinels.proposeOrThrow(Proposal.newBuilder()
                    .setReplicate(Replicate.newBuilder().setNodeId(node.getId()).setMasterId(master)));
        }
        var deadline = readyWaiter.startDeadline();
        while (true) {
            var view = ClusterView.fetch(sentinels.readMap(), channels);
            if (isInShardOf(view, node.getId(), master == null ? node.getId() : master)
                    && isServing(view, node.getId())) {
                return node.getId();
            }
            deadline.sleepOrThrow(
                    "%s is in the cluster, but does not %s yet: see its log. Run the same command again to continue"
                                    .formatted(
                                            address.displayText(),
                                            master == null ? "lead" : "have all data of its shard")
                            + "; --timeout makes it wait longer");
        }
    }

    /// Asks a node who it is.
    ///
    /// @throws OperatorException if it cannot be [added][#addNode]
    NodeEntry identifyNewNode(ClusterView cluster, HostAndPort address, @Nullable String master) {
        return new NewNodes(credentials, channels).identify(address, id -> isAlreadyAdded(cluster, id, master));
    }

    /// Gives a new master the functions of the cluster, which must be on every master.
    private void copyFunctions(ClusterView cluster, HostAndPort to) {
        var from = cluster.map().getShardsList().stream()
                .map(shard -> cluster.node(shard.getMaster()))
                .filter(master -> !master.getFailing())
                .map(HostAndPort::of)
                .findFirst()
                .orElseThrow(() -> new OperatorException("no master of the cluster is up"));
        try (var source = new ServerConnection(from, credentials);
                var target = new ServerConnection(to, credentials)) {
            var functions = source.callBytes(FUNCTIONS_TIMEOUT_MS, List.of(Pipeline.toArguments("FUNCTION", "DUMP")));
            if (!(functions instanceof byte[] all)) {
                throw new OperatorException("cannot read the functions of " + from.displayText() + ": " + functions);
            }
            // REPLACE, because an interrupted attempt may have copied them already.
            if (target.callBytes(
                            FUNCTIONS_TIMEOUT_MS, List.of(Pipeline.toArguments("FUNCTION", "RESTORE", all, "REPLACE")))
                    instanceof String refusal) {
                throw new OperatorException(to.displayText() + " rejected the functions of the cluster: " + refusal);
            }
        }
    }

    /// Refuses a node that has keys. A master that has just given its slots away may still have copies of their keys,
    /// and could not follow another master with them.
    private void requireNoKeys(HostAndPort address, String id) {
        var status = ClusterView.fetch(sentinels.readMap(), channels).status(id);
        if (status != null && status.getKeys() > 0) {
            throw new OperatorException(
                    "%s is not empty: it holds %s keys. If its slots have just moved away, it is about to delete them: try again"
                            .formatted(address.displayText(), Terminal.formatNumber(status.getKeys())));
        }
    }

    /// Whether an earlier command has already added the node. If `master` is null, the node must be a master. Otherwise
    /// it must be in the shard of `master`, or still alone in a shard without slots.
    private static boolean isAlreadyAdded(ClusterView view, String id, @Nullable String master) {
        var shard = view.shardOf(id);
        if (shard == null || master == null) {
            return shard != null && shard.getMaster().equals(id);
        }
        return isInShardOf(view, id, master) || (shard.getSlotsCount() == 0 && shard.getReplicasCount() == 0);
    }

    private static boolean isInShardOf(ClusterView view, String id, String other) {
        var shard = view.shardOf(id);
        return shard != null && ClusterView.memberIds(shard).contains(other);
    }

    private static boolean isServing(ClusterView view, String id) {
        var status = view.status(id);
        return status != null && (view.isMaster(id) ? status.getRole() == Role.MASTER : status.getLinkUp());
    }

    /// Removes a node that has no slots, or whose shard has other nodes. A master hands over first, and clients
    /// get time to notice that.
    ///
    /// @param progress shows what the command is waiting for
    /// @return the reason why the node still has its data; null if it has deleted the data
    @Nullable
    String removeNode(ClusterView view, NodeEntry leaving, Consumer<String> progress) {
        var shard = view.shardOf(leaving.getId());
        if (shard != null && shard.getReplicasCount() > 0 && view.isMaster(leaving.getId())) {
            handOverMasterRole(leaving);
        }
        if (!leaving.getFailing()) {
            ClientDrain.awaitNoRedirects(
                    HostAndPort.of(leaving), view.isMaster(leaving.getId()), credentials, progress);
        }
        sentinels.proposeOrThrow(
                Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(leaving.getId())));
        return resetNode(leaving);
    }

    private void handOverMasterRole(NodeEntry master) {
        var reply = sentinels.handOver(HandOverRequest.newBuilder()
                .setNodeId(master.getId())
                .setGoal(HandOverGoal.TO_GO)
                .build());
        if (!reply.getDone()) {
            throw new OperatorException("the shard was not handed over: " + reply.getReason());
        }
    }

    /// Deletes the node's data, and waits until its sentinel is no longer needed. The node may be down.
    private @Nullable String resetNode(NodeEntry leaving) {
        try (var resp = new ServerConnection(HostAndPort.of(leaving), credentials)) {
            var reply = resp.callBytes(RESET_TIMEOUT_MS, List.of(Pipeline.toArguments("CLUSTER", "RESET")));
            return reply instanceof String refusal ? refusal : null;
        } catch (OperatorException down) {
            return down.getMessage();
        }
    }
}
