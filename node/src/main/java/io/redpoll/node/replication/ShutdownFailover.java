package io.redpoll.node.replication;

import io.redpoll.node.cluster.ControlLink;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Hands the shard over to a replica before the process of a master ends, if the sentinels can do it.
///
/// The sentinels refuse if no replica catches up while writes are paused, which lasts a second or two. In that case,
/// clients can write again while this node waits until a replica has all writes up to the refusal. Then it asks the
/// sentinels again, until `shutdown-timeout` expires.
///
/// Safe for any thread.
public final class ShutdownFailover {
    private static final Logger LOG = Logger.getLogger(ShutdownFailover.class.getName());
    private static final long REPLY_TIMEOUT_SECONDS = 5;
    private static final long RETRY_DELAY_MS = 500;
    private static final long POLL_INTERVAL_MS = 10;

    /// How long after an election the replicas may need to connect.
    private static final long REPLICA_CONNECT_GRACE_NS = TimeUnit.SECONDS.toNanos(2);

    private final ShardMember shardMember;
    private final @Nullable ControlLink controlLink;
    private final WatchingSentinels sentinels;
    private final IntSupplier shutdownTimeoutSeconds;
    private boolean isRunning;
    private boolean isAborted;

    public enum Outcome {
        /// Another node is the master.
        DONE,
        /// Nothing has changed.
        NOT_DONE,
        /// The shutdown was aborted: this node must keep running, whichever node is the master now.
        ABORTED
    }

    /// @param controlLink null without a cluster
    /// @param shutdownTimeoutSeconds `shutdown-timeout`; 0 for a single attempt
    public ShutdownFailover(
            ShardMember shardMember,
            @Nullable ControlLink controlLink,
            WatchingSentinels sentinels,
            IntSupplier shutdownTimeoutSeconds) {
        this.shardMember = shardMember;
        this.controlLink = controlLink;
        this.sentinels = sentinels;
        this.shutdownTimeoutSeconds = shutdownTimeoutSeconds;
    }

    /// Blocks until there is a result.
    ///
    /// @param isSingleAttempt whether to give up after the first refusal
    public Outcome run(boolean isSingleAttempt) throws InterruptedException {
        if (!shardMember.isMaster()) {
            return Outcome.NOT_DONE;
        }
        long deadlineNs = nowNs() + TimeUnit.SECONDS.toNanos(isSingleAttempt ? 0 : shutdownTimeoutSeconds.getAsInt());
        markRunning();
        if (!awaitFirstReplica(deadlineNs) || !hasReplicas()) {
            return finishWithOutcome(false);
        }
        var lastWarning = "";
        boolean isHandedOver;
        do {
            var reply = requestHandOver(shardMember, controlLink, sentinels);
            isHandedOver = reply.getDone();
            if (isHandedOver) {
                LOG.log(Level.INFO, "Failover before shutdown is complete: the new master is {0}", reply.getMaster());
            } else if (!lastWarning.equals(reply.getReason())) {
                lastWarning = reply.getReason();
                LOG.log(Level.WARNING, "Failover before shutdown failed: {0}", lastWarning);
            }
        } while (!isHandedOver
                && awaitReplicaCatchUp(shardMember.localDataset().journal().end(), deadlineNs));
        return finishWithOutcome(isHandedOver);
    }

    private synchronized void markRunning() {
        isRunning = true;
        isAborted = false;
    }

    private synchronized Outcome finishWithOutcome(boolean isHandedOver) {
        isRunning = false;
        if (isAborted) {
            LOG.log(Level.WARNING, "Shutdown manually aborted.");
            return Outcome.ABORTED;
        }
        return isHandedOver ? Outcome.DONE : Outcome.NOT_DONE;
    }

    /// Makes [#run(boolean)] return soon.
    ///
    /// @return whether it runs
    public synchronized boolean abort() {
        isAborted |= isRunning;
        notifyAll();
        return isRunning;
    }

    /// Waits for a replica if this node was just elected. Otherwise the writes since then would be lost.
    ///
    /// @return false if the shutdown was aborted
    private synchronized boolean awaitFirstReplica(long deadlineNs) throws InterruptedException {
        if (isReplicaExpected(deadlineNs)) {
            LOG.log(Level.INFO, "Waiting for a replica to connect before shutting down.");
        }
        while (!isAborted && isReplicaExpected(deadlineNs)) {
            wait(POLL_INTERVAL_MS);
        }
        return !isAborted;
    }

    private boolean isReplicaExpected(long deadlineNs) {
        return nowNs() - deadlineNs < 0
                && shardMember.sentinelRequests().wasElectedWithin(REPLICA_CONNECT_GRACE_NS)
                && !shardMember.replicas().isAnyGrpcReplicaOnline()
                && (controlLink == null ? !sentinels.isEmpty() : hasReplicas());
    }

    private boolean hasReplicas() {
        if (controlLink == null) {
            return shardMember.replicas().isAnyGrpcReplicaOnline() && !sentinels.isEmpty();
        }
        var slotMap = shardMember.localDataset().servingState().slotMap();
        var shard = slotMap.shardOfNode(slotMap.ownNodeId());
        return shard != null && shard.getReplicasCount() > 0;
    }

    /// Asks the sentinels once to replace this master.
    static HandOverReply requestHandOver(
            ShardMember shardMember, @Nullable ControlLink controlLink, WatchingSentinels sentinels)
            throws InterruptedException {
        var request = HandOverRequest.newBuilder()
                .setNodeId(shardMember.localDataset().servingState().slotMap().ownNodeId())
                .setGoal(HandOverGoal.TO_GO)
                .build();
        try {
            return controlLink == null
                    ? sentinels.requestHandOver(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    : controlLink.handOverShard(request).get(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            return HandOverReply.newBuilder().setReason(ErrorText.of(e)).build();
        } catch (TimeoutException e) {
            return HandOverReply.newBuilder()
                    .setReason("no sentinel answers within " + REPLY_TIMEOUT_SECONDS + " s")
                    .build();
        }
    }

    /// Waits until a replica has the journal up to a position.
    ///
    /// @return whether the sentinels should be asked again
    private synchronized boolean awaitReplicaCatchUp(long position, long deadlineNs) throws InterruptedException {
        while (!isAborted
                && nowNs() - deadlineNs < 0
                && shardMember.isMaster()
                && shardMember.replicas().isAnyGrpcReplicaOnline()) {
            wait(RETRY_DELAY_MS);
            if (shardMember.replicas().hasAnyGrpcReplicaReceived(position)) {
                return !isAborted;
            }
        }
        return false;
    }

    private long nowNs() {
        return shardMember.localDataset().monotonicClock().nowNs();
    }
}
