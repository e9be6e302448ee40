package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfig.Fsync;
import io.redpoll.node.metrics.Clock;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The thread that writes the journal to the append-only file, which consists of the files of an [AofDirectory].
///
/// ## When it writes
///
/// While there are new records, the thread alternates between writing them and sleeping for a millisecond; no append
/// has to wake it. After a tenth of a second without records it sleeps until an append wakes it. With `appendfsync
/// always` it does not sleep in between: it writes and flushes everything that was appended during the last flush, so
/// that one flush serves every waiting session (*group commit*).
///
/// With `everysec`, another thread flushes the file, so that a slow disk does not delay the writes: a record is passed
/// to the operating system about a millisecond after its reply. From then on it survives a crash of the process. No
/// event loop waits for the disk; if the file falls too far behind, writes pause ([FileProgress#isLaggingTooFar()]).
///
/// If the disk is full and the [DiskReserve] is used up, the thread waits for room, and then continues in the middle of
/// its batch. Any other I/O error is fatal.
///
/// The writer's thread owns `currentIncrementalFile`, `batch` and `reader`. This object's monitor guards the
/// rewrites. The class is long because writing, flushing and the switch to the next increment share that thread
/// and its position.
public final class AofWriter implements AutoCloseable {
    private static final int BATCHES_PER_PASS_MAX = 64;

    /// Each failed rewrite leaves an increment. Beyond this number, a rewrite uses the current one if it has no
    /// records, so that attempts on a full disk do not use up its reserve.
    private static final int INCREMENTAL_FILES_MAX = 8;

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /// No client has got a reply from a replica, so its file may be further behind.
    private static final long REPLICA_POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final int IDLE_POLLS_MAX = 100;
    private static final long SLEEP_WHILE_UNSYNCED_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /// The longest sleep once everything is written and flushed.
    private static final long IDLE_SLEEP_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long FULL_DISK_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long EVERYSEC_SYNC_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final Journal journal;
    private final Disk disk;
    private final Clock clock;
    private final Consumer<IOException> onFatalError;
    private final Thread thread;
    private final AofDirectory files;

    private volatile JournalConfig config;
    private volatile Reader journalReader;
    private volatile @Nullable IOException failure;
    private volatile boolean isClosing;
    private volatile long journalPositionAtClose;
    private volatile boolean isAppendOnlyTurnedOff;

    /// Whether the thread is in the middle of a batch for which the disk has no room.
    private volatile boolean isWaitingForDiskSpace;

    // Used only by the writer's thread.
    private final AofBatch batch;
    private EpochTable epochHistory;
    private long journalResetCount;
    private long nextRecordPosition;

    /// The position at which `currentIncrementalFile` begins; -1 if it was reopened.
    private long incrementStartPosition = -1;

    private CompletableFuture<?> backgroundSync = CompletableFuture.completedFuture(null);
    private long syncedAtNs = System.nanoTime();
    private int consecutiveIdlePolls;

    private volatile @Nullable IncrementalAofFile currentIncrementalFile;

    /// The position up to which the files are on disk. Written by the thread that flushes them.
    private volatile long syncedPosition;

    private volatile long bytesAfterLastRewrite;

    /// The latest rewrite, and the rewrite whose start position (its cut) the writer's thread has not reached yet.
    /// Written with this object's monitor held.
    private volatile @Nullable BaseRewrite latestRewrite;

    private volatile @Nullable BaseRewrite rewriteAwaitingRotation;

    /// Starts a writer that appends to the loaded files, or creates the first files. Also activates the journal, which
    /// must be at [AofLoadResult#endPosition()], or ahead of it by records that are still in memory.
    ///
    /// @param onFatalError called once if writing or flushing fails. Nothing is written after that, so the process
    ///     must stop
    public static AofWriter start(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            AofLoadResult loaded,
            Consumer<IOException> onFatalError)
            throws IOException {
        var writer = createUnstarted(journal, config, disk, clock, loaded, onFatalError);
        writer.thread.start();
        return writer;
    }

