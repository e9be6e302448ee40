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
    private static final long DELAY_NS = TimeUnit.SECONDS.toNanos(3);

    private final ShardMember member;
    private final @Nullable ControlLink control;
    private final WatchingSentinels sentinels;

    /// Since when a failover has been useful, or since when the last request is over.
    private long waitingSinceNs;

    private volatile boolean isAsking;
    private volatile String lastRefusal = "";

    /// @param control null without a cluster
    public FullDiskFailover(ShardMember member, @Nullable ControlLink control, WatchingSentinels sentinels) {
        this.member = member;
        this.control = control;
        this.sentinels = sentinels;
        waitingSinceNs = member.data().time().nowNs();
    }

    /// Called periodically, always by the same thread.
    public void tick() {
        long nowNs = member.data().time().nowNs();
        if (isAsking || !isUseful()) {
            waitingSinceNs = nowNs;
        } else if (nowNs - waitingSinceNs > DELAY_NS) {
            waitingSinceNs = nowNs;
            isAsking = true;
            Thread.ofVirtual().name("full disk failover").start(this::ask);
        }
    }

    private boolean isUseful() {
        if (!member.data().state().is(ServingState.DISK_FULL) || !member.isMaster()) {
            return false;
        }
        var strict = member.strictConfig();
        int needed = strict.requiresDiskDurability() ? 1 + strict.requiredReplicas() : 1;
        return member.replicas().nodesWithRoom() >= needed && (control != null || !sentinels.isEmpty());
    }

    private void ask() {
        try {
            var reply = ShutdownFailover.ask(member, control, sentinels);
            if (reply.getDone()) {
                LOG.log(Level.WARNING, "The disk is full, so {0} has taken over as master", reply.getMaster());
            } else if (!lastRefusal.equals(reply.getReason())) {
                LOG.log(Level.WARNING, "The disk is full, but no replica can take over: {0}", reply.getReason());
            }
            lastRefusal = reply.getReason();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } finally {
            isAsking = false;
        }
    }
}
