package io.redpoll.sentinel.control;

import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tracks the nodes that are connected to this sentinel but are not in the cluster map, and proposes to add them.
///
/// If the map has a node that is down at the same address, the unknown node is that node after losing its data
/// directory, and with it its id. It is proposed as a replica of the old node's shard. A node that was replaced while
/// it was down also returns as a replica when it starts again. A new node that names a shard (`cluster-shard`) joins
/// the other nodes that name the same shard.
///
/// Checks again after each change of the state, because the old node counts as down only some time after the new one
/// has started. Safe for any thread.
final class UnknownNodes implements StateListener {
    private static final long RETRY_DELAY_MS = 500;
    private static final int NODE_ENTRY_BYTES_MAX = 4 << 10;

    private final ControlGroup group;
    private final NewNodeCheck newNodeCheck;
    private final Events events;

    /// The nodes that announced themselves, by connection.
    private final Map<Object, NodeEntry> nodesByConnection = new ConcurrentHashMap<>();

    private final AtomicBoolean isAdmitting = new AtomicBoolean();
    private volatile boolean needsAdmissionRecheck;
    private volatile String lastWarning = "";

    UnknownNodes(ControlGroup group, NewNodeCheck newNodeCheck, Events events) {
        this.group = group;
        this.newNodeCheck = newNodeCheck;
        this.events = events;
    }

    /// Whether a node takes so little heap that it may be kept for each call.
    static boolean isWithinSizeLimit(NodeEntry node) {
        return ParsedSize.of(node) <= NODE_ENTRY_BYTES_MAX;
    }

    void onAnnouncement(Object connection, NodeEntry node) {
        nodesByConnection.put(connection, node);
        if (mayJoin(group.state(), node)) {
            scheduleAdmission(group.state());
        }
    }

    /// All connected nodes, as they announced themselves.
    List<NodeEntry> connectedNodes() {
        return List.copyOf(nodesByConnection.values());
    }

    void onDisconnect(Object connection) {
        nodesByConnection.remove(connection);
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        if (before.map().getVersion() != after.map().getVersion()) {
            scheduleAdmission(after);
        }
    }

    private void scheduleAdmission(ControlState state) {
        needsAdmissionRecheck = true;
        boolean hasNodeToAdmit = nodesByConnection.values().stream().anyMatch(node -> mayJoin(state, node));
        if (hasNodeToAdmit && isAdmitting.compareAndSet(false, true)) {
            Thread.ofVirtual().name("unknown nodes").start(this::admitUntilDone);
        }
    }

    /// Proposes the unknown nodes that may join, and retries until none is left.
    private void admitUntilDone() {
        try {
            boolean areAllAdmitted = false;
            while (!areAllAdmitted) {
                needsAdmissionRecheck = false;
                areAllAdmitted = tryAdmitAll();
                if (!areAllAdmitted) {
                    Thread.sleep(RETRY_DELAY_MS);
                }
            }
        } catch (InterruptedException interrupted) {
            return;
        } finally {
            isAdmitting.set(false);
        }
        if (needsAdmissionRecheck) {
            scheduleAdmission(group.state());
        }
    }

    private boolean tryAdmitAll() {
        boolean areAllAdmitted = true;
        for (var node : nodesByConnection.values()) {
            if (mayJoin(group.state(), node)) {
                areAllAdmitted &= tryAdmit(node);
            }
        }
        return areAllAdmitted;
    }

    /// The connected nodes that are not in the cluster map. May briefly include nodes that have already stopped.
    List<NodeEntry> nodesOutsideMap() {
        var state = group.state();
        var nodesById = new HashMap<String, NodeEntry>(); // a set of entries would be slow for equal hash codes
        for (var node : nodesByConnection.values()) {
            if (state.node(node.getId()).isEmpty()) {
                nodesById.put(node.getId(), node);
            }
        }
        return List.copyOf(nodesById.values());
    }

    /// Whether the state machine would accept the node.
    private static boolean mayJoin(ControlState state, NodeEntry node) {
        var map = state.map();
        return map.getNodesCount() > 0
                && state.node(node.getId()).isEmpty()
                && (node.hasShard() || wasReplacedInMap(state, node) || isAddressOfDownNode(map, node));
    }

    private static boolean wasReplacedInMap(ControlState state, NodeEntry node) {
        return state.snapshot().getReplacedList().stream()
                .anyMatch(replaced -> replaced.getNodeId().equals(node.getId()));
    }

    private static boolean isAddressOfDownNode(ClusterMap map, NodeEntry node) {
        return map.getNodesList().stream()
                .anyMatch(known -> known.getFailing()
                        && known.getHost().equals(node.getHost())
                        && known.getPort() == node.getPort());
    }

    /// @return false if the proposal must be repeated later
    private boolean tryAdmit(NodeEntry node) {
        boolean wasReplacedEarlier = wasReplacedInMap(group.state(), node);
        var refusal = wasReplacedEarlier ? "" : newNodeCheck.refusalReason(node).orElse("");
        if (refusal.isEmpty()) {
            try {
                var outcome =
                        group.commitAndAwaitApplied(ControlEntry.newBuilder().setAdmit(node));
                if (outcome.getAccepted()) {
                    events.logNotice("node " + node.getId() + " at " + node.getHost() + ":" + node.getPort()
                            + (wasReplacedEarlier
                                    ? " has come back and is a replica of its shard again"
                                    : " is new and joins the cluster"));
                    return true;
                }
                refusal = outcome.getReason();
            } catch (IOException consensusFailure) {
                refusal = String.valueOf(consensusFailure.getMessage());
            }
        }
        if (!refusal.equals(lastWarning)) {
            lastWarning = refusal;
            events.logNotice("node " + node.getId() + " at " + node.getHost() + ":" + node.getPort()
                    + " cannot join the cluster yet: " + refusal);
        }
        return false;
    }
}
