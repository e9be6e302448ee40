package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.Pauses;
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
    private static final long POLL_MS = 10;

    private final ShardMember member;
    private final Pauses pauses;
    private final IntSupplier timeoutSeconds;
    private boolean waiting;
    private boolean aborted;

    /// @param timeoutSeconds `shutdown-timeout`; 0 to not wait
    public ShutdownCatchUp(ShardMember member, Pauses pauses, IntSupplier timeoutSeconds) {
        this.member = member;
        this.pauses = pauses;
        this.timeoutSeconds = timeoutSeconds;
    }

    /// Pauses writes, and waits until every replica has received all of them or `shutdown-timeout` is over.
    ///
    /// @return false if the wait was aborted; then writes continue
    public synchronized boolean await() throws InterruptedException {
        aborted = false;
        if (timeoutSeconds.getAsInt() == 0 || !isAnyLagging()) {
            return true;
        }
        long deadlineNs = member.data().time().nowNs() + TimeUnit.SECONDS.toNanos(timeoutSeconds.getAsInt());
        var paused = pause().thenRun(() -> member.replicas()
                .quorum()
                .askForAcknowledgements(member.data().time().nowNs()));
        LOG.log(Level.INFO, "Waiting for replicas before shutting down.");
        waiting = true;
        try {
            while (!aborted
                    && (!paused.isDone() || isAnyLagging())
                    && member.data().time().nowNs() - deadlineNs < 0) {
                wait(POLL_MS);
            }
        } finally {
            waiting = false;
        }
        if (aborted) {
            resume();
            LOG.log(Level.WARNING, "Shutdown manually aborted.");
            return false;
        }
        logLag();
        return true;
    }

    /// Ends [#await()] early.
    ///
    /// @return whether it was in progress
    public synchronized boolean abort() {
        boolean ends = waiting;
        aborted |= ends;
        notifyAll();
        return ends;
    }

    /// Pauses writes.
    ///
    /// @return completes when no write is in progress; never, if a script does not end
    public CompletableFuture<Void> pause() {
        pauses.begin(ServingState.ENDING);
        return CompletableFuture.runAsync(
                member.data()::awaitWrites, Thread.ofPlatform().name("pausing").daemon()::start);
    }

    /// Lets writes continue, because the process does not end after all.
    public void resume() {
        pauses.end(ServingState.ENDING);
    }

    private boolean isAnyLagging() {
        long end = member.data().journal().end();
        return member.isMaster()
                && member.replicas().all().stream().anyMatch(replica -> replica.isOnline() && replica.received() < end);
    }

    private void logLag() {
        long end = member.data().journal().end();
        int inSync = 0;
        var replicas = member.replicas().all();
        for (var replica : replicas) {
            if (replica.received() >= end) {
                inSync++;
                continue;
            }
            LOG.log(Level.WARNING, "Lagging replica {0} reported offset {1} behind master.", new Object[] {
                replica.host() + ":" + replica.port(), Long.toString(end - replica.received())
            });
        }
        LOG.log(Level.INFO, "{0} of {1} replicas are in sync when shutting down.", new Object[] {
            Integer.toString(inSync), Integer.toString(replicas.size())
        });
    }
}
