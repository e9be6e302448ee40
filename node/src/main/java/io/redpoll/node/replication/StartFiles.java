package io.redpoll.node.replication;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.proto.rpc.Position;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the files from which a node has started count for in an election.
///
/// @param areComplete whether they have all writes that this node had on disk, so that it has caught up
/// @param endOfIncompleteFiles how far files reach that are not complete; null if that is unknown
/// @param journalEnd the end of the journal after the load
/// @param journalGeneration the generation of the journal at that time, which changes whenever the data is replaced
/// @param shardId the node's shard at that time
record StartFiles(
        boolean areComplete,
        @Nullable Position endOfIncompleteFiles,
        Position journalEnd,
        long journalGeneration,
        String shardId) {
    static final StartFiles NONE = new StartFiles(false, null, Position.getDefaultInstance(), 0, "");

    /// @param loaded null without an append-only file
    static StartFiles of(@Nullable AofLoadResult loaded, LocalData data, NodeIdentity identity, StrictConfig strict) {
        boolean isIntact = loaded != null
                && !data.recovery().missingWrites().hasSkippedWritesInLoad()
                && EpochTables.hasLoadedCompleteShard(loaded, identity.shardId());
        boolean areComplete =
                loaded != null && isIntact && !loaded.mayLackRecentWrites() && !strict.usesMemoryDurability();
        Position end;
        if (loaded == null || (loaded.wasExternallyEdited() && loaded.lastEpoch() == 0)) {
            end = endOfRdbFile(data, identity);
        } else if (loaded.wasExternallyEdited()) {
            end = endOfEditedAof(loaded, identity, strict);
        } else {
            end = isIntact && !areComplete ? data.endOfWrites() : null;
        }
        return new StartFiles(
                areComplete,
                end,
                data.journalPosition(),
                data.journal().file().journalResetCount(),
                identity.shardId());
    }

    private static @Nullable Position endOfRdbFile(LocalData data, NodeIdentity identity) {
        var saved = data.recovery().loadedRdbPosition();
        return saved != null
                        && EpochTables.foreignShardOfLastEpoch(saved.epochs(), identity.shardId())
                                .isEmpty()
                ? EpochTables.endOfWrites(saved.epochs(), saved.journalOffset())
                : null;
    }

    /// In strict mode, an edit may have removed an acknowledged write that the replicas still have. An epoch that this
    /// node has never promised is from the files of another one.
    private static @Nullable Position endOfEditedAof(AofLoadResult loaded, NodeIdentity identity, StrictConfig strict) {
        return !strict.isStrict() && loaded.lastEpoch() <= identity.promisedEpoch()
                ? position(loaded.lastEpoch(), loaded.endPosition())
                : null;
    }

    private static Position position(long epoch, long offset) {
        return Position.newBuilder().setEpoch(epoch).setOffset(offset).build();
    }

    /// [#endOfIncompleteFiles()], as long as the node has the data of these files and is in the same shard.
    Optional<Position> filesEndIfDataUnchanged(LocalData data, NodeIdentity identity) {
        boolean isUnchanged = data.journalPosition().equals(journalEnd)
                && data.journal().file().journalResetCount() == journalGeneration
                && identity.shardId().equals(shardId)
                && !data.recovery().missingWrites().hasAny();
        return isUnchanged ? Optional.ofNullable(endOfIncompleteFiles) : Optional.empty();
    }
}
