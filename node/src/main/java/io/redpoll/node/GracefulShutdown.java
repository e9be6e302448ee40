package io.redpoll.node;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ShutdownFlags;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.ShutdownRewrite;
import io.redpoll.node.replication.ShutdownCatchUp;
import io.redpoll.node.replication.ShutdownFailover;
import io.redpoll.node.server.Shutdown;
import io.redpoll.node.store.SlotLocks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Ends the process, after SHUTDOWN or a signal.
///
/// If the append-only file does not contain the data yet, the shutdown waits for its first rewrite. A replica takes
/// over if sentinels can arrange that; otherwise the replicas receive the last writes. Then the data is saved, the node
/// is closed, and the process exits with 0. If the data cannot be saved, the node continues serving, as Redis does,
/// unless the shutdown is forced.
final class GracefulShutdown implements Shutdown {
    private static final Logger LOG = Logger.getLogger(GracefulShutdown.class.getName());

    private static final long HAND_OVER_END_WAIT_SECONDS = 1;

    /// Docker kills a process after 10 s.
    private static final long CLOSE_TIMEOUT_SECONDS = 7;

    private final ServingState servingState;
    private final ShutdownRewrite initialAofRewrite;
    private final ShutdownFailover shutdownFailover;
    private final Pauses clientPauses;
    private final ShutdownCatchUp replicaCatchUp;
    private final Saver rdbSaver;
    private final SlotLocks slotLocks;
    private final Node node;

    private volatile Runnable committedToExitListener = () -> {};

    /// Whether any request for the shutdown in progress had NOSAVE or FORCE.
    private volatile boolean mayGiveUpSaving;

    /// Whether any request had NOSAVE. Unlike FORCE, that also ends a snapshot that is only slow.
    private volatile boolean isNoSaveRequested;

    private volatile boolean isSaving;
    private volatile boolean hasGivenUpSaving;

    /// The callbacks to run if the shutdown in progress fails; empty if no shutdown is in progress.
    private final List<Runnable> failureCallbacks = new ArrayList<>();

    GracefulShutdown(
            ServingState servingState,
            ShutdownRewrite initialAofRewrite,
            ShutdownFailover shutdownFailover,
            Pauses clientPauses,
            ShutdownCatchUp replicaCatchUp,
            Saver rdbSaver,
            SlotLocks slotLocks,
            Node node) {
        this.servingState = servingState;
        this.initialAofRewrite = initialAofRewrite;
        this.shutdownFailover = shutdownFailover;
        this.clientPauses = clientPauses;
        this.replicaCatchUp = replicaCatchUp;
        this.rdbSaver = rdbSaver;
        this.slotLocks = slotLocks;
        this.node = node;
    }

    @Override
    public void begin(Saving saving, boolean now, boolean force, Runnable refused) {
        LOG.log(Level.INFO, "User requested shutdown...");
        startShutdownThread(saving, now, force, refused);
    }

    /// Begins the shutdown that a signal asks for.
    ///
    /// @param signalName the name of the signal, such as `SIGTERM`
    void onSignal(String signalName, ShutdownFlags flags) {
        LOG.log(Level.INFO, "Received {0} scheduling shutdown...", signalName);
        var saving = flags.forcesSave() ? Saving.YES : flags.skipsSave() ? Saving.NO : Saving.AS_CONFIGURED;
        startShutdownThread(
                saving,
                flags.skipsReplicaWait(),
                flags.ignoresErrors(),
                () -> LOG.log(
                        Level.WARNING, "Errors trying to shut down the server. Check the logs for more information."));
    }

    /// Sets the listener that is called once nothing can stop the shutdown any more.
    void setCommittedToExitListener(Runnable listener) {
        committedToExitListener = listener;
    }

    synchronized boolean isInProgress() {
        return !failureCallbacks.isEmpty();
    }

    private synchronized void startShutdownThread(
            Saving saving, boolean skipsReplicaWait, boolean force, Runnable onFailure) {
        failureCallbacks.add(onFailure);
        mayGiveUpSaving |= force || saving == Saving.NO;
        isNoSaveRequested |= saving == Saving.NO;
        if (force) {
            initialAofRewrite.skipWait();
        }
        if (failureCallbacks.size() == 1) {
            // Signal handlers run on daemon threads, and a new thread inherits that. The process would then end with
            // its event loops, maybe before the append-only file is complete.
            Thread.ofPlatform()
                    .name("shutdown")
                    .daemon(false)
                    .start(() -> runShutdown(saving, skipsReplicaWait, force));
        }
    }

