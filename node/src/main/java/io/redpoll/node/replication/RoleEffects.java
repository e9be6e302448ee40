package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.WriteBarrier;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.replication.psync.PsyncReplicas;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardAssignment;
import io.redpoll.node.shard.ShardRole;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries out the effects of a change of this node's role on clients, on its replicas, and on the link to its
/// master. [ShardRole] calls it, under its monitor.
///
/// Outside a cluster, clients are disconnected when the sentinels make this node step down, promote it, or give it
/// another master, because many clients ask the sentinels for the master only when they connect. Redis Sentinel sends
/// CLIENT KILL for the same reason.
final class RoleEffects implements ShardRole.Effects {
    private static final String MISSING_WRITE_REASON = "the new master lacks a write that its replicas may have";
    private static final String LOCAL_WRITES_REASON = "the new master has local writes that its replicas lack";

    private final MasterState masterState;
    private final NodeIdentity identity;
    private final Supplier<Master> ownAddress;
    private final LocalData localDataset;
    private final EpochPersistence epochPersistence;
    private final WriteBarrier writeBarrier;
    private final KeyWaits blockedClientWaits;
    private final ConnectedReplicas replicas;
    private final PsyncReplicas psyncReplicas;
    private final ReplicaWaits replicaWaits;
    private final ReplyGates replyGates;
    private final FailoverPause failoverPause;
    private final MasterLinks masterLinks;
    private final ServingChecks servingChecks;
    private final StandaloneRole standaloneRole;
    private final LostWritesCheck lostWritesCheck;
    private final Sessions sessions;
    private final BooleanSupplier isMonitoredBySentinels;

    /// The master that this node followed last, even if an election has ended the link; null if it has been the
    /// master since.
    private @Nullable Master lastFollowedMaster;

    /// @param ownAddress the id and address under which other nodes would follow this node
    /// @param isMonitoredBySentinels whether sentinels have watched this node, even if they do not reach it now
    RoleEffects(
            MasterState masterState,
            NodeIdentity identity,
            Supplier<Master> ownAddress,
            LocalData localDataset,
            EpochPersistence epochPersistence,
            WriteBarrier writeBarrier,
            KeyWaits blockedClientWaits,
            ConnectedReplicas replicas,
            PsyncReplicas psyncReplicas,
            ReplicaWaits replicaWaits,
            ReplyGates replyGates,
            FailoverPause failoverPause,
            MasterLinks masterLinks,
            ServingChecks servingChecks,
            StandaloneRole standaloneRole,
            LostWritesCheck lostWritesCheck,
            Sessions sessions,
            BooleanSupplier isMonitoredBySentinels) {
        this.masterState = masterState;
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.localDataset = localDataset;
        this.epochPersistence = epochPersistence;
        this.writeBarrier = writeBarrier;
        this.blockedClientWaits = blockedClientWaits;
        this.replicas = replicas;
        this.psyncReplicas = psyncReplicas;
        this.replicaWaits = replicaWaits;
        this.replyGates = replyGates;
        this.failoverPause = failoverPause;
        this.masterLinks = masterLinks;
        this.servingChecks = servingChecks;
        this.standaloneRole = standaloneRole;
        this.lostWritesCheck = lostWritesCheck;
        this.sessions = sessions;
        this.isMonitoredBySentinels = isMonitoredBySentinels;
    }

    @Override
    public long keyCount() {
        return localDataset.keyCount();
    }

    @Override
    public boolean isFollowing() {
        return masterLinks.currentLink() != null;
    }

    @Override
    public boolean isInFullSync() {
        var link = masterLinks.currentLink();
        return link != null && link.linkState() == FeedReceiver.Link.SYNC;
    }

    @Override
    public boolean hasCompleteCopy() {
        return masterLinks.hasCompleteCopy()
                && !lostWritesCheck.isStillEmpty()
                && !(replyGates.strictConfig().isStrict()
                        && localDataset.servingState().localWrites().hasAny())
                && !localDataset.servingState().hasRestriction(ServingState.SHUTTING_DOWN);
    }

    @Override
    public void setHasCompleteCopy(boolean hasCompleteCopy) {
        masterLinks.setHasCompleteCopy(hasCompleteCopy);
    }

    @Override
    public void pauseCommandsForRoleChange() {
        failoverPause.onMasterUnknown();
        if (masterState.isMaster()) { // it steps down next
            disconnectClientsIfMonitored();
        }
    }

