package io.redpoll.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotTransfer;
import org.junit.jupiter.api.Test;

class BackupManifestTest {
    /// Keys of slot 50, which moves key by key, are in both shards.
    @Test
    void importingAndMovedAwaySlotsCountAsCopies() {
        var source = ShardEntry.newBuilder().setId("a").addSlots(SlotRanges.range(0, 99));
        var target = ShardEntry.newBuilder()
                .setId("b")
                .addSlots(SlotRanges.range(100, 16_383))
                .addMovedAway(SlotRanges.range(7, 7));
        var map = ClusterMap.newBuilder()
                .addShards(source)
                .addShards(target)
                .addMoves(SlotMove.newBuilder().setSlot(50).setSource("a").setTarget("b"))
                .addTransfers(
                        SlotTransfer.newBuilder().setSource("a").setTarget("b").addSlots(SlotRanges.range(8, 20)))
                .build();
        assertEquals("", BackupManifest.slotRangesWithCopiedKeys(map, map.getShards(0)));
        assertEquals("7-20", BackupManifest.slotRangesWithCopiedKeys(map, map.getShards(1)));
    }
}
