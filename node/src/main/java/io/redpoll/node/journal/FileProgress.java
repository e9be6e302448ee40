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
    /// How far the file may lag before [writes pause][#isCongested()], if memory allows. They resume at half of it.
    public static final long LAG_BYTES_MAX = ProcessMemoryLimit.ofProcess().singleBufferBytesMax(64L << 20, 4);

    /// More than any lag.
    static final long UNLIMITED_BYTES = Long.MAX_VALUE / 2;

    private static final long NO_FILE = -1;

    private final LongSupplier journalEnd;
    private final BacklogLimits backlogLimits;
    private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
    private Runnable congestionListener = () -> {};

    private volatile long writtenPosition = NO_FILE;
    private volatile long diskReserveBytes = UNLIMITED_BYTES;
    private volatile Runnable reservedPositionListener = () -> {};
    private volatile long durablePosition;
    private volatile boolean hasFile;
    private volatile boolean isCongested;
    private volatile long resetGeneration;

    @GuardedBy("this")
    private long lastChunkStart;

    @GuardedBy("this")
    private long pendingSnapshotBytes;

    /// @param journalEnd the position at which the next record will begin
    FileProgress(LongSupplier journalEnd, BacklogLimits backlogLimits) {
        this.backlogLimits = backlogLimits;
        this.journalEnd = journalEnd;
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
        return writtenEnd == NO_FILE ? Long.MAX_VALUE : writtenEnd + diskReserveBytes;
    }

    /// Sets the listener that is called when [#diskReservedPosition()] may have advanced. It must not block.
    public void setReservedPositionListener(Runnable listener) {
        reservedPositionListener = listener;
    }

    /// Reports for how many bytes of the journal there is space beyond [#writtenPosition()].
    void setDiskReserveBytes(long bytes) {
        diskReserveBytes = bytes;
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
        return writtenEnd == NO_FILE ? 0 : Math.max(0, journalEnd.getAsLong() - writtenEnd);
    }

    /// How many bytes of the journal and of a snapshot are still in memory, waiting to be written to disk. May be
    /// slightly out of date.
    public synchronized long unwrittenBytes() {
        return pendingSnapshotBytes + (writtenPosition == NO_FILE ? 0 : lastChunkStart - writtenPosition);
    }

    /// Whether the disk is so far behind that writes must pause, to limit the memory that unwritten data takes.
    public boolean isCongested() {
        return isCongested;
    }

    /// Sets the listener for changes of [#isCongested()]. It is called with locks held, so it must leave the work to
    /// another thread.
    public void setCongestionListener(Runnable listener) {
        congestionListener = listener;
    }

    /// Adds a listener for [#durable()]. It is called whenever the position changes. It is also called when waiting
    /// may have become pointless: the file was switched off, the journal was reset, or `appendfsync` changed. It
    /// must not block.
    public void addDurableListener(LongConsumer listener) {
        durableListeners.add(listener);
    }

    /// How often the journal was reset. The thread that writes the file may notice a reset late, so its reports are
    /// ignored until they carry the current generation.
    public long resetGeneration() {
        return resetGeneration;
    }

    void markWrittenTo(long position, long reportedGeneration) {
        synchronized (this) {
            if (reportedGeneration == resetGeneration) {
                writtenPosition = position;
                updateCongestion();
            }
        }
        reservedPositionListener.run();
    }

    /// Reports how many bytes of a snapshot are in memory, waiting to be written. They also count towards
    /// [#isCongested()]. Called by the thread that writes the snapshot.
    public synchronized void setPendingSnapshotBytes(long bytes) {
        pendingSnapshotBytes = bytes;
        updateCongestion();
    }

    void markDurableTo(long position, long reportedGeneration) {
        synchronized (this) {
            if (reportedGeneration != resetGeneration) {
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
            updateCongestion();
        }
        notifyDurableListeners();
    }

    /// Called with the journal's lock, when a chunk was added at this position.
    synchronized void onChunkAdded(long base) {
        lastChunkStart = base;
        updateCongestion();
    }

    /// Called with the journal's lock, when the journal was reset to this position. [#notifyDurableListeners()]
    /// must follow without that lock.
    synchronized void onJournalReset(long position) {
        durablePosition = 0;
        hasFile = false;
        long next = resetGeneration + 1;
        resetGeneration = next;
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
    private void updateCongestion() {
        long lag = unwrittenBytes();
        boolean before = isCongested;
        long lagMax = backlogLimits.capLagIfMemoryExhausted(LAG_BYTES_MAX);
        isCongested = lag > (before ? lagMax / 2 : lagMax);
        if (isCongested != before) {
            congestionListener.run();
        }
    }
}
