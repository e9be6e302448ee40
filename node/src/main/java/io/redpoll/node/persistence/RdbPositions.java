package io.redpoll.node.persistence;

import io.redpoll.node.journal.Journal;
import io.redpoll.node.rdb.SavedPosition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The journal positions in this node's RDB files: the one that was loaded, and the one to save. Safe for any thread.
final class RdbPositions {
    private final Journal journal;
    private final Supplier<String> positionOwner;

    private volatile @Nullable SavedPosition loadedPosition;

    /// The generation of the journal after the start. It changes whenever the data is replaced.
    private volatile long resetGenerationAtStart = -1;

    /// @param positionOwner returns this node's present [SavedPosition#nodeAndShardId()]
    RdbPositions(Journal journal, Supplier<String> positionOwner) {
        this.journal = journal;
        this.positionOwner = positionOwner;
    }

    /// @param found null if the file has no position
    void setLoadedPosition(@Nullable SavedPosition found) {
        loadedPosition = found;
    }

    /// Called when the start has loaded all files, and has set the position of the journal.
    void onStartupLoadDone() {
        resetGenerationAtStart = journal.file().journalResetCount();
    }

    /// The position in the file that the start has loaded. It is null if there is none, if it is from another node or
    /// shard, or if the data was replaced since.
    @Nullable
    SavedPosition loadedPositionIfOwn() {
        var found = loadedPosition;
        return found != null
                        && found.isWrittenByNodeAndShard(positionOwner.get())
                        && resetGenerationAtStart == journal.file().journalResetCount()
                ? found
                : null;
    }

    /// Continues the journal from the loaded position, so that neither this node nor its replicas need a full
    /// resynchronization. Does nothing for a [lossy][SavedPosition#asLossy()] file.
    void resumeJournalAtLoadedPosition() {
        var found = loadedPosition;
        if (found != null && found.nodeAndShardId().equals(positionOwner.get())) {
            journal.resetTo(found.journalOffset(), found.epochs());
            journal.startRecording();
        }
    }

    /// Whether the journal does not continue the loaded file, and nothing was written since. That file is then lossy,
    /// or has become the base of a log.
    boolean isUnchangedBase() {
        return loadedPositionIfOwn() != null
                && journal.end() == 0
                && journal.epochHistory().epochStarts().isEmpty();
    }

    /// The position of the present data.
    SavedPosition currentPosition() {
        var base = loadedPositionIfOwn();
        return base != null && isUnchangedBase()
                ? base
                : new SavedPosition(positionOwner.get(), journal.end(), journal.epochHistory());
    }
}