    /// Like [#start], but without a thread: the caller calls [#writePendingRecords()] instead.
    public static AofWriter createUnstarted(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            AofLoadResult loaded,
            Consumer<IOException> onFatalError)
            throws IOException {
        var writer =
                new AofWriter(journal, config, disk, clock, loaded.endPosition(), loaded.epochHistory(), onFatalError);
        try {
            writer.resumeLoadedFiles(loaded);
        } catch (IOException e) {
            writer.releaseResources();
            throw e;
        }
        return writer;
    }

    /// Starts a writer when `appendonly` is switched on at runtime. It writes nothing before the first
    /// [#begin(boolean)]. The files are valid once that rewrite is committed; [FileProgress#durable()] stays 0
    /// until then.
    public static AofWriter startEmpty(
            Journal journal, JournalConfig config, Disk disk, Clock clock, Consumer<IOException> onFatalError)
            throws IOException {
        var writer = new AofWriter(
                journal, config, disk, clock, journal.publishedEndPosition(), journal.epochHistory(), onFatalError);
        try {
            writer.files.openAndDeleteStaleFiles(Manifest.read(disk, config.aofDirectoryPath(), config.aofFileName()));
        } catch (IOException e) {
            writer.releaseResources();
            throw e;
        }
        writer.thread.start();
        return writer;
    }

    private AofWriter(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            long nextRecordPosition,
            EpochTable epochHistory,
            Consumer<IOException> onFatalError)
            throws IOException {
        this.journal = journal;
        this.config = config;
        this.disk = disk;
        this.clock = clock;
        this.files = new AofDirectory(disk, config.aofDirectoryPath(), config.aofFileName());
        this.onFatalError = onFatalError;
        this.nextRecordPosition = nextRecordPosition;
        this.epochHistory = epochHistory;
        this.journalResetCount = journal.file().journalResetCount();
        disk.createDirectories(config.aofDirectoryPath());
        var reader = journal.openReader(nextRecordPosition, false);
        if (reader == null) {
            throw new IllegalStateException(
                    "the journal ends at %d, not at %d".formatted(journal.end(), nextRecordPosition));
        }
        this.journalReader = reader;
        this.batch = new AofBatch(epochHistory.epoch());
        this.thread = Thread.ofPlatform().name("aof").daemon(true).unstarted(this::run);
        journal.startRecording();
        journal.file().markWrittenTo(nextRecordPosition, journalResetCount);
    }

    private void resumeLoadedFiles(AofLoadResult loaded) throws IOException {
        files.openLoadedFiles(loaded.files().manifest());
        syncedPosition = nextRecordPosition;
        if (loaded.files().mayAppendToLastFile()) {
            currentIncrementalFile =
                    files.reopenLastIncrementalFile(loaded.files().lastBatchCrc());
            batch.resetForNewFile(nextRecordPosition, epochHistory.epoch());
        } else {
            updateTimestamp();
            currentIncrementalFile = createIncrementalFile();
        }
        bytesAfterLastRewrite = totalFileBytes();
        journal.file().markDurableTo(nextRecordPosition, journalResetCount);
    }

    /// Begins a rewrite at the journal's end. Called under all slot locks, so that the keyspace contains exactly the
    /// changes before that position. Does no I/O.
    ///
    /// After [Journal#resetTo(long, EpochTable)], call it before releasing the locks. No record of the new history
    /// is written before this call. Until the rewrite is committed, the files of the old history are kept and
    /// [FileProgress#durable()] stays 0.
    ///
    /// @param asRdb whether to write the base as an RDB file
    /// @throws IllegalStateException while another rewrite is in progress
    public synchronized Rewrite begin(boolean asRdb) {
        long currentGeneration = journal.file().journalResetCount();
        var previousRewrite = latestRewrite;
        if (previousRewrite != null && !previousRewrite.isFinishedOrSuperseded()) {
            if (previousRewrite.journalResetCount() == currentGeneration) {
                throw new IllegalStateException("a rewrite is already under way");
            }
            previousRewrite.markSuperseded();
        }
        long snapshotPosition = journal.publishedEndPosition();
        boolean hasReaderLostPosition = journalReader.hasLostPosition() && !isClosing;
        var newRewrite = new BaseRewrite(
                this,
                disk,
                files.temporaryBasePath(snapshotPosition),
                asRdb,
                snapshotPosition,
                journal.epochHistory().truncatedAt(snapshotPosition),
                currentGeneration,
                hasReaderLostPosition ? journal.openReader(snapshotPosition, false) : null);
        if (hasReaderLostPosition || isClosing) {
            closePendingReader();
        }
        latestRewrite = newRewrite;
        rewriteAwaitingRotation = newRewrite;
        journalReader.wakeIfAwaitingAppend();
        return newRewrite;
    }

