package io.redpoll.node.replication;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.BLOCKING;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.BackgroundWork;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.GrpcReplica;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.Replica;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Waiting;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// REPLICAOF, ROLE, WAIT and similar commands: the roles of nodes, and waiting until replicas have a write.
public final class ReplicationCommands implements Family {
    private static final Logger LOG = Logger.getLogger(ReplicationCommands.class.getName());
    private static final int PORT_MAX = 65_535;

    private final CurrentRole currentRole;
    private final RoleChanges roleChanges;
    private final Failover masterFailover;
    private final LocalData localDataset;
    private final ConnectedReplicas connectedReplicas;
    private final ReplicaWaits replicaWaits;
    private final WatchingSentinels sentinels;
    private final Consumer<Optional<HostAndPort>> onReplicaOf;

    /// @param onReplicaOf called with the master that REPLICAOF named, so that CONFIG GET and CONFIG REWRITE show
    ///     it
    ReplicationCommands(
            CurrentRole currentRole,
            RoleChanges roleChanges,
            Failover masterFailover,
            LocalData localDataset,
            ConnectedReplicas connectedReplicas,
            ReplicaWaits replicaWaits,
            WatchingSentinels sentinels,
            Consumer<Optional<HostAndPort>> onReplicaOf) {
        this.currentRole = currentRole;
        this.roleChanges = roleChanges;
        this.masterFailover = masterFailover;
        this.localDataset = localDataset;
        this.connectedReplicas = connectedReplicas;
        this.replicaWaits = replicaWaits;
        this.sentinels = sentinels;
        this.onReplicaOf = onReplicaOf;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command replicaof = runs("replicaof host port", ADMIN, NO_ASYNC_LOADING, NOSCRIPT, STALE)
            .does("Makes this node a replica of another, or a master again.")
            .since("5.0.0", "O(1)")
            .by(this::replicaof);

    /// Replies with OK when the node follows the new master, or is the master (NO ONE). The master's data replaces
    /// the data here.
    ///
    /// Redis's sentinels send it in a transaction: then the reply is sent at once, and the client's next command
    /// waits instead.
    void replicaof(Call call) {
        if (localDataset.servingState().isClusterEnabled()) {
            throw CommandException.REPLICAOF_IN_CLUSTER;
        }
        if (masterFailover.state() != Failover.State.NO_FAILOVER && currentRole.masterLink() == null) {
            throw CommandException.error("REPLICAOF not allowed while failing over.");
        }
        if (call.at(1).is("NO") && call.at(2).is("ONE")) {
            beginRoleChange(call.session(), Optional.empty());
            return;
        }
        long port = call.longAt(2);
        if (port < 0 || port > PORT_MAX) {
            throw CommandException.INVALID_MASTER_PORT;
        }
        var host = call.at(1).toString();
        if (!HostAndPort.isValid(host, (int) port)) {
            throw CommandException.error("Invalid master host");
        }
        beginRoleChange(call.session(), Optional.of(new HostAndPort(host, (int) port)));
    }

    final Command slaveof = runs("slaveof host port", ADMIN, NO_ASYNC_LOADING, NOSCRIPT, STALE)
            .does("Makes this node a replica of another, or a master again: the former name of REPLICAOF.")
            .since("1.0.0", "O(1)")
            .by(this::replicaof);

    private void beginRoleChange(Session session, Optional<HostAndPort> master) {
        var backgroundWork = BackgroundWork.chargeHeapOrRefuse(
                master.map(address -> 2L * address.host().length()).orElse(0L));
        boolean isInTransaction = session.isInMulti();
        if (isInTransaction) {
            onReplicaOf.accept(master); // for a CONFIG REWRITE that follows
            session.reply().ok();
        }
        var pendingRoleChanges = PendingChanges.of(session);
        var change = pendingRoleChanges.lastChange.thenApplyAsync(_ -> changeRole(master), Thread::startVirtualThread);
        pendingRoleChanges.lastChange = change;
        pendingRoleChanges.pendingRoleChangeCount++;
        var _ = change.thenAccept(error -> backgroundWork.releaseAndReplyOnClientLoop(session.connection(), () -> {
            if (!isInTransaction) {
                session.replyAndWake(reply -> error.ifPresentOrElse(reply::error, reply::ok));
            } else if (--pendingRoleChanges.pendingRoleChangeCount == 0) {
                session.endWaitAndResume();
            }
        }));
    }

    /// Returns the error for the client, if any.
    private Optional<String> changeRole(Optional<HostAndPort> master) {
        try {
            if (master.isPresent()) {
                roleChanges.replicaOf(master.get().host(), master.get().port());
            } else {
                roleChanges.replicaOfNoOne();
            }
            onReplicaOf.accept(master);
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "The role of this node cannot be changed", e);
            return Optional.of("ERR the role cannot be changed: " + ErrorText.of(e));
        }
    }

