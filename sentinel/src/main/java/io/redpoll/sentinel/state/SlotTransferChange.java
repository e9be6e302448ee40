package io.redpoll.sentinel.state;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.TransferSlots;
import java.util.BitSet;
import java.util.HashMap;
import java.util.function.Predicate;

/// Transfers of whole slots, which get a new owner when the target has a copy of all their keys (CLUSTER MIGRATESLOTS).
///
/// Each slot always has exactly one owner. After a cancelled transfer, the target deletes its copy.
record SlotTransferChange(ClusterMap.Builder map, ShardSlots shards) {
    SlotTransferChange(ClusterMap.Builder map) {
        this(map, new ShardSlots(map));
    }

    void apply(TransferSlots change) {
        var source = shards.shardOfMaster(change.getSourceId());
        switch (change.getStep()) {
            case BEGIN ->
                begin(
                        source,
                        shards.shardOfMaster(change.getTargetId()),
                        SlotSets.toCheckedBitSet(change.getSlotsList()));
            case COMMIT -> commit(source, change);
            case GIVE_UP ->
                cancelTransfersIf(transfer ->
                        transfer.getSource().equals(source.getId()) && transfer.getBegan() == change.getBegan());
            case UNRECOGNIZED -> throw new AssertionError("checked before");
        }
    }

    private void begin(ShardEntry source, ShardEntry target, BitSet slots) {
        if (source.equals(target)) {
            throw new ChangeRefusedException("Target node is myself");
        }
        var unownedSlots = (BitSet) slots.clone();
        unownedSlots.andNot(SlotRanges.of(source.getSlotsList()));
        if (!unownedSlots.isEmpty()) {
            throw new ChangeRefusedException("I'm not the owner of hash slot " + unownedSlots.nextSetBit(0));
        }
        for (var move : map.getMovesList()) {
            if (slots.get(move.getSlot())) {
                throw new ChangeRefusedException("Hash slot " + move.getSlot()
                        + " is already moving key by key. To finish, use cluster-cli rebalance");
            }
        }
        cancelTransfersIf(transfer -> transfer.getSource().equals(source.getId()));
        map.addTransfers(SlotTransfer.newBuilder()
                .setSource(source.getId())
                .setTarget(target.getId())
                .addAllSlots(SlotRanges.fromBitSet(slots))
                .setBegan(map.getVersion() + 1));
        shards.unmarkStaleCopies(target.getId(), slots);
    }

    private void commit(ShardEntry source, TransferSlots change) {
        var transfer = map.getTransfersList().stream()
                .filter(each -> each.getSource().equals(source.getId()) && each.getBegan() == change.getBegan())
                .findFirst()
                .orElseThrow(() -> new ChangeRefusedException("the transfer was cancelled"));
        if (source.getEpoch() != change.getSourceEpoch()
                || shards.byId(transfer.getTarget()).getEpoch() != change.getTargetEpoch()) {
            throw new ChangeRefusedException("one of the shards has another master since");
        }
        var slots = SlotRanges.of(transfer.getSlotsList());
        map.removeTransfers(map.getTransfersList().indexOf(transfer));
        shards.removeSlots(transfer.getSource(), slots);
        shards.addSlots(transfer.getTarget(), slots);
    }

    private void cancelTransfersIf(Predicate<SlotTransfer> shouldCancel) {
        for (var transfer : map.getTransfersList().stream().filter(shouldCancel).toList()) {
            map.removeTransfers(map.getTransfersList().indexOf(transfer));
            if (shards.hasShard(transfer.getTarget())) {
                shards.markStaleCopies(transfer.getTarget(), SlotRanges.of(transfer.getSlotsList()));
            }
        }
    }

    /// Called after any change of the map: cancels transfers that have lost their source, their target or a slot.
    void cancelInvalidTransfers() {
        if (map.getTransfersCount() == 0) {
            return;
        }
        var byId = new HashMap<String, ShardEntry>();
        map.getShardsList().forEach(shard -> byId.putIfAbsent(shard.getId(), shard));
        cancelTransfersIf(transfer -> {
            var source = byId.get(transfer.getSource());
            return source == null || !byId.containsKey(transfer.getTarget()) || !ownsAllSlots(source, transfer);
        });
    }

    private static boolean ownsAllSlots(ShardEntry source, SlotTransfer transfer) {
        var unownedSlots = SlotRanges.of(transfer.getSlotsList());
        unownedSlots.andNot(SlotRanges.of(source.getSlotsList()));
        return unownedSlots.isEmpty();
    }
}
