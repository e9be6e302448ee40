package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.Pauses;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Pauses commands while the shard has no master, so that they wait instead of failing.
///
/// During a planned hand-over, only writes wait at first, until a replica has caught up. Once a node has promised a new
/// epoch, all commands on the shard's keys wait on that node until it knows the new master: itself, or another
/// node that a map or a sentinel names. So a client that is redirected while the nodes have different maps waits
/// at the new node, instead of being redirected back and forth.
///
/// Both pauses have a time limit. The first lasts at most the time requested for the hand-over. The second ends
/// [#ELECTION_WAIT_MS_MAX] after the first promise, even if there are several elections; after that, clients get the
/// error that the cluster is down. Safe for any thread.
public final class FailoverPause {
    static final long ELECTION_WAIT_MS_MAX = 2_000;

    private final ServingState servingState;
    private final Pauses commandPauses;
    private final ScheduledExecutorService timer;

    private long currentWritePauseId;
    private @Nullable Future<?> pauseTimeout;
    private long currentElectionWaitId;
    private boolean isMasterKnown = true;

    public FailoverPause(ServingState servingState, Pauses commandPauses, ScheduledExecutorService timer) {
        this.servingState = servingState;
        this.commandPauses = commandPauses;
        this.timer = timer;
    }

    /// Pauses writes. To be sure that commands already in progress have ended, the caller must then lock and unlock
    /// each slot.
    ///
    /// @param pausesReadsToo whether commands that only read wait as well
    /// @return the number of the pause
    synchronized long pauseWrites(long durationMs, boolean pausesReadsToo) {
        commandPauses.beginPause(
                pausesReadsToo
                        ? ServingState.PAUSED_FOR_HAND_OVER | ServingState.MASTER_CHANGING
                        : ServingState.PAUSED_FOR_HAND_OVER);
        long pauseId = ++currentWritePauseId;
        if (pauseTimeout != null) {
            pauseTimeout.cancel(false);
        }
        pauseTimeout = timer.schedule(() -> endWritePause(pauseId), durationMs, TimeUnit.MILLISECONDS);
        return pauseId;
    }

    /// Ends the pause that [#pauseWrites(long, boolean)] began, so that writes continue.
    synchronized void endWritePause() {
        endWritePause(currentWritePauseId);
    }

    /// Ends the pause with this number, unless another one has replaced it.
    synchronized void endWritePause(long pauseId) {
        if (pauseId == currentWritePauseId) {
            commandPauses.endPause(
                    isMasterKnown
                            ? ServingState.PAUSED_FOR_HAND_OVER | ServingState.MASTER_CHANGING
                            : ServingState.PAUSED_FOR_HAND_OVER);
        }
    }

    /// Called when it becomes unknown which node is the master, before anything else changes.
    synchronized void onMasterUnknown() {
        if (isMasterKnown) {
            isMasterKnown = false;
            commandPauses.beginPause(ServingState.MASTER_CHANGING);
            long waitId = ++currentElectionWaitId;
            timer.schedule(() -> timeOutElectionWait(waitId), ELECTION_WAIT_MS_MAX, TimeUnit.MILLISECONDS);
        }
    }

    /// Called when this node is not the master any more: commands that were paused now wait for the next master.
    synchronized void onSteppedDown() {
        currentWritePauseId++;
        if (servingState.hasRestriction(ServingState.MASTER_CHANGING)) {
            servingState.liftRestrictions(ServingState.PAUSED_FOR_HAND_OVER);
        } else {
            commandPauses.endPause(ServingState.PAUSED_FOR_HAND_OVER);
        }
    }

    private synchronized void timeOutElectionWait(long waitId) {
        if (waitId == currentElectionWaitId) {
            commandPauses.endPause(ServingState.MASTER_CHANGING);
        }
    }

    /// Called when it is known which node is the master.
    synchronized void onMasterKnown() {
        isMasterKnown = true;
        currentElectionWaitId++;
        currentWritePauseId++;
        commandPauses.endPause(ServingState.PAUSED_FOR_HAND_OVER | ServingState.MASTER_CHANGING);
    }
}
