package io.redpoll.node.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.config.ProcessMemoryLimit;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// How much of a journal is in the append-only file.
///
/// The journal and the thread that writes the file report to it. Thread-safe.
public final class FileProgress {
    /// How far the file may lag before [writes pause][#isLaggingTooFar()], if memory allows. They resume at half
    /// of it.
    public static final long LAG_BYTES_MAX = ProcessMemoryLimit.ofProcess().singleBufferBytesMax(64L << 20, 4);

    /// More than any lag.
    static final long UNLIMITED_BYTES = Long.MAX_VALUE / 2;

    private static final long NO_FILE = -1;

    private final LongSupplier journalEndPosition;
    private final BacklogLimits backlogLimits;
    private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
    private Runnable lagStateListener = () -> {};

    private volatile long writtenPosition = NO_FILE;
    private volatile long journalBytesCoveredByReserve = UNLIMITED_BYTES;
    private volatile Runnable reservedPositionListener = () -> {};
    private volatile long durablePosition;
    private volatile boolean hasFile;
    private volatile boolean isLaggingTooFar;
    private volatile long journalResetCount;

    @GuardedBy("this")
    private long lastChunkStartPosition;

    @GuardedBy("this")
    private long pendingSnapshotBytes;

    /// @param journalEndPosition the position at which the next record will begin
    FileProgress(LongSupplier journalEndPosition, BacklogLimits backlogLimits) {
        this.backlogLimits = backlogLimits;
        this.journalEndPosition = journalEndPosition;
    }

    /// The position up to which the records are on disk. With `appendfsync no`, this is the position of the last
    /// rewrite or shutdown. It is 0 while the journal's current history cannot be loaded from any file.
    public long durable() {
        return durablePosition;
    }

    /// The position up to which the records were passed to the operating system: they survive a crash of the process,
    /// but not of the machine.
    public long writtenPosition() {
        return Math.max(0, writtenPosition);
    }

    /// The position up to which the records are written, or have space on the disk even if it is full: see
    /// [DiskReserve].
    public long diskReservedPosition() {
        long writtenEnd = writtenPosition;
        return writtenEnd == NO_FILE ? Long.MAX_VALUE : writtenEnd + journalBytesCoveredByReserve;
    }

    /// Sets the listener that is called when [#diskReservedPosition()] may have advanced. It must not block.
    public void setReservedPositionListener(Runnable listener) {
        reservedPositionListener = listener;
    }

    /// Reports for how many bytes of the journal there is space beyond [#writtenPosition()].
    void setDiskReserveBytes(long bytes) {
        journalBytesCoveredByReserve = bytes;
        reservedPositionListener.run();
    }

    /// Whether a file contains the journal's current history, so that [#durable()] will advance. False without
    /// `appendonly`. After a reset, or after `appendonly` was switched on, it is also false until the first
    /// rewrite.
    public boolean hasFile() {
        return hasFile;
    }

    /// How many bytes the file is behind; 0 if there is none.
    public long lagBytes() {
        long writtenEnd = writtenPosition;
        return writtenEnd == NO_FILE ? 0 : Math.max(0, journalEndPosition.getAsLong() - writtenEnd);
    }

    /// How many bytes of the journal and of a snapshot are still in memory, waiting to be written to disk. May be
    /// slightly out of date.
    public synchronized long unwrittenBytes() {
        return pendingSnapshotBytes + (writtenPosition == NO_FILE ? 0 : lastChunkStartPosition - writtenPosition);
    }

    /// Whether the disk is so far behind that writes must pause, to limit the memory that unwritten data takes.
    public boolean isLaggingTooFar() {
        return isLaggingTooFar;
    }

    /// Sets the listener for changes of [#isLaggingTooFar()]. It is called with locks held, so it must leave the
    /// work to another thread.
    public void setLagStateListener(Runnable listener) {
        lagStateListener = listener;
    }

    /// Adds a listener for [#durable()]. It is called whenever the position changes. It is also called when waiting
    /// may have become pointless: the file was switched off, the journal was reset, or `appendfsync` changed. It
    /// must not block.
    public void addDurableListener(LongConsumer listener) {
        durableListeners.add(listener);
    }

    /// How often the journal was reset. The thread that writes the file may notice a reset late, so its reports are
    /// ignored until they carry the current generation.
    public long journalResetCount() {
        return journalResetCount;
    }

    void markWrittenTo(long position, long reportedResetCount) {
        synchronized (this) {
            if (reportedResetCount == journalResetCount) {
                writtenPosition = position;
                updateLagState();
            }
        }
        reservedPositionListener.run();
    }

    /// Reports how many bytes of a snapshot are in memory, waiting to be written. They also count towards
    /// [#isLaggingTooFar()]. Called by the thread that writes the snapshot.
    public synchronized void setPendingSnapshotBytes(long bytes) {
        pendingSnapshotBytes = bytes;
        updateLagState();
    }

    void markDurableTo(long position, long reportedResetCount) {
        synchronized (this) {
            if (reportedResetCount != journalResetCount) {
                return;
            }
            durablePosition = position;
            hasFile = true;
        }
        notifyDurableListeners();
    }

    void markNoFile() {
        synchronized (this) {
            writtenPosition = NO_FILE;
            durablePosition = 0;
            hasFile = false;
            updateLagState();
        }
        notifyDurableListeners();
    }

    /// Called with the journal's lock, when a chunk was added at this position.
    synchronized void onChunkAdded(long chunkStartPosition) {
        lastChunkStartPosition = chunkStartPosition;
        updateLagState();
    }

    /// Called with the journal's lock, when the journal was reset to this position. [#notifyDurableListeners()]
    /// must follow without that lock.
    synchronized void onJournalReset(long position) {
        durablePosition = 0;
        hasFile = false;
        long newResetCount = journalResetCount + 1;
        journalResetCount = newResetCount;
        if (writtenPosition != NO_FILE) {
            writtenPosition = position;
        }
        onChunkAdded(position);
    }

    void notifyDurableListeners() {
        long position = durablePosition;
        for (var listener : durableListeners) {
            listener.accept(position);
        }
    }

    /// The lag is measured only up to the start of the last chunk. Asking for the journal's exact end could deadlock:
    /// that call may wait for a thread that waits for the journal's lock.
    @GuardedBy("this")
    private void updateLagState() {
        long lagBytes = unwrittenBytes();
        boolean wasLagging = isLaggingTooFar;
        long lagBytesMax = backlogLimits.capLagIfMemoryExhausted(LAG_BYTES_MAX);
        isLaggingTooFar = lagBytes > (wasLagging ? lagBytesMax / 2 : lagBytesMax);
        if (isLaggingTooFar != wasLagging) {
            lagStateListener.run();
        }
    }
}
