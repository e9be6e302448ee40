package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.proto.time.MonotonicClock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Stops the writes of a master that is cut off from the sentinels and from one of its replicas.
///
/// After a network partition, a replica on the other side may have become the master. Then every write that this master
/// accepts is lost, so it stops accepting writes within `cluster-node-timeout`. It continues as long as it reaches
/// either all of its replicas or a sentinel of the majority: a replica that still follows has not become the master,
/// and no other majority of sentinels can replace this master.
///
/// A master that nobody can replace never stops:
///
/// - In a cluster the map says which replicas the shard has.
/// - Outside a cluster, sentinels and replicas may have been removed, and nobody tells the master. A network failure
///   cuts off both at the same time, while an operator usually does not remove both at once. So this master stops only
///   if it lost the sentinels and a replica within one timeout.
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

    /// When each replica last answered, by its node ID.
    private final Map<String, Long> replicasHeardAtNs = new HashMap<>();

    private boolean wasLeading;
    private long leadingSinceNs;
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
            heardReplica(feed.nodeId(), feed.heardAtNs());
        }
        reassess(member.isLeading(), sentinels.majoritySilenceNs());
    }

    /// Called when a replica that could lead has answered.
    void heardReplica(String nodeId, long atNs) {
        replicasHeardAtNs.merge(nodeId, atNs, (known, heard) -> heard - known > 0 ? heard : known);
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
        forgetReplicas(nowNs, sentinelSilenceNs, timeoutNs);
        long replicaSilenceNs = state.isClusterEnabled()
                ? longestSilenceInMapNs(nowNs)
                : longestSilenceSinceSentinelsNs(nowNs, sentinelSilenceNs, timeoutNs);
        long silenceNs = Math.min(Math.min(sentinelSilenceNs, replicaSilenceNs), nowNs - leadingSinceNs);
        long limitNs =
                TimeUnit.MILLISECONDS.toNanos(Math.max(timeoutMs.getAsInt() - CHECK_PERIOD_MS_MAX, TIMEOUT_MS_MIN));
        return timeoutMs.getAsInt() > 0 && silenceNs > limitNs ? silenceNs : 0;
    }

    /// Forgets the replicas that were gone for a whole timeout while sentinels still asked, or without any sentinel.
    private void forgetReplicas(long nowNs, long sentinelSilenceNs, long timeoutNs) {
        long askedAtNs = sentinelSilenceNs == NEVER ? nowNs : nowNs - sentinelSilenceNs;
        replicasHeardAtNs.values().removeIf(heardAtNs -> askedAtNs - heardAtNs > timeoutNs);
    }

    /// The longest silence of a replica in the cluster map; 0 if there is no replica.
    private long longestSilenceInMapNs(long nowNs) {
        var shard = state.slots().shardOfNode(state.slots().self());
        if (shard == null) {
            return 0;
        }
        return shard.getReplicasList().stream()
                .mapToLong(nodeId -> {
                    var heardAtNs = replicasHeardAtNs.get(nodeId);
                    return heardAtNs == null ? NEVER : nowNs - heardAtNs;
                })
                .max()
                .orElse(0);
    }

    /// The longest silence of a replica that was lost at about the same time as the sentinels; 0 if there is none.
    private long longestSilenceSinceSentinelsNs(long nowNs, long sentinelSilenceNs, long timeoutNs) {
        return replicasHeardAtNs.values().stream()
                .mapToLong(heardAtNs -> nowNs - heardAtNs)
                .filter(silenceNs -> sentinelSilenceNs != NEVER && sentinelSilenceNs - silenceNs <= timeoutNs)
                .max()
                .orElse(0);
    }

    private void stop(long silenceNs) {
        state.restrict(ServingState.CUT_OFF);
        LOG.log(
                Level.WARNING,
                "No contact with the sentinels and with a replica for {0} s: this master accepts no writes, because"
                        + " that replica may be the master now. CONFIG SET cluster-node-timeout 0 allows them, but they"
                        + " may be lost",
                TimeUnit.NANOSECONDS.toSeconds(silenceNs));
    }

    private void goOn(boolean isLeading) {
        state.lift(ServingState.CUT_OFF);
        if (isLeading) {
            LOG.log(Level.INFO, "A sentinel or every replica has answered: this master accepts writes again");
        }
    }
}
