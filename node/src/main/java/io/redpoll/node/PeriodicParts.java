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
    final PeriodicTasks quick;

    /// The tasks that may wait, for instance for a change of the role.
    private final PeriodicTasks blocking;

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
        var member = replication.member;
        var control = cluster == null ? null : cluster.control();
        LongSupplier operations = () -> core.counters().sumOverLoops(loop -> loop.commandsRun)
                + core.keyspace().changes();
        blocking = new PeriodicTasks(blockingTimer, operations);
        blocking.add(persistence.rewriter()::requestIfDue);
        blocking.add(persistence.saver()::beginIfDue);
        blocking.add(persistence.space()::measureIfDue);
        blocking.add(member::tick);
        blocking.add(new FullDiskFailover(member, control, peers.sentinels)::tick);
        blocking.add(replication.migrator::closeIdleConnections);
        if (cluster != null) {
            blocking.add(cluster.slotMigrations()::tick);
            blocking.add(cluster.staleKeys()::tick);
            blocking.add(() -> acl.changes.publishEdits(core.commands().get()));
        }

        quick = new PeriodicTasks(core.timer(), operations);
        quick.add(() -> core.journal().trimMemory(MonotonicClock.SYSTEM.nowNs()));
        quick.add(info.stats::sample);
        quick.add(info.memory::sample);
        quick.add(maintenance.defragmenter::wakeIfDue);
        quick.add(scripting.scripts()::enforceMemoryCeiling);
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
        quick.start();
        blocking.start();
    }

    /// Stops the blocking tasks. The quick ones stop with the node's timer.
    @Override
    public void close() {
        blockingTimer.shutdownNow();
    }
}