    /// A client's wait for its changes of the role. Those of one transaction run in order, and share one wait.
    private static final class PendingChanges implements Waiting {
        CompletableFuture<?> lastChange = CompletableFuture.completedFuture(null);
        int pendingRoleChangeCount;

        static PendingChanges of(Session session) {
            if (session.currentWait() instanceof PendingChanges earlier) {
                return earlier;
            }
            var pendingRoleChanges = new PendingChanges();
            session.beginWait(pendingRoleChanges);
            return pendingRoleChanges;
        }

        @Override
        public void cancel() {}
    }

    final Command failover = runs(
                    "failover [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]", ADMIN, NOSCRIPT, STALE)
            .does("Hands the role of the master over to a replica.")
            .since("6.2.0", "O(1)")
            .by(this::failover);

    /// Replies with OK as soon as writes are paused so that the replica can catch up. INFO shows the further progress.
    void failover(Call call) {
        if (localDataset.servingState().isClusterEnabled()) {
            throw CommandException.error("FAILOVER not allowed in cluster mode.");
        }
        if (call.count() == 2 && call.at(1).is("ABORT")) {
            if (!masterFailover.abort()) {
                throw CommandException.error("No failover in progress.");
            }
            call.reply().ok();
            return;
        }
        var options = parseFailover(call);
        if (!masterFailover.begin(options)) {
            throw failoverInProgressError();
        }
        call.reply().ok();
    }

    private static CommandException failoverInProgressError() {
        return CommandException.error("FAILOVER already in progress.");
    }

    private Failover.FailoverOptions parseFailover(Call call) {
        long timeoutMs = 0;
        boolean isForced = false;
        @Nullable HostAndPort target = null;
        for (int i = 1; i < call.count(); i++) {
            var option = call.at(i);
            if (option.is("TIMEOUT") && i + 1 < call.count() && timeoutMs == 0) {
                timeoutMs = call.longAt(++i);
                if (timeoutMs <= 0) {
                    throw CommandException.error("FAILOVER timeout must be greater than 0");
                }
            } else if (option.is("TO") && i + 2 < call.count() && target == null) {
                target = parseFailoverTarget(call.at(i + 1).toString(), call.longAt(i + 2));
                i += 2;
            } else if (option.is("FORCE") && !isForced) {
                isForced = true;
            } else {
                throw CommandException.SYNTAX;
            }
        }
        if (masterFailover.state() != Failover.State.NO_FAILOVER) {
            throw failoverInProgressError();
        }
        if (!currentRole.isMaster()) {
            throw CommandException.error("FAILOVER is not valid when server is a replica.");
        }
        if (!sentinels.isEmpty()) {
            throw CommandException.error("sentinels watch this node: use SENTINEL FAILOVER there");
        }
        var replicas = connectedReplicas.grpcReplicas();
        if (replicas.isEmpty()) {
            throw CommandException.error("FAILOVER requires connected replicas.");
        }
        if (isForced && (timeoutMs == 0 || target == null)) {
            throw CommandException.error("FAILOVER with force option requires both a timeout and target HOST and IP.");
        }
        return new Failover.FailoverOptions(
                target == null ? null : requireOnlineReplicaAt(target, replicas), isForced, timeoutMs);
    }

    private static GrpcReplica requireOnlineReplicaAt(HostAndPort address, List<GrpcReplica> replicas) {
        for (var replica : replicas) {
            if (replica.host().equals(address.host()) && replica.port() == address.port()) {
                if (!replica.isOnline()) {
                    throw CommandException.error("FAILOVER target replica is not online.");
                }
                return replica;
            }
        }
        throw notAReplicaError();
    }

    private static HostAndPort parseFailoverTarget(String host, long port) {
        if (port != (int) port || !HostAndPort.isValid(host, (int) port)) {
            throw notAReplicaError();
        }
        return new HostAndPort(host, (int) port);
    }

    private static CommandException notAReplicaError() {
        return CommandException.error("FAILOVER target HOST and PORT is not a replica.");
    }

    final Command role = runs("role", NOSCRIPT, LOADING, STALE, FAST)
            .does("Returns the role of this node, with its replicas or its master.")
            .since("2.8.12", "O(N) where N is the number of replicas")
            .extraCategories(Category.ADMIN, Category.DANGEROUS)
            .by(this::role);

