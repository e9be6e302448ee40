package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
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
    private static final String HAS_OTHER_DATA = "the new master lacks a write that its replicas may have";

    private final MasterState masterState;
    private final NodeIdentity identity;
    private final Master self;
    private final LocalData data;
    private final ConnectedReplicas replicas;
    private final PsyncReplicas psyncReplicas;
    private final ReplicaWaits waits;
    private final ReplyGates gates;
    private final FailoverPause failoverPause;
    private final MasterLinks links;
    private final ServingChecks checks;
    private final StandaloneRole standalone;
    private final LostWritesCheck lostWrites;
    private final Sessions sessions;
    private final BooleanSupplier isMonitored;

    /// The master that this node followed last, even if an election has ended the link; null if it has been the
    /// master since.
    private @Nullable Master lastMaster;

    private boolean wasLogEdited;

    /// @param self the id and address under which other nodes would follow this node
    /// @param isMonitored whether sentinels have watched this node, even if they do not reach it now
    RoleEffects(
            MasterState masterState,
            NodeIdentity identity,
            Master self,
            LocalData data,
            ConnectedReplicas replicas,
            PsyncReplicas psyncReplicas,
            ReplicaWaits waits,
            ReplyGates gates,
            FailoverPause failoverPause,
            MasterLinks links,
            ServingChecks checks,
            StandaloneRole standalone,
            LostWritesCheck lostWrites,
            Sessions sessions,
            BooleanSupplier isMonitored) {
        this.masterState = masterState;
        this.identity = identity;
        this.self = self;
        this.data = data;
        this.replicas = replicas;
        this.psyncReplicas = psyncReplicas;
        this.waits = waits;
        this.gates = gates;
        this.failoverPause = failoverPause;
        this.links = links;
        this.checks = checks;
        this.standalone = standalone;
        this.lostWrites = lostWrites;
        this.sessions = sessions;
        this.isMonitored = isMonitored;
    }

    /// Notes that the start has found an edited log, whose epochs do not count until it has a new base.
    void noteEditedLog() {
        wasLogEdited = true;
    }

    @Override
    public long keys() {
        return data.keys();
    }

    @Override
    public boolean isFollowing() {
        return links.current() != null;
    }

    @Override
    public boolean isInFullSync() {
        var link = links.current();
        return link != null && link.link() == FeedReceiver.Link.SYNC;
    }

    @Override
    public boolean isCaughtUp() {
        return links.isCaughtUp() && !lostWrites.isStillEmpty() && !data.state().is(ServingState.ENDING);
    }

    @Override
    public void caughtUp(boolean isCaughtUp) {
        links.caughtUp(isCaughtUp);
    }

    @Override
    public void holdCommands() {
        failoverPause.begin();
        if (masterState.isMaster()) { // it steps down next
            disconnectClients();
        }
    }

    @Override
    public void promised() {
        holdCommandsWithoutMaster();
    }

    @Override
    public void awaitWrites() {
        failoverPause.steppedDown();
        data.awaitWrites();
    }

    @Override
    public void masterPeriodEnded(long masterPeriod, String reason) {
        gates.steppedDown(masterPeriod);
        replicas.endAll("the master stepped down: " + reason);
        waits.endAll(CommandException.UNBLOCKED_BY_ROLE_CHANGE);
        data.keyWaits().failAll();
    }

    /// Disconnects the clients of a replica before it serves as the master, so that its new clients stay connected.
    @Override
    public void elected() {
        if (lastMaster != null) {
            disconnectClients();
        }
    }

    @Override
    public void beforeEpoch(long epoch) throws IOException {
        data.recovery().missingWrites().beforeBecomingMaster();
        if (data.recovery().missingWrites().any()) {
            psyncReplicas.end(HAS_OTHER_DATA);
            replicas.endAll(HAS_OTHER_DATA);
        }
        standalone.remember(epoch, null);
    }

    @Override
    public void betweenSnapshots(Runnable change) {
        data.snapshots().exclusively(change::run);
    }

    @Override
    public void epochBegan() {
        replicas.beginEpoch();
        checks.epochBegan();
        boolean isFirstEpoch = data.journal().epochs().starts().size() == 1; // a master's history brings a new base
        if (wasLogEdited && isFirstEpoch && data.recovery().file().isAppendOnly()) {
            data.rewriter().requestNew();
        }
        if (data.recovery().missingWrites().any()) {
            data.recovery().missingWrites().accept(data.journal().end());
            if (data.recovery().file().isAppendOnly()) {
                data.rewriter().requestNew(); // a newer version could apply the write when it loads the present file
            }
        }
    }

    @Override
    public void becameMaster() {
        lastMaster = null;
        data.keyWaits().resumeAll();
        failoverPause.end();
    }

    @Override
    public void stopFollowing() {
        links.stop();
    }

    @Override
    public void masterAssigned(Master target) {
        if (lastMaster == null || !lastMaster.isAt(target)) {
            disconnectClients();
        }
    }

    /// Makes clients ask the sentinels again. Without sentinels, the role was changed by FAILOVER on
    /// another node, which keeps the clients, as in Redis.
    private void disconnectClients() {
        if (!data.state().isClusterEnabled() && isMonitored.getAsBoolean()) {
            sessions.disconnectClients();
        }
    }

    @Override
    public boolean tryKeepLink(Master target) {
        lastMaster = target;
        var link = links.current();
        return link != null && link.suits(target);
    }

    @Override
    public void startFollowing(Master target) throws IOException {
        links.stop();
        standalone.remember(masterState.epoch(), target);
        data.state().restrict(ServingState.REPLICA);
        data.state().master(target.host() + ":" + target.port());
        var opened = links.open(target);
        checks.checkStaleness();
        holdCommandsWithoutMaster();
        opened.start();
    }

    /// Holds commands back while this node does not know which node is the master, and lets them continue when it
    /// does.
    void holdCommandsWithoutMaster() {
        if (masterState.isMaster()) {
            return; // a pause may still be in progress
        }
        boolean isUnknown = data.state().isClusterEnabled()
                ? ShardAssignment.isMasterUnknown(data.state().slots(), identity, self)
                : links.current() == null;
        if (isUnknown) {
            failoverPause.begin();
        } else {
            failoverPause.end();
        }
    }
}
