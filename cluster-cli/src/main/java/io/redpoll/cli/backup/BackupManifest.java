package io.redpoll.cli.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.BitSet;
import java.util.List;

/// The description of a backup. It is written last, so a backup without it is not complete.
///
/// @param format version of the format of this file and of the directory, [#FORMAT_VERSION]
/// @param mapVersion version of the cluster map at the moment of the snapshots
/// @param heldMs how long writes were paused
record BackupManifest(int format, String software, String created, long mapVersion, double heldMs, List<Shard> shards) {
    static final int FORMAT_VERSION = 1;

    /// One shard's data.
    ///
    /// @param node id of the node that sent the data
    /// @param epoch the epoch of the last journal record that the data includes
    /// @param offset end of that record in the journal; the data contains nothing after it
    /// @param cutMs time of the snapshot, by the node's clock
    /// @param file name of the RDB file in the same directory
    /// @param copies slots of other shards, of which the file may have old or incomplete copies; often empty
    record Shard(
            String id,
            String node,
            String slots,
            long epoch,
            long offset,
            long cutMs,
            String file,
            long bytes,
            String sha256,
            long keys,
            int libraries,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String copies) {
        Shard {
            SlotRanges.parse(copies); // throws an exception if the manifest is damaged
        }

        BitSet slotsWithCopiedKeys() {
            return SlotRanges.parse(copies);
        }
    }

    /// The slots in which a shard's keys can only be copies: slots that have moved away, and slots that are moving to
    /// it as a whole, whose keys arrive before the shard owns them.
    ///
    /// This does not include all slots of other shards, because a slot that moves key by key has valid keys in two
    /// shards.
    static String slotRangesWithCopiedKeys(ClusterMap map, ShardEntry shard) {
        var slotsWithCopiedKeys = SlotRanges.of(shard.getMovedAwayList());
        for (var transfer : map.getTransfersList()) {
            if (transfer.getTarget().equals(shard.getId())) {
                slotsWithCopiedKeys.or(SlotRanges.of(transfer.getSlotsList()));
            }
        }
        return SlotRanges.format(SlotRanges.fromBitSet(slotsWithCopiedKeys));
    }

    long totalKeys() {
        return shards.stream().mapToLong(Shard::keys).sum();
    }

    long totalBytes() {
        return shards.stream().mapToLong(Shard::bytes).sum();
    }
}
