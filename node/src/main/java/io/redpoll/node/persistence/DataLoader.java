package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofLoader;
import io.redpoll.node.journal.CommandSink;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.rdb.LoadProgress;
import io.redpoll.node.rdb.RdbHeader;
import io.redpoll.node.rdb.RdbLoad;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.replay.ReceivedLibraries;
import io.redpoll.node.replay.Replay;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Reads an RDB file or the append-only file into a keyspace, and reports the progress.
public final class DataLoader {
    private static final Logger LOG = Logger.getLogger(DataLoader.class.getName());

    private final Supplier<SnapshotConfig> snapshotConfig;
    private final Disk disk;
    private final ServingState servingState;
    private final Clock clock;
    private final Appliers appliers;
    private final StoredLibraries functionLibraries;
    private final AppendOnlyFile appendOnlyFile;
    private final RdbPositions rdbPositions;
    private final MissingWrites missingWrites;

    private Replay.Compaction replayDefragmentation = (_, _) -> {};
    private volatile boolean hasFinishedStartupLoad;
    private volatile long loadedCommandCount;
    private volatile LoadProgress progress = LoadProgress.none();

    DataLoader(
            Supplier<SnapshotConfig> snapshotConfig,
            Disk disk,
            ServingState servingState,
            Clock clock,
            Appliers appliers,
            StoredLibraries functionLibraries,
            AppendOnlyFile appendOnlyFile,
            RdbPositions rdbPositions,
            MissingWrites missingWrites) {
        this.snapshotConfig = snapshotConfig;
        this.disk = disk;
        this.servingState = servingState;
        this.clock = clock;
        this.appliers = appliers;
        this.functionLibraries = functionLibraries;
        this.appendOnlyFile = appendOnlyFile;
        this.rdbPositions = rdbPositions;
        this.missingWrites = missingWrites;
    }

