package io.redpoll.node.shard;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.proto.cluster.Epochs;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import java.io.IOException;
import java.util.HexFormat;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Tracks whether a node is the master of its shard and in which epoch, and answers the sentinels' requests to
/// change that.
///
/// The rules, from docs/replication.md:
///
/// - An epoch has one master. It is appointed by the coordinator to which the nodes promised the epoch.
/// - A node that has promised an epoch refuses all requests of older epochs.
/// - A promise is on disk before the reply is sent.
///
/// The replication thread does not hold this object's monitor. Until it has stopped, it may accept a master and so
/// change the shard, the promise and the journal. A request is therefore checked again after the node has stopped
/// following.
///
/// Changes are made one at a time: the caller holds this object's monitor, which also guards the
/// checks that the caller makes before a change. Any thread may ask whether the node is the master.
public final class ShardRole {
    private static final Logger LOG = Logger.getLogger(ShardRole.class.getName());
    private static final int SHARD_ID_BYTES = 20;

    /// The reason why a node does not become the master during its shutdown.
    public static final String SHUTTING_DOWN_REASON = "this node is shutting down";

    /// The rest of the node: the state that the rules need, and the actions to take when the role changes.
    /// None of its methods calls the role back.
    public interface Effects {
        /// The number of keys on this node.
        long keyCount();

        boolean isFollowing();

        /// Whether a full resynchronization is in progress.
        boolean isInFullSync();

        /// Whether the data here is a complete state of the shard, even if it is old, and stays available.
        boolean hasCompleteCopy();

        void setHasCompleteCopy(boolean hasCompleteCopy);

        /// Holds back the commands of clients, because the master is unknown.
        void pauseCommandsForRoleChange();

        /// Called after an epoch was promised. Commands continue to wait unless the master is known.
        void onEpochPromised();

        /// Waits until all writes in progress have ended. No new write begins, because the node is no longer the
        /// master.
        void awaitWritesInProgress();

        /// Called when this node has stepped down: ends the replicas' streams, drops held replies, and unblocks
        /// blocked clients.
        ///
        /// @param masterPeriod the number of the period as master that has ended
        void onMasterPeriodEnded(long masterPeriod, String reason);

        /// Called when a coordinator has chosen this node, before it begins the epoch.
        void onElected();

        /// Called before the node begins an epoch.
        void beforeEpochBegins(long epoch) throws IOException;

        /// Runs a change of the journal that holds no slot lock. No snapshot begins meanwhile.
        default void runBetweenSnapshots(Runnable task) {
            task.run();
        }

        /// Called when the first record of the epoch is in the journal. No client is served yet.
        void onEpochBegun();

        /// Called when the node begins to serve clients as the master.
        void onBecameMaster();

        /// Stops following. When this returns, no more records of the master are applied.
        void stopFollowing();

        /// Called when the sentinels or the cluster map have named a master, before the node follows it.
        void onMasterAssigned(Master master);

        /// Notes the master to follow, and returns whether the present link already goes there.
        boolean keepLinkIfSameMaster(Master master);

        /// Replaces the link, if there is one, by a link to this master. The node has already stepped down.
        void startFollowing(Master master) throws IOException;
    }

    private final Effects roleEffects;
    private final MasterState masterState;
    private final NodeIdentity identity;
    private final Supplier<Master> selfAsMaster;
    private final Journal journal;
    private final ServingState servingState;
    private final StrictAgreement strictAgreement;
    private final Lease leaseGrantedToMaster;
    private final RandomGenerator random;

    /// Distinguishes this process from an earlier one with the same directory.
    private final long processIncarnationId;

    private long masterPeriodCount;

    /// @param selfAsMaster the id and address under which other nodes would follow this node
    /// @param leaseGrantedToMaster the lease that this node grants to its master
    public ShardRole(
            Effects roleEffects,
            MasterState masterState,
            NodeIdentity identity,
            Supplier<Master> selfAsMaster,
            Journal journal,
            ServingState servingState,
            StrictAgreement strictAgreement,
            Lease leaseGrantedToMaster,
            RandomGenerator random) {
        this.roleEffects = roleEffects;
        this.masterState = masterState;
        this.identity = identity;
        this.selfAsMaster = selfAsMaster;
        this.journal = journal;
        this.servingState = servingState;
        this.strictAgreement = strictAgreement;
        this.leaseGrantedToMaster = leaseGrantedToMaster;
        this.random = random;
        this.processIncarnationId = random.nextLong();
        servingState.addRestrictions(ServingState.REPLICA);
    }

