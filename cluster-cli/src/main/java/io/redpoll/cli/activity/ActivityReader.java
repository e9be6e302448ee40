package io.redpoll.cli.activity;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Reads the counters of all nodes repeatedly, and returns what each node did since the previous reading. Keeps one
/// connection to each node. Used by one thread, which asks the nodes in parallel.
public final class ActivityReader implements AutoCloseable {
    /// If a node takes longer, its activity is unknown this time.
    private static final int TIMEOUT_MS = 2_000;

    private final Credentials credentials;
    private final Map<String, ServerConnection> connectionByNodeId = new ConcurrentHashMap<>();
    private final Map<String, Counters> lastCountersByNodeId = new ConcurrentHashMap<>();

    public ActivityReader(Credentials credentials) {
        this.credentials = credentials;
    }

    /// What the nodes did since their last answer, by node id. Unknown if a node is too slow to answer, was
    /// restarted, or is asked for the first time. Nodes that are down are missing.
    public Map<String, ActivityStats> readActivityByNode(ClusterView view) {
        var activities = new ConcurrentHashMap<String, ActivityStats>();
        var reachableNodes = view.map().getNodesList().stream()
                .filter(node -> view.status(node.getId()) != null)
                .toList();
        var nodeIdsToDisconnect = new HashSet<>(connectionByNodeId.keySet());
        reachableNodes.forEach(node -> nodeIdsToDisconnect.remove(node.getId()));
        nodeIdsToDisconnect.forEach(this::disconnect);
        lastCountersByNodeId
                .keySet()
                .retainAll(
                        view.map().getNodesList().stream().map(NodeEntry::getId).toList());
        Parallel.mapInParallel(reachableNodes, node -> tryReadNodeActivity(node, activities));
        return activities;
    }

    private boolean tryReadNodeActivity(NodeEntry node, Map<String, ActivityStats> activityByNodeId) {
        try {
            var connection = connectionByNodeId.get(node.getId());
            if (connection == null) {
                connection = new ServerConnection(HostAndPort.of(node), credentials, TIMEOUT_MS);
                connectionByNodeId.put(node.getId(), connection);
            }
            var counters = Counters.read(connection);
            var previousCounters = lastCountersByNodeId.put(node.getId(), counters);
            activityByNodeId.put(
                    node.getId(),
                    previousCounters == null
                            ? ActivityStats.UNKNOWN
                            : ActivityStats.between(previousCounters, counters));
            return true;
        } catch (OperatorException slow) {
            disconnect(node.getId());
            activityByNodeId.put(node.getId(), ActivityStats.UNKNOWN);
            return false;
        }
    }

    private void disconnect(String nodeId) {
        var connection = connectionByNodeId.remove(nodeId);
        if (connection != null) {
            connection.close();
        }
    }

    @Override
    public void close() {
        connectionByNodeId.values().forEach(ServerConnection::close);
    }
}
