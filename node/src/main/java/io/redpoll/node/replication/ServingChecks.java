package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.StrictConfig.Durability;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.FeedReceiver;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Logger;

/// Checks ten times a second whether this node may serve clients: a master refuses writes if too few replicas keep up,
/// a replica refuses reads if its data is old and `replica-serve-stale-data` is off, or if its master has other
/// data. Safe for any thread.
final class ServingChecks {
    private static final Logger LOG = Logger.getLogger(ServingChecks.class.getName());

    /// The default of `min-replicas-max-lag`.
    private static final int DEFAULT_LAG_SECONDS_MAX = 10;

    /// How old a replica's data may be and still count as current. This is longer than a failover, during which
    /// replicas have no master.
    private static final long STALENESS_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// How long a master in strict mode still runs commands, and holds back their replies, while replicas are missing.
    /// After that it refuses commands. The replicas of a new master connect within this time.
    private static final long MISSING_REPLICAS_GRACE_NS = TimeUnit.SECONDS.toNanos(2);

    /// The same if the replicas are connected, but the sentinels have not made them voters yet.
    private static final long MISSING_VOTERS_GRACE_NS = TimeUnit.SECONDS.toNanos(10);

    /// A replica that is silent for this long has lost its connection, because replicas answer a heartbeat every
    /// second.
    private static final long REPLICA_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private final CurrentRole currentRole;
    private final LocalData localDataset;
    private final ConnectedReplicas replicas;
    private final Supplier<ReplicationConfig> config;
    private final ReplyGates replyGates;
    private final DataLossPolicy dataLossPolicy;

    /// When the data here was last known to be up to date; the time of the start if it never was.
    private volatile long lastUpToDateNs;

    private volatile boolean wasEverUpToDate;

    /// The last time that a master in strict mode had both enough replicas and its own append-only file. After a
    /// full resynchronization, the file must be rewritten first.
    private volatile long lastHadEnoughReplicasNs;

    /// The last time that enough of these replicas were also voters.
    private volatile long lastHadEnoughVotersNs;

    private boolean isWritableSettingIgnored;

    ServingChecks(
            CurrentRole currentRole,
            LocalData localDataset,
            ConnectedReplicas replicas,
            Supplier<ReplicationConfig> config,
            ReplyGates replyGates,
            DataLossPolicy dataLossPolicy) {
        this.currentRole = currentRole;
        this.localDataset = localDataset;
        this.replicas = replicas;
        this.config = config;
        this.replyGates = replyGates;
        this.dataLossPolicy = dataLossPolicy;
        this.lastUpToDateNs = localDataset.monotonicClock().nowNs();
    }

    private long nowNs() {
        return localDataset.monotonicClock().nowNs();
    }

    /// Restarts the grace period in which a new master's replicas can connect.
    void restartGracePeriod() {
        lastHadEnoughReplicasNs = nowNs();
        lastHadEnoughVotersNs = lastHadEnoughReplicasNs;
    }

    void runPeriodicCheck() {
        if (currentRole.isMasterOrConnectedReplica()) {
            lastUpToDateNs = nowNs();
            wasEverUpToDate = true;
        }
        updateRestrictions();
    }

    /// Applies the current configuration.
    void updateRestrictions() {
        updateMinReplicasRestriction();
        updateQuorumRestriction();
        updateStaleReplicaRestriction();
        updateLocalWritesPermission();
    }

    /// In strict mode, a local write could replace an acknowledged one on the replica that is elected next.
    synchronized void updateLocalWritesPermission() {
        boolean isRequested = !config.get().isReplicaReadOnly();
        boolean isImpossible = localDataset.servingState().isClusterEnabled()
                || replyGates.strictConfig().isStrict();
        localDataset.servingState().localWrites().setAllowed(isRequested && !isImpossible);
        if (isRequested && isImpossible && !isWritableSettingIgnored) {
            LOG.warning("replica-read-only no has no effect in a cluster or in strict mode: replicas refuse writes");
        }
        isWritableSettingIgnored = isRequested && isImpossible;
    }

