package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.dispatch.WriteBarrier;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The last step before a master's process ends: pauses writes, and sends the rest of the journal to the replicas.
///
/// Safe for any thread.
public final class ShutdownCatchUp {
    private static final Logger LOG = Logger.getLogger(ShutdownCatchUp.class.getName());
    private static final long POLL_INTERVAL_MS = 10;

    private final ShardMember shardMember;
    private final Pauses commandPauses;
    private final WriteBarrier writeBarrier;
    private final IntSupplier shutdownTimeoutSeconds;
    private boolean isWaitingForReplicas;
    private boolean isAborted;

    /// @param shutdownTimeoutSeconds `shutdown-timeout`; 0 to not wait
    public ShutdownCatchUp(
            ShardMember shardMember,
            Pauses commandPauses,
            WriteBarrier writeBarrier,
            IntSupplier shutdownTimeoutSeconds) {
        this.shardMember = shardMember;
        this.commandPauses = commandPauses;
        this.writeBarrier = writeBarrier;
        this.shutdownTimeoutSeconds = shutdownTimeoutSeconds;
    }

    /// Pauses writes, and waits until every replica has received all of them or `shutdown-timeout` is over.
    ///
    /// @return false if the wait was aborted; then writes continue
    public synchronized boolean awaitReplicas() throws InterruptedException {
        isAborted = false;
        if (shutdownTimeoutSeconds.getAsInt() == 0 || !isAnyReplicaLagging()) {
            return true;
        }
        long deadlineNs = shardMember.localDataset().monotonicClock().nowNs()
                + TimeUnit.SECONDS.toNanos(shutdownTimeoutSeconds.getAsInt());
        var writesPaused = pauseWrites()
                .thenRun(() -> shardMember
                        .replicas()
                        .quorum()
                        .requestImmediateAcks(
                                shardMember.localDataset().monotonicClock().nowNs()));
        LOG.log(Level.INFO, "Waiting for replicas before shutting down.");
        isWaitingForReplicas = true;
        try {
            while (!isAborted
                    && (!writesPaused.isDone() || isAnyReplicaLagging())
                    && shardMember.localDataset().monotonicClock().nowNs() - deadlineNs < 0) {
                wait(POLL_INTERVAL_MS);
            }
        } finally {
            isWaitingForReplicas = false;
        }
        if (isAborted) {
            resumeWrites();
            LOG.log(Level.WARNING, "Shutdown manually aborted.");
            return false;
        }
        logLag();
        return true;
    }

    /// Ends [#awaitReplicas()] early.
    ///
    /// @return whether it was in progress
    public synchronized boolean abort() {
        boolean wasWaiting = isWaitingForReplicas;
        isAborted |= wasWaiting;
        notifyAll();
        return wasWaiting;
    }

    /// Pauses writes.
    ///
    /// @return completes when no write is in progress; never, if a script does not end
    public CompletableFuture<Void> pauseWrites() {
        commandPauses.beginPause(ServingState.SHUTTING_DOWN);
        return CompletableFuture.runAsync(
                writeBarrier::awaitRunningWrites,
                Thread.ofPlatform().name("pausing").daemon()::start);
    }

    /// Lets writes continue, because the process does not end after all.
    public void resumeWrites() {
        commandPauses.endPause(ServingState.SHUTTING_DOWN);
    }

    private boolean isAnyReplicaLagging() {
        long journalEnd = shardMember.localDataset().journal().end();
        return shardMember.isMaster()
                && shardMember.replicas().all().stream()
                        .anyMatch(replica -> replica.isOnline() && replica.receivedPosition() < journalEnd);
    }

    private void logLag() {
        long journalEnd = shardMember.localDataset().journal().end();
        int inSyncCount = 0;
        var replicas = shardMember.replicas().all();
        for (var replica : replicas) {
            if (replica.receivedPosition() >= journalEnd) {
                inSyncCount++;
                continue;
            }
            LOG.log(Level.WARNING, "Lagging replica {0} reported offset {1} behind master.", new Object[] {
                replica.host() + ":" + replica.port(), Long.toString(journalEnd - replica.receivedPosition())
            });
        }
        LOG.log(Level.INFO, "{0} of {1} replicas are in sync when shutting down.", new Object[] {
            Integer.toString(inSyncCount), Integer.toString(replicas.size())
        });
    }
}
