package io.redpoll.sentinel.resp;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;

import io.grpc.Deadline;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Unlearn;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.config.LocalSettings;
import io.redpoll.sentinel.config.MasterDirectives;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The SENTINEL commands: show masters, replicas and sentinels, and change how masters are monitored. Each shard of
/// the cluster is a master, too.
///
/// Replies come from this sentinel's copy of the state. Changes go through the group, and the reply is sent when they
/// are committed. So a change applies to every sentinel, unlike in Redis.
public final class SentinelCommands implements Family {
    /// The limit for backtracking in one name, because a pattern is compared with all names on the event loop.
    private static final int GLOB_BACKTRACK_BYTES_MAX = 1 << 16;

    /// A reset takes one entry for each master, so that many resets at once could keep the group busy for an hour.
    private static final int RESET_TIMEOUT_SECONDS = 30;

    private static final Consumer<RespWriter> OK_REPLY = RespWriter::ok;

    private final ControlPlane controlPlane;
    private final InstanceDescriptions instanceDescriptions;
    private final LocalSettings localSettings;
    private final AnnouncedHosts announcedHosts;
    private final MonitoredNames monitoredMasterNames;
    private final ReportedRoles reportedRoles;

    SentinelCommands(ControlPlane controlPlane, SentinelConfig config, AnnouncedHosts announcedHosts) {
        this.localSettings = config.localSettings();
        this.monitoredMasterNames = new MonitoredNames(
                controlPlane.controlGroup(),
                config.masters().stream()
                        .filter(master -> master.address() != null)
                        .map(MasterDirectives::name)
                        .toList());
        this.announcedHosts = announcedHosts;
        this.controlPlane = controlPlane;
        this.instanceDescriptions = new InstanceDescriptions(controlPlane);
        this.reportedRoles = new ReportedRoles(controlPlane);
    }

    @Override
    public Group group() {
        return Group.SENTINEL;
    }

    final Command sentinel = declareContainer("sentinel")
            .does("Commands for monitored masters and their sentinels.")
            .since("2.8.4", "Depends on the subcommand")
            .asContainer();

    final Command masters = runs("sentinel|masters", ADMIN)
            .does("Describes every monitored master.")
            .since("2.8.4", "O(N) where N is the number of masters")
            .by(this::masters);

    /// Replies with an array of maps.
    void masters(Call call) {
        var shards = controlState().shards();
        call.reply().array(shards.size());
        shards.forEach(shard -> instanceDescriptions
                .describeMaster(reportedRoles.withActualMaster(shard))
                .withClientFacingHosts(announcedHosts)
                .writeTo(call.reply()));
    }

    final Command primaries = runs("sentinel|primaries", ADMIN)
            .does("Describes every monitored master.")
            .since("8.0.0", "O(N) where N is the number of masters")
            .by(this::masters);

    final Command master = runs("sentinel|master master-name", ADMIN)
            .does("Describes a master.")
            .since("2.8.4", "O(1)")
            .by(this::master);

    /// Replies with a map.
    void master(Call call) {
        instanceDescriptions
                .describeMaster(reportedRoles.withActualMaster(requireShard(call)))
                .withClientFacingHosts(announcedHosts)
                .writeTo(call.reply());
    }

    final Command primary = runs("sentinel|primary primary-name", ADMIN)
            .does("Describes a master.")
            .since("8.0.0", "O(1)")
            .by(this::master);

    final Command replicas = runs("sentinel|replicas master-name", ADMIN)
            .does("Describes the replicas of a master.")
            .since("5.0.0", "O(N) where N is the number of replicas")
            .by(this::replicas);

    /// Replies with an array of maps.
    void replicas(Call call) {
        var replicas = instanceDescriptions.describeReplicas(reportedRoles.withActualMaster(requireShard(call)));
        call.reply().array(replicas.size());
        replicas.forEach(fields -> fields.withClientFacingHosts(announcedHosts).writeTo(call.reply()));
    }

    final Command slaves = runs("sentinel|slaves master-name", ADMIN)
            .does("Describes the replicas of a master.")
            .since("2.8.0", "O(N) where N is the number of replicas")
            .by(this::replicas);

    final Command sentinels = runs("sentinel|sentinels master-name", ADMIN)
            .does("Describes the other sentinels.")
            .since("2.8.4", "O(N) where N is the number of sentinels")
            .by(this::sentinels);

