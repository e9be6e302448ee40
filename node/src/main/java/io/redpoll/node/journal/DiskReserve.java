package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Disk space that a node holds for the moment when its disk is full.
///
/// Replies are sent before the append-only file has the writes, so the node notices a full disk only after it has
/// acknowledged some more. It then refuses further writes, and frees its reserve piece by piece to store the earlier
/// ones. A reply waits if its write would not fit into the reserve: see [FileProgress#diskReservedPosition()]. Writes
/// continue when the reserve is complete again.
///
/// The last part of the reserve is only for small files: promises, the role, the manifest. So a node with a full disk
/// still takes part in elections. Snapshots and rewrites get nothing, and fail. Safe for any thread.
public final class DiskReserve implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(DiskReserve.class.getName());

    private static final long SMALL_FILE_RESERVE_BYTES_MAX = 1 << 20;

    /// Enough that a slow disk pauses writes before replies have to wait for the reserve.
    private static final long AOF_RESERVE_BYTES_MAX = 2 * FileProgress.LAG_BYTES_MAX;

    /// The file is larger than the journal, at most by two thirds: for tiny transactions, with SELECT, MULTI and EXEC.
    private static final double JOURNAL_BYTES_PER_FILE_BYTE = 0.6;

    /// How much is freed at a time. Little, because other programs may take it.
    private static final long BYTES_RELEASED_PER_RETRY = 32 << 10;

    private static final long DISK_BLOCK_BYTES = 4 << 10;

    private static final long REFILL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /// How long the disk counts as full after an operation has failed although bytes are free, as without inodes.
    /// The writer of the append-only file tries again much sooner.
    static final long NO_INODES_BACKOFF_NS = TimeUnit.SECONDS.toNanos(2);

    /// What a piece is needed for.
    enum Use {
        LOG,
        SMALL_FILE
    }

    /// Learns whether writes must be refused. Called with the reserve's lock.
    public interface Listener {
        void onDiskFullChanged(boolean isFull);
    }

    private final Disk disk;
    private final FileProgress fileProgress;

    private Listener listener = isFull -> {};
    private Disk.Space reservedSpace = Disk.Space.UNLIMITED;
    private boolean isOpen;
    private long smallFileReserveBytes;

    /// The part for the append-only file; 0 without `appendonly`.
    private long aofReserveBytes;

    private long currentlyReservedBytes;
    private boolean isRefilling;
    private boolean isDiskFull;
    private long inodeBackoffEndNs = System.nanoTime();

    /// Holds nothing before [#open].
    public DiskReserve(Disk disk, FileProgress fileProgress) {
        this.disk = disk;
        this.fileProgress = fileProgress;
    }

    /// Takes the space. If there is not enough, the disk counts as full from the start.
    public synchronized void open(JournalConfig config, Listener listener) {
        this.listener = listener;
        reservedSpace = disk.openReservedSpace(
                disk.exists(config.aofDirectoryPath()) ? config.aofDirectoryPath() : config.dataDirectory());
        isOpen = true;
        smallFileReserveBytes = Math.min(SMALL_FILE_RESERVE_BYTES_MAX, reservedSpace.fileSystemTotalBytes() / 32);
        refillForSmallFiles();
        configure(config);
    }

    /// Takes as much of the part for small files as is free. Otherwise snapshots could use it up bit by bit.
    synchronized void refillForSmallFiles() {
        if (!isOpen || currentlyReservedBytes >= smallFileReserveBytes) {
            return;
        }
        long bytes = Math.min(smallFileReserveBytes, currentlyReservedBytes + reservedSpace.freeBytes());
        while (bytes > currentlyReservedBytes && !reservedSpace.tryResizeReservation(bytes)) {
            bytes -= DISK_BLOCK_BYTES;
        }
        currentlyReservedBytes = Math.max(currentlyReservedBytes, bytes);
    }

    /// Applies a change of `appendonly`.
    public synchronized void configure(JournalConfig config) {
        if (isOpen) {
            aofReserveBytes = config.isAofEnabled()
                    ? Math.min(AOF_RESERVE_BYTES_MAX, reservedSpace.fileSystemTotalBytes() / 16)
                    : 0;
            refillReserve();
        }
    }

    /// Frees a piece, so that an operation that has failed for lack of space can be repeated.
    ///
    /// @throws IOException `error` if it has another cause; a [DiskFullException] if nothing is left
    synchronized void freeSpaceForRetry(IOException error, Use purpose) throws IOException {
        // The system's text may be in another language.
        if (!DiskFullException.indicatesFullDisk(error) && reservedSpace.freeBytes() >= BYTES_RELEASED_PER_RETRY) {
            throw error;
        }
        if (purpose == Use.SMALL_FILE && reservedSpace.freeBytes() > smallFileReserveBytes + aofReserveBytes) {
            inodeBackoffEndNs = System.nanoTime() + NO_INODES_BACKOFF_NS;
        }
        long keptBytes = purpose == Use.LOG ? smallFileReserveBytes : 0;
        if (currentlyReservedBytes <= keptBytes) {
            throw new DiskFullException(error);
        }
        currentlyReservedBytes = Math.max(keptBytes, currentlyReservedBytes - BYTES_RELEASED_PER_RETRY);
        publishDiskFullState();
        reservedSpace.tryResizeReservation(currentlyReservedBytes);
    }

    /// Completes the reserve if there is room for it, for the writes that wait, and for some more writes.
    private void refillReserve() {
        long wantedBytes = smallFileReserveBytes + aofReserveBytes;
        boolean isEnoughSpaceFree = wantedBytes <= currentlyReservedBytes
                || reservedSpace.freeBytes()
                        >= wantedBytes - currentlyReservedBytes + fileProgress.lagBytes() + wantedBytes / 8;
        if (isEnoughSpaceFree && reservedSpace.tryResizeReservation(wantedBytes)) {
            currentlyReservedBytes = wantedBytes;
        }
        publishDiskFullState();
    }

    private void publishDiskFullState() {
        boolean isReserveIncomplete = needsRefill();
        long bytesReservedForAof = Math.max(0, currentlyReservedBytes - smallFileReserveBytes);
        fileProgress.setDiskReserveBytes(
                aofReserveBytes == 0
                        ? FileProgress.UNLIMITED_BYTES
                        : (long) (bytesReservedForAof * JOURNAL_BYTES_PER_FILE_BYTE));
        if (isDiskFull != (isReserveIncomplete && aofReserveBytes > 0)) {
            isDiskFull = !isDiskFull;
            listener.onDiskFullChanged(isDiskFull);
            logDiskFullChange();
        }
        if (isReserveIncomplete && !isRefilling) {
            isRefilling = true;
            Thread.ofPlatform().name("disk-reserve").daemon().start(this::refillUntilComplete);
        }
    }

    private boolean needsRefill() {
        return currentlyReservedBytes < smallFileReserveBytes + aofReserveBytes
                || System.nanoTime() - inodeBackoffEndNs < 0;
    }

    private void logDiskFullChange() {
        if (isDiskFull) {
            LOG.log(
                    Level.WARNING,
                    "The disk is full: this node refuses writes until about {0} MB and some inodes are free. Reads continue",
                    Long.toString(Math.ceilDiv(
                            (smallFileReserveBytes + aofReserveBytes) * 9 / 8 - currentlyReservedBytes, 1 << 20)));
        } else {
            LOG.log(Level.INFO, "The disk no longer prevents writes");
        }
    }

    private void refillUntilComplete() {
        do {
            LockSupport.parkNanos(this, REFILL_INTERVAL_NS);
        } while (!tryRefill());
    }

    private synchronized boolean tryRefill() {
        if (isOpen) {
            refillReserve();
        }
        isRefilling = isOpen && (isDiskFull || needsRefill());
        return !isRefilling;
    }

    @Override
    public synchronized void close() {
        isOpen = false;
        currentlyReservedBytes = 0;
        reservedSpace.close();
    }
}
