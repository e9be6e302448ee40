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
    static String refusalReason(BitSet requested, SlotMap slots, String targetId, List<Long> keyCountBySlot) {
        var found = (BitSet) requested.clone();
        found.andNot(slotsWithStaleCopies(slots, targetId));
        for (int slot = found.nextSetBit(0); slot >= 0; slot = found.nextSetBit(slot + 1)) {
            found.set(slot, slot < keyCountBySlot.size() && keyCountBySlot.get(slot) > 0);
        }
        return found.isEmpty()
                ? ""
                : "the target has keys in slots " + SlotRanges.format(SlotRanges.fromBitSet(found))
                        + " that exist nowhere else, because a move key by key was interrupted. To finish it, use"
                        + " CLUSTER SETSLOT " + found.nextSetBit(0) + " MIGRATING " + targetId
                        + " and then cluster-cli rebalance";
    }

    /// The slots in which the target has only copies that it will delete.
    private static BitSet slotsWithStaleCopies(SlotMap slots, String target) {
        var old = new BitSet();
        var shard = slots.shardOfNode(target);
        if (shard != null) {
            old.or(SlotRanges.of(shard.getMovedAwayList()));
            slots.clusterMap().getTransfersList().stream()
                    .filter(interrupted -> interrupted.getTarget().equals(shard.getId()))
                    .forEach(interrupted -> old.or(SlotRanges.of(interrupted.getSlotsList())));
        }
        return old;
    }
}