    /// Replies with an array of maps. All sentinels of a group monitor all masters.
    void sentinels(Call call) {
        var shard = requireShard(call);
        var otherSentinels = controlState().sentinels().stream()
                .filter(other -> !other.getId().equals(controlPlane.sentinelId()))
                .toList();
        call.reply().array(otherSentinels.size());
        otherSentinels.forEach(other -> instanceDescriptions
                .describeSentinel(shard, other)
                .withClientFacingHosts(announcedHosts)
                .writeTo(call.reply()));
    }

    final Command getMasterAddrByName = runs("sentinel|get-master-addr-by-name master-name", ADMIN)
            .does("Returns the address of a master.")
            .since("2.8.4", "O(1)")
            .by(this::getMasterAddrByName);

    /// Replies with host and port, or a nil array if no master has that name.
    void getMasterAddrByName(Call call) {
        var shard = controlState().shard(call.at(2).toString());
        if (shard.isEmpty()) {
            call.reply().nilArray();
            return;
        }
        var node = reportedRoles.withActualMaster(shard.get()).master();
        call.reply().array(2);
        call.reply().bulk(announcedHosts.hostForClients(node.getHost()));
        call.reply().bulk(Integer.toString(node.getPort()));
    }

    final Command getPrimaryAddrByName = runs("sentinel|get-primary-addr-by-name primary-name", ADMIN)
            .does("Returns the address of a master.")
            .since("8.0.0", "O(1)")
            .by(this::getMasterAddrByName);

    final Command isMasterDownByAddr = runs(
                    "sentinel|is-master-down-by-addr ip port:integer current-epoch:integer runid", ADMIN)
            .does("Returns whether this sentinel considers a master down.")
            .since("2.8.4", "O(1)")
            .by(this::isMasterDownByAddr);

    /// Replies with 1 or 0, then `*` and 0 instead of a vote, because the group elects its leader in another way.
    void isMasterDownByAddr(Call call) {
        var host = call.at(2).toString();
        long port = call.longAt(3);
        call.longAt(4);
        boolean isDown = controlState().shards().stream()
                .filter(shard ->
                        shard.master().getHost().equals(host) && shard.master().getPort() == port)
                .anyMatch(shard -> controlPlane
                        .healthMonitor()
                        .verdictFor(shard.master(), shard)
                        .isSubjectivelyDown());
        call.reply().array(3);
        call.reply().integer(isDown ? 1 : 0);
        call.reply().bulk("*");
        call.reply().integer(0);
    }

    final Command isPrimaryDownByAddr = runs(
                    "sentinel|is-primary-down-by-addr ip port:integer current-epoch:integer runid", ADMIN)
            .does("Returns whether this sentinel considers a master down.")
            .since("8.0.0", "O(1)")
            .by(this::isMasterDownByAddr);

    final Command infoCache = runs("sentinel|info-cache master-name [master-name ...]", ADMIN)
            .does("Returns what this sentinel last heard from masters and their replicas.")
            .since("3.2.0", "O(N) where N is the number of nodes")
            .by(this::infoCache);

    /// Replies with the name of each monitored master and an array of its nodes, the master first. Each node is a pair:
    /// the age of the information in milliseconds, and lines in the format of INFO.
    void infoCache(Call call) {
        var shards = new LinkedHashSet<Shard>();
        for (int i = 2; i < call.count(); i++) {
            controlState().shard(call.at(i).toString()).ifPresent(shards::add);
        }
        var reply = call.reply();
        reply.array(shards.size() * 2);
        for (var shard : shards) {
            reply.bulk(shard.name());
            reply.array(1 + shard.replicas().size());
            instanceDescriptions.writeCachedInfo(shard, shard.master(), reply);
            shard.replicas().forEach(replica -> instanceDescriptions.writeCachedInfo(shard, replica, reply));
        }
    }

    final Command ckquorum = runs("sentinel|ckquorum master-name", ADMIN)
            .does("Checks whether the sentinels could fail over a master.")
            .since("2.8.4", "O(N) where N is the number of sentinels")
            .by(this::ckquorum);

