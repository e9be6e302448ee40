package io.redpoll.node.migration;

import io.redpoll.node.cluster.SlotMap;
import io.redpoll.proto.cluster.SlotRanges;
import java.util.BitSet;
import java.util.List;

/// Finds keys that exist only at the target, although this shard owns their slot. CLUSTER SETSLOT … STABLE leaves such
/// keys behind if it ends an unfinished key-by-key migration.
///
/// Before a shard receives a slot by atomic migration, it deletes its own keys in that slot. So slots with such keys
/// must not be migrated atomically.
final class OrphanedKeys {
    private OrphanedKeys() {}

    /// Checks whether the target has such keys in the wanted slots.
    ///
    /// @param targetId the id of the target master
    /// @param keyCountBySlot the number of keys that it has in each slot; empty if it cannot say
    /// @return why the slots cannot be migrated atomically; empty if they can
    static String refusalReason(BitSet requestedSlots, SlotMap slotMap, String targetId, List<Long> keyCountBySlot) {
        var slotsWithOrphanedKeys = (BitSet) requestedSlots.clone();
        slotsWithOrphanedKeys.andNot(slotsWithStaleCopies(slotMap, targetId));
        for (int slot = slotsWithOrphanedKeys.nextSetBit(0);
                slot >= 0;
                slot = slotsWithOrphanedKeys.nextSetBit(slot + 1)) {
            slotsWithOrphanedKeys.set(slot, slot < keyCountBySlot.size() && keyCountBySlot.get(slot) > 0);
        }
        return slotsWithOrphanedKeys.isEmpty()
                ? ""
                : "the target has keys in slots " + SlotRanges.format(SlotRanges.fromBitSet(slotsWithOrphanedKeys))
                        + " that exist nowhere else, because a move key by key was interrupted. To finish it, use"
                        + " CLUSTER SETSLOT " + slotsWithOrphanedKeys.nextSetBit(0) + " MIGRATING " + targetId
                        + " and then cluster-cli rebalance";
    }

    /// The slots in which the target has only copies that it will delete.
    private static BitSet slotsWithStaleCopies(SlotMap slotMap, String targetNodeId) {
        var staleSlots = new BitSet();
        var shard = slotMap.shardOfNode(targetNodeId);
        if (shard != null) {
            staleSlots.or(SlotRanges.of(shard.getMovedAwayList()));
            slotMap.clusterMap().getTransfersList().stream()
                    .filter(transfer -> transfer.getTarget().equals(shard.getId()))
                    .forEach(transfer -> staleSlots.or(SlotRanges.of(transfer.getSlotsList())));
        }
        return staleSlots;
    }
}
