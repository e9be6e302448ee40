package io.redpoll.node.persistence;

import java.io.IOException;
import java.util.logging.Level;

/// Whether the data lacks writes that are in the journal. While it does, no file may claim that the data has all writes
/// up to the end of the journal, and only a full resynchronization makes it equal to that of the master.
///
/// Thread-safe.
public final class MissingWrites {
    /// Each level includes those before it.
    private enum Level {
        NONE,
        SOME,
        /// The data was deleted, and could not be loaded again.
        ALL,
        /// A replay has failed, so only a restart would load the data.
        ALL_UNTIL_RESTART
    }

    private volatile Level lossLevel = Level.NONE;
    private volatile boolean hasSkippedWritesInLoad;
    private volatile long earliestPartialSyncPosition;

    /// Called if a record of the journal could not be applied.
    public void onApplyFailed() {
        raiseLevelTo(Level.SOME);
    }

    /// Called if a write of this node's own append-only file failed in a load, as after a downgrade. It counts as
    /// missing only once this node follows a master, which has it.
    void onWriteSkippedInLoad() {
        hasSkippedWritesInLoad = true;
    }

    void onDataDeleted() {
        raiseLevelTo(Level.ALL);
    }

    void onReplayFailed() {
        raiseLevelTo(Level.ALL_UNTIL_RESTART);
    }

    private synchronized void raiseLevelTo(Level newLevel) {
        if (lossLevel.compareTo(newLevel) < 0) {
            lossLevel = newLevel;
        }
    }

    /// Called before this node follows a master.
    public void countSkippedWritesAsLoss() {
        if (hasSkippedWritesInLoad) {
            raiseLevelTo(Level.SOME);
        }
    }

    /// Called before this node becomes the master.
    ///
    /// @throws IOException if it would replace its append-only file by an empty one
    public void requireFitToBecomeMaster() throws IOException {
        if (lossLevel == Level.ALL_UNTIL_RESTART) {
            throw new IOException("this node could not replay its append-only file: restart it to load its data");
        }
    }

    /// Accepts the loss: from now on, this node's data is the shard's data. Called when this node becomes the master
    /// although it lacks a write, before it serves clients.
    public void acceptLoss(long journalEndPosition) {
        clear();
        earliestPartialSyncPosition = journalEndPosition;
    }

    /// Called when all data is replaced.
    public synchronized void clear() {
        lossLevel = Level.NONE;
        hasSkippedWritesInLoad = false;
        earliestPartialSyncPosition = 0;
    }

    public boolean areWritesMissing() {
        return lossLevel != Level.NONE;
    }

    /// Whether a replica is empty because it has deleted its data, and could not load the append-only file again.
    public boolean isAllDataLost() {
        return lossLevel.compareTo(Level.ALL) >= 0;
    }

    public boolean hasSkippedWritesInLoad() {
        return hasSkippedWritesInLoad;
    }

    /// The earliest journal position from which a replica may resume. A replica at an earlier position may have a write
    /// that this node has dropped.
    public long earliestPartialSyncPosition() {
        return earliestPartialSyncPosition;
    }
}