    NodeIdentity identity() {
        return identity;
    }

    /// The id and address under which other nodes would follow this node.
    Master selfAsMaster() {
        return selfAsMaster.get();
    }

    public boolean isMaster() {
        return masterState.isMaster();
    }

    public boolean isMasterInEpoch(long epoch) {
        return isMaster() && masterEpoch() == epoch;
    }

    /// The last epoch in which this node was the master; 0 for none.
    public long masterEpoch() {
        return masterState.epoch();
    }

    /// Remembers an epoch in which this node was the master before it was restarted.
    public void restoreMasterEpoch(long epoch) {
        masterState.setEpoch(epoch);
    }

    /// The former shard in a cluster whose journal this node still has; empty if there is none. That is also so after
    /// a crash, if the append-only file did not have the data of the new shard yet.
    String formerShardOfJournal() {
        return EpochTables.foreignShardOfLastEpoch(journal.epochHistory(), identity.shardId());
    }

    /// An epoch that is newer than every epoch that this node knows.
    public long nextEpoch() {
        return 1 + Math.max(identity.promisedEpoch(), journal.epochHistory().epoch());
    }

    /// The name of this node as the coordinator of an epoch. The name is different after each start: after a crash,
    /// the journal on disk may be shorter than what replicas have received, and replicas must not mistake new
    /// records at those positions for the old ones.
    public String newCoordinatorNameForSelf() {
        return identity.nodeId() + "/" + Long.toHexString(random.nextLong());
    }

    /// Promises an epoch: from now on, older ones are refused. The promise is on disk before the reply, and no
    /// write of an older epoch is accepted or applied after it.
    public PromiseReply promiseEpoch(PromiseRequest request) throws IOException {
        var refusalReason = promiseRefusalReason(request);
        if (refusalReason == null && !isPromisedTo(request.getEpoch(), request.getCoordinator())) {
            roleEffects.pauseCommandsForRoleChange();
            if (isMaster()) {
                stepDown("epoch " + request.getEpoch() + " was promised");
            }
            roleEffects.stopFollowing();
            refusalReason = promiseRefusalReason(request);
            if (refusalReason == null) {
                grantPromise(request);
            }
            roleEffects.onEpochPromised();
        }
        return PromiseReply.newBuilder()
                .setGranted(refusalReason == null)
                .setReason(refusalReason == null ? "" : refusalReason)
                .setPromisedEpoch(identity.promisedEpoch())
                .setPosition(EpochTables.endPosition(journal))
                .setCaughtUp(roleEffects.hasCompleteCopy())
                .setNodeId(identity.nodeId())
                .setShardId(identity.shardId())
                .setIncarnation(processIncarnationId)
                .setKeys(roleEffects.keyCount())
                .build();
    }

    private void grantPromise(PromiseRequest request) throws IOException {
        leaseGrantedToMaster.awaitExpiry();
        joinShardIfUnassigned(request.getShardId());
        identity.promiseEpoch(request.getEpoch(), request.getCoordinator());
        LOG.log(
                Level.INFO,
                "Election: promised epoch {0} to {1} at journal position {2}; masters of older epochs are refused from now on",
                new Object[] {Long.toString(request.getEpoch()), request.getCoordinator(), Long.toString(journal.end())
                });
    }

    private @Nullable String promiseRefusalReason(PromiseRequest request) {
        if (!EpochTable.isStorable(request.getEpoch(), request.getCoordinator())
                || !Epochs.isPlausible(request.getEpoch())
                || !Ids.isValid(request.getShardId())) {
            return "the epoch, its coordinator or the shard is invalid";
        }
        if (belongsToOtherShard(request.getShardId())) {
            return "this node is of shard " + identity.shardId();
        }
        long highestKnownEpoch =
                Math.max(identity.promisedEpoch(), journal.epochHistory().epoch());
        if (request.getEpoch() <= highestKnownEpoch && !isPromisedTo(request.getEpoch(), request.getCoordinator())) {
            return "epoch " + highestKnownEpoch + " is known";
        }
        return null;
    }

    private boolean isPromisedTo(long epoch, String coordinator) {
        return epoch == identity.promisedEpoch() && coordinator.equals(identity.coordinator());
    }

    boolean belongsToOtherShard(String shardId) {
        return !shardId.isEmpty() && !identity.shardId().isEmpty() && !shardId.equals(identity.shardId());
    }

