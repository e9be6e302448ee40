package io.redpoll.node.cluster;

import io.redpoll.proto.bytes.HashSlot;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.process.HeapBudget;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SlotRange;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;

/// Checks a cluster map from a peer before it is saved or used. Sentinels with the same heap have lower limits.
final class MapCheck {
    /// The heap of a connection to another node.
    private static final int NODE_BYTES = 16 << 10;

    private static final int SENTINELS_MAX = 128;

    private MapCheck() {}

    /// @throws IllegalArgumentException with the reason if the map cannot be used
    static void check(ClusterMap map) {
        require(fits(map), "it is too large for the heap of this node");
        var ids = new HashSet<String>();
        for (var node : map.getNodesList()) {
            require(Ids.isValid(node.getId()) && ids.add(node.getId()), "the ID of a node is invalid");
        }
        for (var shard : map.getShardsList()) {
            require(Ids.isValid(shard.getId()) && Ids.isValid(shard.getMaster()), "a shard is invalid");
            checkSlots(shard.getSlotsList());
            checkSlots(shard.getMovedAwayList());
        }
        map.getTransfersList().forEach(transfer -> checkSlots(transfer.getSlotsList()));
        map.getMovesList().forEach(move -> checkSlots(List.of(SlotRanges.range(move.getSlot(), move.getSlot()))));
    }

    private static boolean fits(ClusterMap map) {
        try {
            long parsedBytes =
                    ParsedSize.of(ClusterMap.getDescriptor(), map.toByteString().newCodedInput());
            return map.getNodesCount() <= HeapBudget.COMMANDS.bytesMax() / NODE_BYTES
                    && map.getSentinelsCount() <= SENTINELS_MAX
                    && map.getMovesCount() <= HashSlot.COUNT
                    && map.getSerializedSize() + parsedBytes <= HeapBudget.PEERS.bytesMax();
        } catch (IOException malformed) {
            return false;
        }
    }

    private static void checkSlots(List<SlotRange> ranges) {
        int count = 0;
        for (var range : ranges) {
            count += range.getLast() - range.getFirst() + 1;
            require(
                    range.getFirst() >= 0
                            && range.getFirst() <= range.getLast()
                            && range.getLast() < HashSlot.COUNT
                            && count <= HashSlot.COUNT,
                    "a range of slots is invalid");
        }
    }

    private static void require(boolean condition, String reason) {
        if (!condition) {
            throw new IllegalArgumentException(reason);
        }
    }
}
