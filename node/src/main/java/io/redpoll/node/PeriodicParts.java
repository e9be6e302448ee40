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
    /// The tasks on the [timer][Core#timerExecutor()], which must never wait.
    final PeriodicTasks nonBlockingTasks;

    /// The tasks that may wait, for instance for a change of the role.
    private final PeriodicTasks blockingTasks;

    private final ScheduledExecutorService blockingTaskExecutor = newTimer("blocking-tasks");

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
        var shardMember = replication.shardMember;
        var controlLink = cluster == null ? null : cluster.controlLink();
        LongSupplier activityCount = () -> core.counters().sumOverEventLoops(loop -> loop.processedCommands)
                + core.keyspace().changeCount();
        blockingTasks = new PeriodicTasks(blockingTaskExecutor, activityCount);
        blockingTasks.add(persistence.aofRewriter()::requestRewriteIfDue);
        blockingTasks.add(persistence.rdbSaver()::startBackgroundSaveIfDue);
        blockingTasks.add(persistence.diskSpaceMonitor()::measureIfDue);
        blockingTasks.add(shardMember::tick);
        blockingTasks.add(new OomScore(core.config(), shardMember::isReportedAsMaster)::followRole);
        blockingTasks.add(new FullDiskFailover(shardMember, controlLink, peers.watchingSentinels)::tick);
        blockingTasks.add(replication.keyMigrator::closeIdleConnections);
        if (cluster != null) {
            blockingTasks.add(cluster.slotMigrations()::tick);
            blockingTasks.add(cluster.staleKeyCleaner()::startCleanupIfNeeded);
            blockingTasks.add(() ->
                    acl.userChangeProposer.proposeLocalEdits(core.commandTable().get()));
        }

        nonBlockingTasks = new PeriodicTasks(core.timerExecutor(), activityCount);
        nonBlockingTasks.add(() -> core.journal().trimMemory(MonotonicClock.SYSTEM.nowNs()));
        nonBlockingTasks.add(info.statsSection::sampleRates);
        nonBlockingTasks.add(info.memoryFacts::updatePeak);
        nonBlockingTasks.add(maintenance.defragmenter::wakeIfDue);
        nonBlockingTasks.add(scripting.scriptRunner()::enforceMemoryCeiling);
    }

    /// Creates a timer that removes cancelled tasks at once. Most timeouts of blocked clients are cancelled, and
    /// must not stay in memory until they are due.
    static ScheduledThreadPoolExecutor newTimer(String threadName) {
        var timer = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(threadName).daemon().factory());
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
        blockingTaskExecutor.shutdownNow();
    }
}
