package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.AofUpgrade;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.OutdatedMark;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.rdb.SavedPosition;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.replay.Replay;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Loads the data at the start, from the append-only file or else from the RDB file, and knows the journal
/// position of that data. It also creates the [AppendOnlyFile], the [DataLoader] and the [DataReloader].
///
/// Methods that change something are called by one thread at a time: first by the thread that starts the node, then by
/// the one that changes its role.
public final class Recovery implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Recovery.class.getName());

    private final Supplier<String> shardId;
    private final Supplier<SnapshotConfig> snapshotConfig;
    private final Disk disk;
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Journal journal;
    private final StoredLibraries functionLibraries;
    private final Supplier<Keyspace> keyspaceFactory;

    private final MissingWrites missingWrites = new MissingWrites();
    private final RdbPositions rdbPositions;
    private final AppendOnlyFile appendOnlyFile;
    private final DataLoader loader;
    private final DataReloader reloader;

    /// The journal position at the end of an outdated log. It is -1 if the node has not started from one.
    private volatile long outdatedAofEndPosition = -1;

    /// @param shardId the id of this node's present shard
    /// @param keyspaceFactory creates further, empty keyspaces in the same memory
    /// @param onFatalError must stop the process; the message of the error is for the operator
    public Recovery(
            Supplier<String> shardId,
            JournalConfig config,
            Supplier<SnapshotConfig> snapshotConfig,
            Disk disk,
            ServingState servingState,
            Keyspace keyspace,
            Journal journal,
            Clock clock,
            Appliers appliers,
            StoredLibraries functionLibraries,
            Supplier<Keyspace> keyspaceFactory,
            Consumer<IOException> onFatalError) {
        this.shardId = shardId;
        this.snapshotConfig = snapshotConfig;
        this.disk = disk;
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.journal = journal;
        this.functionLibraries = functionLibraries;
        this.keyspaceFactory = keyspaceFactory;
        rdbPositions = new RdbPositions(journal, () -> servingState.slotMap().ownNodeId() + "/" + shardId.get());
        appendOnlyFile = new AppendOnlyFile(config, shardId, disk, journal, clock, onFatalError);
        loader = new DataLoader(
                snapshotConfig,
                disk,
                servingState,
                clock,
                appliers,
                functionLibraries,
                appendOnlyFile,
                rdbPositions,
                missingWrites);
        reloader = new DataReloader(
                disk,
                servingState,
                keyspace,
                journal,
                functionLibraries,
                appendOnlyFile,
                loader,
                missingWrites,
                keyspaceFactory,
                onFatalError);
    }

    /// Loads the append-only file if `appendonly` is on, and continues to write it; otherwise loads the RDB file.
    ///
    /// @param compaction also for the replays of later rollbacks
    /// @return what was found in the append-only file; null if `appendonly` is off
    /// @throws IOException if the files cannot be used as they are; the message says what to do
    public @Nullable AofLoadResult recoverAtStartup(Replay.Compaction compaction) throws IOException {
        var aofLoadResult = loadAofOrRdb(compaction);
        keyspace.notifyLoaded();
        rdbPositions.onStartupLoadDone();
        appendOnlyFile.applyDeferredConfigChanges();
        loader.onStartupLoadDone(compaction);
        return aofLoadResult;
    }

    private @Nullable AofLoadResult loadAofOrRdb(Replay.Compaction compaction) throws IOException {
        TemporaryFile.deleteLeftoverFiles(disk, appendOnlyFile.config().dataDirectory());
        var rdbConfig = snapshotConfig.get();
        var originals = new OriginalFiles(disk, appendOnlyFile.config(), rdbConfig.rdbPath());
        if (!appendOnlyFile.config().isAofEnabled()) {
            new OutdatedMark(appendOnlyFile.config(), disk).writeOrWarn(shardId.get());
            if (disk.exists(rdbConfig.rdbPath())) {
                loader.loadRdb(rdbConfig, keyspace);
                rdbPositions.resumeJournalAtLoadedPosition();
            }
            originals.keepOrWarn();
            return null;
        }
        var upgrade = new AofUpgrade(appendOnlyFile.config(), disk, rdbConfig.rdbPath());
        var convertedFilePath = upgrade.createBaseFromOldFiles();
        if (convertedFilePath != null) {
            LOG.log(Level.INFO, "There is no append-only file yet: {0} becomes its base", convertedFilePath);
        }
        AofLoadResult aofLoadResult;
        try {
            aofLoadResult = loader.loadAppendOnlyFile(keyspace, compaction);
        } catch (IOException e) {
            upgrade.undoCopy();
            throw e;
        }
        originals.keepOrWarn();
        if (aofLoadResult.mayLackRecentWrites()
                && !new OutdatedMark(appendOnlyFile.config(), disk)
                        .readShardId()
                        .equals(shardId.get())) {
            LOG.warning("The append-only file is from before this node has joined its present master");
            aofLoadResult = aofLoadResult.withoutEpochHistory();
        }
        if (disk.exists(localWritesMarkPath())) {
            LOG.warning(
                    "The append-only file may differ from the journal, because clients have written on this replica");
            servingState.localWrites().noteWrite();
            missingWrites.onWriteSkippedInLoad();
        }
        journal.resetTo(aofLoadResult.endPosition(), aofLoadResult.epochHistory());
        outdatedAofEndPosition = aofLoadResult.mayLackRecentWrites() ? aofLoadResult.endPosition() : -1;
        if (aofLoadResult.commandCount() > 0) {
            rdbPositions.setLoadedPosition(null); // the data is no longer that of the base
        }
        appendOnlyFile.startWriterOnLoadedFiles(appendOnlyFile.config(), aofLoadResult);
        return aofLoadResult;
    }

    /// Called before local writes become a part of the append-only file or of the shard's data. With the mark, a
    /// restart does not take the file for the state of the shard at its position.
    ///
    /// @return whether the data has local writes
    public boolean markAofIfDataHasLocalWrites() throws IOException {
        boolean hasLocalWrites = servingState.localWrites().hasAny();
        if (hasLocalWrites && disk.exists(appendOnlyFile.config().aofDirectoryPath())) {
            disk.replaceAtomically(localWritesMarkPath(), "Clients have written on this replica.\n");
        }
        return hasLocalWrites;
    }

    /// Called after a rewrite of data that has no local writes.
    void deleteLocalWritesMark() throws IOException {
        if (disk.exists(localWritesMarkPath())) {
            disk.delete(localWritesMarkPath());
        }
    }

    private Path localWritesMarkPath() {
        var config = appendOnlyFile.config();
        return config.aofDirectoryPath().resolve(config.aofFileName() + ".local-writes");
    }

    /// The position in the RDB file that was loaded, also as the base of a log; null unless this node has saved it.
    public @Nullable SavedPosition loadedRdbPosition() {
        return rdbPositions.loadedPositionIfOwn();
    }

    /// The current journal position, to be saved in an RDB file. Called while a snapshot begins.
    ///
    /// @return empty if the journal does not record every change, or if a write is missing or local
    public Optional<SavedPosition> positionToSave() {
        boolean isPositionKnown = journal.isRecording() || rdbPositions.isDataStillThatOfLoadedRdb();
        return isPositionKnown
                        && !missingWrites.areWritesMissing()
                        && !servingState.localWrites().hasAny()
                ? Optional.of(rdbPositions.currentPosition())
                : Optional.empty();
    }

    /// Why the present files must not be replaced by a rewrite; null if they may be. Safe for any thread.
    @Nullable
    String rewriteRefusalReason() {
        if (missingWrites.areWritesMissing()) {
            return "a write of the master could not be applied here, and only the present file has it";
        }
        boolean isIdleOnOutdatedAof = journal.end() == outdatedAofEndPosition
                && servingState.masterAddress().isEmpty();
        return isIdleOnOutdatedAof || rdbPositions.isDataStillThatOfLoadedRdb()
                ? "this node waits for an election, and only the present files show the age of its data"
                : null;
    }

    /// Returns the writer of the append-only file, for a rewrite.
    ///
    /// @throws IOException if there is a [#rewriteRefusalReason()]
    AofWriter writerForRewrite() throws IOException {
        return appendOnlyFile.writerForRewrite(this::rewriteRefusalReason);
    }

    public AppendOnlyFile appendOnlyFile() {
        return appendOnlyFile;
    }

    public DataLoader loader() {
        return loader;
    }

    public DataReloader reloader() {
        return reloader;
    }

    public MissingWrites missingWrites() {
        return missingWrites;
    }

    /// Saves and loads the libraries of functions. They are at the beginning of every snapshot.
    public StoredLibraries functionLibraries() {
        return functionLibraries;
    }

    public Keyspace newKeyspace() {
        return keyspaceFactory.get();
    }

    public RespSnapshotEncoder newRespEncoder() {
        return new RespSnapshotEncoder(appendOnlyFile.config().dataDirectory(), MemoryCeiling.PROCESS);
    }

    /// A temporary file for the commands of a snapshot.
    public ReceivedCommands newFullSyncCommandFile() throws IOException {
        return new ReceivedCommands(
                disk, TemporaryFile.tempPathIn(appendOnlyFile.config().dataDirectory(), "full-sync-", "aof"));
    }

    /// The path for an RDB file from a master.
    public Path receivedRdbPath() {
        return TemporaryFile.tempPathIn(appendOnlyFile.config().dataDirectory(), "master-", "rdb");
    }

    /// Writes what was appended, and calls fsync.
    @Override
    public void close() throws IOException {
        appendOnlyFile.close();
    }
}
