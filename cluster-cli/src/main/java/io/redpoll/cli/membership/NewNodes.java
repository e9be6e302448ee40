package io.redpoll.cli.membership;

import io.grpc.StatusRuntimeException;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.BeginRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.HostRequest;
import io.redpoll.proto.rpc.JoinReply;
import io.redpoll.proto.rpc.JoinRequest;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.proto.rpc.JoiningGrpc.JoiningBlockingStub;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.StatusReply;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Prepares nodes that will join a cluster.
///
/// @param timeoutSeconds how long to wait for each reply of a node
record NewNodes(Credentials credentials, RpcChannels channels, int timeoutSeconds) {
    /// Enough time to elect a first sentinel.
    static final int JOIN_TIMEOUT_SECONDS = 20;

    NewNodes(Credentials credentials, RpcChannels channels) {
        this(credentials, channels, JOIN_TIMEOUT_SECONDS);
    }

    /// Asks a node for its identity.
    ///
    /// @throws OperatorException if it cannot join a cluster, for instance because it has data
    NodeEntry validateAndDescribeNode(HostAndPort address) {
        return validateAndDescribeNode(address, id -> false);
    }

    /// Asks a node who it is.
    ///
    /// @param isAlreadyInCluster whether the node with this id has already joined in its intended role; such a
    /// node may have data
    /// @throws OperatorException if it cannot join a cluster
    NodeEntry validateAndDescribeNode(HostAndPort address, Predicate<String> isAlreadyInCluster) {
        var status = readStatus(address);
        if (!status.getClusterEnabled()) {
            throw new OperatorException(
                    address.displayText() + " runs without a cluster: start it with --cluster-enabled yes");
        }
        boolean isNew = !isAlreadyInCluster.test(status.getNodeId());
        if (isNew && !status.getShardId().isEmpty()) {
            throw new OperatorException(address.displayText() + " is in a cluster already: cluster-cli info "
                    + address.displayText() + " shows it");
        }
        if (isNew && status.getKeys() > 0) {
            throw new OperatorException("%s is not empty: it holds %s keys"
                    .formatted(address.displayText(), Terminal.formatNumber(status.getKeys())));
        }
        return NodeEntry.newBuilder()
                .setId(status.getNodeId())
                .setHost(status.getHost().isEmpty() ? address.host() : status.getHost())
                .setPort(status.getPort() == 0 ? address.port() : status.getPort())
                .setPeerPort(status.getPeerPort() == 0 ? address.port() : status.getPeerPort())
                .setTlsPort(status.getTlsPort())
                .setBusPort(status.getBusPort())
                .build();
    }

    /// Whether these nodes are configured with sentinels. Otherwise some of the nodes will run sentinels themselves.
    ///
    /// @throws OperatorException if only some of the nodes are configured with sentinels
    boolean haveConfiguredSentinels(List<HostAndPort> addresses) {
        var nodesWithoutSentinels =
                addresses.stream().filter(this::lacksConfiguredSentinels).toList();
        if (!nodesWithoutSentinels.isEmpty() && nodesWithoutSentinels.size() < addresses.size()) {
            throw new OperatorException(nodesWithoutSentinels.getFirst().displayText()
                    + " knows no sentinels, others do: start it with --cluster-sentinels HOST:PORT …");
        }
        return nodesWithoutSentinels.isEmpty();
    }

    private boolean lacksConfiguredSentinels(HostAndPort address) {
        try (var resp =
                new ServerConnection(address, credentials, (int) Math.min(Integer.MAX_VALUE, timeoutSeconds * 1000L))) {
            return Sentinels.addressesConfiguredOn(resp).isEmpty();
        }
    }

    private StatusReply readStatus(HostAndPort address) {
        try {
            return ClusterView.awaitStatus(ClusterView.requestStatus(address, channels, timeoutSeconds));
        } catch (StatusRuntimeException e) {
            throw new OperatorException(address.displayText() + " " + RpcChannels.describeFailure(e));
        }
    }

    /// Makes a node run the first sentinel.
    ///
    /// @return the address of that sentinel
    HostAndPort startFirstSentinel(NodeEntry firstNode) {
        channels.rememberEmbeddedSentinelHosts(List.of(firstNode));
        try {
            var sentinel = joiningStub(firstNode)
                    .begin(BeginRequest.newBuilder()
                            .setAskedHost(firstNode.getHost())
                            .build());
            return new HostAndPort(sentinel.getHost(), sentinel.getPort());
        } catch (StatusRuntimeException e) {
            throw new OperatorException(HostAndPort.of(firstNode).displayText() + " cannot run a sentinel: "
                    + RpcChannels.failureReason(e));
        }
    }

    /// Makes a node of a cluster run a sentinel that joins the group.
    ///
    /// @return the address of that sentinel
    HostAndPort startSentinelOn(NodeEntry node, List<GroupPeer> groupMembers) {
        var request = HostRequest.newBuilder().setAskedHost(node.getHost());
        groupMembers.forEach(peer -> request.addOthers(
                SentinelEntry.newBuilder().setHost(peer.getHost()).setPort(peer.getPort())));
        try {
            var sentinel = joiningStub(node).host(request.build());
            return new HostAndPort(sentinel.getHost(), sentinel.getPort());
        } catch (StatusRuntimeException e) {
            throw new OperatorException(
                    HostAndPort.of(node).displayText() + " cannot run a sentinel: " + RpcChannels.failureReason(e));
        }
    }

    /// Gives the address of a node of the cluster to other nodes, so that they join it.
    ///
    /// @param map the cluster map; if it lists a node, that node need not ask the sentinels to add it
    void introduceToCluster(NodeEntry clusterMember, Collection<NodeEntry> joiningNodes, ClusterMap map) {
        var request = JoinRequest.newBuilder()
                .setHost(clusterMember.getHost())
                .setPort(clusterMember.getPeerPort())
                .setMap(map)
                .build();
        Parallel.mapInParallel(joiningNodes, other -> sendJoinRequest(other, request));
    }

    private JoinReply sendJoinRequest(NodeEntry node, JoinRequest request) {
        try {
            var reply = joiningStub(node).join(request);
            if (!reply.getReason().isEmpty()) {
                throw new OperatorException(HostAndPort.of(node).displayText() + " cannot join: " + reply.getReason());
            }
            return reply;
        } catch (StatusRuntimeException e) {
            throw new OperatorException(
                    HostAndPort.of(node).displayText() + " cannot join: " + RpcChannels.failureReason(e));
        }
    }

    private JoiningBlockingStub joiningStub(NodeEntry node) {
        return JoiningGrpc.newBlockingStub(channels.channelToNode(channels.connectAddressOf(node)))
                .withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS);
    }
}