    /// Replies with `master`, the position, and host, port and position of each replica; or `slave`, host and port of
    /// the master, the state of the link, and the position.
    void role(Call call) {
        var reply = call.reply();
        long offset = localDataset.journal().end();
        if (currentRole.isReportedAsMaster()) {
            var onlineReplicas =
                    connectedReplicas.all().stream().filter(Replica::isOnline).toList();
            reply.array(3);
            reply.bulk("master");
            reply.integer(offset);
            reply.array(onlineReplicas.size());
            for (var replica : onlineReplicas) {
                reply.array(3);
                reply.bulk(replica.host());
                reply.bulk(Integer.toString(replica.port()));
                reply.bulk(Long.toString(replica.receivedPosition()));
            }
            return;
        }
        var link = currentRole.masterLink();
        offset = link == null ? offset : link.replicationOffset(localDataset.journal());
        var master = currentRole.masterReportedToClients();
        reply.array(5);
        reply.bulk("slave");
        reply.bulk(master.host());
        reply.integer(master.port());
        reply.bulk(link == null ? "connect" : link.linkState().roleReplyName());
        reply.integer(offset);
    }

    final Command wait = runs("wait numreplicas:integer timeout:integer", BLOCKING)
            .does("Waits until a number of replicas have the writes of this client.")
            .since("3.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:agg_min")
            .extraCategories(Category.CONNECTION)
            .documentedIn(Group.GENERIC)
            .by(this::waitReplicas);

    /// Replies with the number of replicas that have the client's last write, after `timeout` milliseconds at the
    /// latest; 0 for no timeout. In a transaction or a script it does not wait.
    void waitReplicas(Call call) {
        long requiredReplicas = call.longAt(1);
        long timeoutMs = call.timeoutMsAt(2);
        if (!currentRole.isMaster()) {
            throw CommandException.WAIT_ON_REPLICA;
        }
        int acknowledgedCount = connectedReplicas.received(lastWritePosition(call));
        if (acknowledgedCount >= requiredReplicas || !call.mayBlockSession()) {
            call.reply().integer(acknowledgedCount);
        } else {
            replicaWaits.blockUntilReplicated(
                    call.session(), (int) Math.min(Integer.MAX_VALUE, requiredReplicas), timeoutMs);
        }
    }

    final Command waitaof = runs("waitaof numlocal:integer numreplicas:integer timeout:integer", BLOCKING)
            .does("Waits until the writes of this client are on disk, here and on a number of replicas.")
            .since("7.2.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:agg_min")
            .extraCategories(Category.CONNECTION)
            .documentedIn(Group.GENERIC)
            .by(this::waitaof);

    /// Replies with two numbers: 1 if this node has the client's last write on disk, otherwise 0; and the number of
    /// replicas that have it on disk.
    void waitaof(Call call) {
        long requiredLocalSyncs = call.longAt(1);
        if (requiredLocalSyncs < 0 || requiredLocalSyncs > 1) {
            throw CommandException.NOT_ZERO_OR_ONE;
        }
        long requiredReplicas = call.at(2).isLong() ? call.longAt(2) : -1;
        if (requiredReplicas < 0) {
            throw CommandException.NOT_POSITIVE;
        }
        long timeoutMs = call.timeoutMsAt(3);
        if (!currentRole.isMaster()) {
            throw CommandException.WAITAOF_ON_REPLICA;
        }
        if (requiredLocalSyncs > 0 && !localDataset.recovery().appendOnlyFile().isEnabled()) {
            throw CommandException.WAITAOF_WITHOUT_APPENDONLY;
        }
        long position = lastWritePosition(call);
        int localSyncCount = replicaWaits.local(position);
        int replicaCount = connectedReplicas.durable(position);
        if ((localSyncCount >= requiredLocalSyncs && replicaCount >= requiredReplicas) || !call.mayBlockSession()) {
            call.reply().array(2);
            call.reply().integer(localSyncCount);
            call.reply().integer(replicaCount);
        } else {
            replicaWaits.blockUntilDurable(
                    call.session(),
                    (int) requiredLocalSyncs,
                    (int) Math.min(Integer.MAX_VALUE, requiredReplicas),
                    timeoutMs);
        }
    }

    /// The position in the journal after the client's last write. The writes of a running script are not included.
    private static long lastWritePosition(Call call) {
        return call.session().delegation().originSession().replyDependencies().lastWritePosition();
    }
}
