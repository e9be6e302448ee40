package io.redpoll.node.persistence;

import io.redpoll.node.journal.Journal;
import io.redpoll.node.rdb.SavedPosition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The journal positions in this node's RDB files: the one that was loaded, and the one to save. Safe for any thread.
final class RdbPositions {
    private final Journal journal;
    private final Supplier<String> ownNodeAndShardId;

    private volatile @Nullable SavedPosition loadedPosition;

    /// The generation of the journal after the start. It changes whenever the data is replaced.
    private volatile long journalResetCountAtStart = -1;

    /// @param ownNodeAndShardId returns this node's present [SavedPosition#nodeAndShardId()]
    RdbPositions(Journal journal, Supplier<String> ownNodeAndShardId) {
        this.journal = journal;
        this.ownNodeAndShardId = ownNodeAndShardId;
    }

    /// @param position null if the file has no position
    void setLoadedPosition(@Nullable SavedPosition position) {
        loadedPosition = position;
    }

    /// Called when the start has loaded all files, and has set the position of the journal.
    void onStartupLoadDone() {
        journalResetCountAtStart = journal.file().journalResetCount();
    }

    /// The position in the file that the start has loaded. It is null if there is none, if it is from another node or
    /// shard, or if the data was replaced since.
    @Nullable
    SavedPosition loadedPositionIfOwn() {
        var position = loadedPosition;
        return position != null
                        && position.isWrittenByNodeAndShard(ownNodeAndShardId.get())
                        && journalResetCountAtStart == journal.file().journalResetCount()
                ? position
                : null;
    }

    /// Continues the journal from the loaded position, so that neither this node nor its replicas need a full
    /// resynchronization. Does nothing for a [lossy][SavedPosition#asLossy()] file.
    void resumeJournalAtLoadedPosition() {
        var position = loadedPosition;
        if (position != null && position.nodeAndShardId().equals(ownNodeAndShardId.get())) {
            journal.resetTo(position.journalOffset(), position.epochs());
            journal.startRecording();
        }
    }

    /// Whether the journal does not continue the loaded file, and nothing was written since. That file is then lossy,
    /// or has become the base of a log.
    boolean isDataStillThatOfLoadedRdb() {
        return loadedPositionIfOwn() != null
                && journal.end() == 0
                && journal.epochHistory().epochStarts().isEmpty();
    }

    /// The position of the present data.
    SavedPosition currentPosition() {
        var loadedOwnPosition = loadedPositionIfOwn();
        return loadedOwnPosition != null && isDataStillThatOfLoadedRdb()
                ? loadedOwnPosition
                : new SavedPosition(ownNodeAndShardId.get(), journal.end(), journal.epochHistory());
    }
}
