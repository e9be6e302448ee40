package io.redpoll.node.replication;

import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.ServingState;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Asks the sentinels for a planned failover if the disk of this master is full, and a replica could accept writes.
public final class FullDiskFailover {
    private static final Logger LOG = Logger.getLogger(FullDiskFailover.class.getName());

    /// A rewrite that has filled the disk frees it again in this time, and a replica reports that its disk is full,
    /// too.
    private static final long GRACE_PERIOD_NS = TimeUnit.SECONDS.toNanos(3);

    private final ShardMember shardMember;
    private final @Nullable ControlLink controlLink;
    private final WatchingSentinels sentinels;

    /// Since when a failover has been useful, or since when the last request is over.
    private long gracePeriodStartNs;

    private volatile boolean isRequestInFlight;
    private volatile String lastRefusalReason = "";

    /// @param controlLink null without a cluster
    public FullDiskFailover(ShardMember shardMember, @Nullable ControlLink controlLink, WatchingSentinels sentinels) {
        this.shardMember = shardMember;
        this.controlLink = controlLink;
        this.sentinels = sentinels;
        gracePeriodStartNs = shardMember.localDataset().monotonicClock().nowNs();
    }

    /// Called periodically, always by the same thread.
    public void tick() {
        long nowNs = shardMember.localDataset().monotonicClock().nowNs();
        if (isRequestInFlight || !wouldFailoverHelp()) {
            gracePeriodStartNs = nowNs;
        } else if (nowNs - gracePeriodStartNs > GRACE_PERIOD_NS) {
            gracePeriodStartNs = nowNs;
            isRequestInFlight = true;
            Thread.ofVirtual().name("full disk failover").start(this::requestFailover);
        }
    }

    private boolean wouldFailoverHelp() {
        if (!shardMember.localDataset().servingState().hasRestriction(ServingState.DISK_FULL)
                || !shardMember.isMaster()) {
            return false;
        }
        var strictConfig = shardMember.strictConfig();
        int requiredReplicaCount = strictConfig.requiresDiskDurability() ? 1 + strictConfig.requiredReplicas() : 1;
        return shardMember.replicas().countGrpcReplicasWithFreeDisk() >= requiredReplicaCount
                && (controlLink != null || !sentinels.isEmpty());
    }

    private void requestFailover() {
        try {
            var reply = ShutdownFailover.requestHandOver(shardMember, controlLink, sentinels);
            if (reply.getDone()) {
                LOG.log(Level.WARNING, "The disk is full, so {0} has taken over as master", reply.getMaster());
            } else if (!lastRefusalReason.equals(reply.getReason())) {
                LOG.log(Level.WARNING, "The disk is full, but no replica can take over: {0}", reply.getReason());
            }
            lastRefusalReason = reply.getReason();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } finally {
            isRequestInFlight = false;
        }
    }
}