    private void runShutdown(Saving saving, boolean skipsReplicaWait, boolean force) {
        if (servingState.hasRestriction(ServingState.LOADING)) {
            committedToExitListener.run();
            exitProcess(); // data that is only partly loaded must not replace the file
            return;
        }
        if (!awaitPreparation(CompletableFuture.supplyAsync(
                () -> prepareToExit(saving, skipsReplicaWait, force), newThreadExecutor("preparing")))) {
            failShutdown();
            return;
        }
        committedToExitListener.run();
        closeNode();
        exitProcess();
    }

    /// Returns whether the process may end.
    private boolean prepareToExit(Saving saving, boolean skipsReplicaWait, boolean force) {
        if (!awaitInitialAofRewrite(force) || !failOverOrAwaitReplicas(skipsReplicaWait)) {
            return false;
        }
        if (saving == Saving.YES || (saving == Saving.AS_CONFIGURED && rdbSaver.savesAutomatically())) {
            replicaCatchUp.pauseWrites().join(); // a write after the snapshot would be lost
            if (hasGivenUpSaving) {
                return true; // the node is closing, and has stopped a script half-way
            }
            LOG.log(Level.INFO, "Saving the final RDB snapshot before exiting.");
            isSaving = true;
            boolean isSaved = rdbSaver.saveBeforeShutdown();
            isSaving = false;
            if (!isSaved && !force && !hasGivenUpSaving) {
                LOG.log(Level.WARNING, "Error trying to save the DB, can't exit.");
                replicaCatchUp.resumeWrites();
                return false;
            }
        }
        return true;
    }

    /// Waits for [#prepareToExit]. Any of its steps may need the lock of a command that never ends, and the disk
    /// may stall. The result is then true if the operator accepts a shutdown without a snapshot.
    private boolean awaitPreparation(CompletableFuture<Boolean> preparation) {
        var lockHoldersFinished =
                CompletableFuture.runAsync(slotLocks::awaitAllCurrentHolders, newThreadExecutor("pausing"));
        while (!preparation
                .thenApply(_ -> true)
                .completeOnTimeout(false, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join()) {
            if (isSaving && isNoSaveRequested) {
                LOG.log(Level.WARNING, "Exiting without the final snapshot, which is not complete yet");
                hasGivenUpSaving = true;
                return true;
            } else if (lockHoldersFinished.isDone()) {
                lockHoldersFinished =
                        CompletableFuture.runAsync(slotLocks::awaitAllCurrentHolders, newThreadExecutor("pausing"));
            } else if (mayGiveUpSaving) {
                LOG.log(Level.WARNING, "A command does not end. Exiting without the final snapshot");
                hasGivenUpSaving = true;
                return true;
            } else {
                LOG.log(Level.WARNING, "The shutdown waits for a command. SHUTDOWN NOSAVE exits without a snapshot");
            }
        }
        return preparation.join();
    }

    private static Executor newThreadExecutor(String threadName) {
        return Thread.ofPlatform().name(threadName).daemon()::start;
    }

    /// Most commands cannot be stopped, and some take hours. The threads that wait for their locks would not end
    /// either.
    private void closeNode() {
        var nodeClosed = CompletableFuture.runAsync(node::close, newThreadExecutor("closing"));
        try {
            nodeClosed.get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException | ExecutionException | InterruptedException e) {
            LOG.log(
                    Level.WARNING,
                    "Not all threads have ended. Closing the append-only file without them",
                    e.getCause());
            node.closeAppendOnlyFile();
        }
    }

    private static void exitProcess() {
        LOG.log(Level.INFO, "Redpoll is now ready to exit, bye bye...");
        System.exit(0);
    }

    private synchronized void failShutdown() {
        failureCallbacks.forEach(Runnable::run);
        failureCallbacks.clear();
        mayGiveUpSaving = false;
        isNoSaveRequested = false;
    }

    @Override
    public boolean tryAbort() {
        return initialAofRewrite.abortWait() || shutdownFailover.abort() || replicaCatchUp.abort();
    }

    private boolean awaitInitialAofRewrite(boolean force) {
        try {
            return initialAofRewrite.awaitAofWithWholeDataset(force);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /// Hands over to a replica, or else waits until the replicas have the last writes.
    ///
    /// @param skipsReplicaWait true to skip waiting for replicas
    /// @return false if the shutdown was aborted
    private boolean failOverOrAwaitReplicas(boolean skipsReplicaWait) {
        try {
            return switch (shutdownFailover.run(skipsReplicaWait)) {
                case DONE -> {
                    // Clients whose commands were held back get their replies before their connections end.
                    clientPauses.awaitHandOverEnd(HAND_OVER_END_WAIT_SECONDS, TimeUnit.SECONDS);
                    node.drainEventLoops();
                    yield true;
                }
                case NOT_DONE -> skipsReplicaWait || replicaCatchUp.awaitReplicas();
                case ABORTED -> false;
            };
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
