package io.redpoll.node;

import io.redpoll.node.metrics.PeriodicTasks;
import io.redpoll.node.replication.FullDiskFailover;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The tasks that a node runs periodically.
final class PeriodicParts implements AutoCloseable {
    /// The tasks on the [timer][Core#timer()], which must never wait.
    final PeriodicTasks nonBlockingTasks;

    /// The tasks that may wait, for instance for a change of the role.
    private final PeriodicTasks blockingTasks;

    private final ScheduledExecutorService blockingTimer = newTimer("blocking-tasks");

    /// @param cluster null if cluster mode is off
    PeriodicParts(
            Core core,
            PeerParts peers,
            ScriptingParts scripting,
            PersistenceParts persistence,
            MaintenanceParts maintenance,
            ReplicationParts replication,
            @Nullable ClusterParts cluster,
            InfoParts info,
            AclParts acl) {
        var member = replication.shardMember;
        var control = cluster == null ? null : cluster.controlLink();
        LongSupplier operations = () -> core.counters().sumOverEventLoops(loop -> loop.processedCommands)
                + core.keyspace().changeCount();
        blockingTasks = new PeriodicTasks(blockingTimer, operations);
        blockingTasks.add(persistence.rewriter()::requestIfDue);
        blockingTasks.add(persistence.saver()::startBackgroundSaveIfDue);
        blockingTasks.add(persistence.diskSpace()::measureIfDue);
        blockingTasks.add(member::tick);
        blockingTasks.add(new FullDiskFailover(member, control, peers.sentinels)::tick);
        blockingTasks.add(replication.migrator::closeIdleConnections);
        if (cluster != null) {
            blockingTasks.add(cluster.slotMigrations()::tick);
            blockingTasks.add(cluster.staleKeyCleaner()::startCleanupIfNeeded);
            blockingTasks.add(
                    () -> acl.userChanges.proposeLocalEdits(core.commands().get()));
        }

        nonBlockingTasks = new PeriodicTasks(core.timer(), operations);
        nonBlockingTasks.add(() -> core.journal().trimMemory(MonotonicClock.SYSTEM.nowNs()));
        nonBlockingTasks.add(info.statsSection::sampleRates);
        nonBlockingTasks.add(info.memoryFacts::updatePeak);
        nonBlockingTasks.add(maintenance.defragmenter::wakeIfDue);
        nonBlockingTasks.add(scripting.scripts()::enforceMemoryCeiling);
    }

    /// Creates a timer that removes cancelled tasks at once. Most timeouts of blocked clients are cancelled, and
    /// must not stay in memory until they are due.
    static ScheduledThreadPoolExecutor newTimer(String name) {
        var timer = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory());
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    void start() {
        nonBlockingTasks.scheduleNextRun();
        blockingTasks.scheduleNextRun();
    }

    /// Stops the blocking tasks. The quick ones stop with the node's timer.
    @Override
    public void close() {
        blockingTimer.shutdownNow();
    }
}