    void joinShardIfUnassigned(String shardId) throws IOException {
        if (!shardId.isEmpty() && identity.shardId().isEmpty()) {
            identity.joinShard(shardId);
        }
    }

    /// Makes this node the master, if it has promised the epoch to the requesting coordinator and its data has not
    /// changed since that promise.
    public LeadReply becomeMaster(LeadRequest request) throws IOException {
        var refusalReason = promotionRefusalReason(request);
        if (refusalReason == null && !isMasterInEpoch(request.getEpoch())) {
            roleEffects.stopFollowing();
            refusalReason = promotionRefusalReason(request);
        }
        if (refusalReason == null && !isMasterInEpoch(request.getEpoch())) {
            strictAgreement.applyRequest(AgreeRequest.newBuilder()
                    .setStrictReplicas(request.getStrictReplicas())
                    .addAllNodes(request.getNodesList())
                    .setVotersVersion(request.getVotersVersion())
                    .build());
            roleEffects.onElected();
            beginEpochAsMaster(request.getEpoch(), request.getCoordinator());
        }
        return LeadReply.newBuilder()
                .setPromoted(refusalReason == null)
                .setReason(refusalReason == null ? "" : refusalReason)
                .setPosition(EpochTables.endPosition(journal))
                .build();
    }

    private @Nullable String promotionRefusalReason(LeadRequest request) {
        if (belongsToOtherShard(request.getShardId())) {
            return "this node is of shard " + identity.shardId();
        }
        if (!isPromisedTo(request.getEpoch(), request.getCoordinator())) {
            return "epoch " + identity.promisedEpoch() + " is promised to " + identity.coordinator();
        }
        if (isMasterInEpoch(request.getEpoch())) {
            return null;
        }
        if (journal.epochHistory().epoch() >= request.getEpoch()) {
            return "epoch " + journal.epochHistory().epoch() + " has begun";
        }
        // The coordinator chose this node because of the journal position in its promise. After a restart, part of that
        // journal may be missing.
        if (request.getIncarnation() != processIncarnationId) {
            return "this node has restarted since it promised epoch " + request.getEpoch();
        }
        if (!request.getPosition().equals(EpochTables.endPosition(journal))) {
            return "the data has changed since this node promised epoch " + request.getEpoch();
        }
        if (roleEffects.isInFullSync()) {
            return "in the middle of a full resynchronization";
        }
        // Its final snapshot may lack the last writes, but it would be the master after its restart.
        return servingState.hasRestriction(ServingState.SHUTTING_DOWN) ? SHUTTING_DOWN_REASON : null;
    }

    /// Becomes the master in an epoch. Either this node must have promised the epoch, or no other node can know of
    /// it.
    public void becomeMaster(long epoch, String coordinator) throws IOException {
        strictAgreement.applyRequest(AgreeRequest.getDefaultInstance());
        beginEpochAsMaster(epoch, coordinator);
    }

    private void beginEpochAsMaster(long epoch, String coordinator) throws IOException {
        if (identity.shardId().isEmpty()) {
            var shardIdBytes = new byte[SHARD_ID_BYTES];
            random.nextBytes(shardIdBytes);
            identity.joinShard(HexFormat.of().formatHex(shardIdBytes));
        }
        identity.promiseEpoch(epoch, coordinator);
        identity.forgetFormerShards();
        roleEffects.beforeEpochBegins(epoch);
        // No other thread writes, because the restriction is still set.
        roleEffects.runBetweenSnapshots(() -> journal.beginEpoch(epoch, coordinator));
        roleEffects.onEpochBegun();
        masterState.setEpoch(epoch);
        roleEffects.setHasCompleteCopy(true);
        if (!isMaster()) {
            servingState.setMasterGeneration(++masterPeriodCount);
        }
        masterState.setMaster(true);
        servingState.liftRestrictions(ServingState.REPLICA | ServingState.STALE_REPLICA);
        roleEffects.onBecameMaster();
        LOG.log(Level.INFO, "MASTER MODE enabled: master in epoch {0} from position {1}", new Object[] {
            Long.toString(epoch), Long.toString(journal.end())
        });
    }

    /// Tells a master which replicas it may count in strict mode: see [StrictAgreement]. A replica ignores the request.
    public AgreeReply agreeOnVoters(AgreeRequest request) {
        return isMaster()
                ? strictAgreement
                        .applyRequestAndReply(request, identity.nodeId())
                        .setEpoch(masterEpoch())
                        .build()
                : AgreeReply.getDefaultInstance();
    }

