package io.redpoll.node.persistence;

import io.redpoll.node.journal.FileProgress;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Snapshot;
import io.redpoll.node.store.SnapshotSink;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Begins snapshots: one at a time, and only at a moment when the keyspace matches the journal.
///
/// On a master, the slot locks ensure the second condition, because a change and its record are made under one
/// lock. A replica appends what it received and then applies it; it does so between [#lockForJournalApply()] and
/// [#unlockAfterJournalApply()], and no snapshot begins between the two. Safe for any thread.
public final class SnapshotStarter {
    private static final long CANCEL_RETRY_INTERVAL_MS = 10;

    private final Keyspace keyspace;
    private final FileProgress fileProgress;
    private final Semaphore snapshotPermit = new Semaphore(1, true);
    private final ReentrantLock journalApplyLock = new ReentrantLock();
    private volatile @Nullable Snapshot currentSnapshot;

    /// Whether the final save before shutdown is waiting or running. No other snapshot may delay it.
    private volatile boolean isShutdownSavePending;

    /// @param fileProgress receives the number of snapshot bytes that are waiting to be written
    public SnapshotStarter(Keyspace keyspace, FileProgress fileProgress) {
        this.keyspace = keyspace;
        this.fileProgress = fileProgress;
    }

    /// Writes a snapshot to the disk, and returns when the file is complete. Writes pause while the disk is too slow.
    ///
    /// @param isThrottled see [SnapshotFileWriter]
    /// @return false if the snapshot was cancelled, or the databases were emptied: the file cannot be
    ///     used then
    boolean writeSnapshot(
            Snapshot snapshot, SnapshotEncoder encoder, SnapshotFileWriter.Pieces chunkWriter, boolean isThrottled)
            throws IOException {
        return new SnapshotFileWriter(
                        snapshot, encoder, chunkWriter, isThrottled, fileProgress::setPendingSnapshotBytes)
                .writeFile();
    }

    /// Acquires the permit for a snapshot: waits until no other is in progress, and then keeps others from
    /// beginning.
    ///
    /// @return false after a timeout
    public boolean tryAcquirePermit(long timeoutMs) throws InterruptedException {
        if (!snapshotPermit.tryAcquire(timeoutMs, TimeUnit.MILLISECONDS)) {
            return false;
        }
        if (isShutdownSavePending) {
            snapshotPermit.release();
            return false;
        }
        return true;
    }

    /// Whether a thread waits for the snapshot in progress to end.
    public boolean hasPermitWaiters() {
        return snapshotPermit.hasQueuedThreads() || isShutdownSavePending;
    }

    /// Whether the final save before shutdown is waiting or running.
    boolean isShutdownSavePending() {
        return isShutdownSavePending;
    }

    /// Cancels any snapshot in progress, and returns when it has ended. From now on, only the caller can begin a
    /// snapshot, until [#releaseAfterShutdownSave()]. Used for the final save before shutdown.
    public void acquireForShutdownSave() throws InterruptedException {
        isShutdownSavePending = true;
        while (!snapshotPermit.tryAcquire(CANCEL_RETRY_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
            var runningSnapshot = currentSnapshot;
            if (runningSnapshot != null) {
                runningSnapshot.cancel();
            }
        }
    }

    /// Allows other snapshots again after the final save, in case the process does not end after all.
    public void releaseAfterShutdownSave() {
        isShutdownSavePending = false;
        snapshotPermit.release();
    }

    /// Releases the permit when the snapshot is complete, so that another one can begin.
    public void releasePermit() {
        snapshotPermit.release();
    }

    /// Begins a snapshot, after [#tryAcquirePermit(long)].
    public Snapshot beginSnapshot(SnapshotSink sink, Runnable onSnapshotStart) {
        journalApplyLock.lock();
        try {
            var snapshot = keyspace.beginSnapshot(sink, () -> runExcludingSnapshotStart(onSnapshotStart::run));
            currentSnapshot = snapshot;
            return snapshot;
        } finally {
            journalApplyLock.unlock();
        }
    }

    /// Runs a change of the journal that holds no slot lock, either before or after a snapshot notes its position.
    /// Unlike [#lockForJournalApply()], this does not wait while a snapshot waits for a slow command.
    public synchronized <E extends Exception> void runExcludingSnapshotStart(Work<E> change) throws E {
        change.run();
    }

    /// An operation that changes the journal, or relies on its position.
    ///
    /// @param <E> its failure
    @FunctionalInterface
    public interface Work<E extends Exception> {
        void run() throws E;
    }

    public void lockForJournalApply() {
        journalApplyLock.lock();
    }

    public void unlockAfterJournalApply() {
        journalApplyLock.unlock();
    }
}
