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
    private final ServingState state;
    private final Keyspace keyspace;
    private final Journal journal;
    private final DispatchParts dispatch;
    private final Recovery recovery;
    private final SnapshotStarter snapshotStarter;
    private final Rewriter rewriter;
    private final Saver saver;
    private final DiskSpace diskSpace;
    private final DiskReserve diskReserve;

    /// Also opens and closes the disk reserve of `storage`.
    ///
    /// @param onFatalError called if writing the append-only file fails: no write must be acknowledged after that
    PersistenceParts(
            Core core,
            StorageParts storage,
            DispatchParts dispatch,
            StoredLibraries libraries,
            Consumer<IOException> onFatalError) {
        this.dispatch = dispatch;
        config = core.config();
        state = core.state();
        keyspace = core.keyspace();
        journal = core.journal();
        diskReserve = storage.diskReserve;
        var clock = core.clock();
        var disk = storage.disk;
        var keyspaceConfig = storage.keyspaceConfig;
        recovery = new Recovery(
                storage.identity::shardId,
                JournalDirectives.of(config),
                () -> SnapshotConfig.of(config),
                new TimedDisk(
                        disk,
                        dispatch.commandLogs.latencyEvents,
                        () -> journal.fsyncPolicy() == JournalConfig.Fsync.ALWAYS),
                state,
                keyspace,
                journal,
                clock,
                dispatch.appliers,
                libraries,
                () -> new Keyspace(keyspaceConfig, storage.slab, clock),
                onFatalError);
        snapshotStarter = new SnapshotStarter(keyspace, journal.file());
        rewriter = new Rewriter(
                () -> SnapshotConfig.of(config),
                keyspaceConfig::policy,
                Version.REDIS_VERSION,
                recovery,
                keyspace,
                snapshotStarter,
                clock,
                MonotonicClock.SYSTEM);
        saver = new Saver(
                () -> SnapshotConfig.of(config),
                keyspaceConfig::policy,
                recovery::positionToSave,
                libraries::sources,
                Version.REDIS_VERSION,
                disk,
                keyspace,
                snapshotStarter,
                clock,
                MonotonicClock.SYSTEM,
                state,
                recovery.missingWrites()::isDataLost);
        diskSpace = new DiskSpace(() -> JournalDirectives.of(config).dataDirectory(), MonotonicClock.SYSTEM);
        config.subscribe(SnapshotConfig::of, next -> saver.updateWriteRefusal());
        config.subscribe(JournalDirectives::of, next -> {
            journal.configure(next);
            recovery.appendOnlyFile().configure(next);
            diskReserve.configure(next);
            rewriter.requestIfDue();
        });
        config.addRewriteCheck(_ -> recovery.appendOnlyFile().requireAofInConfiguredDir());
    }

    /// Reserves disk space. Called after loading, which may need the space itself, and before the first write.
    void reserveDiskSpace() {
        diskReserve.open(JournalDirectives.of(config), isFull -> {
            if (isFull) {
                dispatch.pauses.beginPause(ServingState.DISK_FULL);
            } else {
                dispatch.pauses.endPause(ServingState.DISK_FULL); // also serves blocked clients again
            }
        });
    }

    Recovery recovery() {
        return recovery;
    }

    SnapshotStarter snapshotStarter() {
        return snapshotStarter;
    }

    Rewriter rewriter() {
        return rewriter;
    }

    Saver saver() {
        return saver;
    }

    List<Family> createCommandFamilies() {
        return List.of(
                new PersistenceCommands(rewriter, saver, Thread::startVirtualThread),
                new DumpCommands(() -> saver.rdbVersion()));
    }

    /// For DEBUG RELOAD and DEBUG LOADAOF.
    Reload createReload() {
        return new Reload(
                state,
                keyspace,
                dispatch.appliers,
                recovery,
                rewriter,
                snapshotStarter,
                () -> JournalDirectives.of(config).dataDirectory());
    }

    InfoSection createInfoSection() {
        return new PersistenceSection(state, journal, recovery, rewriter, saver, diskSpace);
    }

    DiskSpace diskSpace() {
        return diskSpace;
    }

    /// All acknowledged writes are in the append-only file afterwards, if there is one.
    ///
    /// @throws IOException if the file may lack the last writes
    @Override
    public void close() throws IOException {
        rewriter.close();
        saver.close();
        try (diskReserve) {
            recovery.close();
        }
    }
}
