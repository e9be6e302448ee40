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
    public static final long LAG_BYTES_MAX = ProcessMemoryLimit.ofProcess().bufferBytes(64L << 20, 4);

    /// More than any lag.
    static final long UNLIMITED = Long.MAX_VALUE / 2;

    private static final long NO_FILE = -1;

    private final LongSupplier journalEnd;
    private final BacklogLimits limits;
    private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
    private Runnable onCongestion = () -> {};

    private volatile long written = NO_FILE;
    private volatile long reservedBytes = UNLIMITED;
    private volatile Runnable onReserved = () -> {};
    private volatile long durable;
    private volatile boolean hasFile;
    private volatile boolean congested;
    private volatile long generation;

    @GuardedBy("this")
    private long chunkBase;

    @GuardedBy("this")
    private long snapshotBytes;

    /// @param journalEnd the position at which the next record will begin
    FileProgress(LongSupplier journalEnd, BacklogLimits limits) {
        this.limits = limits;
        this.journalEnd = journalEnd;
    }

    /// The position up to which the records are on disk. With `appendfsync no`, this is the position of the last
    /// rewrite or shutdown. It is 0 while the journal's current history cannot be loaded from any file.
    public long durable() {
        return durable;
    }

    /// The position up to which the records were passed to the operating system: they survive a crash of the process,
    /// but not of the machine.
    public long written() {
        return Math.max(0, written);
    }

    /// The position up to which the records are written, or have space on the disk even if it is full: see
    /// [DiskReserve].
    public long reservedEnd() {
        long writtenEnd = written;
        return writtenEnd == NO_FILE ? Long.MAX_VALUE : writtenEnd + reservedBytes;
    }

    /// Sets the listener that is called when [#reservedEnd()] may have advanced. It must not block.
    public void onReserved(Runnable listener) {
        onReserved = listener;
    }

    /// Reports for how many bytes of the journal there is space beyond [#written()].
    void reserved(long bytes) {
        reservedBytes = bytes;
        onReserved.run();
    }

    /// Whether a file contains the journal's current history, so that [#durable()] will advance. False without
    /// `appendonly`. After a reset, or after `appendonly` was switched on, it is also false until the first
    /// rewrite.
    public boolean hasFile() {
        return hasFile;
    }

    /// How many bytes the file is behind; 0 if there is none.
    public long lag() {
        long writtenEnd = written;
        return writtenEnd == NO_FILE ? 0 : Math.max(0, journalEnd.getAsLong() - writtenEnd);
    }

    /// How many bytes of the journal and of a snapshot are still in memory, waiting to be written to disk. May be
    /// slightly out of date.
    public synchronized long unwrittenBytes() {
        return snapshotBytes + (written == NO_FILE ? 0 : chunkBase - written);
    }

    /// Whether the disk is so far behind that writes must pause, to limit the memory that unwritten data takes.
    public boolean isCongested() {
        return congested;
    }

    /// Sets the listener for changes of [#isCongested()]. It is called with locks held, so it must leave the work to
    /// another thread.
    public void onCongestion(Runnable listener) {
        onCongestion = listener;
    }

    /// Adds a listener for [#durable()]. It is called whenever the position changes. It is also called when waiting
    /// may have become pointless: the file was switched off, the journal was reset, or `appendfsync` changed. It
    /// must not block.
    public void onDurable(LongConsumer listener) {
        durableListeners.add(listener);
    }

    /// How often the journal was reset. The thread that writes the file may notice a reset late, so its reports are
    /// ignored until they carry the current generation.
    public long generation() {
        return generation;
    }

    void writtenTo(long position, long ofGeneration) {
        synchronized (this) {
            if (ofGeneration == generation) {
                written = position;
                updateCongestion();
            }
        }
        onReserved.run();
    }

    /// Reports how many bytes of a snapshot are in memory, waiting to be written. They also count towards
    /// [#isCongested()]. Called by the thread that writes the snapshot.
    public synchronized void snapshotPending(long bytes) {
        snapshotBytes = bytes;
        updateCongestion();
    }

    void durableTo(long position, long ofGeneration) {
        synchronized (this) {
            if (ofGeneration != generation) {
                return;
            }
            durable = position;
            hasFile = true;
        }
        notifyDurable();
    }

    void withoutFile() {
        synchronized (this) {
            written = NO_FILE;
            durable = 0;
            hasFile = false;
            updateCongestion();
        }
        notifyDurable();
    }

    /// Called with the journal's lock, when a chunk was added at this position.
    synchronized void chunkAdded(long base) {
        chunkBase = base;
        updateCongestion();
    }

    /// Called with the journal's lock, when the journal was reset to this position. [#notifyDurable()] must follow
    /// without that lock.
    synchronized void reset(long position) {
        durable = 0;
        hasFile = false;
        long next = generation + 1;
        generation = next;
        if (written != NO_FILE) {
            written = position;
        }
        chunkAdded(position);
    }

    void notifyDurable() {
        long position = durable;
        for (var listener : durableListeners) {
            listener.accept(position);
        }
    }

    /// The lag is measured only up to the start of the last chunk. Asking for the journal's exact end could deadlock:
    /// that call may wait for a thread that waits for the journal's lock.
    @GuardedBy("this")
    private void updateCongestion() {
        long lag = unwrittenBytes();
        boolean before = congested;
        long lagMax = limits.lowerIfExhausted(LAG_BYTES_MAX);
        congested = lag > (before ? lagMax / 2 : lagMax);
        if (congested != before) {
            onCongestion.run();
        }
    }
}
