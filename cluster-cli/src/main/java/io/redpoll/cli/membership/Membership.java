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
    private static final int FUNCTION_COPY_TIMEOUT_MS = 60_000;

    /// Longer than the time that a leaving node waits for another node to replace its sentinel.
    private static final int CLUSTER_RESET_TIMEOUT_MS = 40_000;

    /// Adds an empty node, and waits until it is a master or a replica. A node that was added before, by a command
    /// that did not finish, is not added again.
    ///
    /// @param masterId the node that it must follow; null to make it the master of a new shard
    /// @return its id
    String addNode(HostAndPort address, @Nullable String masterId, ClusterReadyWaiter readyWaiter) {
        var newNodes = new NewNodes(credentials, channels);
        var viewBeforeAdd = new ClusterView(sentinels.readMap(), Map.of(), Map.of());
        var node = identifyNewNode(viewBeforeAdd, address, masterId);
        if (viewBeforeAdd.shardOf(node.getId()) == null) {
            if (masterId == null) {
                copyFunctions(viewBeforeAdd, address);
            }
            sentinels.proposeOrThrow(
                    Proposal.newBuilder().setMeet(AddNode.newBuilder().setNode(node)));
        }
        if (!newNodes.haveConfiguredSentinels(List.of(address))) {
            newNodes.introduceToCluster(
                    sentinels.readMap().getNodes(0), List.of(node), ClusterMap.getDefaultInstance());
        }
        if (masterId != null && !isInShardOf(viewBeforeAdd, node.getId(), masterId)) {
            requireNoKeys(address, node.getId());
            sentinels.proposeOrThrow(Proposal.newBuilder()
                    .setReplicate(Replicate.newBuilder().setNodeId(node.getId()).setMasterId(masterId)));
        }
        var deadline = readyWaiter.startDeadline();
        while (true) {
            var view = ClusterView.fetch(sentinels.readMap(), channels);
            if (isInShardOf(view, node.getId(), masterId == null ? node.getId() : masterId)
                    && isServing(view, node.getId())) {
                return node.getId();
            }
            deadline.sleepOrThrow(
                    "%s is in the cluster, but does not %s yet: see its log. Run the same command again to continue"
                                    .formatted(
                                            address.displayText(),
                                            masterId == null ? "lead" : "have all data of its shard")
                            + "; --timeout makes it wait longer");
        }
    }

    /// Asks a node who it is.
    ///
    /// @throws OperatorException if it cannot be [added][#addNode]
    NodeEntry identifyNewNode(ClusterView cluster, HostAndPort address, @Nullable String masterId) {
        return new NewNodes(credentials, channels)
                .validateAndDescribeNode(address, id -> isAlreadyAdded(cluster, id, masterId));
    }

    /// Gives a new master the functions of the cluster, which must be on every master.
    private void copyFunctions(ClusterView cluster, HostAndPort targetAddress) {
        var sourceAddress = cluster.map().getShardsList().stream()
                .map(shard -> cluster.node(shard.getMaster()))
                .filter(master -> !master.getFailing())
                .map(HostAndPort::of)
                .findFirst()
                .orElseThrow(() -> new OperatorException("no master of the cluster is up"));
        try (var source = new ServerConnection(sourceAddress, credentials);
                var target = new ServerConnection(targetAddress, credentials)) {
            var dumpReply = source.callForBinaryReply(
                    FUNCTION_COPY_TIMEOUT_MS, List.of(Pipeline.toArguments("FUNCTION", "DUMP")));
            if (!(dumpReply instanceof byte[] dumpPayload)) {
                throw new OperatorException(
                        "cannot read the functions of " + sourceAddress.displayText() + ": " + dumpReply);
            }
            // REPLACE, because an interrupted attempt may have copied them already.
            if (target.callForBinaryReply(
                            FUNCTION_COPY_TIMEOUT_MS,
                            List.of(Pipeline.toArguments("FUNCTION", "RESTORE", dumpPayload, "REPLACE")))
                    instanceof String refusal) {
                throw new OperatorException(
                        targetAddress.displayText() + " rejected the functions of the cluster: " + refusal);
            }
        }
    }

    /// Refuses a node that has keys. A master that has just given its slots away may still have copies of their keys,
    /// and could not follow another master with them.
    private void requireNoKeys(HostAndPort address, String nodeId) {
        var status = ClusterView.fetch(sentinels.readMap(), channels).status(nodeId);
        if (status != null && status.getKeys() > 0) {
            throw new OperatorException(
                    "%s is not empty: it holds %s keys. If its slots have just moved away, it is about to delete them: try again"
                            .formatted(address.displayText(), Terminal.formatNumber(status.getKeys())));
        }
    }

    /// Whether an earlier command has already added the node. If `masterId` is null, the node must be a master.
    /// Otherwise it must be in the shard of `masterId`, or still alone in a shard without slots.
    private static boolean isAlreadyAdded(ClusterView view, String nodeId, @Nullable String masterId) {
        var shard = view.shardOf(nodeId);
        if (shard == null || masterId == null) {
            return shard != null && shard.getMaster().equals(nodeId);
        }
        return isInShardOf(view, nodeId, masterId) || (shard.getSlotsCount() == 0 && shard.getReplicasCount() == 0);
    }

    private static boolean isInShardOf(ClusterView view, String nodeId, String otherNodeId) {
        var shard = view.shardOf(nodeId);
        return shard != null && ClusterView.memberIds(shard).contains(otherNodeId);
    }

    private static boolean isServing(ClusterView view, String nodeId) {
        var status = view.status(nodeId);
        return status != null && (view.isMaster(nodeId) ? status.getRole() == Role.MASTER : status.getLinkUp());
    }

    /// Removes a node that has no slots, or whose shard has other nodes. A master hands over first, and clients
    /// get time to notice that.
    ///
    /// @param progressPrinter shows what the command is waiting for
    /// @return the reason why the node still has its data; null if it has deleted the data
    @Nullable
    String removeNode(ClusterView view, NodeEntry leavingNode, Consumer<String> progressPrinter) {
        var shard = view.shardOf(leavingNode.getId());
        if (shard != null && shard.getReplicasCount() > 0 && view.isMaster(leavingNode.getId())) {
            handOverMasterRole(leavingNode);
        }
        if (!leavingNode.getFailing()) {
            ClientDrain.awaitNoRedirects(
                    HostAndPort.of(leavingNode), view.isMaster(leavingNode.getId()), credentials, progressPrinter);
        }
        sentinels.proposeOrThrow(
                Proposal.newBuilder().setForget(ForgetNode.newBuilder().setNodeId(leavingNode.getId())));
        return tryResetNode(leavingNode);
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
    private @Nullable String tryResetNode(NodeEntry leavingNode) {
        try (var connection = new ServerConnection(HostAndPort.of(leavingNode), credentials)) {
            var reply = connection.callForBinaryReply(
                    CLUSTER_RESET_TIMEOUT_MS, List.of(Pipeline.toArguments("CLUSTER", "RESET")));
            return reply instanceof String refusal ? refusal : null;
        } catch (OperatorException down) {
            return down.getMessage();
        }
    }
}
