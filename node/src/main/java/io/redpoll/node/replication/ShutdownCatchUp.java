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

    private final ShardMember member;
    private final Pauses pauses;
    private final WriteBarrier writeBarrier;
    private final IntSupplier timeoutSeconds;
    private boolean isWaitingForReplicas;
    private boolean isAborted;

    /// @param timeoutSeconds `shutdown-timeout`; 0 to not wait
    public ShutdownCatchUp(ShardMember member, Pauses pauses, WriteBarrier writeBarrier, IntSupplier timeoutSeconds) {
        this.member = member;
        this.pauses = pauses;
        this.writeBarrier = writeBarrier;
        this.timeoutSeconds = timeoutSeconds;
    }

    /// Pauses writes, and waits until every replica has received all of them or `shutdown-timeout` is over.
    ///
    /// @return false if the wait was aborted; then writes continue
    public synchronized boolean awaitReplicas() throws InterruptedException {
        isAborted = false;
        if (timeoutSeconds.getAsInt() == 0 || !isAnyReplicaLagging()) {
            return true;
        }
        long deadlineNs = member.data().monotonicClock().nowNs() + TimeUnit.SECONDS.toNanos(timeoutSeconds.getAsInt());
        var paused = pauseWrites()
                .thenRun(() -> member.replicas()
                        .quorum()
                        .requestImmediateAcks(member.data().monotonicClock().nowNs()));
        LOG.log(Level.INFO, "Waiting for replicas before shutting down.");
        isWaitingForReplicas = true;
        try {
            while (!isAborted
                    && (!paused.isDone() || isAnyReplicaLagging())
                    && member.data().monotonicClock().nowNs() - deadlineNs < 0) {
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
        boolean ends = isWaitingForReplicas;
        isAborted |= ends;
        notifyAll();
        return ends;
    }

    /// Pauses writes.
    ///
    /// @return completes when no write is in progress; never, if a script does not end
    public CompletableFuture<Void> pauseWrites() {
        pauses.beginPause(ServingState.SHUTTING_DOWN);
        return CompletableFuture.runAsync(
                writeBarrier::awaitRunningWrites,
                Thread.ofPlatform().name("pausing").daemon()::start);
    }

    /// Lets writes continue, because the process does not end after all.
    public void resumeWrites() {
        pauses.endPause(ServingState.SHUTTING_DOWN);
    }

    private boolean isAnyReplicaLagging() {
        long end = member.data().journal().end();
        return member.isMaster()
                && member.replicas().all().stream()
                        .anyMatch(replica -> replica.isOnline() && replica.receivedPosition() < end);
    }

    private void logLag() {
        long end = member.data().journal().end();
        int inSync = 0;
        var replicas = member.replicas().all();
        for (var replica : replicas) {
            if (replica.receivedPosition() >= end) {
                inSync++;
                continue;
            }
            LOG.log(Level.WARNING, "Lagging replica {0} reported offset {1} behind master.", new Object[] {
                replica.host() + ":" + replica.port(), Long.toString(end - replica.receivedPosition())
            });
        }
        LOG.log(Level.INFO, "{0} of {1} replicas are in sync when shutting down.", new Object[] {
            Integer.toString(inSync), Integer.toString(replicas.size())
        });
    }
}
