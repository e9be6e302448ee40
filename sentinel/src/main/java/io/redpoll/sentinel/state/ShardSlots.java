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
    ShardEntry shardOfMaster(String master) {
        return map.getShardsList().stream()
                .filter(shard -> shard.getMaster().equals(master))
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException(
                        map.getNodesList().stream()
                                        .anyMatch(node -> node.getId().equals(master))
                                ? "Target node is not a master"
                                : "Unknown node " + master));
    }

    ShardEntry byId(String shard) {
        return shardBuilder(shard).build();
    }

    boolean hasShard(String shard) {
        return map.getShardsList().stream().anyMatch(entry -> entry.getId().equals(shard));
    }

    void addSlots(String shard, BitSet slots) {
        var entry = shardBuilder(shard);
        var own = SlotRanges.of(entry.getSlotsList());
        own.or(slots);
        entry.clearSlots().addAllSlots(SlotRanges.fromBitSet(own));
    }

    /// Removes slots from their owner, and records that it may still have stale copies of their keys.
    void removeSlots(String shard, BitSet slots) {
        var entry = shardBuilder(shard);
        var own = SlotRanges.of(entry.getSlotsList());
        own.andNot(slots);
        entry.clearSlots().addAllSlots(SlotRanges.fromBitSet(own));
        markStaleCopies(shard, slots);
    }

    /// Records that a shard may have stale copies of keys in these slots, which it must delete.
    void markStaleCopies(String shard, BitSet slots) {
        var entry = shardBuilder(shard);
        var movedAway = SlotRanges.of(entry.getMovedAwayList());
        movedAway.or(slots);
        entry.clearMovedAway().addAllMovedAway(SlotRanges.fromBitSet(movedAway));
    }

    /// Records that the shard is about to receive keys in these slots, so it must not delete them as stale copies.
    void unmarkStaleCopies(String shard, BitSet slots) {
        var entry = shardBuilder(shard);
        var movedAway = SlotRanges.of(entry.getMovedAwayList());
        movedAway.andNot(slots);
        entry.clearMovedAway().addAllMovedAway(SlotRanges.fromBitSet(movedAway));
    }

    private ShardEntry.Builder shardBuilder(String id) {
        return map.getShardsBuilderList().stream()
                .filter(shard -> shard.getId().equals(id))
                .findFirst()
                .orElseThrow();
    }
}
