package io.redpoll.node.conversion;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The owner of each slot and the master of each node, by the rules with which the nodes of Redis would settle their
/// differences (Redis Cluster specification, "Hash slots configuration propagation").
///
/// A slot belongs to the master with the highest config epoch that claims it. A master that loses all its slots in this
/// way becomes a replica of the winner, together with its replicas.
final class ClusterLayout {
    private final Map<String, NodeLine> lines = new HashMap<>();
    private final @Nullable String[] ownerOfSlot = new String[HashSlot.COUNT];
    private final Map<String, BitSet> slotsOfMaster = new HashMap<>();

    /// For each former master, the node that has replaced it.
    private final Map<String, String> successors = new HashMap<>();

    private final List<NodeLine> masters;

    ClusterLayout(MergedFiles files) {
        files.nodeIds().forEach(id -> lines.put(id, files.lineOf(id)));
        var claimants = lines.values().stream()
                .filter(NodeLine::isMaster)
                .sorted(Comparator.comparingLong(NodeLine::configEpoch)
                        .thenComparing(NodeLine::isMyself)
                        .reversed()
                        .thenComparing(NodeLine::id))
                .toList();
        claimants.forEach(master -> assignFreeSlots(master, master.slots()));
        claimants.forEach(this::findSuccessor);
        masters = claimants.stream()
                .filter(master -> !successors.containsKey(master.id()))
                .toList();
        // At the end of a migration, the source may give a slot up before the target claims it.
        masters.forEach(master -> master.importingFrom().keySet().forEach(slot -> assignIfFree(master, slot)));
        masters.forEach(master -> assignFreeSlots(master, files.reportedSlotsOf(master.id())));
    }

    private void assignFreeSlots(NodeLine master, List<SlotRange> slots) {
        SlotRanges.of(slots).stream().forEach(slot -> assignIfFree(master, slot));
    }

    private void assignIfFree(NodeLine master, int slot) {
        if (ownerOfSlot[slot] == null) {
            ownerOfSlot[slot] = master.id();
            slotsOfMaster.computeIfAbsent(master.id(), _ -> new BitSet()).set(slot);
        }
    }

    private void findSuccessor(NodeLine master) {
        if (master.isMasterWithSlots() && !hasSlots(master.id())) {
            var winner = lines.get(ownerOfSlot[master.slots().getFirst().getFirst()]);
            if (winner != null && winner.supersedes(master)) {
                successors.put(master.id(), winner.id());
            }
        }
    }

    boolean hasSlots(String id) {
        return slotsOfMaster.containsKey(id);
    }

    List<SlotRange> slotsOf(String id) {
        return SlotRanges.fromBitSet(slotsOfMaster.getOrDefault(id, new BitSet()));
    }

    /// The master of a node's shard. It is the node itself for a master, and for a replica of an unknown node.
    String masterOf(String id) {
        var visited = new HashSet<String>();
        for (var line = lines.get(id); line != null && visited.add(line.id()); ) {
            var next = successors.getOrDefault(line.id(), line.masterId());
            if (next.isEmpty()) {
                return line.id();
            }
            line = lines.get(next);
        }
        return id;
    }

    /// An open migration between two masters.
    record Move(String sourceId, String targetId) {}

    /// The open migrations by slot. If source and target disagree, the source decides.
    SortedMap<Integer, Move> moves() {
        var moves = new TreeMap<Integer, Move>();
        for (var target : masters) {
            target.importingFrom().forEach((slot, source) -> addMove(moves, slot, source, target.id()));
        }
        for (var source : masters) {
            source.migratingTo().forEach((slot, target) -> addMove(moves, slot, source.id(), target));
        }
        return moves;
    }

    private void addMove(Map<Integer, Move> moves, int slot, String sourceId, String targetId) {
        var move = new Move(masterOf(sourceId), masterOf(targetId));
        if (move.sourceId().equals(ownerOfSlot[slot]) && !move.sourceId().equals(move.targetId())) {
            moves.put(slot, move);
        }
    }
}
