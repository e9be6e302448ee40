package io.redpoll.sentinel.state;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SetSlot;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Moves of single slots between shards (CLUSTER SETSLOT).
///
/// A slot always has exactly one owner. A move only names the shard that will get its keys, so that every node
/// redirects clients correctly, even after a failover of either side.
record SlotChange(ClusterMap.Builder map, ShardSlots shards) {
    SlotChange(ClusterMap.Builder map) {
        this(map, new ShardSlots(map));
    }

    void apply(SetSlot change) {
        int slot = change.getSlot();
        if (slot < 0 || slot >= HashSlot.COUNT) {
            throw new ChangeRefusedException("Invalid or out of range slot");
        }
        switch (change.getAction()) {
            case STABLE -> endMove(slot);
            case MOVE ->
                beginMove(slot, shards.shardOfMaster(change.getSourceId()), shards.shardOfMaster(change.getTargetId()));
            case OWN -> changeOwner(change, shards.shardOfMaster(change.getTargetId()));
            case UNRECOGNIZED -> throw new AssertionError("checked before");
        }
    }

    private void beginMove(int slot, ShardEntry source, ShardEntry target) {
        var owner = ownerOf(slot);
        if (source.equals(target)) {
            throw new ChangeRefusedException("Target node is myself");
        }
        if (owner == null || !owner.getId().equals(source.getId())) {
            throw new ChangeRefusedException("I'm not the owner of hash slot " + slot);
        }
        var existingMove = map.getMovesList().stream()
                .filter(move -> move.getSlot() == slot)
                .findFirst();
        if (existingMove.isPresent()) {
            if (!existingMove.get().getTarget().equals(target.getId())) {
                throw new ChangeRefusedException("Hash slot " + slot
                        + " is moving to another node already. CLUSTER SETSLOT " + slot + " STABLE ends that");
            }
            return;
        }
        if (map.getTransfersList().stream()
                .anyMatch(transfer -> SlotRanges.of(transfer.getSlotsList()).get(slot))) {
            throw new ChangeRefusedException(
                    "Hash slot " + slot + " is moving to another node already, by CLUSTER MIGRATESLOTS");
        }
        int insertionIndex = (int) map.getMovesList().stream()
                .filter(move -> move.getSlot() < slot)
                .count();
        map.addMoves(
                insertionIndex,
                SlotMove.newBuilder()
                        .setSlot(slot)
                        .setSource(source.getId())
                        .setTarget(target.getId())
                        .setBegan(map.getVersion() + 1));
        shards.unmarkStaleCopies(target.getId(), singleSlot(slot));
    }

    private void changeOwner(SetSlot change, ShardEntry target) {
        int slot = change.getSlot();
        var owner = ownerOf(slot);
        if (owner != null && !owner.getId().equals(target.getId())) {
            requireSlotEmpty(change, owner, target);
            shards.removeSlots(owner.getId(), singleSlot(slot));
        }
        endMove(slot);
        shards.addSlots(target.getId(), singleSlot(slot));
    }

    /// Checks that the slot is still empty on its owner. Since the owner found it empty, neither the move nor the
    /// owner's epoch may have changed, because either change would allow the owner to create keys there again.
    private void requireSlotEmpty(SetSlot change, ShardEntry owner, ShardEntry target) {
        boolean isSameMove = map.getMovesList().stream()
                .anyMatch(move -> move.getSlot() == change.getSlot()
                        && move.getTarget().equals(target.getId())
                        && move.getBegan() == change.getMoveBegan());
        if (!isSameMove || owner.getEpoch() != change.getEmptyInEpoch()) {
            throw new ChangeRefusedException(
                    "The owner of hash slot " + change.getSlot() + " may have keys in it again, try again");
        }
    }

    private static BitSet singleSlot(int slot) {
        var slots = new BitSet();
        slots.set(slot);
        return slots;
    }

    private void endMove(int slot) {
        IntStream.range(0, map.getMovesCount())
                .filter(i -> map.getMoves(i).getSlot() == slot)
                .findFirst()
                .ifPresent(map::removeMoves);
    }

    /// Called after any change of the map. Ends moves that have lost their source, their target or their slot, and
    /// clears the "moved away" mark of slots that a shard owns again.
    void cleanUpAfterMapChange() {
        if (map.getMovesCount() > 0) {
            endInvalidMoves();
        }
        for (int i = 0; i < map.getShardsCount(); i++) {
            var shard = map.getShards(i);
            if (shard.getMovedAwayCount() == 0) {
                continue;
            }
            var ownedSlots = SlotRanges.of(shard.getSlotsList());
            var movedAwaySlots = SlotRanges.of(shard.getMovedAwayList());
            if (ownedSlots.intersects(movedAwaySlots)) {
                movedAwaySlots.andNot(ownedSlots);
                map.getShardsBuilder(i).clearMovedAway().addAllMovedAway(SlotRanges.fromBitSet(movedAwaySlots));
            }
        }
    }

    private void endInvalidMoves() {
        var ownerIdBySlot = new String[HashSlot.COUNT];
        var shardIds = new HashSet<String>();
        for (var shard : map.getShardsList()) {
            shardIds.add(shard.getId());
            shard.getSlotsList().stream()
                    .filter(SlotRanges::isValid)
                    .forEach(range -> Arrays.fill(ownerIdBySlot, range.getFirst(), range.getLast() + 1, shard.getId()));
        }
        var validMoves = map.getMovesList().stream()
                .filter(move -> move.getSlot() >= 0 && move.getSlot() < HashSlot.COUNT)
                .filter(move ->
                        move.getSource().equals(ownerIdBySlot[move.getSlot()]) && shardIds.contains(move.getTarget()))
                .toList();
        if (validMoves.size() < map.getMovesCount()) {
            map.clearMoves().addAllMoves(validMoves);
        }
    }

    private @Nullable ShardEntry ownerOf(int slot) {
        return map.getShardsList().stream()
                .filter(shard -> shard.getSlotsList().stream()
                        .anyMatch(range -> range.getFirst() <= slot && slot <= range.getLast()))
                .findFirst()
                .orElse(null);
    }
}
