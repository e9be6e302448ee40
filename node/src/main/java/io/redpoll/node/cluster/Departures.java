package io.redpoll.node.cluster;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/// Remembers the slots that recently left this node's shard key by key, and the nodes that recently left the cluster.
///
/// The new owner of a slot may get the cluster map a moment later than this node. Until then it would redirect clients
/// back here. So at first this node redirects with ASK instead of MOVED, because the new owner serves a client after
/// ASK with either map. A slot that moved at once is redirected with MOVED, because some clients fail if ASK names a
/// node that they do not know: see [ServingState#isAwaitingMigratedSlots()].
///
/// Tools send CLUSTER FORGET to every node, but here the first one already removes the node from the shared map. The
/// other nodes remember the removed node so that they can reply with OK.
final class Departures {
    /// Longer than the sentinels need to send a map to every node.
    static final long MAP_PROPAGATION_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    /// As in Redis, which bans a node for this long after CLUSTER FORGET.
    private static final long DEPARTED_NODE_MEMORY_NS = TimeUnit.SECONDS.toNanos(60);

    private static final int REMEMBERED_NODES_MAX = 1024;

    /// For each slot, when it moved away; 0 if it has not.
    private volatile @Nullable AtomicLongArray departureTimeNsBySlot;

    private final Map<String, Long> departureTimeNsByNodeId = new ConcurrentHashMap<>();

    void recordDepartures(SlotMap oldSlotMap, SlotMap newSlotMap) {
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            if (oldSlotMap.stateOf(slot) == SlotState.MIGRATING && newSlotMap.stateOf(slot) == SlotState.MOVED_AWAY) {
                ensureSlotDepartureTimes().set(slot, System.nanoTime() | 1);
            }
        }
        departureTimeNsByNodeId.values().removeIf(leftAtNs -> System.nanoTime() - leftAtNs > DEPARTED_NODE_MEMORY_NS);
        oldSlotMap.nodes().stream()
                .map(NodeEntry::getId)
                .filter(id -> newSlotMap.node(id) == null)
                .limit(REMEMBERED_NODES_MAX - (long) departureTimeNsByNodeId.size())
                .forEach(id -> departureTimeNsByNodeId.put(id, System.nanoTime()));
    }

    private AtomicLongArray ensureSlotDepartureTimes() {
        var departureTimesNs = departureTimeNsBySlot;
        if (departureTimesNs == null) {
            departureTimesNs = new AtomicLongArray(HashSlot.COUNT);
            departureTimeNsBySlot = departureTimesNs;
        }
        return departureTimesNs;
    }

    boolean hasSlotRecentlyLeft(int slot) {
        var departureTimesNs = departureTimeNsBySlot;
        return departureTimesNs != null
                && departureTimesNs.get(slot) != 0
                && System.nanoTime() - departureTimesNs.get(slot) < MAP_PROPAGATION_NS_MAX;
    }

    boolean hasNodeRecentlyLeft(String nodeId) {
        var leftAtNs = departureTimeNsByNodeId.get(nodeId);
        return leftAtNs != null && System.nanoTime() - leftAtNs < DEPARTED_NODE_MEMORY_NS;
    }
}
