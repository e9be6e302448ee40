package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.proto.time.MonotonicClock;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Stops the writes of a master that is cut off from the sentinels and from its replicas.
///
/// After a network partition, a replica on the other side may have become the master. Then every write that this master
/// accepts is lost, so it stops accepting writes within `cluster-node-timeout`. It continues as long as it reaches
/// either a replica or a sentinel of the majority: the replica gets the writes, and no other majority of sentinels can
/// replace this master.
///
/// A master that nobody can replace never stops:
///
/// - In a cluster the map says whether the shard has replicas.
/// - Outside a cluster, sentinels and replicas may have been removed, and nobody tells the master. A network failure
///   cuts off both at the same time, while an operator usually does not remove both at once. So this master stops only
///   if it lost both within one timeout.
///
/// Used by the timer's thread.
public final class PartitionWriteGuard {
    private static final Logger LOG = Logger.getLogger(PartitionWriteGuard.class.getName());

    /// The minimum timeout. A shorter one could expire between two PINGs of a sentinel.
    static final long TIMEOUT_MS_MIN = WatchingSentinels.PERIOD_MS_MAX + 2_000;

    /// How long to wait after contact is restored. If another node leads by now, the master is told so within this
    /// time.
    private static final long RETURN_NS = TimeUnit.SECONDS.toNanos(1);

    /// The longest time between two checks. Writes stop this much before the timeout, because the next check may be too
    /// late.
    private static final long CHECK_PERIOD_MS_MAX = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final ServingState state;
    private final IntSupplier timeoutMs;
    private final MonotonicClock clock;

    private boolean wasLeading;
    private long leadingSinceNs;
    private boolean hadReplica;
    private long replicaHeardAtNs;
    private boolean isReturning;
    private long returnedAtNs;

    public PartitionWriteGuard(ServingState state, Config config, MonotonicClock clock) {
        this(state, () -> ClusterConfig.of(config).nodeTimeoutMs(), clock);
    }

    /// @param timeoutMs `cluster-node-timeout`; 0 to accept writes always
    PartitionWriteGuard(ServingState state, IntSupplier timeoutMs, MonotonicClock clock) {
        this.state = state;
        this.timeoutMs = timeoutMs;
        this.clock = clock;
    }

    /// Called about once a second, or more often.
    public void tick(ShardMember member, WatchingSentinels sentinels) {
        for (var feed : member.feeds().nodes()) {
            heardReplica(feed.heardAtNs());
        }
        reassess(member.isLeading(), sentinels.majoritySilenceNs());
    }

    /// Called when a replica that could lead has answered.
    void heardReplica(long atNs) {
        if (!hadReplica || atNs - replicaHeardAtNs > 0) {
            hadReplica = true;
            replicaHeardAtNs = atNs;
        }
    }

    /// Refuses writes, or accepts them again.
    ///
    /// @param sentinelSilenceNs time since the last request of a sentinel that belongs to the majority;
    ///     [Long#MAX_VALUE] if there was none
    void reassess(boolean isLeading, long sentinelSilenceNs) {
        long nowNs = clock.nowNs();
        if (isLeading && !wasLeading) {
            leadingSinceNs = nowNs;
        }
        wasLeading = isLeading;
        boolean isStopped = state.is(ServingState.CUT_OFF);
        long silenceNs = isLeading ? silenceNs(nowNs, sentinelSilenceNs) : 0;
        if (silenceNs > 0) {
            isReturning = false;
            if (!isStopped) {
                stop(silenceNs);
            }
        } else if (isStopped) {
            if (!isReturning) {
                isReturning = true;
                returnedAtNs = nowNs;
            }
            if (!isLeading || nowNs - returnedAtNs >= RETURN_NS) {
                isReturning = false;
                goOn(isLeading);
            }
        }
    }

    /// For how long this master has been cut off; 0 if it is not, or if nobody can replace it.
    private long silenceNs(long nowNs, long sentinelSilenceNs) {
        long timeoutNs = TimeUnit.MILLISECONDS.toNanos(Math.max(timeoutMs.getAsInt(), TIMEOUT_MS_MIN));
        long limitNs =
                TimeUnit.MILLISECONDS.toNanos(Math.max(timeoutMs.getAsInt() - CHECK_PERIOD_MS_MAX, TIMEOUT_MS_MIN));
        long replicaSilenceNs = hadReplica ? nowNs - replicaHeardAtNs : NEVER;
        long silenceNs = Math.min(Math.min(sentinelSilenceNs, replicaSilenceNs), nowNs - leadingSinceNs);
        boolean isCutOff = timeoutMs.getAsInt() > 0 && silenceNs > limitNs;
        return isCutOff && isReplaceable(sentinelSilenceNs, replicaSilenceNs, timeoutNs) ? silenceNs : 0;
    }

    private boolean isReplaceable(long sentinelSilenceNs, long replicaSilenceNs, long timeoutNs) {
        if (state.isClusterEnabled()) {
            var shard = state.slots().shardOfNode(state.slots().self());
            return shard != null && shard.getReplicasCount() > 0;
        }
        return sentinelSilenceNs != NEVER
                && replicaSilenceNs != NEVER
                && Math.abs(sentinelSilenceNs - replicaSilenceNs) <= timeoutNs;
    }

    private void stop(long silenceNs) {
        state.restrict(ServingState.CUT_OFF);
        LOG.log(
                Level.WARNING,
                "No contact with any sentinel or replica for {0} s: this master accepts no writes until one answers,"
                        + " because another node may be the master now. CONFIG SET cluster-node-timeout 0 allows them,"
                        + " but they may be lost",
                TimeUnit.NANOSECONDS.toSeconds(silenceNs));
    }

    private void goOn(boolean isLeading) {
        state.lift(ServingState.CUT_OFF);
        if (isLeading) {
            LOG.log(Level.INFO, "A sentinel or a replica has answered: this master accepts writes again");
        }
    }
}
