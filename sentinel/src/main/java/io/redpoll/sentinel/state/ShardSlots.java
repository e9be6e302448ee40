package io.redpoll.sentinel.state;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.BitSet;

/// The slots of the shards in a map that is being changed.
record ShardSlots(ClusterMap.Builder map) {
    /// The shard of a master.
    ///
    /// @throws ChangeRefusedException if the node is unknown or not a master
    ShardEntry shardOfMaster(String masterId) {
        return map.getShardsList().stream()
                .filter(shard -> shard.getMaster().equals(masterId))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException(
                        map.getNodesList().stream()
                                        .anyMatch(node -> node.getId().equals(masterId))
                                ? "Target node is not a master"
                                : "Unknown node " + masterId));
    }

    ShardEntry byId(String shardId) {
        return shardBuilder(shardId).build();
    }

    boolean hasShard(String shardId) {
        return map.getShardsList().stream().anyMatch(entry -> entry.getId().equals(shardId));
    }

    void addSlots(String shardId, BitSet slots) {
        var entry = shardBuilder(shardId);
        var ownedSlots = SlotRanges.of(entry.getSlotsList());
        ownedSlots.or(slots);
        entry.clearSlots().addAllSlots(SlotRanges.fromBitSet(ownedSlots));
    }

    /// Removes slots from their owner, and records that it may still have stale copies of their keys.
    void removeSlots(String shardId, BitSet slots) {
        var entry = shardBuilder(shardId);
        var ownedSlots = SlotRanges.of(entry.getSlotsList());
        ownedSlots.andNot(slots);
        entry.clearSlots().addAllSlots(SlotRanges.fromBitSet(ownedSlots));
        markStaleCopies(shardId, slots);
    }

    /// Records that a shard may have stale copies of keys in these slots, which it must delete.
    void markStaleCopies(String shardId, BitSet slots) {
        var entry = shardBuilder(shardId);
        var movedAwaySlots = SlotRanges.of(entry.getMovedAwayList());
        movedAwaySlots.or(slots);
        entry.clearMovedAway().addAllMovedAway(SlotRanges.fromBitSet(movedAwaySlots));
    }

    /// Records that the shard is about to receive keys in these slots, so it must not delete them as stale copies.
    void unmarkStaleCopies(String shardId, BitSet slots) {
        var entry = shardBuilder(shardId);
        var movedAwaySlots = SlotRanges.of(entry.getMovedAwayList());
        movedAwaySlots.andNot(slots);
        entry.clearMovedAway().addAllMovedAway(SlotRanges.fromBitSet(movedAwaySlots));
    }

    private ShardEntry.Builder shardBuilder(String id) {
        return map.getShardsBuilderList().stream()
                .filter(shard -> shard.getId().equals(id))
                .findFirst()
                .orElseThrow();
    }
}
