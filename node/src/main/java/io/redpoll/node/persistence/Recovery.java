package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofLoader;
import io.redpoll.node.journal.AofRollback;
import io.redpoll.node.journal.AofUpgrade;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.CommandSink;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.JournalException;
import io.redpoll.node.journal.OutdatedMark;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.rdb.LoadProgress;
import io.redpoll.node.rdb.RdbHeader;
import io.redpoll.node.rdb.RdbLoad;
import io.redpoll.node.rdb.SavedPosition;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.replay.ReceivedLibraries;
import io.redpoll.node.replay.Replay;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Loads the data at the start, from the append-only file or else from the RDB file, and runs the thread that writes
/// the append-only file.
///
/// Methods that change something are called by one thread at a time: first by the thread that starts the node, then by
/// the one that changes its role.
public final class Recovery implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Recovery.class.getName());

    private volatile JournalConfig config;

    /// Whether the data is loaded, and no rollback is in progress. If not, settings must not create or replace
    /// files.
    private boolean isLoaded;

    private volatile boolean hasStarted;
    private final Supplier<String> shardId;
    private final Supplier<SnapshotConfig> snapshots;
    private final Disk disk;
    private final ServingState state;
    private final Keyspace keyspace;
    private final Clock clock;
    private final Appliers appliers;
    private final Journal journal;
    private final MissingWrites missing = new MissingWrites();
    private final StoredLibraries libraries;
    private final RdbPositions positions;

    /// The journal position at the end of an outdated log. It is -1 if the node has not started from one.
    private volatile long outdatedLogEnd = -1;

    private Replay.Compaction compaction = (_, _) -> {};
    private final Supplier<Keyspace> keyspaces;
    private final Consumer<IOException> fatal;

    private volatile @Nullable AofWriter writer;

    /// Whether the files are only needed for one rewrite, because `appendonly` is off.
    private volatile boolean transitory;

    private volatile long loadedCommands;
    private final LongAdder undoneBytes = new LongAdder();
    private volatile String undoneFile = "";
    private volatile LoadProgress progress = LoadProgress.none();

    /// @param shardId the id of this node's present shard
    /// @param keyspaces creates further, empty keyspaces in the same memory
    /// @param fatal must stop the process; the message of the error is for the operator
    public Recovery(
            Supplier<String> shardId,
            JournalConfig config,
            Supplier<SnapshotConfig> snapshots,
            Disk disk,
            ServingState state,
            Keyspace keyspace,
            Journal journal,
            Clock clock,
            Appliers appliers,
            StoredLibraries libraries,
            Supplier<Keyspace> keyspaces,
            Consumer<IOException> fatal) {
        this.shardId = shardId;
        this.config = config;
        this.snapshots = snapshots;
        this.disk = disk;
        this.state = state;
        this.keyspace = keyspace;
        this.clock = clock;
        this.appliers = appliers;
        this.libraries = libraries;
        this.journal = journal;
        this.positions = new RdbPositions(journal, () -> state.slots().self() + "/" + shardId.get());
        this.keyspaces = keyspaces;
        this.fatal = fatal;
    }

    /// Loads the append-only file if `appendonly` is on, and continues to write it; otherwise loads the RDB file.
    ///
    /// @param compaction also for the replays of later rollbacks
    /// @return what was found in the append-only file; null if `appendonly` is off
    /// @throws IOException if the files cannot be used as they are; the message says what to do
    public @Nullable AofLoadResult start(Replay.Compaction compaction) throws IOException {
        this.compaction = compaction;
        var loaded = loadAtStart();
        keyspace.loaded();
        positions.noteStarted();
        applySettings();
        hasStarted = true;
        return loaded;
    }

    @FunctionalInterface
    private interface Reload {
        /// @param writing null if `appendonly` is off
        /// @return whether the data was reloaded
        boolean run(@Nullable AofWriter writing) throws IOException;
    }

    /// Runs a reload. Settings that change meanwhile take effect afterwards, because they can replace the writer.
    private boolean withSettingsDeferred(Reload reload) throws IOException {
        synchronized (this) {
            isLoaded = false;
        }
        try {
            return reload.run(writer);
        } finally {
            applySettings();
        }
    }

    private synchronized void applySettings() throws IOException {
        isLoaded = true;
        try {
            configure(config);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
    }

    private @Nullable AofLoadResult loadAtStart() throws IOException {
        TemporaryFile.deleteAbandoned(disk, config.directory());
        var snapshot = snapshots.get();
        if (!config.appendOnly()) {
            new OutdatedMark(config, disk).setOrWarn(shardId.get());
            if (disk.exists(snapshot.path())) {
                load(snapshot);
                positions.continueJournal();
            }
            return null;
        }
        var upgrade = new AofUpgrade(config, disk, snapshot.path());
        var base = upgrade.run();
        if (base != null) {
            LOG.log(Level.INFO, "There is no append-only file yet: {0} becomes its base", base);
        }
        AofLoadResult loaded;
        try {
            loaded = load(keyspace, compaction);
        } catch (IOException e) {
            upgrade.undo();
            throw e;
        }
        if (loaded.outdated() && !new OutdatedMark(config, disk).shardId().equals(shardId.get())) {
            LOG.warning("The append-only file is from before this node has joined its present master");
            loaded = loaded.withoutHistory();
        }
        journal.resetTo(loaded.end(), loaded.epochs());
        outdatedLogEnd = loaded.outdated() ? loaded.end() : -1;
        if (loaded.commands() > 0) {
            positions.noteLoaded(null); // the data is no longer that of the base
        }
        writer = AofWriter.start(journal, config, disk, clock, loaded, this::stopWriting);
        return loaded;
    }

    /// The position in the RDB file that was loaded, also as the base of a log; null unless this node has saved it.
    public @Nullable SavedPosition savedPosition() {
        return positions.own();
    }

    /// The current journal position, to be saved in an RDB file. Called while a snapshot begins.
    ///
    /// @return empty if the journal does not record every change, or if a write is missing from the data
    public Optional<SavedPosition> position() {
        boolean isKnown = journal.isActive() || positions.isUnchangedBase();
        return isKnown && !missing.any() ? Optional.of(positions.current()) : Optional.empty();
    }

    private void load(SnapshotConfig snapshot) throws IOException {
        long began = System.nanoTime();
        var path = snapshot.path();
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            long size = mapped.byteSize();
            var into = keyspace;
            long bytes = into.loadLimit().run(() -> load(path, mapped.address(), size, into, true));
            if (bytes < size) {
                LOG.log(Level.WARNING, "{0} has {1} bytes after its end, which are ignored", new Object[] {
                    path, Long.toString(size - bytes)
                });
            }
        }
        LOG.info(String.format(Locale.ROOT, "DB loaded from disk: %.3f seconds", (System.nanoTime() - began) / 1e9));
    }

    /// Loads the RDB file at this address, and returns its size.
    private long load(Path path, long address, long size, Keyspace into, boolean dropsExpired) throws IOException {
        if (!RdbHeader.isAt(address, size)) {
            throw new IOException(path + " is not an RDB file. Move it away, or set dbfilename to another file.");
        }
        var load = newLoad(path, address, size, into, dropsExpired);
        long bytes = run(load, this::loadLibrary);
        positions.noteLoaded(load.position());
        return bytes;
    }

    private RdbLoad newLoad(Path path, long address, long size, Keyspace into, boolean dropsExpired) {
        long nowMs = clock.nowMs();
        var reached = new LoadProgress(nowMs, size);
        progress = reached;
        boolean checksums = snapshots.get().checksums();
        return new RdbLoad(path, address, size, into, nowMs, dropsExpired, checksums, reached);
    }

    private long run(RdbLoad load, RdbLoad.LibrarySink sink) throws IOException {
        long bytes = load.run(sink);
        LOG.log(Level.INFO, "Done loading RDB, keys loaded: {0}, keys expired: {1}.", new Object[] {
            Long.toString(progress.keys()), Long.toString(progress.keysExpired())
        });
        return bytes;
    }

    /// Loads an RDB file from another server into a keyspace that is not in use yet. Expired keys are loaded, too,
    /// because that server decides when they are deleted.
    ///
    /// @param givenUp checked from time to time; if true, the load fails
    /// @param streamDatabase gets the [database of the next command][RdbLoad#streamDatabase()]
    /// @return the source texts of the libraries of functions in the file
    public List<byte[]> loadReceived(Path path, Keyspace into, BooleanSupplier givenUp, IntConsumer streamDatabase)
            throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            if (!RdbHeader.isAt(mapped.address(), mapped.byteSize())) {
                throw new IOException("the received data is not an RDB file");
            }
            var load = newLoad(path, mapped.address(), mapped.byteSize(), into, false);
            load.endIf(givenUp);
            var received = new ReceivedLibraries();
            run(load, received::add);
            streamDatabase.accept(load.streamDatabase());
            return received.texts();
        }
    }

    /// Applies changed settings. While the node is loading, the changes take effect only after loading has finished.
    ///
    /// If `appendonly` is switched on, new files are created, which are valid after their first rewrite. If it is
    /// switched off, the files stay as they are.
    public synchronized void configure(JournalConfig next) throws ConfigException {
        boolean isMoved = !next.directory().equals(config.directory())
                && !next.directory().equals(fileConfig().directory());
        config = next;
        if (!isLoaded) {
            return;
        }
        var writing = writer;
        transitory &= !next.appendOnly(); // a rewrite in progress then creates the permanent file
        try {
            if (writing != null && !next.appendOnly() && !transitory) {
                writer = null;
                switchOff(writing);
                LOG.log(
                        Level.WARNING,
                        "The append-only file is no longer updated. A restart with appendonly yes would load it as it is"
                                + " now: change the configuration file, too");
            } else if (writing != null) {
                writing.configure(next);
                if (isMoved) {
                    LOG.log(
                            Level.WARNING,
                            "The append-only file stays in {0}. To move it to the new dir, switch appendonly off and on",
                            writing.config().path());
                }
            } else if (next.appendOnly()) {
                writer = AofWriter.startEmpty(journal, next, disk, clock, this::stopWriting);
            }
        } catch (IOException e) {
            throw new ConfigException("the append-only file cannot be switched on or off: " + e.getMessage());
        }
    }

    /// Called before CONFIG REWRITE saves `dir`. A start that finds no append-only file there has no data.
    public void requireFileInDirectory() throws ConfigException {
        var files = fileConfig();
        if (isAppendOnly() && !files.directory().equals(config.directory())) {
            throw new ConfigException("Rewriting config file: the append-only file is still in " + files.path()
                    + ". To move it to the new dir, switch appendonly off and on");
        }
    }

    /// Returns the writer of the append-only file, for a rewrite. If `appendonly` is off, this method starts a writer,
    /// and [#endTransitory()] stops it. The files then contain the data of that moment, for a later start with
    /// `appendonly`.
    ///
    /// @throws IOException if there is a [#rewriteObjection()]
    synchronized AofWriter writerForRewrite() throws IOException {
        var objection = rewriteObjection();
        if (objection != null) {
            throw new IOException(objection);
        }
        var writing = writer;
        if (writing == null) {
            writing = AofWriter.startEmpty(journal, config, disk, clock, this::stopWriting);
            transitory = true;
            writer = writing;
        }
        return writing;
    }

    /// Why the present files must not be replaced by a rewrite; null if they may be. Safe for any thread.
    @Nullable
    String rewriteObjection() {
        if (missing.any()) {
            return "a write of the master could not be applied here, and only the present file has it";
        }
        boolean waitsWithOutdatedLog =
                journal.end() == outdatedLogEnd && state.master().isEmpty();
        return waitsWithOutdatedLog || positions.isUnchangedBase()
                ? "this node waits for an election, and only the present files show the age of its data"
                : null;
    }

    /// Stops the thread of [#writerForRewrite()], unless `appendonly` was switched on meanwhile.
    synchronized void endTransitory() throws IOException {
        var writing = writer;
        if (transitory && writing != null) {
            transitory = false;
            writer = null;
            switchOff(writing);
        }
    }

    private void switchOff(AofWriter writing) throws IOException {
        writing.switchOff();
        new OutdatedMark(writing.config(), disk).setOrWarn(shardId.get());
    }

    private AofLoadResult load(Keyspace into, Replay.Compaction compaction) throws IOException {
        return into.loadLimit().run(() -> replay(into, compaction));
    }

    private AofLoadResult replay(Keyspace into, Replay.Compaction compaction) throws IOException {
        long began = System.nanoTime();
        libraries.clear(); // the file has its own
        AofLoadResult loaded;
        try (var replay = new Replay(appliers, into, compaction)) {
            loaded = new AofLoader(fileConfig(), disk).load(new CommandSink() {
                @Override
                public void command(int db, Slice[] arguments, int count) {
                    replay.apply(db, arguments, count);
                }

                @Override
                public int argumentsNeeded(int count) {
                    replay.prepareFor(count);
                    if (isRollback() && !CommandMemory.heapHasRoomFor(count)) {
                        throw new IllegalStateException("clients have left too little heap for a long command");
                    }
                    return count;
                }

                @Override
                public void fileEnds() {
                    replay.finish();
                }

                @Override
                public long snapshot(Path path, long address, long size) throws IOException {
                    // Expired keys are loaded, too: the commands after the snapshot may use them, and those commands
                    // include the deletion of these keys.
                    return load(path, address, size, into, false);
                }
            });
            if (replay.failedCount() > 0) {
                LOG.log(
                        Level.WARNING,
                        "{0} commands of the append-only file failed and were skipped; the first: {1}",
                        new Object[] {Long.toString(replay.failedCount()), replay.firstFailure()});
                if (!loaded.epochs().starts().isEmpty()) {
                    missing.skippedInLoad();
                }
            }
        }
        loaded.warnings().forEach(warning -> LOG.log(Level.WARNING, "{0}", warning));
        loadedCommands = loaded.commands();
        if (loaded.found()) {
            LOG.info(String.format(
                    Locale.ROOT,
                    "DB loaded from append only file: %.3f seconds; %,d commands, journal at %d in epoch %d",
                    (System.nanoTime() - began) / 1e9,
                    loaded.commands(),
                    loaded.end(),
                    loaded.epochs().epoch()));
        }
        return loaded;
    }

    /// Undoes all writes after a journal position: saves the end of the append-only file in a separate file, and
    /// reloads the data as it was at that position. Used by a replica whose new master never received these
    /// writes.
    ///
    /// @return false if there is no complete file, if it cannot be truncated there, or if a write failed in the
    ///     replay. Only a full resynchronization helps then
    /// @throws IllegalStateException if the file could not be replayed, so that the data is lost
    public boolean cutTo(long offset) throws IOException {
        return withSettingsDeferred(writing -> writing != null && writing.isComplete() && cutTo(offset, writing));
    }

    private boolean cutTo(long offset, AofWriter writing) throws IOException {
        requireRoom(writing);
        long lost = journal.end() - offset;
        boolean lackedFunctions = libraries.lacksFunctions();
        writing.close();
        @Nullable Path saved;
        try {
            saved = new AofRollback(fileConfig(), disk).cut(offset);
        } catch (IOException uncut) {
            reloadForRollback();
            if (uncut instanceof JournalException) {
                LOG.log(Level.INFO, "Cannot roll back the writes that the new master lacks: {0}", uncut.getMessage());
                return false;
            }
            throw uncut;
        }
        LOG.log(
                Level.WARNING,
                "{0} bytes of the journal, from position {1} on, never reached the new master: these writes are rolled back, and saved in {2}",
                new Object[] {Long.toString(lost), Long.toString(offset), String.valueOf(saved)});
        undoneBytes.add(lost);
        undoneFile = saved == null ? "" : saved.toString();
        reloadForRollback();
        if (libraries.lacksFunctions() && !lackedFunctions) {
            missing.skippedInLoad(); // clients may have held the heap that a library needs
        }
        missing.beforeFollowing();
        return journal.end() == offset && !missing.hasSkippedInLoad();
    }

    private void reloadForRollback() throws IOException {
        if (hasRoomForReplay()) {
            stopIfItFails(this::reload);
        } else {
            loadAfterDeletion(this::reload);
        }
        if (missing.isDataLost()) {
            throw new IllegalStateException("the append-only file could not be replayed for a rollback");
        }
    }

    /// Called before the writer is closed and started again: on a full disk, either step may stop the process.
    private void requireRoom(AofWriter writing) throws IOException {
        if (!hasRoomToClose(writing)) {
            throw new IOException("No space left on device");
        }
    }

    private boolean hasRoomToClose(AofWriter writing) {
        return writing.awaitWritten() && !state.is(ServingState.DISK_FULL);
    }

    /// Whether the append-only file can be replayed beside the current data. Its history may have been much larger
    /// than this data, so a process that the kernel would kill for that never tries.
    private boolean hasRoomForReplay() {
        return MemoryCeiling.LIMIT_BYTES == 0 && hasRoomFor(keyspace.usedMemory());
    }

    /// Whether this much new data can be loaded beside the current data, within `maxmemory` and the memory ceiling.
    public boolean hasRoomFor(long bytes) {
        var ceiling = MemoryCeiling.PROCESS;
        long bufferBytes = ceiling.bytes() / 16;
        return keyspace.hasRoomFor(bytes) && ceiling.hasRoom(bytes + bufferBytes);
    }

    /// Replaces all data of a replica with that of the append-only file, and continues to append to the file.
    ///
    /// The replay competes with clients for memory, so it can fail although the file is valid.
    /// The data is lost then. The files stay until a full resynchronization replaces them.
    private void reload() throws IOException {
        var fresh = keyspaces.get();
        AofLoadResult loaded;
        try {
            loaded = fresh.loadLimit().runBesideClients(() -> replay(fresh, compaction));
        } catch (IOException | RuntimeException e) {
            LOG.log(
                    Level.SEVERE,
                    "Cannot replay the append-only file: {0}. This replica is empty until a full resynchronization",
                    ErrorText.of(e));
            missing.replayFailed();
            fresh.close();
            keyspace.deleteAll();
            writer = AofWriter.startEmpty(journal, fileConfig(), disk, clock, this::stopWriting);
            return;
        }
        keyspace.swapWith(fresh, () -> journal.resetTo(loaded.end(), loaded.epochs()));
        fresh.close();
        writer = AofWriter.start(journal, fileConfig(), disk, clock, loaded, this::stopWriting);
    }

    /// The settings of the present append-only file, which does not move if `dir` changes.
    private JournalConfig fileConfig() {
        var writing = writer;
        return writing == null ? config : writing.config();
    }

    private void stopWriting(IOException error) {
        fatal.accept(new IOException(
                "The append-only file cannot be written: the process stops. " + error.getMessage(), error));
    }

    /// Runs a step that loads data or resumes writing the append-only file, and stops the process if the step fails.
    /// After such a failure, the data would be only on disk, or the file would no longer be written. Redis does the
    /// same.
    private void stopIfItFails(Loading loading) throws IOException {
        try {
            loading.run();
        } catch (IOException | RuntimeException e) {
            var error =
                    new IOException("Loading the data from the disk failed: the process stops. " + e.getMessage(), e);
            fatal.accept(error);
            throw error;
        }
    }

    public MissingWrites missingWrites() {
        return missing;
    }

    /// Adds to the bytes of writes that are lost when the data is replaced, because the current master never
    /// received them.
    public void countUndone(long bytes) {
        undoneBytes.add(bytes);
        undoneFile = "";
    }

    /// Bytes of all writes that were undone since the start.
    public long undoneBytes() {
        return undoneBytes.sum();
    }

    /// The file with the last writes that were undone; empty if none were, or if they were not kept.
    public String undoneFile() {
        return undoneFile;
    }

    /// Replaces the data by that of the append-only file. All slots must be locked, and no rewrite may be in progress.
    ///
    /// A failure stops the process. So this method does nothing on a replica or under a memory limit. The replay
    /// could then need memory that clients hold, or that only the defragmenter can free.
    ///
    /// @return false in these cases, or if there is no complete file
    boolean reloadLocked() throws IOException {
        if (MemoryCeiling.LIMIT_BYTES > 0 || state.is(ServingState.REPLICA)) {
            return false;
        }
        return withSettingsDeferred(writing -> {
            if (writing == null || !writing.isComplete()) {
                return false;
            }
            reloadLocked(writing);
            return true;
        });
    }

    private void reloadLocked(AofWriter writing) throws IOException {
        requireRoom(writing);
        stopIfItFails(() -> {
            writing.close();
            if (!hasRoomForReplay()) {
                keyspace.deleteAllLocked();
            }
            var fresh = keyspaces.get();
            var loaded = load(fresh, (_, _) -> {}); // the defragmenter may be waiting for a slot
            if (loaded.end() != journal.end()) {
                throw new IOException(
                        "the append-only file ends at " + loaded.end() + ", the journal at " + journal.end());
            }
            keyspace.swapWithLocked(fresh);
            fresh.close();
            writer = AofWriter.start(journal, fileConfig(), disk, clock, loaded, this::stopWriting);
        });
    }

    /// The thread that writes the file; null if `appendonly` is off and no rewrite is in progress.
    public @Nullable AofWriter writer() {
        return writer;
    }

    /// Whether changes are written to the append-only file permanently, not just during a rewrite.
    public boolean isAppendOnly() {
        return writer != null && !transitory;
    }

    /// Whether changes are written only during a rewrite, so that no reply should wait for them.
    public boolean isTransitory() {
        return transitory;
    }

    /// Whether a restart would load the present data from the append-only file; true if `appendonly` is off.
    boolean isFileComplete() {
        var writing = writer;
        return writing == null || transitory || writing.isComplete();
    }

    /// The progress of loading the RDB file.
    public LoadProgress progress() {
        return progress;
    }

    public long loadedCommands() {
        return loadedCommands;
    }

    /// Saves and loads the libraries of functions. They are at the beginning of every snapshot.
    public StoredLibraries libraries() {
        return libraries;
    }

    private void loadLibrary(byte[] text) throws IOException {
        try {
            libraries.restore(text);
        } catch (CommandException e) {
            if (!isRollback()) {
                throw new IOException("a library of functions cannot be loaded: " + e.getMessage(), e);
            }
            LOG.log(Level.WARNING, "A library of functions was skipped in a rollback: {0}", e.getMessage());
            missing.skippedInLoad();
        }
    }

    /// Whether the load in progress shares the memory with clients, and a master can replace its data if it fails.
    private boolean isRollback() {
        return hasStarted && state.is(ServingState.REPLICA);
    }

    public Keyspace newKeyspace() {
        return keyspaces.get();
    }

    public RespSnapshotEncoder newRespEncoder() {
        return new RespSnapshotEncoder(config.directory(), MemoryCeiling.PROCESS);
    }

    /// A temporary file for the commands of a snapshot.
    public ReceivedCommands receivedCommands() throws IOException {
        return new ReceivedCommands(disk, TemporaryFile.in(config.directory(), "full-sync-", "aof"));
    }

    /// The path for an RDB file from a master.
    public Path receivedRdb() {
        return TemporaryFile.in(config.directory(), "master-", "rdb");
    }

    /// Loads new data.
    @FunctionalInterface
    public interface Loading {
        void run() throws IOException;
    }

    /// Deletes all data, and then loads the new data. Used if there is no memory for both. As in Redis, clients
    /// get a LOADING error meanwhile. If the new data cannot be loaded, the process stops, because the old data
    /// is then only on disk. No snapshot may be in progress.
    public void loadAfterDeletion(Loading loading) throws IOException {
        state.restrict(ServingState.LOADING);
        stopIfItFails(() -> {
            keyspace.deleteAll();
            loading.run();
        });
        state.lift(ServingState.LOADING);
    }

    /// Loads the append-only file again, after the data was deleted for an invalid snapshot.
    /// Without such a file, the node stays empty, as in Redis, and [lacks writes][MissingWrites].
    public void restoreDeletedData() throws IOException {
        withSettingsDeferred(writing -> {
            if (writing == null || transitory || !writing.isComplete() || !hasRoomToClose(writing)) {
                missing.dataDeleted();
                return false;
            }
            writing.close();
            reload();
            return true;
        });
    }

    /// Writes what was appended, and calls fsync.
    @Override
    public void close() throws IOException {
        var writing = writer;
        if (writing != null) {
            writing.close();
        }
    }
}
