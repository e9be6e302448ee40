package io.redpoll.proto.cluster;

import com.google.protobuf.Message;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import java.util.HashSet;
import java.util.List;

/// Checks a cluster map from a peer before it is saved or used. Sentinels with the same heap have lower limits.
public final class MapCheck {
    /// The heap of a connection to another node.
    private static final int HEAP_BYTES_PER_NODE_CONNECTION = 16 << 10;

    /// The heap of an entry without its slots. A waiting call may keep an entry of an old map, without a charge.
    private static final int ENTRY_BYTES_MAX = 8 << 10;

    /// How much a shard's entry may grow for each node of the cluster, which may be its replica.
    private static final int SHARD_BYTES_PER_REPLICA_MAX = 1 << 10;

    public static final int SENTINELS_MAX = 128;

    /// CLUSTER NODES repeats the ID of a master for each moving slot.
    private static final int MASTER_ID_LENGTH_MAX = 40;

    private MapCheck() {}

    /// Returns the most heap that the map takes, in bytes.
    ///
    /// @throws IllegalArgumentException with the reason if the map cannot be used
    public static long validateAndEstimateHeapBytes(ClusterMap map) {
        long heapBytes = map.getSerializedSize() + ParsedSize.of(map);
        boolean isWithinLimits = heapBytes <= HeapBudget.PEERS.bytesMax() && areEntryCountsWithinLimits(map);
        require(isWithinLimits, "it is too large for the heap of this node");
        checkEntries(map);
        return heapBytes;
    }

    /// The part of [#validateAndEstimateHeapBytes] that is the same with any heap. Sentinels commit no map that
    /// fails it.
    ///
    /// @throws IllegalArgumentException with the reason
    public static void checkEntries(ClusterMap map) {
        var seenNodeIds = new HashSet<String>();
        for (var node : map.getNodesList()) {
            require(Ids.isValid(node.getId()) && seenNodeIds.add(node.getId()), "the ID of a node is invalid");
            checkSize(node, ENTRY_BYTES_MAX);
        }
        for (var shard : map.getShardsList()) {
            require(Ids.isValid(shard.getId()) && Ids.isValid(shard.getMaster()), "a shard is invalid");
            require(Ids.isValid(shard.getName()), "the name of a shard is invalid");
            require(shard.getMaster().length() <= MASTER_ID_LENGTH_MAX, "the ID of a master is too long");
            checkSlots(shard.getSlotsList());
            checkSlots(shard.getMovedAwayList());
            checkSize(
                    shard.toBuilder().clearSlots().clearMovedAway().build(),
                    2L * ENTRY_BYTES_MAX + (long) SHARD_BYTES_PER_REPLICA_MAX * map.getNodesCount());
        }
        for (var transfer : map.getTransfersList()) {
            checkSlots(transfer.getSlotsList());
            checkSize(transfer.toBuilder().clearSlots().build(), ENTRY_BYTES_MAX);
        }
        for (var move : map.getMovesList()) {
            checkSlots(List.of(SlotRanges.range(move.getSlot(), move.getSlot())));
            checkSize(move, ENTRY_BYTES_MAX);
        }
        map.getSentinelsList().forEach(sentinel -> checkSize(sentinel, ENTRY_BYTES_MAX));
    }

    private static boolean areEntryCountsWithinLimits(ClusterMap map) {
        return Math.max(map.getNodesCount(), map.getShardsCount())
                        <= HeapBudget.COMMANDS.bytesMax() / HEAP_BYTES_PER_NODE_CONNECTION
                && map.getShardsList().stream()
                                .mapToLong(ShardEntry::getReplicasCount)
                                .sum()
                        <= map.getNodesCount()
                && map.getShardsList().stream()
                                .mapToLong(ShardEntry::getSlotsCount)
                                .sum()
                        <= HashSlot.COUNT
                && map.getSentinelsCount() <= SENTINELS_MAX
                && map.getMovesCount() <= HashSlot.COUNT;
    }

    private static void checkSize(Message entry, long bytesMax) {
        require(ParsedSize.of(entry) <= bytesMax, "an entry is too large");
    }

    private static void checkSlots(List<SlotRange> ranges) {
        int slotCount = 0;
        for (var range : ranges) {
            slotCount += range.getLast() - range.getFirst() + 1;
            require(
                    range.getFirst() >= 0
                            && range.getFirst() <= range.getLast()
                            && range.getLast() < HashSlot.COUNT
                            && slotCount <= HashSlot.COUNT
                            && range.getUnknownFields().getSerializedSize() == 0,
                    "a range of slots is invalid");
        }
    }

    private static void require(boolean condition, String reason) {
        if (!condition) {
            throw new IllegalArgumentException(reason);
        }
    }
}