    /// Loads the RDB file at the start, without its expired keys.
    void loadRdb(SnapshotConfig rdbConfig, Keyspace targetKeyspace) throws IOException {
        long startedAtNs = System.nanoTime();
        var path = rdbConfig.rdbPath();
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            long fileBytes = mapped.byteSize();
            long consumedBytes = targetKeyspace
                    .loadLimit()
                    .runLoad(() -> loadRdb(path, mapped.address(), fileBytes, targetKeyspace, true));
            if (consumedBytes < fileBytes) {
                LOG.log(Level.WARNING, "{0} has {1} bytes after its end, which are ignored", new Object[] {
                    path, Long.toString(fileBytes - consumedBytes)
                });
            }
        }
        LOG.info(String.format(
                Locale.ROOT, "DB loaded from disk: %.3f seconds", (System.nanoTime() - startedAtNs) / 1e9));
    }

    /// Loads the RDB file at this address, and returns its size.
    private long loadRdb(Path path, long address, long fileBytes, Keyspace targetKeyspace, boolean dropsExpiredKeys)
            throws IOException {
        if (!RdbHeader.isPresentAt(address, fileBytes)) {
            throw new IOException(path + " is not an RDB file. Move it away, or set dbfilename to another file.");
        }
        var load = newRdbLoad(path, address, fileBytes, targetKeyspace, dropsExpiredKeys);
        long consumedBytes = runAndLogResult(load, this::loadLibrary);
        rdbPositions.setLoadedPosition(load.savedPosition());
        return consumedBytes;
    }

    private RdbLoad newRdbLoad(
            Path path, long address, long fileBytes, Keyspace targetKeyspace, boolean dropsExpiredKeys) {
        long nowMs = clock.nowMs();
        var newProgress = new LoadProgress(nowMs, fileBytes);
        progress = newProgress;
        boolean verifiesChecksum = snapshotConfig.get().usesChecksums();
        return new RdbLoad(
                path, address, fileBytes, targetKeyspace, nowMs, dropsExpiredKeys, verifiesChecksum, newProgress);
    }

    private long runAndLogResult(RdbLoad load, RdbLoad.LibrarySink sink) throws IOException {
        long consumedBytes = load.loadFile(sink);
        LOG.log(Level.INFO, "Done loading RDB, keys loaded: {0}, keys expired: {1}.", new Object[] {
            Long.toString(progress.keysLoaded()), Long.toString(progress.keysExpired())
        });
        return consumedBytes;
    }

    /// Loads an RDB file from another server into a keyspace that is not in use yet. Expired keys are loaded, too,
    /// because that server decides when they are deleted.
    ///
    /// @param isCancelled checked from time to time; if true, the load fails
    /// @param onReplicationDatabase gets the [database of the next command][RdbLoad#replicationDatabase()]
    /// @return the source texts of the libraries of functions in the file
    public List<byte[]> loadReceivedRdb(
            Path path, Keyspace targetKeyspace, BooleanSupplier isCancelled, IntConsumer onReplicationDatabase)
            throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            if (!RdbHeader.isPresentAt(mapped.address(), mapped.byteSize())) {
                throw new IOException("the received data is not an RDB file");
            }
            var load = newRdbLoad(path, mapped.address(), mapped.byteSize(), targetKeyspace, false);
            load.cancelWhen(isCancelled);
            var receivedLibraries = new ReceivedLibraries();
            runAndLogResult(load, receivedLibraries::add);
            onReplicationDatabase.accept(load.replicationDatabase());
            return receivedLibraries.sources();
        }
    }

    /// Replays the append-only file, at the start or while all slots are locked.
    AofLoadResult loadAppendOnlyFile(Keyspace targetKeyspace, Replay.Compaction compaction) throws IOException {
        return targetKeyspace.loadLimit().runLoad(() -> replayAof(targetKeyspace, compaction));
    }

    /// Replays the append-only file while clients use memory, too. So it can fail although the file is valid.
    AofLoadResult loadAofWhileServing(Keyspace targetKeyspace) throws IOException {
        return targetKeyspace.loadLimit().runLoadWhileServing(() -> replayAof(targetKeyspace, replayDefragmentation));
    }

    /// Called when the load at the start is complete.
    ///
    /// @param compaction for [#loadAofWhileServing(Keyspace)]
    void onStartupLoadDone(Replay.Compaction compaction) {
        this.replayDefragmentation = compaction;
        hasFinishedStartupLoad = true;
    }

    private AofLoadResult replayAof(Keyspace targetKeyspace, Replay.Compaction compaction) throws IOException {
        long startedAtNs = System.nanoTime();
        functionLibraries.clear(); // the file has its own
        AofLoadResult loadResult;
        try (var replay = new Replay(appliers, targetKeyspace, compaction)) {
            loadResult = new AofLoader(appendOnlyFile.activeFileConfig(), disk).load(new CommandSink() {
                @Override
                public void onCommand(int db, Slice[] arguments, int count) {
                    replay.apply(db, arguments, count);
                }

                @Override
                public int argumentCountToKeep(int count) {
                    replay.freeHeapForManyArguments(count);
                    if (isReloadingForRollback() && !CommandMemory.heapHasRoomFor(count)) {
                        throw new IllegalStateException("clients have left too little heap for a long command");
                    }
                    return count;
                }

                @Override
                public void onFileEnd() {
                    replay.awaitAllApplied();
                }

                @Override
                public long loadSnapshot(Path path, long address, long size) throws IOException {
                    // Expired keys are loaded, too: the commands after the snapshot may use them, and those commands
                    // include the deletion of these keys.
                    return loadRdb(path, address, size, targetKeyspace, false);
                }
            });
            if (replay.failedCommandCount() > 0) {
                LOG.log(
                        Level.WARNING,
                        "{0} commands of the append-only file failed and were skipped; the first: {1}",
                        new Object[] {Long.toString(replay.failedCommandCount()), replay.firstCommandError()});
                if (!loadResult.epochHistory().epochStarts().isEmpty()) {
                    missingWrites.onWriteSkippedInLoad();
                }
            }
        }
        loadResult.warnings().forEach(warning -> LOG.log(Level.WARNING, "{0}", warning));
        loadedCommandCount = loadResult.commandCount();
        if (loadResult.hasFiles()) {
            LOG.info(String.format(
                    Locale.ROOT,
                    "DB loaded from append only file: %.3f seconds; %,d commands, journal at %d in epoch %d",
                    (System.nanoTime() - startedAtNs) / 1e9,
                    loadResult.commandCount(),
                    loadResult.endPosition(),
                    loadResult.epochHistory().epoch()));
        }
        return loadResult;
    }

    private void loadLibrary(byte[] librarySource) throws IOException {
        try {
            functionLibraries.restore(librarySource);
        } catch (CommandException e) {
            if (!isReloadingForRollback()) {
                throw new IOException("a library of functions cannot be loaded: " + e.getMessage(), e);
            }
            LOG.log(Level.WARNING, "A library of functions was skipped in a rollback: {0}", e.getMessage());
            missingWrites.onWriteSkippedInLoad();
        }
    }

    /// Whether the load in progress shares the memory with clients, and a master can replace its data if it fails.
    private boolean isReloadingForRollback() {
        return hasFinishedStartupLoad && servingState.hasRestriction(ServingState.REPLICA);
    }

    /// The progress of loading the RDB file.
    public LoadProgress progress() {
        return progress;
    }

    public long loadedCommandCount() {
        return loadedCommandCount;
    }
}
