package io.redpoll.cli.cluster;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.StatusRuntimeException;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The state of a cluster: the sentinels' map, and the status of each node.
///
/// @param statusByNodeId the status of each node by its id; nodes that do not answer are in
///     `errorByUnresponsiveNodeId` instead, with the reason
public record ClusterView(
        ClusterMap map, Map<String, StatusReply> statusByNodeId, Map<String, String> errorByUnresponsiveNodeId) {
    private static final long STATUS_TIMEOUT_SECONDS = 10;

    /// Asks all nodes of a map in parallel.
    public static ClusterView fetch(ClusterMap map, RpcChannels channels) {
        return fetch(map, channels, STATUS_TIMEOUT_SECONDS);
    }

    /// Asks all nodes of a map in parallel, with a timeout.
    ///
    /// @param timeoutSeconds how long to wait for a node's answer
    public static ClusterView fetch(ClusterMap map, RpcChannels channels, long timeoutSeconds) {
        var statusFutureByNodeId = new LinkedHashMap<String, ListenableFuture<StatusReply>>();
        for (var node : map.getNodesList()) {
            statusFutureByNodeId.put(
                    node.getId(), requestStatus(channels.connectAddressOf(node), channels, timeoutSeconds));
        }
        var statuses = new HashMap<String, StatusReply>();
        var errorByNodeId = new HashMap<String, String>();
        statusFutureByNodeId.forEach((id, answer) -> {
            try {
                statuses.put(id, awaitStatus(answer));
            } catch (StatusRuntimeException e) {
                errorByNodeId.put(id, RpcChannels.failureReason(e));
            }
        });
        return new ClusterView(map, Map.copyOf(statuses), Map.copyOf(errorByNodeId));
    }

    public static ListenableFuture<StatusReply> requestStatus(HostAndPort address, RpcChannels channels) {
        return requestStatus(address, channels, STATUS_TIMEOUT_SECONDS);
    }

    public static ListenableFuture<StatusReply> requestStatus(
            HostAndPort address, RpcChannels channels, long timeoutSeconds) {
        return ShardGrpc.newFutureStub(channels.channelToNode(address))
                .withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance());
    }

    public static StatusReply awaitStatus(ListenableFuture<StatusReply> statusFuture) {
        try {
            return statusFuture.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StatusRuntimeException refusal) {
                throw refusal;
            }
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new OperatorException("interrupted");
        }
    }

    @Nullable
    public StatusReply status(String nodeId) {
        return statusByNodeId.get(nodeId);
    }

    public NodeEntry node(String id) {
        return map.getNodesList().stream()
                .filter(node -> node.getId().equals(id))
                .findFirst()
                .orElseGet(() -> NodeEntry.newBuilder().setId(id).setHost("?").build());
    }

    public HostAndPort address(String id) {
        return HostAndPort.of(node(id));
    }

    /// The node's shard; null if the node is in the map but in no shard
    @Nullable
    public ShardEntry shardOf(String nodeId) {
        return map.getShardsList().stream()
                .filter(shard -> memberIds(shard).contains(nodeId))
                .findFirst()
                .orElse(null);
    }

    /// The shard of a node.
    ///
    /// @param nodeAddressOrId identifies the node, as for [#findNode(String)]
    /// @throws OperatorException if the node is in no shard
    public ShardEntry requireShardOf(String nodeAddressOrId) {
        var shard = shardOf(findNode(nodeAddressOrId).getId());
        if (shard == null) {
            throw new OperatorException("node " + nodeAddressOrId + " is in no shard");
        }
        return shard;
    }

    /// The total number of keys of all masters that answered.
    public long totalKeys() {
        return map.getShardsList().stream()
                .map(shard -> status(shard.getMaster()))
                .filter(Objects::nonNull)
                .mapToLong(StatusReply::getKeys)
                .sum();
    }

    public boolean isMaster(String nodeId) {
        return map.getShardsList().stream().anyMatch(shard -> shard.getMaster().equals(nodeId));
    }

    /// The ids of the shard's nodes, with the master first.
    public static List<String> memberIds(ShardEntry shard) {
        var members = new ArrayList<String>();
        members.add(shard.getMaster());
        members.addAll(shard.getReplicasList());
        return members;
    }

    /// Finds a node by its address, its id or the beginning of its id.
    public NodeEntry findNode(String addressOrIdPrefix) {
        var matchingNodes = map.getNodesList().stream()
                .filter(node -> HostAndPort.of(node).displayText().equals(addressOrIdPrefix)
                        || (node.getHostname() + ":" + node.getPort()).equals(addressOrIdPrefix)
                        || node.getId().startsWith(addressOrIdPrefix))
                .toList();
        if (matchingNodes.size() > 1
                && !matchingNodes.stream().allMatch(node -> node.getId().startsWith(addressOrIdPrefix))) {
            // A new node can have the address of one that is down and still in the map.
            matchingNodes =
                    matchingNodes.stream().filter(node -> !node.getFailing()).toList();
        }
        if (matchingNodes.size() != 1) {
            throw new OperatorException((matchingNodes.isEmpty() ? "no node" : matchingNodes.size() + " nodes")
                    + " of this cluster have the name '" + addressOrIdPrefix + "': cluster-cli nodes lists them");
        }
        return matchingNodes.getFirst();
    }
}