    /// Closes the reader that was opened after a reset, unless the writer's thread has taken it over.
    private synchronized void closePendingReader() {
        var cut = rewriteAwaitingRotation;
        if (cut != null && cut.readerAfterJournalReset() != null && cut.readerAfterJournalReset() != journalReader) {
            cut.readerAfterJournalReset().close();
        }
    }

    public boolean isRewriting() {
        var lastRewrite = latestRewrite;
        return lastRewrite != null && !lastRewrite.isFinishedOrSuperseded();
    }

    /// Whether the files contain all data. After `appendonly` was switched on, and after a full resynchronization, this
    /// is false until the first rewrite.
    public boolean filesContainWholeDataset() {
        return files.filesContainWholeDataset() && !journalReader.hasLostPosition();
    }

    /// Whether a rewrite should begin automatically: because the file has outgrown `auto-aof-rewrite-percentage` and
    /// `auto-aof-rewrite-min-size`, or because the files are incomplete until the next rewrite
    /// ([#filesContainWholeDataset()]).
    public boolean isRewriteDue() {
        if (isRewriting()) {
            return false;
        }
        if (!filesContainWholeDataset()) {
            return true;
        }
        var currentConfig = config;
        long bytes = totalFileBytes();
        long baselineBytes = Math.max(1, bytesAfterLastRewrite());
        return currentConfig.rewriteGrowthPercent() > 0
                && bytes >= currentConfig.rewriteBytesMin()
                && (bytes - baselineBytes) / (double) baselineBytes * 100 >= currentConfig.rewriteGrowthPercent();
    }

    /// `aof_current_size`: bytes of the base and all increments.
    public long totalFileBytes() {
        var increment = currentIncrementalFile;
        return files.closedFileBytes() + (increment == null ? 0 : increment.fileBytes());
    }

    /// `aof_base_size`: bytes after the last rewrite, or at the start.
    public long bytesAfterLastRewrite() {
        return bytesAfterLastRewrite;
    }

    /// The number of increments in the manifest.
    public int incrementalFileCount() {
        return files.incrementalFileCount();
    }

    /// Applies the settings that may change while the process runs: `appendfsync` and the conditions of rewrites.
    public void configure(JournalConfig newConfig) {
        config = newConfig.withDirectory(config.dataDirectory());
        journalReader.wakeIfAwaitingAppend();
    }

    /// The settings in use. The directory is the one in which this writer has started.
    public JournalConfig config() {
        return config;
    }