    /// Replies with the number of usable sentinels, or with an error that says why a failover would not work.
    void ckquorum(Call call) {
        var shard = requireShard(call);
        DeferredWork.runInBackgroundAndReply(call, () -> {
            var quorum = instanceDescriptions.checkQuorum(
                    shard, controlPlane.shardSupervisors().failoverRefusal(shard));
            if (!quorum.isReached()) {
                throw new CommandException(quorum.description());
            }
            return reply -> reply.simple(quorum.description());
        });
    }

    final Command failover = runs("sentinel|failover master-name [COORDINATED]", ADMIN)
            .does("Starts a failover to the best replica of a master.")
            .since("2.8.4", "O(1)")
            .by(this::failover);

    /// Replies with OK when the new master is active, or with an error. Unless the old master is down, it first pauses
    /// writes until its successor has caught up. COORDINATED makes no difference.
    void failover(Call call) {
        if (call.count() > 4 || (call.count() == 4 && !call.at(3).is("COORDINATED"))) {
            throw CommandException.error("Unknown failover option specified");
        }
        var shard = requireShard(call);
        var request = HandOverRequest.newBuilder()
                .setNodeId(shard.master().getId())
                .setGoal(HandOverGoal.TO_GO)
                .setForce(controlPlane
                        .healthMonitor()
                        .verdictFor(shard.master(), shard)
                        .isSubjectivelyDown())
                .build();
        DeferredWork.runInBackgroundAndReply(call, () -> {
            var reply = controlPlane.controlService().handOver(request);
            if (!reply.getDone()) {
                throw new CommandException(withErrorCode(reply.getReason()));
            }
            return OK_REPLY;
        });
    }

    /// Adds the code ERR, unless the text already begins with an error code.
    private static String withErrorCode(String reason) {
        return reason.matches("[A-Z]{3,} .*") ? reason : "ERR " + reason;
    }

    final Command monitor = runs("sentinel|monitor name ip port:integer quorum:integer", ADMIN)
            .does("Starts to monitor a master.")
            .since("2.8.4", "O(1)")
            .by(this::monitor);

    /// Replies with OK when every sentinel monitors the master.
    void monitor(Call call) {
        var name = call.at(2).toString();
        long port = call.longAt(4);
        long quorum = call.longAt(5);
        if (quorum <= 0 || quorum > Integer.MAX_VALUE) {
            throw CommandException.error("Quorum must be 1 or greater.");
        }
        if (port <= 0 || port > 65_535) {
            throw CommandException.error("Invalid port number");
        }
        var monitorRequest = Monitor.newBuilder()
                .setName(name)
                .setHost(call.at(3).toString())
                .setPort((int) port)
                .build();
        DeferredWork.runInBackgroundAndReply(call, () -> {
            monitoredMasterNames.startMonitoring(monitorRequest, (int) quorum);
            return OK_REPLY;
        });
    }

    final Command remove = runs("sentinel|remove master-name", ADMIN)
            .does("Stops monitoring a master.")
            .since("2.8.4", "O(1)")
            .by(this::remove);

    /// Replies with OK when no sentinel monitors the master any more.
    void remove(Call call) {
        var name = call.at(2).toString();
        DeferredWork.runInBackgroundAndReply(call, () -> {
            monitoredMasterNames.stopMonitoring(name);
            return OK_REPLY;
        });
    }

    final Command set = runs("sentinel|set master-name <option value> [option value ...]", ADMIN)
            .does("Changes the settings of a master.")
            .since("2.8.4", "O(N) where N is the number of options")
            .arity(-5)
            .by(this::set);

    /// Replies with OK when the settings apply on every sentinel. The name `*` means every shard of the cluster.
    void set(Call call) {
        var name = call.at(2).toString();
        var options = MasterOptions.parse(call, localSettings);
        var settings = options.settings();
        DeferredWork.runInBackgroundAndReply(call, () -> {
            if (!name.equals(ControlState.ALL_SHARDS_NAME)
                    && controlState().shard(name).isEmpty()) {
                controlPlane
                        .controlGroup()
                        .catchUpAtClientPriority(); // SENTINEL MONITOR may have gone to another sentinel a moment ago
                requireShard(name);
            }
            options.applyLocalOptions(
                    name, localSettings); // first, because the entry makes the sentinel rewrite its file
            commitOrThrow(ControlEntry.newBuilder()
                    .setConfigure(Configure.newBuilder().setName(name).setSettings(settings)));
            return OK_REPLY;
        });
    }

