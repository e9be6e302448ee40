package io.redpoll.node.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.proto.rpc.EpochStart;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Position;
import java.util.List;

/// Compares the epoch tables of two journals, and converts epoch tables to and from protobuf messages.
public final class EpochTables {
    /// Suffix of the coordinator's name if the master was restarted from an RDB file or an old append-only file:
    /// minutes or hours of its former journal may be missing, not just the writes that were not on disk yet.
    public static final String RDB_COORDINATOR_SUFFIX = "/rdb";

    /// Suffix of the coordinator's name in an epoch whose data comes from a Redis master.
    public static final String REDIS_COORDINATOR_SUFFIX = "/redis";

    private static final String SHARD_ID_REGEX = "[0-9a-f]{40}";

    private EpochTables() {}

    /// Whether the history has an epoch that a master began at this position after restarting from an old file.
    public static boolean isSnapshotRestartAt(EpochTable history, long position) {
        return history.epochStarts().stream()
                .anyMatch(start ->
                        start.offset() == position && start.coordinator().endsWith(RDB_COORDINATOR_SUFFIX));
    }

    /// Adds the id of a shard for [#foreignShardOfLastEpoch]. Any other text from a map is left out, because it
    /// may not fit into the files.
    static String coordinatorWithShardId(String coordinator, String shardId) {
        return shardId.matches(SHARD_ID_REGEX) ? coordinator + "/" + shardId : coordinator;
    }

    /// The shard of a cluster in which the last epoch began, unless that is `shardId`; otherwise empty. In a
    /// cluster, the name of an epoch's coordinator ends with `/` and the shard's id.
    public static String foreignShardOfLastEpoch(EpochTable history, String shardId) {
        var coordinator = MasterCheck.lastEpochCoordinator(history);
        return coordinator.matches(".*/" + SHARD_ID_REGEX) && !coordinator.endsWith("/" + shardId)
                ? coordinator.substring(coordinator.lastIndexOf('/') + 1)
                : "";
    }

    /// Whether the data that a node found on its disk is a complete, possibly old state of its shard.
    public static boolean hasLoadedCompleteShard(AofLoadResult loadResult, String shardId) {
        return loadResult.hasFiles()
                && !loadResult.wasExternallyEdited()
                && !loadResult.epochHistory().epochStarts().isEmpty()
                && foreignShardOfLastEpoch(loadResult.epochHistory(), shardId).isEmpty();
    }

    /// The end of a journal as (epoch, offset).
    public static Position endPosition(Journal journal) {
        return Position.newBuilder()
                .setEpoch(journal.epochHistory().epoch())
                .setOffset(journal.end())
                .build();
    }

    /// Where the writes of a journal end. An epoch that a master has continued from an old file counts only once it
    /// has a write, because its number says nothing about the age of the data.
    public static Position endOfWrites(EpochTable history, long journalEndOffset) {
        var position = Position.newBuilder().setOffset(journalEndOffset);
        for (var epochStart : history.epochStarts().reversed()) {
            int recordBytes = Frame.frameBytesForPayload(
                    Long.BYTES + epochStart.coordinator().getBytes(UTF_8).length);
            if (!epochStart.coordinator().endsWith(RDB_COORDINATOR_SUFFIX)
                    || epochStart.offset() + recordBytes != position.getOffset()) {
                return position.setEpoch(epochStart.epoch()).build();
            }
            position.setOffset(epochStart.offset());
        }
        return position.build();
    }

    /// The position up to which a replica's journal is the same as the master's.
    ///
    /// @param masterEndOffset the end of the master's journal, or its end when it was last used
    /// @return -1 if the journals have no common epoch
    public static long commonOffset(EpochTable masterHistory, long masterEndOffset, Hello replicaHello) {
        try {
            return masterHistory.commonPrefixEnd(
                    masterEndOffset, fromWire(replicaHello.getHistoryList()), replicaHello.getOffset());
        } catch (IllegalArgumentException disordered) {
            return -1;
        }
    }

    public static List<EpochStart> toWire(EpochTable table) {
        return table.epochStarts().stream()
                .map(start -> EpochStart.newBuilder()
                        .setEpoch(start.epoch())
                        .setOffset(start.offset())
                        .setCoordinator(start.coordinator())
                        .build())
                .toList();
    }

    /// The reverse of [#toWire(EpochTable)].
    ///
    /// @throws IllegalArgumentException if epochs or offsets do not ascend
    public static EpochTable fromWire(List<EpochStart> starts) {
        return EpochTable.of(starts.stream()
                .map(start -> new EpochTable.Start(start.getEpoch(), start.getOffset(), start.getCoordinator()))
                .toList());
    }
}