    /// Waits until the file has all records. Nothing may be appended meanwhile.
    ///
    /// @return false if the disk has no room for them, so that [#close()] would fail
    public boolean awaitAllRecordsWritten() {
        while (journal.file().lagBytes() > 0
                && thread.isAlive()
                && !journalReader.hasLostPosition()
                && !isWaitingForDiskSpace) {
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
        return !isWaitingForDiskSpace;
    }

    /// Writes and flushes everything that was appended before the call, and ends the thread.
    ///
    /// @throws IOException if that failed
    @Override
    public void close() throws IOException {
        journalPositionAtClose = journal.end();
        isClosing = true;
        journalReader.wakeIfAwaitingAppend();
        LockSupport.unpark(thread);
        if (thread.getState() == Thread.State.NEW) {
            run();
        }
        boolean interrupted = false;
        while (true) {
            try {
                thread.join();
                break;
            } catch (InterruptedException e) {
                interrupted = true; // writing the data is more important
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        var lastRewrite = latestRewrite;
        if (lastRewrite != null) {
            // Waits for a commit in progress, which fails if this call or the next writer deletes its files.
            synchronized (files) {
                lastRewrite.abort();
            }
        }
        var error = failure;
        if (error != null) {
            // Do not tell the journal that there is no file: replies that wait for durability must not be sent.
            throw error;
        }
        journal.file().markNoFile();
    }

    /// Like [#close()], for files that nobody relies on any more: records for which the disk has no room are dropped.
    public void switchOff() throws IOException {
        isAppendOnlyTurnedOff = true;
        close();
    }

    /// Stops without writing or flushing anything more. Only for a writer that has no thread.
    public void kill() {
        releaseResources();
    }

    private void run() {
        try {
            while (!isDone()) {
                waitForRecords(writePendingRecords());
            }
            if (failure == null) {
                sync();
                publishDurablePosition();
            }
        } catch (IOException e) {
            if (isAppendOnlyTurnedOff && e instanceof DiskFullException) {
                backgroundSync.join(); // closing the file would make it fail
            } else {
                fail(e);
            }
        } catch (RuntimeException | Error e) {
            fail(new IOException("the append-only file's writer failed", e));
        } finally {
            releaseResources();
        }
    }

    private void fail(IOException error) {
        synchronized (onFatalError) {
            if (failure != null) {
                return;
            }
            failure = error;
        }
        onFatalError.accept(error);
    }

    private void releaseResources() {
        closePendingReader();
        journalReader.close();
        batch.freeBuffer();
        var increment = currentIncrementalFile;
        if (increment != null) {
            try {
                increment.close();
            } catch (IOException e) {
                if (failure == null) {
                    failure = e;
                }
            }
        }
    }

    private boolean isDone() {
        return failure != null
                || (isClosing
                        && (journalReader.hasLostPosition() || journalReader.endPosition() >= journalPositionAtClose));
    }

    /// Writes the pending records; returns whether there was anything to do.
    public boolean writePendingRecords() throws IOException {
        if (journalReader.hasLostPosition() && !tryResumeAfterReset()) {
            return false;
        }
        updateTimestamp();
        boolean hasWrittenRecords = drainJournal();
        syncIfDue();
        publishDurablePosition();
        return hasWrittenRecords;
    }

    /// Continues after a full resynchronization, when the journal starts at another position. The existing files
    /// stay valid until a new base is complete.
    private boolean tryResumeAfterReset() throws IOException {
        BaseRewrite cut;
        synchronized (this) {
            cut = rewriteAwaitingRotation;
            if (cut == null
                    || cut.readerAfterJournalReset() == null
                    || cut.journalResetCount() != journal.file().journalResetCount()) {
                return false;
            }
            files.markDataIncomplete(); // before the reader changes, see isComplete()
            journalReader.close();
            journalReader = cut.readerAfterJournalReset();
        }
        sync();
        var previousFile = currentIncrementalFile;
        if (previousFile != null) {
            previousFile.close();
        }
        files.deleteIncrementsAwaitingBase();
        currentIncrementalFile = null;
        journalResetCount = cut.journalResetCount();
        nextRecordPosition = cut.journalPosition();
        epochHistory = cut.epochHistory();
        rotate(cut);
        return true;
    }

    private void updateTimestamp() {
        batch.setTimestamp(config.writesAofTimestamps() ? clock.nowMs() / 1000 : 0);
    }

    private boolean drainJournal() throws IOException {
        boolean hasWrittenRecords = false;
        for (int batches = 0; batches < BATCHES_PER_PASS_MAX; batches++) {
            if (!journalReader.pollFrames(AofBatch.BATCH_BYTES_MAX)) {
                var cut = rewriteAwaitingRotation;
                if (cut == null
                        || cut.journalPosition() != journalReader.endPosition()
                        || journalReader.hasLostPosition()) {
                    break;
                }
                rotate(cut);
                continue;
            }
            hasWrittenRecords = true;
            write(journalReader);
        }
        return hasWrittenRecords;
    }

    private void write(Reader reader) throws IOException {
        long frameAddress = reader.polledAddress();
        long endAddress = frameAddress + reader.polledBytes();
        while (frameAddress < endAddress) {
            // A rewrite sets `rewriteAwaitingRotation` before any record after its cut is appended, so this check
            // cannot
            // miss the cut.
            var cut = rewriteAwaitingRotation;
            if (cut != null
                    && cut.journalPosition() == nextRecordPosition
                    && cut.journalResetCount() == journalResetCount) {
                flush();
                rotate(cut);
            }
            int frameBytes = Frame.totalBytes(frameAddress);
            if ((Frame.flags(frameAddress) & Frame.FLAG_EPOCH_START) != 0) {
                addEpoch(Frame.parseEpochStart(frameAddress, nextRecordPosition));
            }
            if (currentIncrementalFile != null && !batch.tryAddFrame(frameAddress, nextRecordPosition)) {
                flush();
                boolean added = batch.tryAddFrame(frameAddress, nextRecordPosition);
                assert added;
            }
            nextRecordPosition += frameBytes;
            frameAddress += frameBytes;
        }
        flush();
        journal.file().markWrittenTo(nextRecordPosition, journalResetCount);
    }

    private void addEpoch(EpochTable.Start start) {
        if (epochHistory.canAppendEpoch(start.epoch(), start.coordinator())) {
            epochHistory = epochHistory.withEpoch(start.epoch(), start.offset(), start.coordinator());
        }
    }

    private void flush() throws IOException {
        var increment = currentIncrementalFile;
        if (increment == null || batch.isEmpty()) {
            return;
        }
        increment.append(batch, this::awaitDiskSpace);
        isWaitingForDiskSpace = false;
    }

    private void awaitDiskSpace(DiskFullException error) throws IOException {
        if (isClosing || !thread.equals(Thread.currentThread())) {
            throw error;
        }
        var increment = currentIncrementalFile;
        if (!isWaitingForDiskSpace && increment != null && config.fsyncPolicy() == Fsync.EVERYSEC) {
            backgroundSync.join();
            increment.sync(); // the wait may last longer than a second
        }
        isWaitingForDiskSpace = true;
        LockSupport.parkNanos(this, FULL_DISK_RETRY_DELAY_NS);
    }

    /// Closes the current increment at the cut of a rewrite, and begins the next increment.
    private void rotate(BaseRewrite cut) throws IOException {
        sync();
        synchronized (files) {
            var previousFile = currentIncrementalFile;
            if (previousFile != null
                    && nextRecordPosition == incrementStartPosition
                    && files.incrementalFileCount() > INCREMENTAL_FILES_MAX) {
                cut.markRotatedTo(previousFile.manifestEntry());
            } else {
                var entry = createIncrementalFile().manifestEntry(); // may flush the old file while it waits for room
                if (previousFile != null) {
                    previousFile.close();
                    files.onIncrementalFileClosed(previousFile);
                }
                cut.markRotatedTo(entry);
            }
        }
        syncedPosition = nextRecordPosition;
        synchronized (this) {
            if (rewriteAwaitingRotation == cut) {
                rewriteAwaitingRotation = null;
            }
        }
    }

    /// Creates the increment that begins at `journalPosition`.
    private IncrementalAofFile createIncrementalFile() throws IOException {
        var entry = files.nextIncrementalFileEntry();
        var temporaryPath = files.temporaryPathOf(entry);
        disk.delete(temporaryPath);
        var file = retryWhileDiskIsFull(() -> disk.openForAppend(temporaryPath));
        var increment = IncrementalAofFile.create(
                file,
                entry,
                nextRecordPosition,
                epochHistory.truncatedAt(nextRecordPosition),
                batch,
                this::awaitDiskSpace);
        isWaitingForDiskSpace = false;
        files.addIncrementalFile(entry);
        if (files.filesContainWholeDataset()) {
            retryWhileDiskIsFull(files::saveManifest);
        }
        incrementStartPosition = nextRecordPosition;
        currentIncrementalFile = increment;
        return increment;
    }

    private interface DiskOperation<T> {
        T run() throws IOException;
    }

    private <T> T retryWhileDiskIsFull(DiskOperation<T> operation) throws IOException {
        while (true) {
            try {
                var result = operation.run();
                isWaitingForDiskSpace = false;
                return result;
            } catch (DiskFullException full) {
                awaitDiskSpace(full);
            }
        }
    }

    /// Called by the thread that wrote the base, once the base is on disk.
    void commit(BaseRewrite rewrite) throws IOException {
        awaitRotation(rewrite);
        synchronized (files) {
            if (rewrite.isFinishedOrSuperseded()
                    || rewrite.journalResetCount() != journal.file().journalResetCount()) {
                throw new IOException("a full resynchronization has replaced the rewrite");
            }
            var manifest = files.writePendingManifest(rewrite);
            try {
                files.installBaseFile(rewrite, manifest);
                bytesAfterLastRewrite = totalFileBytes();
            } catch (IOException e) {
                // Files may have been renamed without an update of the manifest. Only a restart can recover from that.
                fail(e);
                throw e;
            }
            rewrite.markFinished();
        }
        journalReader.wakeIfAwaitingAppend();
    }

    private void awaitRotation(BaseRewrite rewrite) throws IOException {
        try {
            while (!rewrite.fileRotatedLatch().await(20, TimeUnit.MILLISECONDS)) {
                if (isWaitingForDiskSpace) {
                    throw new IOException("No space left on device"); // the increment needs the room of the new base
                }
                if (failure != null || !thread.isAlive() || rewrite.isFinishedOrSuperseded()) {
                    throw new IOException(
                            "the append-only file's writer has ended, or the rewrite was aborted", failure);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private boolean isSyncIntervalOver() {
        return System.nanoTime() - syncedAtNs >= EVERYSEC_SYNC_INTERVAL_NS;
    }

    private void syncIfDue() throws IOException {
        var currentConfig = config;
        if (currentConfig.fsyncPolicy() == Fsync.ALWAYS) {
            sync();
        } else if (currentConfig.fsyncPolicy() == Fsync.EVERYSEC
                && isSyncIntervalOver()
                && backgroundSync.isDone()
                && !(currentConfig.pausesFsyncOnRewrite() && isRewriting())) {
            syncInBackground();
        }
    }

    private void syncInBackground() {
        var increment = currentIncrementalFile;
        long positionToSync = nextRecordPosition;
        if (increment != null && syncedPosition < positionToSync) {
            backgroundSync = CompletableFuture.runAsync(
                    () -> syncIncrement(increment, positionToSync),
                    task -> Thread.ofPlatform().name("aof-sync").daemon().start(task));
        }
        syncedAtNs = System.nanoTime();
    }

    private void syncIncrement(IncrementalAofFile increment, long positionToSync) {
        try {
            increment.sync();
            syncedPosition = positionToSync;
            LockSupport.unpark(thread); // this thread then publishes it
        } catch (IOException e) {
            fail(e);
        }
    }

    private void sync() throws IOException {
        backgroundSync.join();
        var increment = currentIncrementalFile;
        if (increment != null && syncedPosition < nextRecordPosition) {
            // With other settings, the new records were acknowledged, so the file keeps them after an error.
            if (files.filesContainWholeDataset() && config.fsyncPolicy() == Fsync.ALWAYS) {
                increment.syncOrTruncateOnFailure(disk, files.pathOf(increment.manifestEntry()));
            } else {
                increment.sync();
            }
            syncedPosition = nextRecordPosition;
        }
        syncedAtNs = System.nanoTime();
    }

    private void publishDurablePosition() {
        if (files.filesContainWholeDataset()
                && currentIncrementalFile != null
                && journal.file().durable() < syncedPosition) {
            journal.file().markDurableTo(syncedPosition, journalResetCount);
        }
    }

    private void waitForRecords(boolean wasBusy) {
        if (isClosing) {
            return;
        }
        boolean isAwaitingRewrite = journalReader.hasLostPosition();
        if (isAwaitingRewrite
                || (config.fsyncPolicy() != Fsync.ALWAYS && (wasBusy || consecutiveIdlePolls < IDLE_POLLS_MAX))) {
            consecutiveIdlePolls = wasBusy ? 0 : consecutiveIdlePolls + 1;
            LockSupport.parkNanos(
                    this,
                    journal.isReplicatingFromMaster() && !isAwaitingRewrite
                            ? REPLICA_POLL_INTERVAL_NS
                            : POLL_INTERVAL_NS);
        } else if (!wasBusy) {
            journalReader.awaitAppend(syncedPosition < nextRecordPosition ? SLEEP_WHILE_UNSYNCED_NS : IDLE_SLEEP_NS);
        }
    }
}