    /// Stops being the master. Returns when all writes in progress have ended.
    public void stepDown(String reason) {
        masterState.setMaster(false);
        servingState.addRestrictions(ServingState.REPLICA);
        servingState.liftRestrictions(ServingState.TOO_FEW_REPLICAS | ServingState.NO_QUORUM);
        roleEffects.awaitWritesInProgress();
        long endedMasterPeriod = servingState.masterGeneration();
        servingState.setMasterGeneration(0);
        roleEffects.onMasterPeriodEnded(endedMasterPeriod, reason);
        LOG.log(Level.INFO, "Stepped down as master at journal position {0}: {1}", new Object[] {
            Long.toString(journal.end()), reason
        });
    }

    /// Steps down if a replica's `Hello` shows that it has promised an epoch newer than the one in which this node
    /// is the master.
    public void stepDownIfSuperseded(Hello replicaHello) {
        if (isMaster() && isSupersededBy(replicaHello)) {
            roleEffects.pauseCommandsForRoleChange();
            stepDown("a replica has promised epoch " + replicaHello.getPromisedEpoch());
        }
    }

    /// Whether [#stepDownIfSuperseded(Hello)] would make this node step down.
    public boolean isSupersededBy(Hello replicaHello) {
        return replicaHello.getShardId().equals(identity.shardId())
                && replicaHello.getPromisedEpoch() > masterEpoch()
                && Epochs.isPlausible(replicaHello.getPromisedEpoch());
    }

    /// Follows a master, unless its epoch is older than the epoch that this node has promised.
    public FollowReply follow(FollowRequest request) throws IOException {
        var newMaster =
                Master.withIdAndAddress(request.getMasterId(), request.getMasterHost(), request.getMasterPort());
        var refusalReason = followRefusalReason(request.getShardId(), request.getEpoch(), newMaster);
        if (isMasterInEpoch(request.getEpoch())
                && identity.isLastEpochSelfPromoted()
                && !belongsToOtherShard(request.getShardId())
                && !newMaster.id().equals(identity.nodeId())) {
            resolveEpochConflict();
        }
        // Connect even to the master of an older epoch: it learns of the promise from this node's Hello, and steps
        // down. Otherwise a failed election would leave this node without a master forever.
        boolean mayContactOldMaster =
                !isMaster() && !roleEffects.isFollowing() && !belongsToOtherShard(request.getShardId());
        if (refusalReason == null || (mayContactOldMaster && request.getEpoch() < identity.promisedEpoch())) {
            followAssignedMaster(newMaster);
        }
        return FollowReply.newBuilder()
                .setFollowing(refusalReason == null)
                .setReason(refusalReason == null ? "" : refusalReason)
                .build();
    }

    /// Follows a master that the sentinels or the cluster map have named.
    public void followAssignedMaster(Master master) throws IOException {
        roleEffects.onMasterAssigned(master);
        follow(master);
    }

    /// Follows a master, whatever this node did before.
    public void follow(Master master) throws IOException {
        if (roleEffects.keepLinkIfSameMaster(master)) {
            return;
        }
        if (isMaster()) {
            stepDown("this node is to follow " + master);
        }
        roleEffects.startFollowing(master);
    }

    /// Called if this node has begun an epoch by itself that the sentinels had given to another node. They can tell
    /// the data of the two apart only by the epoch. With a newer one, they undo this like any manual promotion.
    private void resolveEpochConflict() throws IOException {
        stepDown("another node is the master in epoch " + masterEpoch() + ", too");
        becomeMaster(nextEpoch(), newCoordinatorNameForSelf());
    }

    /// The reason why this node must not follow a master; null if it may.
    @Nullable
    String followRefusalReason(String shardId, long epoch, Master newMaster) {
        if (newMaster.id().equals(identity.nodeId())) {
            return "that is this node";
        }
        if (selfAsMaster.get().hasSameAddress(newMaster)) {
            return "that node no longer exists, and this one has its address; the shard needs another master";
        }
        if (belongsToOtherShard(shardId) && roleEffects.keyCount() > 0) {
            return "this node has data of shard " + identity.shardId();
        }
        if (epoch < identity.promisedEpoch()) {
            return "epoch " + identity.promisedEpoch() + " is promised";
        }
        if (isMaster() && epoch <= masterEpoch()) {
            return "this node is the master in epoch " + masterEpoch();
        }
        return null;
    }

    /// Marks the node as not the master. Called when the node shuts down.
    public void close() {
        masterState.setMaster(false);
    }
}
