package io.redpoll.node.server;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_AUTH;
import static io.redpoll.node.command.Flag.NO_MULTI;
import static io.redpoll.node.command.Flag.STALE;

import io.netty.channel.Channel;
import io.netty.util.concurrent.MultithreadEventExecutorGroup;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.security.AclUser;
import io.redpoll.node.security.PeerRights;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.peer.Right;

/// UPGRADE, with which nodes, sentinels and tools switch a connection from RESP to gRPC.
public final class UpgradeCommands implements Family {
    private final PeerServer peerServer;
    private final PeerRights peerRights;

    public UpgradeCommands(PeerServer peerServer, PeerRights peerRights) {
        this.peerServer = peerServer;
        this.peerRights = peerRights;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command upgrade = runs("upgrade [REPLICATION]", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, NO_MULTI, ALLOW_BUSY)
            .does("Switches the connection to gRPC. Used by nodes, sentinels and cluster-cli.")
            .since("7.2.0", "O(1)")
            .by(this::upgrade);

    /// Replies with OK, which is the last RESP on the connection. Like HELLO, it needs a login but no permission,
    /// because existing ACL files cannot name it.
    void upgrade(Call call) {
        var session = call.session();
        if (!session.isAuthenticated()) {
            throw CommandException.NO_AUTH;
        }
        if (!(session.connection() instanceof ClientConnection connection)
                || connection.isUnixSocket()
                || !(session.user() instanceof AclUser user)) {
            throw CommandException.error("UPGRADE needs a TCP connection");
        }
        if (session.subscriptions().isSubscriber() || session.subscriptions().isMonitor() || session.isReplica()) {
            throw CommandException.error("UPGRADE is not allowed after SUBSCRIBE, MONITOR or PSYNC");
        }
        var peerUser = peerRights.toPeerUser(user);
        if (!peerServer.isBelowConnectionLimitFor(peerUser)) {
            throw CommandException.error("max number of peers reached");
        }
        boolean isReplicationStream = call.count() > 1;
        if (call.count() > 2 || (isReplicationStream && !call.at(1).is("REPLICATION"))) {
            throw CommandException.SYNTAX;
        }
        boolean mayStayOnClientLoop = isReplicationStream && peerUser.hasRight(Right.REPLICATION);
        connection.handOverChannel(channel -> peerServer.acceptUpgradedConnection(
                channel, peerUser, mayStayOnClientLoop && hasSingleEventLoop(channel)));
    }

    /// If one event loop runs all writes, it also sends them to the replicas. If there are several, none of them may
    /// depend on another, which could be busy with a slow command.
    private static boolean hasSingleEventLoop(Channel channel) {
        return channel.eventLoop().parent() instanceof MultithreadEventExecutorGroup loops
                && loops.executorCount() == 1;
    }
}
