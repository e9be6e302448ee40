package io.redpoll.node;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.journal.DiskReserve;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.TimedDisk;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.persistence.DiskSpace;
import io.redpoll.node.persistence.DumpCommands;
import io.redpoll.node.persistence.PersistenceCommands;
import io.redpoll.node.persistence.PersistenceSection;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.persistence.Reload;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.server.Version;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/// The parts that load the keyspace from files and write it to them: the append-only file, its rewrites, and snapshots.
final class PersistenceParts implements AutoCloseable {
    private final Config config;
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Journal journal;
    private final DispatchParts dispatchParts;
    private final Recovery dataRecovery;
    private final SnapshotStarter snapshotStarter;
    private final Rewriter aofRewriter;
    private final Saver rdbSaver;
    private final DiskSpace diskSpaceMonitor;
    private final DiskReserve diskReserve;

    /// Also opens and closes the disk reserve of `storage`.
    ///
    /// @param onFatalError called if writing the append-only file fails: no write must be acknowledged after that
    PersistenceParts(
            Core core,
            StorageParts storage,
            DispatchParts dispatchParts,
            StoredLibraries functionLibraries,
            Consumer<IOException> onFatalError) {
        this.dispatchParts = dispatchParts;
        config = core.config();
        servingState = core.servingState();
        keyspace = core.keyspace();
        journal = core.journal();
        diskReserve = storage.diskReserve;
        var clock = core.clock();
        var disk = storage.disk;
        var keyspaceConfig = storage.keyspaceConfig;
        dataRecovery = new Recovery(
                storage.nodeIdentity::shardId,
                JournalDirectives.of(config),
                () -> SnapshotConfig.of(config),
                new TimedDisk(
                        disk,
                        dispatchParts.commandLogs.latencyEvents,
                        () -> journal.fsyncPolicy() == JournalConfig.Fsync.ALWAYS),
                servingState,
                keyspace,
                journal,
                clock,
                dispatchParts.commandAppliers,
                functionLibraries,
                () -> new Keyspace(keyspaceConfig, storage.slabAllocator, clock),
                onFatalError);
        snapshotStarter = new SnapshotStarter(keyspace, journal.file());
        aofRewriter = new Rewriter(
                () -> SnapshotConfig.of(config),
                keyspaceConfig::policy,
                Version.REDIS_VERSION,
                dataRecovery,
                keyspace,
                snapshotStarter,
                clock,
                MonotonicClock.SYSTEM);
        rdbSaver = new Saver(
                () -> SnapshotConfig.of(config),
                keyspaceConfig::policy,
                dataRecovery::positionToSave,
                functionLibraries::sources,
                Version.REDIS_VERSION,
                disk,
                keyspace,
                snapshotStarter,
                clock,
                MonotonicClock.SYSTEM,
                servingState,
                dataRecovery.missingWrites()::isAllDataLost);
        diskSpaceMonitor = new DiskSpace(() -> JournalDirectives.of(config).dataDirectory(), MonotonicClock.SYSTEM);
        config.subscribe(SnapshotConfig::of, next -> rdbSaver.updateWriteRefusal());
        config.subscribe(JournalDirectives::of, next -> {
            journal.configure(next);
            dataRecovery.appendOnlyFile().configure(next);
            diskReserve.configure(next);
            aofRewriter.requestRewriteIfDue();
        });
        config.addRewriteCheck(_ -> dataRecovery.appendOnlyFile().requireAofInConfiguredDir());
    }

    /// Reserves disk space. Called after loading, which may need the space itself, and before the first write.
    void reserveDiskSpace() {
        diskReserve.open(JournalDirectives.of(config), isFull -> {
            if (isFull) {
                dispatchParts.clientPauses.beginPause(ServingState.DISK_FULL);
            } else {
                dispatchParts.clientPauses.endPause(ServingState.DISK_FULL); // also serves blocked clients again
            }
        });
    }

    Recovery dataRecovery() {
        return dataRecovery;
    }

    SnapshotStarter snapshotStarter() {
        return snapshotStarter;
    }

    Rewriter aofRewriter() {
        return aofRewriter;
    }

    Saver rdbSaver() {
        return rdbSaver;
    }

    List<Family> createCommandFamilies() {
        return List.of(
                new PersistenceCommands(aofRewriter, rdbSaver, Thread::startVirtualThread),
                new DumpCommands(() -> rdbSaver.rdbVersion()));
    }

    /// For DEBUG RELOAD and DEBUG LOADAOF.
    Reload createDebugReload() {
        return new Reload(
                servingState,
                keyspace,
                dispatchParts.commandAppliers,
                dataRecovery,
                aofRewriter,
                snapshotStarter,
                () -> JournalDirectives.of(config).dataDirectory());
    }

    InfoSection createInfoSection() {
        return new PersistenceSection(servingState, journal, dataRecovery, aofRewriter, rdbSaver, diskSpaceMonitor);
    }

    DiskSpace diskSpaceMonitor() {
        return diskSpaceMonitor;
    }

    /// All acknowledged writes are in the append-only file afterwards, if there is one.
    ///
    /// @throws IOException if the file may lack the last writes
    @Override
    public void close() throws IOException {
        aofRewriter.close();
        rdbSaver.close();
        try (diskReserve) {
            dataRecovery.close();
        }
    }
}
