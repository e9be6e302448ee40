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
/// @param journalEndAtStart the end of the journal after the load
/// @param journalGenerationAtStart the generation of the journal at that time, which changes whenever the data is
///     replaced
/// @param shardId the node's shard at that time
record StartFiles(
        boolean areComplete,
        @Nullable Position endOfIncompleteFiles,
        Position journalEndAtStart,
        long journalGenerationAtStart,
        String shardId) {
    static final StartFiles NONE = new StartFiles(false, null, Position.getDefaultInstance(), 0, "");

    /// @param aofLoadResult null without an append-only file
    static StartFiles of(
            @Nullable AofLoadResult aofLoadResult,
            LocalData localDataset,
            NodeIdentity identity,
            StrictConfig strictConfig) {
        boolean isIntact = aofLoadResult != null
                && !localDataset.recovery().missingWrites().hasSkippedWritesInLoad()
                && EpochTables.hasLoadedCompleteShard(aofLoadResult, identity.shardId());
        boolean areComplete = aofLoadResult != null
                && isIntact
                && !aofLoadResult.mayLackRecentWrites()
                && !strictConfig.usesMemoryDurability();
        Position endOfIncompleteFiles;
        if (aofLoadResult == null || (aofLoadResult.wasExternallyEdited() && aofLoadResult.lastEpoch() == 0)) {
            endOfIncompleteFiles = endOfRdbFile(localDataset, identity);
        } else if (aofLoadResult.wasExternallyEdited()) {
            endOfIncompleteFiles = endOfEditedAof(aofLoadResult, identity, strictConfig);
        } else {
            endOfIncompleteFiles = isIntact && !areComplete ? localDataset.endOfWrites() : null;
        }
        return new StartFiles(
                areComplete,
                endOfIncompleteFiles,
                localDataset.journalPosition(),
                localDataset.journal().file().journalResetCount(),
                identity.shardId());
    }

    private static @Nullable Position endOfRdbFile(LocalData localDataset, NodeIdentity identity) {
        var savedPosition = localDataset.recovery().loadedRdbPosition();
        return savedPosition != null
                        && EpochTables.foreignShardOfLastEpoch(savedPosition.epochs(), identity.shardId())
                                .isEmpty()
                ? EpochTables.endOfWrites(savedPosition.epochs(), savedPosition.journalOffset())
                : null;
    }

    /// In strict mode, an edit may have removed an acknowledged write that the replicas still have. An epoch that this
    /// node has never promised is from the files of another one.
    private static @Nullable Position endOfEditedAof(
            AofLoadResult aofLoadResult, NodeIdentity identity, StrictConfig strictConfig) {
        return !strictConfig.isStrict() && aofLoadResult.lastEpoch() <= identity.promisedEpoch()
                ? position(aofLoadResult.lastEpoch(), aofLoadResult.endPosition())
                : null;
    }

    private static Position position(long epoch, long offset) {
        return Position.newBuilder().setEpoch(epoch).setOffset(offset).build();
    }

    /// [#endOfIncompleteFiles()], as long as the node has the data of these files and is in the same shard.
    Optional<Position> filesEndIfDataUnchanged(LocalData localDataset, NodeIdentity identity) {
        boolean isUnchanged = localDataset.journalPosition().equals(journalEndAtStart)
                && localDataset.journal().file().journalResetCount() == journalGenerationAtStart
                && identity.shardId().equals(shardId)
                && !localDataset.recovery().missingWrites().areWritesMissing();
        return isUnchanged ? Optional.ofNullable(endOfIncompleteFiles) : Optional.empty();
    }
}