    final Command reset = runs("sentinel|reset pattern", ADMIN)
            .does("Forgets the replicas and sentinels that are down.")
            .since("2.8.4", "O(N) where N is the number of masters")
            .by(this::reset);

    /// Replies with the number of masters that have a matching name. Does not change the shards of the cluster, because
    /// their replicas are defined by the map.
    ///
    /// Refused in strict mode while a master is down: the next election would need fewer answers, and could miss
    /// the only node that has an acknowledged write.
    void reset(Call call) {
        var shards = controlState().shards().stream()
                .filter(Shard::isStandalone)
                .filter(shard ->
                        Glob.matchAndCountBytes(call.at(2), call.scratch(shard.name()), false, GLOB_BACKTRACK_BYTES_MAX)
                                > 0)
                .toList();
        for (var shard : shards) {
            if (shard.strictReplicaCount() > 0
                    && controlPlane
                            .healthMonitor()
                            .verdictFor(shard.master(), shard)
                            .isSubjectivelyDown()) {
                throw CommandException.error("replication-mode strict: master " + shard.name()
                        + " is down, and without its replicas acknowledged writes could be lost;"
                        + " SENTINEL FAILOVER accepts that");
            }
        }
        var names = shards.stream().map(Shard::name).toList(); // a waiting command keeps no former state
        DeferredWork.runInBackgroundAndReply(call, () -> {
            var deadline = Deadline.after(RESET_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (!names.isEmpty() || controlState().shards().isEmpty()) {
                controlPlane.groupDiscovery().removeUnreachableMembers();
            }
            for (var name : names) {
                if (deadline.isExpired()) {
                    throw CommandException.error("the reset has timed out before master " + name);
                }
                var shard = controlState().shard(name).filter(Shard::isStandalone);
                if (shard.isPresent()) {
                    forgetReplicas(shard.get());
                }
            }
            return reply -> reply.integer(names.size());
        });
    }

    private void forgetReplicas(Shard shard) throws IOException {
        commitOrThrow(ControlEntry.newBuilder().setUnlearn(Unlearn.newBuilder().setShard(shard.name())));
        var replicaVoterIds = shard.voterIds().subList(1, shard.voterIds().size()); // without the master
        if (shard.strictReplicaCount() > 0 && !replicaVoterIds.isEmpty()) {
            var refusal =
                    controlPlane.shardSupervisors().voterAgreements().awaitVoterRemoval(shard.entry(), replicaVoterIds);
            if (refusal.isPresent()) {
                throw CommandException.error(refusal.get());
            }
        }
    }

    final Command myid = runs("sentinel|myid", ADMIN)
            .does("Returns the id of this sentinel.")
            .since("6.2.0", "O(1)")
            .by(this::myid);

    /// Replies with 40 hexadecimal digits.
    void myid(Call call) {
        call.reply().bulk(controlPlane.sentinelId());
    }

    final Command peers = runs("sentinel|peers", ADMIN)
            .does("Lists the sentinels of the group by address, the leader first.")
            .since("7.0.0", "O(N) where N is the number of sentinels")
            .by(this::peers);

    /// Replies with an array of `host:port`. Redis has no such subcommand.
    void peers(Call call) {
        var leader = controlPlane.controlGroup().leaderAddress();
        List<HostAndPort> members = new ArrayList<>(controlPlane.controlGroup().memberAddresses());
        leader.ifPresent(first -> {
            members.remove(first);
            members.addFirst(first);
        });
        call.reply().array(members.size());
        members.forEach(member -> call.reply().bulk(member.toString()));
    }

    final Command help = runs("sentinel|help")
            .does("Explains the subcommands.")
            .since("6.2.0", "O(1)")
            .by(CommandHelp::replyWithHelp);

    private ControlState controlState() {
        return controlPlane.controlGroup().state();
    }

    private Shard requireShard(Call call) {
        return requireShard(call.at(2).toString());
    }

    private Shard requireShard(String name) {
        return controlState().shard(name).orElseThrow(() -> CommandException.error("No such master with that name"));
    }

    private void commitOrThrow(ControlEntry.Builder entry) throws IOException {
        var outcome = controlPlane.controlGroup().commitAndAwaitApplied(entry);
        if (!outcome.getAccepted()) {
            throw CommandException.error(outcome.getReason());
        }
    }
}
