package io.redpoll.node.replication;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.consensus.EpochTables;
import io.redpoll.node.consensus.NodeIdentity;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.proto.rpc.Position;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What the files from which a node has started count for in an election.
///
/// @param areComplete whether they have all writes that this node had on disk, so that it has caught up
/// @param end how far files reach that are not complete; null if that is unknown
/// @param journalEnd the end of the journal after the load
record StartFiles(boolean areComplete, @Nullable Position end, Position journalEnd) {
    static final StartFiles NONE = new StartFiles(false, null, Position.getDefaultInstance());

    /// @param loaded null without an append-only file
    static StartFiles of(@Nullable AofLoadResult loaded, LocalData data, NodeIdentity identity, StrictConfig strict) {
        var journalEnd = data.position();
        if (loaded != null && loaded.lastEpoch() > 0 && loaded.edited()) {
            // In strict mode, an edit may have removed an acknowledged write that the replicas still have.
            // An epoch that this node has never promised is from the files of another one.
            boolean counts = !strict.isStrict() && loaded.lastEpoch() <= identity.promisedEpoch();
            return new StartFiles(false, counts ? position(loaded.lastEpoch(), loaded.end()) : null, journalEnd);
        }
        if (loaded != null && !loaded.edited()) {
            boolean isSound = !data.recovery().missingWrites().hasSkippedInLoad()
                    && EpochTables.isComplete(loaded, identity.shardId());
            return loaded.outdated()
                    ? new StartFiles(false, isSound ? journalEnd : null, journalEnd)
                    : new StartFiles(isSound && !strict.isInMemory(), null, journalEnd);
        }
        var saved = data.recovery().savedPosition();
        return new StartFiles(
                false, saved == null ? null : position(saved.epochs().epoch(), saved.offset()), journalEnd);
    }

    private static Position position(long epoch, long offset) {
        return Position.newBuilder().setEpoch(epoch).setOffset(offset).build();
    }

    /// [#end()], as long as the node has the data of these files.
    Optional<Position> endIfUnchanged(LocalData data) {
        return Optional.ofNullable(end)
                .filter(_ -> data.position().equals(journalEnd)
                        && !data.recovery().missingWrites().any());
    }
}
