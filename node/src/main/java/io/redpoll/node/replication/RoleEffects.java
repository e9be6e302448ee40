package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandException;
import io.redpoll.node.consensus.Follower;
import io.redpoll.node.consensus.Leader;
import io.redpoll.node.consensus.ShardAssignment;
import io.redpoll.node.consensus.ShardRole;
import io.redpoll.node.consensus.StrictGate;
import io.redpoll.node.consensus.WriteLease;
import java.io.IOException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Carries out the effects of a change of this node's role on clients, on its followers, and on the link to its master.
/// Used under the lock of [ShardMember].
///
/// Outside a cluster, clients are disconnected when the sentinels make this node step down, promote it, or give it
/// another master, because many clients ask the sentinels for the master only when they connect. Redis Sentinel sends
/// CLIENT KILL for the same reason.
final class RoleEffects implements ShardRole.Node {
    private static final String HAS_OTHER_DATA = "the new master lacks a write that its replicas may have";

    private final LocalData data;
    private final Feeds feeds;
    private final RespReplicas respReplicas;
    private final ReplicaWaits waits;
    private final StrictGate gate;
    private final WriteLease writeLease;
    private final LeaderlessPause leaderlessPause;
    private final MasterLinks master;
    private final ServingChecks checks;
    private final Runnable disconnectClients;
    private final ShardRole role;
    private final ShardAssignment assignment;
    private final StandaloneRole standalone;
    private final LostWritesCheck lostWrites;

    /// The master that this node followed last, even if an election has ended the link; null if it has led since.
    private @Nullable Leader lastMaster;

    private boolean wasLogEdited;

    /// @param disconnectClients does nothing in a cluster, or if no sentinels watch this node
    /// @param newRole creates the role whose changes this object carries out
    RoleEffects(
            LocalData data,
            Feeds feeds,
            RespReplicas respReplicas,
            ReplicaWaits waits,
            StrictGate gate,
            WriteLease writeLease,
            LeaderlessPause leaderlessPause,
            MasterLinks master,
            ServingChecks checks,
            StandaloneRole standalone,
            LostWritesCheck lostWrites,
            Runnable disconnectClients,
            Function<ShardRole.Node, ShardRole> newRole) {
        this.data = data;
        this.feeds = feeds;
        this.respReplicas = respReplicas;
        this.waits = waits;
        this.gate = gate;
        this.writeLease = writeLease;
        this.leaderlessPause = leaderlessPause;
        this.master = master;
        this.checks = checks;
        this.standalone = standalone;
        this.lostWrites = lostWrites;
        this.disconnectClients = disconnectClients;
        this.role = newRole.apply(this);
        this.assignment = new ShardAssignment(role, this);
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
        return master.current() != null;
    }

    @Override
    public boolean isInFullSync() {
        var following = master.current();
        return following != null && following.link() == Follower.Link.SYNC;
    }

    @Override
    public boolean isCaughtUp() {
        return master.isCaughtUp()
                && !lostWrites.isStillEmpty()
                && !data.state().is(ServingState.ENDING);
    }

    @Override
    public void caughtUp(boolean is) {
        master.caughtUp(is);
    }

    @Override
    public void holdCommands() {
        leaderlessPause.begin();
        if (role.isLeading()) { // it steps down next
            disconnectClients.run();
        }
    }

    @Override
    public void promised() {
        holdCommandsWithoutLeader();
    }

    @Override
    public void awaitWrites() {
        leaderlessPause.steppedDown();
        data.awaitWrites();
    }

    @Override
    public void leadershipEnded(long leadership, String reason) {
        boolean isReplicated = feeds.wasReceived(data.journal().end());
        gate.steppedDown(leadership, isReplicated);
        if (!isReplicated) {
            writeLease.giveUp();
        }
        feeds.endAll("the leader stepped down: " + reason);
        waits.endAll(CommandException.UNBLOCKED);
        data.dispatch().endWaiting();
    }

    /// Disconnects the clients of a replica before it serves as the master, so that its new clients stay connected.
    @Override
    public void elected() {
        if (lastMaster != null) {
            disconnectClients.run();
        }
    }

    @Override
    public void beforeEpoch(long epoch) throws IOException {
        data.recovery().missingWrites().beforeLeading();
        if (data.recovery().missingWrites().any()) {
            respReplicas.end(HAS_OTHER_DATA);
            feeds.endAll(HAS_OTHER_DATA);
        }
        standalone.remember(epoch, null);
    }

    @Override
    public void betweenSnapshots(Runnable change) {
        data.cuts().exclusively(change::run);
    }

    @Override
    public void epochBegan() {
        feeds.beginEpoch();
        checks.epochBegan();
        boolean isFirstEpoch = data.journal().epochs().starts().size() == 1; // a master's history brings a new base
        if (wasLogEdited && isFirstEpoch && data.recovery().isAppendOnly()) {
            data.rewriter().requestNew();
        }
        if (data.recovery().missingWrites().any()) {
            data.recovery().missingWrites().accept(data.journal().end());
            if (data.recovery().isAppendOnly()) {
                data.rewriter().requestNew(); // a newer version could apply the write when it loads the present file
            }
        }
    }

    @Override
    public void leads() {
        lastMaster = null;
        data.dispatch().lookAgain();
        leaderlessPause.end();
    }

    @Override
    public void stopFollowing() {
        master.stop();
    }

    @Override
    public void follow(Leader target) throws IOException {
        if (lastMaster == null || !lastMaster.isAt(target)) {
            disconnectClients.run();
        }
        followAndKeepClients(target);
    }

    /// Follows a master that no sentinel has chosen, as for REPLICAOF.
    void followAndKeepClients(Leader target) throws IOException {
        lastMaster = target;
        var following = master.current();
        if (following != null && following.suits(target)) {
            return;
        }
        if (role.isLeading()) {
            role.stepDown("this node is to follow " + target);
        }
        master.stop();
        standalone.remember(role.ledEpoch(), target);
        data.state().restrict(ServingState.FOLLOWER);
        data.state().master(target.host() + ":" + target.port());
        var opened = master.open(target);
        checks.checkStaleness();
        holdCommandsWithoutLeader();
        opened.start();
    }

    /// Holds commands back while this node does not know who leads, and lets them continue when it does.
    void holdCommandsWithoutLeader() {
        if (role.isLeading()) {
            return; // a pause may still be in progress
        }
        boolean isUnknown = data.state().isClusterEnabled()
                ? assignment.isLeaderUnknown(data.state().slots())
                : master.current() == null;
        if (isUnknown) {
            leaderlessPause.begin();
        } else {
            leaderlessPause.end();
        }
    }

    ShardRole role() {
        return role;
    }

    ShardAssignment assignment() {
        return assignment;
    }
}
