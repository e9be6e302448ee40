package io.redpoll.chaos.cluster;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The present state of a cluster, according to its servers.
record ClusterState(ClusterUnderTest cluster) {
    private static final int SLOTS = 16384;

    ClusterServer masterOf(int slot) {
        var view = view();
        for (var master : view.masters()) {
            if (new Topology(List.of(master)).servedSlots().get(slot)) {
                return member(master);
            }
        }
        throw new AssertionError("slot " + slot + " has no master in " + view.owners());
    }

    List<ClusterServer> masters() {
        return view().masters().stream()
                .sorted(Comparator.comparingInt(
                        entry -> new Topology(List.of(entry)).servedSlots().nextSetBit(0)))
                .map(this::member)
                .toList();
    }

    List<ClusterServer> replicasOf(ClusterServer master) {
        var view = view();
        return view.masters().stream()
                .filter(entry -> entry.address().equals(master.address()))
                .flatMap(entry -> view.replicasOf(entry).stream())
                .map(this::member)
                .toList();
    }

    private ClusterServer member(Topology.Entry entry) {
        return cluster.nodes().stream()
                .filter(node -> node.address().equals(entry.address()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no node was started at " + entry.address()));
    }

    /// The cluster according to the first node that knows it. A node that has just started without data does not.
    private Topology view() {
        IOException last = null;
        for (var node : cluster.nodes()) {
            if (cluster.isAlive(node)) {
                try {
                    var view = view(node);
                    if (!view.masters().isEmpty()) {
                        return view;
                    }
                } catch (IOException failed) {
                    last = failed;
                }
            }
        }
        throw new AssertionError("no node that answers knows a master", last);
    }

    private static Topology view(ClusterServer node) throws IOException {
        if (Wire.ask(node, "CLUSTER", "NODES") instanceof String nodes) {
            return Topology.parse(nodes);
        }
        throw new IOException(node + " does not answer CLUSTER NODES");
    }

    /// A description of a problem; null if the cluster is healthy.
    @Nullable
    String missingForHealth() throws IOException {
        for (var member : Stream.concat(cluster.nodes().stream(), cluster.sentinels().stream())
                .toList()) {
            if (!cluster.isAlive(member)) {
                return member + " does not run";
            }
        }
        for (var sentinel : cluster.sentinels()) {
            if (!"PONG".equals(Wire.ask(sentinel, "PING"))) {
                return sentinel + " does not answer PING";
            }
        }
        return missingForHealth(cluster.nodes());
    }

    /// The same for the nodes alone.
    static @Nullable String missingForHealth(List<ClusterServer> nodes) throws IOException {
        var owners = view(nodes.getFirst()).owners();
        for (var node : nodes) {
            var missing = missingAt(node, owners);
            if (missing != null) {
                return node + ": " + missing;
            }
        }
        return null;
    }

    /// A problem of one node: it sees other owners than the others, slots have no master, or a link is down.
    private static @Nullable String missingAt(ClusterServer node, Map<String, String> owners) throws IOException {
        var view = view(node);
        if (!view.owners().equals(owners)) {
            return "sees masters " + view.owners() + " where another sees " + owners;
        }
        if (view.servedSlots().cardinality() < SLOTS) {
            return "only " + view.servedSlots().cardinality() + " slots have a master";
        }
        if (!String.valueOf(Wire.ask(node, "CLUSTER", "INFO")).contains("cluster_state:ok")) {
            return "CLUSTER INFO does not say cluster_state:ok";
        }
        boolean isMaster = owners.containsValue(node.address());
        if (!(Wire.ask(node, "ROLE") instanceof List<?> role)) {
            return "does not answer ROLE";
        }
        if (isMaster) {
            boolean isFollowed = "master".equals(role.getFirst()) && role.get(2) instanceof List<?> l && !l.isEmpty();
            return isFollowed ? null : "is no master with a replica: ROLE says " + role;
        }
        boolean isConnected = "slave".equals(role.getFirst()) && "connected".equals(role.get(3));
        return isConnected ? null : "is no connected replica: ROLE says " + role;
    }
}
