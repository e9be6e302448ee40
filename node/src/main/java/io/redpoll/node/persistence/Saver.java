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
    private static final long PERMIT_WAIT_MS_MAX = TimeUnit.HOURS.toMillis(1);
    private static final long PERMIT_WAIT_MS = 100;
    private static final DateTimeFormatter FILE_TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /// After a failure, the next automatic attempt waits this long, as in Redis (CONFIG_BGSAVE_RETRY_DELAY).
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    /// Options for a temporary file that is unlinked as soon as it is open.
    private static final Set<OpenOption> UNNAMED = Set.of(
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);

    private static final SnapshotSink DISCARDING_SINK = new SnapshotSink() {
        @Override
        public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {}

        @Override
        public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {}
    };

    /// How often a snapshot is started again because the databases were emptied, or too much has changed.
    private static final int ATTEMPTS_MAX = 10;

    /// Room for a copy, for the data that a master sends, and for a new append-only file.
    private static final int COPIES_IN_FREE_SPACE = 3;

    private final Supplier<SnapshotConfig> config;
    private final Supplier<EvictionPolicy> policy;
    private final Supplier<Optional<SavedPosition>> position;
    private final Supplier<List<byte[]>> libraries;
    private final String redisVersion;
    private final Disk disk;
    private final Keyspace keyspace;
    private final SnapshotStarter snapshots;
    private final Clock clock;
    private final MonotonicClock time;
    private final ServingState state;
    private final BooleanSupplier isSuspended;
    private final ExecutorService background = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("save").daemon().factory());

    /// Whether a thread waits to begin a scheduled save. It goes on waiting if the save is cancelled.
    private final AtomicBoolean isAwaitingPermit = new AtomicBoolean();

    private volatile boolean running;
    private volatile boolean scheduled;
    private volatile boolean cancelled;
    private volatile @Nullable Snapshot currentSnapshot;
    private volatile @Nullable RdbSnapshotEncoder content;
    private volatile boolean lastFailed;
    private volatile long beganNs;
    private volatile long lastSeconds = -1;
    private volatile long lastSavedMs;
    private volatile long lastSavedNs;
    private volatile long changesSaved;
    private volatile long flushesSaved;
    private final LongAdder count = new LongAdder();

    /// @param position the journal position at the moment of the snapshot; see [Recovery#position()]
    /// @param libraries source texts of the libraries of functions at that moment
    /// @param redisVersion the server version that is written into files
    /// @param isSuspended while true, only an explicit command replaces the file
    public Saver(
            Supplier<SnapshotConfig> config,
            Supplier<EvictionPolicy> policy,
            Supplier<Optional<SavedPosition>> position,
            Supplier<List<byte[]>> libraries,
            String redisVersion,
            Disk disk,
            Keyspace keyspace,
            SnapshotStarter snapshots,
            Clock clock,
            MonotonicClock time,
            ServingState state,
            BooleanSupplier isSuspended) {
        this.config = config;
        this.policy = policy;
        this.position = position;
        this.libraries = libraries;
        this.redisVersion = redisVersion;
        this.disk = disk;
        this.keyspace = keyspace;
        this.snapshots = snapshots;
        this.clock = clock;
        this.time = time;
        this.state = state;
        this.isSuspended = isSuspended;
        this.lastSavedMs = clock.nowMs();
        this.lastSavedNs = time.nowNs();
    }

    /// Called after loading, because loaded data does not count as changed.
    public void loaded() {
        changesSaved = keyspace.changes();
    }

    /// Begins a snapshot if one is due by `save`. Called periodically.
    public void beginIfDue() {
        if (running || scheduled || !savesAutomatically()) {
            return;
        }
        long changes = changes();
        long nowNs = time.nowNs();
        if (lastFailed && nowNs - beganNs <= RETRY_NS) {
            return;
        }
        if (keyspace.flushAllCount() != flushesSaved) {
            begin(() -> {}); // as in Redis: after a crash, the old data would be back
            return;
        }
        for (var point : config.get().savePoints()) {
            if (changes >= point.changes()
                    && changes > 0
                    && nowNs - lastSavedNs > TimeUnit.SECONDS.toNanos(point.seconds())) {
                if (begin(() -> {})) {
                    LOG.log(Level.INFO, "{0} changes in {1} seconds. Saving...", new Object[] {
                        Long.toString(changes), Integer.toString(point.seconds())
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
    public boolean begin(Runnable onSnapshotStart) {
        try {
            if (!snapshots.tryAcquire(0)) {
                return false;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        running = true;
        background.execute(() -> saveWithPermit(onSnapshotStart));
        return true;
    }

    /// Saves in the background once no other snapshot is being made.
    public void schedule() {
        scheduled = true;
        if (isAwaitingPermit.getAndSet(true)) {
            return;
        }
        background.execute(() -> {
            boolean hasPermit = acquirePermit();
            isAwaitingPermit.set(false);
            if (!hasPermit) {
                scheduled = false;
            } else if (scheduled) {
                saveWithPermit(() -> {});
            } else {
                snapshots.release(); // saving was cancelled meanwhile
            }
        });
    }

    private void saveWithPermit(Runnable onSnapshotStart) {
        long began = time.nowNs();
        Saved saved = null;
        try {
            running = true;
            scheduled = false;
            LOG.log(Level.INFO, "Background saving started");
            saved = write(onSnapshotStart, true);
            LOG.log(
                    saved != null ? Level.INFO : Level.WARNING,
                    saved != null ? "Background saving terminated with success" : "Background saving error");
        } finally {
            endInBackground(saved, began);
        }
    }

    /// Publishes the result and releases the permit in one step. So a client that sees the result can save again
    /// at once.
    private synchronized void endInBackground(@Nullable Saved saved, long began) {
        lastSeconds = (time.nowNs() - began) / 1_000_000_000;
        ended(saved, !cancelled);
        running = false;
        snapshots.release();
    }

    /// Saves, and returns when that is done; waits until no other snapshot is being made.
    ///
    /// @return false if it failed; the log says why
    public boolean save() {
        if (!acquirePermit()) {
            return false;
        }
        try {
            return writeAndWait();
        } finally {
            snapshots.release();
        }
    }

    /// Saves before the process ends. Cancels every other snapshot, which would only delay the shutdown.
    ///
    /// @return false if it failed; the log says why
    public boolean saveLast() {
        cancel();
        try {
            snapshots.acquireForFinalSave();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        try {
            return writeAndWait();
        } finally {
            snapshots.releaseAfterFinalSave();
        }
    }

    private boolean acquirePermit() {
        try {
            return snapshots.tryAcquire(PERMIT_WAIT_MS_MAX);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean writeAndWait() {
        var saved = write(() -> {}, false);
        ended(saved, false);
        return saved != null;
    }

    /// The keyspace's counters at the moment of a snapshot that is on disk.
    private record Saved(long changes, long flushes) {}

    /// Returns null if no file was saved; the log says why.
    private @Nullable Saved write(Runnable onSnapshotStart, boolean isThrottled) {
        cancelled = false;
        beganNs = time.nowNs();
        var wasCalled = new boolean[1];
        Runnable callOnce = () -> {
            if (!wasCalled[0]) {
                wasCalled[0] = true;
                onSnapshotStart.run();
            }
        };
        try {
            for (int attempt = 0; attempt < ATTEMPTS_MAX && !cancelled; attempt++) {
                Saved saved;
                try {
                    saved = attempt(callOnce, isThrottled);
                } catch (SnapshotOverrunException overrun) { // one large DEL can cause it, with a healthy disk
                    if (attempt == ATTEMPTS_MAX - 1) {
                        throw overrun;
                    }
                    LOG.log(Level.WARNING, "Background saving starts again: {0}", overrun.getMessage());
                    continue;
                }
                if (saved != null) {
                    return saved;
                }
                LOG.log(
                        Level.INFO,
                        cancelled
                                ? "Background saving was cancelled"
                                : "Background saving starts again: the databases were emptied meanwhile");
            }
            if (!cancelled) {
                cancelled = true; // no failure: writes go on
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
    private @Nullable Saved attempt(Runnable onSnapshotStart, boolean isThrottled) throws IOException {
        var now = config.get();
        var temporary = TemporaryFile.in(now.directory(), "", "rdb");
        var countersAtStart = new Saved[1];
        var version = now.rdbVersion();
        try (var rdb = newEncoder(now, version);
                var file = new RdbFileWriter(disk, temporary, now.path(), now.usesChecksums())) {
            var snapshot = snapshots.begin(rdb, () -> {
                var saved = position.get()
                        .map(exact -> version.fieldExpiryFormat() == FieldTimes.NONE ? exact.asLossy() : exact)
                        .map(SavedPosition::text)
                        .orElse("");
                rdb.begin(redisVersion, clock.nowMs(), null, saved, libraries.get());
                countersAtStart[0] = new Saved(keyspace.changes(), keyspace.flushAllCount());
            });
            content = rdb;
            currentSnapshot = snapshot;
            if (cancelled) {
                snapshot.cancel();
            }
            onSnapshotStart.run();
            if (!snapshots.write(snapshot, rdb, file::write, isThrottled)) {
                return null;
            }
            file.complete();
            warnOfLostTimes(rdb);
        } finally {
            currentSnapshot = null;
            content = null;
        }
        LOG.log(Level.INFO, "DB saved on disk");
        return countersAtStart[0];
    }

    private RdbSnapshotEncoder newEncoder(SnapshotConfig settings, RdbVersion version) {
        return new RdbSnapshotEncoder(
                keyspace, policy.get(), settings.compresses(), version, settings.directory(), MemoryCeiling.PROCESS);
    }

    /// Saves into a new RDB file in `dir`, which nothing replaces or loads. Waits until no other snapshot is being
    /// made.
    ///
    /// @param prefix of the file's name: lower-case words with a hyphen after each
    /// @param isCancelled returns true to cancel
    /// @return the file; null if the snapshot was cancelled
    public @Nullable Path saveCopy(String prefix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        var time = FILE_TIME.format(Instant.ofEpochMilli(clock.nowMs()));
        return saveCopy(prefix, time + "-" + ProcessHandle.current().pid() + ".rdb", isCancelled);
    }

    /// Like [#saveCopy(String, BooleanSupplier)], but the name ends with `dbfilename`, so that the last such copy is
    /// replaced.
    ///
    /// @throws IOException also if the copy could take the room that the next snapshots need
    public @Nullable Path replaceCopy(String prefix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        var now = config.get();
        try (var space = disk.openReservedSpace(now.directory())) {
            if (space.freeBytes() < COPIES_IN_FREE_SPACE * keyspace.usedMemory()) {
                throw new IOException("the disk has too little room");
            }
        }
        return saveCopy(prefix, now.fileName(), isCancelled);
    }

    private @Nullable Path saveCopy(String prefix, String suffix, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        while (!snapshots.tryAcquire(PERMIT_WAIT_MS)) {
            if (isCancelled.getAsBoolean()) {
                return null;
            }
        }
        var now = config.get();
        var path = now.directory().resolve(prefix + suffix);
        try (var rdb = newEncoder(now, now.rdbVersion());
                var file = new RdbFileWriter(
                        disk, TemporaryFile.in(now.directory(), prefix, "rdb"), path, now.usesChecksums())) {
            var snapshot =
                    snapshots.begin(rdb, () -> rdb.begin(redisVersion, clock.nowMs(), null, "", libraries.get()));
            SnapshotFileWriter.Pieces pieces = piece -> {
                if (isCancelled.getAsBoolean()) {
                    snapshot.cancel();
                }
                file.write(piece);
            };
            if (!snapshots.write(snapshot, rdb, pieces, false)) {
                return null;
            }
            file.complete();
            warnOfLostTimes(rdb);
            return path;
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            snapshots.release();
        }
    }

    private static void warnOfLostTimes(RdbSnapshotEncoder rdb) {
        long hashes = rdb.hashesWithoutTimes();
        if (hashes > 0) {
            LOG.log(
                    Level.WARNING,
                    "The RDB file has no expiry for the fields of {0} hashes: the format that rdb-version selects cannot store it",
                    Long.toString(hashes));
        }
    }

    /// Which parts of the data a replica asks for, and in which version of the format.
    public record Contents(boolean keys, boolean libraries, RdbVersion version) {}

    /// The version of the format for other servers (`rdb-version`).
    public RdbVersion version() {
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
    public @Nullable FileChannel write(Contents contents, Runnable onSnapshotStart, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        return write(contents, _ -> true, onSnapshotStart, isCancelled);
    }

    /// An additional condition to wait for before the snapshot is taken. No other snapshot can be made during the wait.
    @FunctionalInterface
    public interface Readiness {
        /// Waits until the snapshot can be made; false after a timeout.
        boolean await(long milliseconds) throws InterruptedException;
    }

    /// Like [#write(Contents, Runnable, BooleanSupplier)], for a caller that chooses the moment itself.
    ///
    /// @param readiness polled as soon as no other snapshot is being made
    public @Nullable FileChannel write(
            Contents contents, Readiness readiness, Runnable onSnapshotStart, BooleanSupplier isCancelled)
            throws IOException, InterruptedException {
        while (!snapshots.tryAcquire(PERMIT_WAIT_MS)) {
            if (isCancelled.getAsBoolean()) {
                return null;
            }
        }
        try {
            cancelled = false;
            while (!readiness.await(PERMIT_WAIT_MS)) {
                if (cancelled || snapshots.isFinalSave() || isCancelled.getAsBoolean()) {
                    return null;
                }
            }
            for (int attempt = 0; attempt < ATTEMPTS_MAX && !cancelled && !isCancelled.getAsBoolean(); attempt++) {
                var file = writeUnnamedFile(contents, onSnapshotStart, isCancelled);
                if (file != null) {
                    return file;
                }
            }
            return null;
        } finally {
            snapshots.release();
        }
    }

    /// Returns null if the snapshot was cancelled, or the databases were emptied meanwhile.
    private @Nullable FileChannel writeUnnamedFile(
            Contents contents, Runnable onSnapshotStart, BooleanSupplier isCancelled) throws IOException {
        var now = config.get();
        var path = TemporaryFile.in(now.directory(), "replica-", "rdb");
        var file = FileChannel.open(path, UNNAMED, PosixFilePermissions.asFileAttribute(PrivateFiles.OWNER_ONLY));
        boolean isComplete = false;
        try (var rdb = newEncoder(now, contents.version())) {
            var sum = new RdbFileWriter.Checksum(now.usesChecksums());
            var snapshot = snapshots.begin(contents.keys() ? rdb : DISCARDING_SINK, () -> {
                rdb.begin(redisVersion, clock.nowMs(), null, "", contents.libraries() ? libraries.get() : List.of());
                onSnapshotStart.run();
            });
            currentSnapshot = snapshot;
            SnapshotFileWriter.Pieces pieces = piece -> {
                if (isCancelled.getAsBoolean()) {
                    snapshot.cancel();
                }
                sum.write(piece, file);
            };
            isComplete = snapshots.write(snapshot, rdb, pieces, true);
            if (isComplete) {
                sum.writeChecksum(file);
                warnOfLostTimes(rdb);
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
    /// @param saved null if no file was saved
    /// @param isFailure whether that counts as a failure; if not, the result of the snapshot before stays
    private synchronized void ended(@Nullable Saved saved, boolean isFailure) {
        if (saved != null) {
            changesSaved = saved.changes();
            flushesSaved = saved.flushes();
            lastSavedMs = clock.nowMs();
            lastSavedNs = time.nowNs();
            count.increment();
        }
        boolean failed = saved == null && (lastFailed || isFailure);
        updateWriteRestriction(failed);
        lastFailed = failed;
    }

    /// Refuses writes or accepts them again, depending on the result of the last snapshot and on the configuration.
    public synchronized void updateWriteRestriction() {
        updateWriteRestriction(lastFailed);
    }

    private void updateWriteRestriction(boolean failed) {
        var now = config.get();
        if (failed && now.stopsWritesOnError() && !now.savePoints().isEmpty()) {
            state.restrict(ServingState.SAVE_FAILED);
        } else {
            state.liftRestrictions(ServingState.SAVE_FAILED);
        }
    }

    /// Whether `save` is configured, so that snapshots are made automatically, and when the process ends.
    public boolean savesAutomatically() {
        return !config.get().savePoints().isEmpty() && !isSuspended.getAsBoolean();
    }

    /// Whether a save is in progress in the background.
    public synchronized boolean isRunning() {
        return running;
    }

    public boolean lastFailed() {
        return lastFailed;
    }

    /// Duration of the last save in the background; −1 before the first.
    public long lastSeconds() {
        return lastSeconds;
    }

    /// How long the current save in the background has taken so far; −1 if there is none.
    public long currentSeconds() {
        return running ? (time.nowNs() - beganNs) / 1_000_000_000 : -1;
    }

    /// When the data was last saved, or the node started.
    public long lastSavedMs() {
        return lastSavedMs;
    }

    /// Number of completed saves.
    public long count() {
        return count.sum();
    }

    /// Changes since the last save.
    public long changes() {
        return keyspace.changes() - changesSaved;
    }

    /// How many keys the current snapshot has written, and how many it has in all; both 0 if there is none.
    public Progress progress() {
        var current = content;
        return current == null ? new Progress(0, 0) : new Progress(current.records(), current.totalRecords());
    }

    public record Progress(long keys, long totalKeys) {}

    /// Cancels a save in the background that is in progress or scheduled. As in Redis, that does not count as a
    /// failure.
    ///
    /// @return false if there was nothing to cancel
    public boolean cancelSaving() {
        boolean any = running || scheduled;
        scheduled = false;
        if (running) {
            cancel();
        }
        return any;
    }

    /// Cancels the snapshot in progress, so that others can begin soon.
    public void cancel() {
        cancelled = true;
        var current = currentSnapshot;
        if (current != null) {
            current.cancel();
        }
    }

    @Override
    public void close() {
        cancel();
        background.close();
    }
}
