package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.config.RdbVersion.FieldTimes;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.rdb.RdbFileWriter;
import io.redpoll.node.rdb.SavedPosition;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Snapshot;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.file.PrivateFiles;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Saves all data as an RDB file: on request (SAVE, BGSAVE), after enough changes (`save`), or when the process ends.
///
/// The file has the data of one moment. Clients continue meanwhile, and the only extra memory is for data that is
/// overwritten before it is on disk. Safe for any thread.
public final class Saver implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Saver.class.getName());
    private static final long SNAPSHOT_PERMIT_TIMEOUT_MS = TimeUnit.HOURS.toMillis(1);
    private static final long PERMIT_POLL_MS = 100;
    private static final DateTimeFormatter FILE_NAME_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// After a failure, the next automatic attempt waits this long, as in Redis (CONFIG_BGSAVE_RETRY_DELAY).
    private static final long RETRY_DELAY_NS = TimeUnit.SECONDS.toNanos(5);

    /// Options for a temporary file that is unlinked as soon as it is open.
    private static final Set<OpenOption> UNLINKED_FILE_OPTIONS = Set.of(
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);

    private static final SnapshotSink DISCARDING_SINK = new SnapshotSink() {
        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {}

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {}
    };

    /// How often a snapshot is started again because the databases were emptied, or too much has changed.
    private static final int ATTEMPTS_MAX = 10;

    /// Room for a copy, for the data that a master sends, and for a new append-only file.
    private static final int FREE_SPACE_TO_DATA_RATIO_MIN = 3;

    private final Supplier<SnapshotConfig> config;
    private final Supplier<EvictionPolicy> evictionPolicy;
    private final Supplier<Optional<SavedPosition>> positionToSave;
    private final Supplier<List<byte[]>> functionLibrarySources;
    private final String redisVersion;
    private final Disk disk;
    private final Keyspace keyspace;
    private final SnapshotStarter snapshotStarter;
    private final Clock clock;
    private final MonotonicClock monotonicClock;
    private final ServingState servingState;
    private final BooleanSupplier isAutoSaveSuspended;
    private final ExecutorService backgroundExecutor = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("save").daemon().factory());

    /// Whether a thread waits to begin a scheduled save. It goes on waiting if the save is cancelled.
    private final AtomicBoolean isAwaitingPermit = new AtomicBoolean();

    private volatile boolean isRunning;
    private volatile boolean isScheduled;
    private volatile boolean isCancelRequested;
    private volatile @Nullable Snapshot currentSnapshot;
    private volatile @Nullable RdbSnapshotEncoder currentEncoder;
    private volatile boolean hasLastSaveFailed;
    private final LongAdder consecutiveFailures = new LongAdder();
    private volatile long startedAtNs;
    private volatile long lastDurationSeconds = -1;
    private volatile long lastSavedAtMs;
    private volatile long lastSavedAtNs;
    private volatile long changeCountAtLastSave;
    private volatile long flushAllCountAtLastSave;
    private final LongAdder successfulSaveCount = new LongAdder();

    /// @param positionToSave the journal position at the moment of the snapshot; see [Recovery#positionToSave()]
    /// @param functionLibrarySources source texts of the libraries of functions at that moment
    /// @param redisVersion the server version that is written into files
    /// @param isAutoSaveSuspended while true, only an explicit command replaces the file
    public Saver(
            Supplier<SnapshotConfig> config,
            Supplier<EvictionPolicy> evictionPolicy,
            Supplier<Optional<SavedPosition>> positionToSave,
            Supplier<List<byte[]>> functionLibrarySources,
            String redisVersion,
            Disk disk,
            Keyspace keyspace,
            SnapshotStarter snapshotStarter,
            Clock clock,
            MonotonicClock monotonicClock,
            ServingState servingState,
            BooleanSupplier isAutoSaveSuspended) {
        this.config = config;
        this.evictionPolicy = evictionPolicy;
        this.positionToSave = positionToSave;
        this.functionLibrarySources = functionLibrarySources;
        this.redisVersion = redisVersion;
        this.disk = disk;
        this.keyspace = keyspace;
        this.snapshotStarter = snapshotStarter;
        this.clock = clock;
        this.monotonicClock = monotonicClock;
        this.servingState = servingState;
        this.isAutoSaveSuspended = isAutoSaveSuspended;
        this.lastSavedAtMs = clock.nowMs();
        this.lastSavedAtNs = monotonicClock.nowNs();
    }

    /// Called after loading, because loaded data does not count as changed.
    public void onDataLoaded() {
        changeCountAtLastSave = keyspace.changeCount();
    }

    /// Begins a snapshot if one is due by `save`. Called periodically.
    public void startBackgroundSaveIfDue() {
        if (isRunning || isScheduled || !savesAutomatically()) {
            return;
        }
        long changeCount = changesSinceLastSave();
        long nowNs = monotonicClock.nowNs();
        if (hasLastSaveFailed && nowNs - startedAtNs <= RETRY_DELAY_NS) {
            return;
        }
        if (keyspace.flushAllCount() != flushAllCountAtLastSave) {
            tryStartBackgroundSave(() -> {}); // as in Redis: after a crash, the old data would be back
            return;
        }
        for (var savePoint : config.get().savePoints()) {
            if (changeCount >= savePoint.changeCountMin()
                    && changeCount > 0
                    && nowNs - lastSavedAtNs > TimeUnit.SECONDS.toNanos(savePoint.elapsedSecondsMin())) {
                if (tryStartBackgroundSave(() -> {})) {
                    LOG.log(Level.INFO, "{0} changes in {1} seconds. Saving...", new Object[] {
                        Long.toString(changeCount), Integer.toString(savePoint.elapsedSecondsMin())
                    });
                }
                return;
            }
        }
    }

    /// Begins to save in the background, unless a snapshot of any kind is being made.
    ///
    /// @param onSnapshotStart called at the moment when the snapshot is taken
    /// @return false if a snapshot is being made
    public boolean tryStartBackgroundSave(Runnable onSnapshotStart) {
        try {
            if (!snapshotStarter.tryAcquirePermit(0)) {
                return false;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        isRunning = true;
        backgroundExecutor.execute(() -> saveWithPermit(onSnapshotStart));
        return true;
    }

    /// Saves in the background once no other snapshot is being made.
    public void scheduleBackgroundSave() {
        isScheduled = true;
        if (isAwaitingPermit.getAndSet(true)) {
            return;
        }
        backgroundExecutor.execute(() -> {
            boolean hasPermit = acquireSnapshotPermit();
            isAwaitingPermit.set(false);
            if (!hasPermit) {
                isScheduled = false;
            } else if (isScheduled) {
                saveWithPermit(() -> {});
            } else {
                snapshotStarter.releasePermit(); // saving was cancelled meanwhile
            }
        });
    }

    private void saveWithPermit(Runnable onSnapshotStart) {
        long startedAtNs = monotonicClock.nowNs();
        Saved savedCounters = null;
        try {
            isRunning = true;
            isScheduled = false;
            LOG.log(Level.INFO, "Background saving started");
            savedCounters = saveWithRetries(onSnapshotStart, true);
            LOG.log(
                    savedCounters != null ? Level.INFO : Level.WARNING,
                    savedCounters != null ? "Background saving terminated with success" : "Background saving error");
        } finally {
            endBackgroundSave(savedCounters, startedAtNs);
        }
    }

    /// Publishes the result and releases the permit in one step. So a client that sees the result can save again
    /// at once.
    private synchronized void endBackgroundSave(@Nullable Saved savedCounters, long startedAtNs) {
        lastDurationSeconds = (monotonicClock.nowNs() - startedAtNs) / 1_000_000_000;
        recordResult(savedCounters, !isCancelRequested);
        isRunning = false;
        snapshotStarter.releasePermit();
    }

    /// Saves, and returns when that is done; waits until no other snapshot is being made.
    ///
    /// @return false if it failed; the log says why
    public boolean saveBlocking() {
        if (!acquireSnapshotPermit()) {
            return false;
        }
        try {
            return saveAndRecordResult();
        } finally {
            snapshotStarter.releasePermit();
        }
    }

    /// Saves before the process ends. Cancels every other snapshot, which would only delay the shutdown.
    ///
    /// @return false if it failed; the log says why
    public boolean saveBeforeShutdown() {
        cancelCurrentSnapshot();
        try {
            snapshotStarter.acquireForShutdownSave();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        try {
            return saveAndRecordResult();
        } finally {
            snapshotStarter.releaseAfterShutdownSave();
        }
    }

    private boolean acquireSnapshotPermit() {
        try {
            return snapshotStarter.tryAcquirePermit(SNAPSHOT_PERMIT_TIMEOUT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean saveAndRecordResult() {
        var savedCounters = saveWithRetries(() -> {}, false);
        recordResult(savedCounters, false);
        return savedCounters != null;
    }

    /// The keyspace's counters at the moment of a snapshot that is on disk.
    private record Saved(long changeCount, long flushCount) {}

    /// Returns null if no file was saved; the log says why.
    private @Nullable Saved saveWithRetries(Runnable onSnapshotStart, boolean isThrottled) {
        isCancelRequested = false;
        startedAtNs = monotonicClock.nowNs();
        var wasCalled = new boolean[1];
        Runnable callOnce = () -> {
            if (!wasCalled[0]) {
                wasCalled[0] = true;
                onSnapshotStart.run();
            }
        };
        try {
            for (int attempt = 0; attempt < ATTEMPTS_MAX && !isCancelRequested; attempt++) {
                Saved savedCounters;
                try {
                    savedCounters = attemptSave(callOnce, isThrottled);
                } catch (SnapshotOverrunException overrun) { // one large DEL can cause it, with a healthy disk
                    if (attempt == ATTEMPTS_MAX - 1) {
                        throw overrun;
                    }
                    LOG.log(Level.WARNING, "Background saving starts again: {0}", overrun.getMessage());
                    continue;
                }
                if (savedCounters != null) {
                    return savedCounters;
                }
                LOG.log(
                        Level.INFO,
                        isCancelRequested
                                ? "Background saving was cancelled"
                                : "Background saving starts again: the databases were emptied meanwhile");
            }
            if (!isCancelRequested) {
                isCancelRequested = true; // no failure: writes go on
                LOG.log(
                        Level.WARNING,
                        "No snapshot was saved: databases were emptied during each of {0} attempts. The previous"
                                + " file is unchanged",
                        ATTEMPTS_MAX);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.log(Level.WARNING, "Error saving DB on disk: {0}", e.getMessage());
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "Error saving DB on disk", e);
        } finally {
            callOnce.run();
        }
        return null;
    }

    /// Returns null if the snapshot was cancelled, or if the databases were emptied meanwhile.
    private @Nullable Saved attemptSave(Runnable onSnapshotStart, boolean isThrottled) throws IOException {
        var settings = config.get();
        var temporaryPath = TemporaryFile.tempPathIn(settings.directory(), "", "rdb");
        var countersAtStart = new Saved[1];
        var version = settings.rdbVersion();
        try (var encoder = newEncoder(settings, version);
                var file = new RdbFileWriter(disk, temporaryPath, settings.rdbPath(), settings.usesChecksums())) {
            var snapshot = snapshotStarter.beginSnapshot(encoder, () -> {
                var positionText = positionToSave
                        .get()
                        .map(exact -> version.fieldExpiryFormat() == FieldTimes.NONE ? exact.asLossy() : exact)
                        .map(SavedPosition::toAuxValue)
                        .orElse("");
                encoder.writeHeader(redisVersion, clock.nowMs(), null, positionText, functionLibrarySources.get());
                countersAtStart[0] = new Saved(keyspace.changeCount(), keyspace.flushAllCount());
            });
            currentEncoder = encoder;
            currentSnapshot = snapshot;
            if (isCancelRequested) {
                snapshot.cancel();
            }
            onSnapshotStart.run();
            if (!snapshotStarter.writeSnapshot(snapshot, encoder, file::write, isThrottled)) {
                return null;
            }
            file.syncAndRename();
            warnOfLostFieldExpiry(encoder);
        } finally {
            currentSnapshot = null;
            currentEncoder = null;
        }
        LOG.log(Level.INFO, "DB saved on disk");
        return countersAtStart[0];
    }

    private RdbSnapshotEncoder newEncoder(SnapshotConfig settings, RdbVersion version) {
        return new RdbSnapshotEncoder(
                keyspace,
                evictionPolicy.get(),
                settings.usesCompression(),
                version,
                settings.directory(),
                MemoryCeiling.PROCESS);
    }

    /// Saves into a new RDB file in `dir`, which nothing replaces or loads. Waits until no other snapshot is being
    /// made.
    ///
    /// @param fileNamePrefix of the file's name: lower-case words with a hyphen after each
    /// @param isCancelled returns true to cancel
    /// @return the file; null if the snapshot was cancelled
    public @Nullable Path saveTimestampedCopy(String fileNamePrefix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        var timestampText = FILE_NAME_TIME_FORMAT.format(Instant.ofEpochMilli(clock.nowMs()));
        return saveCopy(
                fileNamePrefix, timestampText + "-" + ProcessHandle.current().pid() + ".rdb", isCancelled);
    }

    /// Like [#saveTimestampedCopy(String, BooleanSupplier)], but the name ends with `dbfilename`, so that the last
    /// such copy is replaced.
    ///
    /// @throws IOException also if the copy could take the room that the next snapshots need
    public @Nullable Path saveReplacingLastCopy(String fileNamePrefix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        var settings = config.get();
        try (var space = disk.openReservedSpace(settings.directory())) {
            if (space.freeBytes() < FREE_SPACE_TO_DATA_RATIO_MIN * keyspace.usedMemory()) {
                throw new IOException("the disk has too little room");
            }
        }
        return saveCopy(fileNamePrefix, settings.rdbFileName(), isCancelled);
    }

    private @Nullable Path saveCopy(String fileNamePrefix, String suffix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        while (!snapshotStarter.tryAcquirePermit(PERMIT_POLL_MS)) {
            if (isCancelled.getAsBoolean()) {
                return null;
            }
        }
        var settings = config.get();
        var path = settings.directory().resolve(fileNamePrefix + suffix);
        try (var encoder = newEncoder(settings, settings.rdbVersion());
                var file = new RdbFileWriter(
                        disk,
                        TemporaryFile.tempPathIn(settings.directory(), fileNamePrefix, "rdb"),
                        path,
                        settings.usesChecksums())) {
            var snapshot = snapshotStarter.beginSnapshot(
                    encoder,
                    () -> encoder.writeHeader(redisVersion, clock.nowMs(), null, "", functionLibrarySources.get()));
            SnapshotFileWriter.Pieces chunkWriter = piece -> {
                if (isCancelled.getAsBoolean()) {
                    snapshot.cancel();
                }
                file.write(piece);
            };
            if (!snapshotStarter.writeSnapshot(snapshot, encoder, chunkWriter, false)) {
                return null;
            }
            file.syncAndRename();
            warnOfLostFieldExpiry(encoder);
            return path;
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            snapshotStarter.releasePermit();
        }
    }

    private static void warnOfLostFieldExpiry(RdbSnapshotEncoder encoder) {
        long affectedHashCount = encoder.hashesWithLostFieldExpiry();
        if (affectedHashCount > 0) {
            LOG.log(
                    Level.WARNING,
                    "The RDB file has no expiry for the fields of {0} hashes: the format that rdb-version selects cannot store it",
                    Long.toString(affectedHashCount));
        }
    }

    /// Which parts of the data a replica asks for, and in which version of the format.
    ///
    /// @param readableTypeMax the highest RDB type that the replica is known to load
    public record Contents(boolean includesKeys, boolean includesLibraries, RdbVersion version, int readableTypeMax) {}

    /// The version of the format for other servers (`rdb-version`).
    public RdbVersion rdbVersion() {
        return config.get().rdbVersion();
    }

    /// Writes a snapshot for a replica into an unlinked file, which disappears when it is closed. Waits until no other
    /// snapshot is being made.
    ///
    /// @param onSnapshotStart called under all slot locks at the moment when the snapshot is taken; called again
    ///     if the snapshot must be repeated because the databases were emptied meanwhile
    /// @param isCancelled returns true to cancel; checked while waiting for another snapshot, and periodically
    ///     while the file is written
    /// @return null if the snapshot was cancelled
    public @Nullable FileChannel writeRdbForReplica(
            Contents contents, Runnable onSnapshotStart, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        return writeRdbForReplica(contents, _ -> true, onSnapshotStart, isCancelled);
    }

    /// An additional condition to wait for before the snapshot is taken. No other snapshot can be made during the wait.
    @FunctionalInterface
    public interface Readiness {
        /// Waits until the snapshot can be made; false after a timeout.
        boolean awaitReady(long timeoutMs) throws InterruptedException;
    }

    /// Like [#writeRdbForReplica(Contents, Runnable, BooleanSupplier)], for a caller that chooses the moment
    /// itself.
    ///
    /// @param readiness polled as soon as no other snapshot is being made
    public @Nullable FileChannel writeRdbForReplica(
            Contents contents, Readiness readiness, Runnable onSnapshotStart, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        while (!snapshotStarter.tryAcquirePermit(PERMIT_POLL_MS)) {
            if (isCancelled.getAsBoolean()) {
                return null;
            }
        }
        try {
            isCancelRequested = false;
            while (!readiness.awaitReady(PERMIT_POLL_MS)) {
                if (isCancelRequested || snapshotStarter.isShutdownSavePending() || isCancelled.getAsBoolean()) {
                    return null;
                }
            }
            for (int attempt = 0;
                    attempt < ATTEMPTS_MAX && !isCancelRequested && !isCancelled.getAsBoolean();
                    attempt++) {
                var file = writeUnlinkedFile(contents, onSnapshotStart, isCancelled);
                if (file != null) {
                    return file;
                }
            }
            return null;
        } finally {
            snapshotStarter.releasePermit();
        }
    }

    /// Returns null if the snapshot was cancelled, or the databases were emptied meanwhile.
    private @Nullable FileChannel writeUnlinkedFile(
            Contents contents, Runnable onSnapshotStart, BooleanSupplier isCancelled) throws IOException {
        var settings = config.get();
        var path = TemporaryFile.tempPathIn(settings.directory(), "replica-", "rdb");
        var file = FileChannel.open(
                path, UNLINKED_FILE_OPTIONS, PosixFilePermissions.asFileAttribute(PrivateFiles.OWNER_ONLY));
        boolean isComplete = false;
        try (var encoder = newEncoder(settings, contents.version())) {
            var checksummingWriter = new RdbFileWriter.Checksum(settings.usesChecksums());
            var snapshot = snapshotStarter.beginSnapshot(contents.includesKeys() ? encoder : DISCARDING_SINK, () -> {
                encoder.writeHeader(
                        redisVersion,
                        clock.nowMs(),
                        null,
                        "",
                        contents.includesLibraries() ? functionLibrarySources.get() : List.of());
                onSnapshotStart.run();
            });
            currentSnapshot = snapshot;
            SnapshotFileWriter.Pieces chunkWriter = piece -> {
                if (isCancelled.getAsBoolean()) {
                    snapshot.cancel();
                }
                checksummingWriter.updateAndWrite(piece, file);
            };
            isComplete = snapshotStarter.writeSnapshot(snapshot, encoder, chunkWriter, true);
            if (isComplete) {
                checksummingWriter.writeChecksum(file);
                warnOfLostFieldExpiry(encoder);
                if (encoder.hasTypeAbove(contents.readableTypeMax())) {
                    LOG.warning("The snapshot for a Redis or Valkey replica has expiring hash fields, newer features of"
                            + " streams, arrays or Bloom filters. A replica without them cannot load it: set"
                            + " rdb-version to its version, and delete arrays and Bloom filters");
                }
            }
        } finally {
            currentSnapshot = null;
            if (!isComplete) {
                file.close();
            }
        }
        return isComplete ? file : null;
    }

    /// Records the result of a snapshot. After a failure, writes are refused first, and only then does INFO show the
    /// failure.
    ///
    /// @param savedCounters null if no file was saved
    /// @param isFailure whether that counts as a failure; if not, the result of the snapshot before stays
    private synchronized void recordResult(@Nullable Saved savedCounters, boolean isFailure) {
        if (savedCounters != null) {
            changeCountAtLastSave = savedCounters.changeCount();
            flushAllCountAtLastSave = savedCounters.flushCount();
            lastSavedAtMs = clock.nowMs();
            lastSavedAtNs = monotonicClock.nowNs();
            successfulSaveCount.increment();
        }
        boolean failed = savedCounters == null && (hasLastSaveFailed || isFailure);
        updateWriteRefusal(failed);
        hasLastSaveFailed = failed;
        if (savedCounters != null) {
            consecutiveFailures.reset();
        } else if (isFailure) {
            consecutiveFailures.increment();
        }
    }

    /// Refuses writes or accepts them again, depending on the result of the last snapshot and on the configuration.
    public synchronized void updateWriteRefusal() {
        updateWriteRefusal(hasLastSaveFailed);
    }

    private void updateWriteRefusal(boolean failed) {
        var settings = config.get();
        if (failed
                && settings.stopsWritesOnSaveError()
                && !settings.savePoints().isEmpty()) {
            servingState.addRestrictions(ServingState.SAVE_FAILED);
        } else {
            servingState.liftRestrictions(ServingState.SAVE_FAILED);
        }
    }

    /// Whether `save` is configured, so that snapshots are made automatically, and when the process ends.
    public boolean savesAutomatically() {
        return !config.get().savePoints().isEmpty() && !isAutoSaveSuspended.getAsBoolean();
    }

    /// Whether a save is in progress in the background.
    public synchronized boolean isRunning() {
        return isRunning;
    }

    public boolean hasLastSaveFailed() {
        return hasLastSaveFailed;
    }

    /// The number of saves that have failed since the last one that succeeded.
    public long consecutiveFailures() {
        return consecutiveFailures.sum();
    }

    /// Duration of the last save in the background; −1 before the first.
    public long lastDurationSeconds() {
        return lastDurationSeconds;
    }

    /// How long the current save in the background has taken so far; −1 if there is none.
    public long currentDurationSeconds() {
        return isRunning ? (monotonicClock.nowNs() - startedAtNs) / 1_000_000_000 : -1;
    }

    /// When the data was last saved, or the node started.
    public long lastSavedAtMs() {
        return lastSavedAtMs;
    }

    /// Number of completed saves.
    public long successfulSaveCount() {
        return successfulSaveCount.sum();
    }

    /// Changes since the last save.
    public long changesSinceLastSave() {
        return keyspace.changeCount() - changeCountAtLastSave;
    }

    /// How many keys the current snapshot has written, and how many it has in all; both 0 if there is none.
    public Progress progress() {
        var encoder = currentEncoder;
        return encoder == null ? new Progress(0, 0) : new Progress(encoder.recordCount(), encoder.totalKeyCount());
    }

    public record Progress(long savedKeyCount, long totalKeyCount) {}

    /// Cancels a save in the background that is in progress or scheduled. As in Redis, that does not count as a
    /// failure.
    ///
    /// @return false if there was nothing to cancel
    public boolean cancelBackgroundSave() {
        boolean wasRunningOrScheduled = isRunning || isScheduled;
        isScheduled = false;
        if (isRunning) {
            cancelCurrentSnapshot();
        }
        return wasRunningOrScheduled;
    }

    /// Cancels the snapshot in progress, so that others can begin soon.
    public void cancelCurrentSnapshot() {
        isCancelRequested = true;
        var snapshot = currentSnapshot;
        if (snapshot != null) {
            snapshot.cancel();
        }
    }

    @Override
    public void close() {
        cancelCurrentSnapshot();
        backgroundExecutor.close();
    }
}