    @Override
    public void onEpochPromised() {
        pauseWhileMasterUnknown();
    }

    @Override
    public void awaitWritesInProgress() {
        failoverPause.onSteppedDown();
        writeBarrier.awaitRunningWrites();
    }

    @Override
    public void onMasterPeriodEnded(long masterGeneration, String reason) {
        replyGates.onSteppedDown(masterGeneration);
        replicas.disconnectAll("the master stepped down: " + reason);
        replicaWaits.failAllWaits(CommandException.UNBLOCKED_BY_ROLE_CHANGE);
        blockedClientWaits.failAllAfterRoleChange();
    }

    /// Disconnects the clients of a replica before it serves as the master, so that its new clients stay connected.
    @Override
    public void onElected() {
        if (lastFollowedMaster != null) {
            disconnectClientsIfMonitored();
        }
    }

    @Override
    public void beforeEpochBegins(long epoch) throws IOException {
        localDataset.recovery().missingWrites().requireFitToBecomeMaster();
        var localWrites = localDataset.servingState().localWrites();
        if (localWrites.wasEverAllowed()) {
            writeBarrier.awaitRunningWrites();
        }
        if (localWrites.hasAny()) {
            localDataset.recovery().markAofIfDataHasLocalWrites();
            disconnectAllReplicas(LOCAL_WRITES_REASON);
        } else if (localDataset.recovery().missingWrites().areWritesMissing()) {
            disconnectAllReplicas(MISSING_WRITE_REASON);
        }
        standaloneRole.saveRole(epoch, null);
    }

    private void disconnectAllReplicas(String reason) {
        psyncReplicas.endStream(reason);
        replicas.disconnectAll(reason);
    }

    @Override
    public void runBetweenSnapshots(Runnable change) {
        epochPersistence.runBetweenSnapshots(change);
    }

    @Override
    public void onEpochBegun() {
        replicas.forgetAcksOfRemovedReplicas();
        servingChecks.restartGracePeriod();
        epochPersistence.onEpochBegun();
    }

    @Override
    public void onBecameMaster() {
        lastFollowedMaster = null;
        blockedClientWaits.redirectOrRetryAll();
        failoverPause.onMasterKnown();
    }

    @Override
    public void stopFollowing() {
        masterLinks.stopCurrentLink();
    }

    @Override
    public void onMasterAssigned(Master newMaster) {
        if (lastFollowedMaster == null || !lastFollowedMaster.hasSameAddress(newMaster)) {
            disconnectClientsIfMonitored();
        }
    }

    /// Makes clients ask the sentinels again. Without sentinels, the role was changed by FAILOVER on
    /// another node, which keeps the clients, as in Redis.
    private void disconnectClientsIfMonitored() {
        if (!localDataset.servingState().isClusterEnabled() && isMonitoredBySentinels.getAsBoolean()) {
            sessions.disconnectAllButReplicas();
        }
    }

    @Override
    public boolean keepLinkIfSameMaster(Master newMaster) {
        lastFollowedMaster = newMaster;
        var link = masterLinks.currentLink();
        return link != null && link.isReusableFor(newMaster);
    }

    @Override
    public void startFollowing(Master newMaster) throws IOException {
        masterLinks.stopCurrentLink();
        standaloneRole.saveRole(masterState.epoch(), newMaster);
        localDataset.servingState().addRestrictions(ServingState.REPLICA);
        servingChecks.updateLocalWritesPermission();
        localDataset.servingState().setMasterAddress(newMaster.host() + ":" + newMaster.port());
        var newLink = masterLinks.createAndSetCurrentLink(newMaster);
        servingChecks.updateStaleReplicaRestriction();
        pauseWhileMasterUnknown();
        newLink.start();
    }

    /// Holds commands back while this node does not know which node is the master, and lets them continue when it
    /// does.
    void pauseWhileMasterUnknown() {
        if (masterState.isMaster()) {
            return; // a pause may still be in progress
        }
        boolean isMasterUnknown = localDataset.servingState().isClusterEnabled()
                ? ShardAssignment.isMasterUnknown(localDataset.servingState().slotMap(), identity, ownAddress.get())
                : masterLinks.currentLink() == null;
        if (isMasterUnknown) {
            failoverPause.onMasterUnknown();
        } else {
            failoverPause.onMasterKnown();
        }
    }
}
