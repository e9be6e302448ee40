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
import org.jspecify.annotations.Nullable;

/// Carries out the effects of a change of this node's role on clients, on its replicas, and on the link to its
/// master. [ShardRole] calls it, under its monitor.
///
/// Outside a cluster, clients are disconnected when the sentinels make this node step down, promote it, or give it
/// another master, because many clients ask the sentinels for the master only when they connect. Redis Sentinel sends
/// CLIENT KILL for the same reason.
final class RoleEffects implements ShardRole.Effects {
    private static final String MISSING_WRITE_REASON = "the new master lacks a write that its replicas may have";

    private final MasterState masterState;
    private final NodeIdentity identity;
    private final Master ownAddress;
    private final LocalData data;
    private final EpochPersistence epochPersistence;
    private final WriteBarrier writeBarrier;
    private final KeyWaits keyWaits;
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
    private @Nullable Master lastMaster;

    /// @param ownAddress the id and address under which other nodes would follow this node
    /// @param isMonitoredBySentinels whether sentinels have watched this node, even if they do not reach it now
    RoleEffects(
            MasterState masterState,
            NodeIdentity identity,
            Master ownAddress,
            LocalData data,
            EpochPersistence epochPersistence,
            WriteBarrier writeBarrier,
            KeyWaits keyWaits,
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
        this.data = data;
        this.epochPersistence = epochPersistence;
        this.writeBarrier = writeBarrier;
        this.keyWaits = keyWaits;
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
        return data.keyCount();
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
                && !data.servingState().hasRestriction(ServingState.SHUTTING_DOWN);
    }

    @Override
    public void setHasCompleteCopy(boolean isCaughtUp) {
        masterLinks.setHasCompleteCopy(isCaughtUp);
    }

    @Override
    public void holdCommands() {
        failoverPause.onMasterUnknown();
        if (masterState.isMaster()) { // it steps down next
            disconnectClients();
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
    public void onMasterPeriodEnded(long masterPeriod, String reason) {
        replyGates.onSteppedDown(masterPeriod);
        replicas.disconnectAll("the master stepped down: " + reason);
        replicaWaits.endAll(CommandException.UNBLOCKED_BY_ROLE_CHANGE);
        keyWaits.failAllAfterRoleChange();
    }

    /// Disconnects the clients of a replica before it serves as the master, so that its new clients stay connected.
    @Override
    public void onElected() {
        if (lastMaster != null) {
            disconnectClients();
        }
    }

    @Override
    public void beforeEpochBegins(long epoch) throws IOException {
        data.recovery().missingWrites().beforeBecomingMaster();
        if (data.recovery().missingWrites().hasAny()) {
            psyncReplicas.endStream(MISSING_WRITE_REASON);
            replicas.disconnectAll(MISSING_WRITE_REASON);
        }
        standaloneRole.saveRole(epoch, null);
    }

    @Override
    public void runBetweenSnapshots(Runnable change) {
        epochPersistence.runBetweenSnapshots(change);
    }

    @Override
    public void onEpochBegun() {
        replicas.beginEpoch();
        servingChecks.restartGracePeriod();
        epochPersistence.onEpochBegun();
    }

    @Override
    public void onBecameMaster() {
        lastMaster = null;
        keyWaits.redirectOrRetryAll();
        failoverPause.onMasterKnown();
    }

    @Override
    public void stopFollowing() {
        masterLinks.stop();
    }

    @Override
    public void onMasterAssigned(Master target) {
        if (lastMaster == null || !lastMaster.hasSameAddress(target)) {
            disconnectClients();
        }
    }

    /// Makes clients ask the sentinels again. Without sentinels, the role was changed by FAILOVER on
    /// another node, which keeps the clients, as in Redis.
    private void disconnectClients() {
        if (!data.servingState().isClusterEnabled() && isMonitoredBySentinels.getAsBoolean()) {
            sessions.disconnectAllButReplicas();
        }
    }

    @Override
    public boolean tryKeepLink(Master target) {
        lastMaster = target;
        var link = masterLinks.currentLink();
        return link != null && link.isReusableFor(target);
    }

    @Override
    public void startFollowing(Master target) throws IOException {
        masterLinks.stop();
        standaloneRole.saveRole(masterState.epoch(), target);
        data.servingState().addRestrictions(ServingState.REPLICA);
        data.servingState().setMasterAddress(target.host() + ":" + target.port());
        var opened = masterLinks.createLink(target);
        servingChecks.checkStaleness();
        pauseWhileMasterUnknown();
        opened.start();
    }

    /// Holds commands back while this node does not know which node is the master, and lets them continue when it
    /// does.
    void pauseWhileMasterUnknown() {
        if (masterState.isMaster()) {
            return; // a pause may still be in progress
        }
        boolean isUnknown = data.servingState().isClusterEnabled()
                ? ShardAssignment.isMasterUnknown(data.servingState().slotMap(), identity, ownAddress)
                : masterLinks.currentLink() == null;
        if (isUnknown) {
            failoverPause.onMasterUnknown();
        } else {
            failoverPause.onMasterKnown();
        }
    }
}