    void updateStaleReplicaRestriction() {
        var link = currentRole.masterLink();
        setRestriction(
                ServingState.STALE_REPLICA,
                !currentRole.isMaster()
                        && (!config.get().servesStaleData() || dataLossPolicy.refusesReads())
                        && (link == null || link.linkState() != FeedReceiver.Link.CONNECTED));
    }

    private void updateMinReplicasRestriction() {
        var settings = config.get();
        boolean hasTooFewReplicas = settings.replicasToWriteMin() > 0
                && settings.replicaLagSecondsMax() > 0
                && replicas.countInSync(settings.replicaLagSecondsMax(), nowNs()) < settings.replicasToWriteMin();
        setRestriction(
                ServingState.TOO_FEW_REPLICAS,
                currentRole.isMaster() && (hasTooFewReplicas || lacksReplicasWithFreeDisk()));
    }

    /// In strict mode, a write that too few replicas can store would hold back all later replies, also those to reads.
    private boolean lacksReplicasWithFreeDisk() {
        var settings = replyGates.strictConfig();
        return settings.requiresDiskDurability()
                && replicas.isAnyDiskFull()
                && replicas.countGrpcReplicasWithFreeDisk() < settings.requiredReplicas();
    }

    private void updateQuorumRestriction() {
        var settings = replyGates.strictConfig();
        long nowNs = nowNs();
        boolean hasRequiredLocalDurability = settings.durability() == Durability.MEMORY
                || localDataset.journal().file().hasFile();
        boolean needsNoQuorum = !settings.isStrict() || !currentRole.isMaster();
        var quorum = replicas.quorum();
        if (needsNoQuorum
                || (hasRequiredLocalDurability
                        && quorum.countAnsweringReplicas(nowNs - REPLICA_TIMEOUT_NS, settings)
                                >= settings.requiredReplicas())) {
            lastHadEnoughReplicasNs = nowNs;
        }
        if (needsNoQuorum
                || (hasRequiredLocalDurability
                        && quorum.countAnsweringVoters(nowNs - REPLICA_TIMEOUT_NS, settings)
                                >= settings.requiredReplicas())) {
            lastHadEnoughVotersNs = nowNs;
        }
        setRestriction(
                ServingState.NO_QUORUM,
                nowNs - lastHadEnoughReplicasNs > MISSING_REPLICAS_GRACE_NS
                        || nowNs - lastHadEnoughVotersNs > MISSING_VOTERS_GRACE_NS);
    }

    private void setRestriction(int restriction, boolean isRestricted) {
        var state = localDataset.servingState();
        if (isRestricted && !state.hasRestriction(restriction)) {
            state.addRestrictions(restriction);
        } else if (!isRestricted && state.hasRestriction(restriction)) {
            state.liftRestrictions(restriction);
        }
    }

    /// Number of replicas that have all data and have answered recently.
    int inSyncReplicaCount() {
        var settings = config.get();
        int lagSecondsMax =
                settings.replicaLagSecondsMax() > 0 ? settings.replicaLagSecondsMax() : DEFAULT_LAG_SECONDS_MAX;
        return replicas.countInSync(lagSecondsMax, nowNs());
    }

    /// Whether this node's data has been up to date at any time since the node started.
    boolean wasEverUpToDate() {
        return wasEverUpToDate;
    }

    /// The time since this node was last the master or linked to its master, or else since its start.
    long linkDownMs() {
        return currentRole.isMasterOrConnectedReplica()
                ? 0
                : Math.max(0, TimeUnit.NANOSECONDS.toMillis(nowNs() - lastUpToDateNs));
    }

    /// Whether this node's data was up to date within the last ten seconds.
    boolean wasRecentlyUpToDate() {
        return wasEverUpToDate && nowNs() - lastUpToDateNs <= STALENESS_NS_MAX;
    }

    /// Whether replies can be sent in strict mode, for INFO.
    String strictModeStatus() {
        if (!currentRole.isMaster()) {
            return "replica";
        }
        if (localDataset.servingState().hasRestriction(ServingState.NO_QUORUM)) {
            return "too_few_replicas";
        }
        boolean lacksVoters = lastHadEnoughReplicasNs - lastHadEnoughVotersNs > MISSING_REPLICAS_GRACE_NS;
        return replyGates.strictAgreement().isAgreementReached() && !lacksVoters ? "ok" : "waiting_for_sentinels";
    }
}
