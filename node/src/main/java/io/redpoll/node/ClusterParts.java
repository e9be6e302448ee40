package io.redpoll.node;

import io.redpoll.node.bus.Bus;
import io.redpoll.node.cluster.ClusterMeetService;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.FailoverReadiness;
import io.redpoll.node.cluster.NodeAnnouncement;
import io.redpoll.node.cluster.ReturningSlotGuard;
import io.redpoll.node.cluster.SentinelHosting;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotCommands;
import io.redpoll.node.cluster.SlotOwnership;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.cluster.TopologyCommands;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.ClusterDownConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ExternalAccessConfig;
import io.redpoll.node.config.RebalanceConfig;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.migration.SlotImportCommands;
import io.redpoll.node.migration.SlotImports;
import io.redpoll.node.migration.SlotMigrationCommands;
import io.redpoll.node.migration.SlotMigrations;
import io.redpoll.node.migration.SlotReceiver;
import io.redpoll.node.migration.StaleKeyCleaner;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts that a node has only in cluster mode: the link to the sentinels, the bus, and the slots' owners and
/// migrations.
final class ClusterParts implements AutoCloseable {
    private final ServingState state;
    private final Config config;
    private final Keyspace keyspace;
    private final Counters counters;
    private final ControlLink control;
    private final ClusterMeetService joining;
    private final ReturningSlotGuard formerSlots;
    private final FailoverReadiness readiness;
    private final SlotOwnership slotOwnership;
    private final StaleKeyCleaner oldCopies;
    private final SlotReceiver slotReceiver;
    private final SlotMigrations slotMigrations;
    private final SlotImports slotImports;
    private final Bus bus;

    /// Separate from the timer's thread, because a change of role that follows from a new map may wait for the disk.
    private final ScheduledExecutorService mapThread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("map").daemon().factory());

    /// @param announced this node, as it announces itself to other nodes
    ClusterParts(
            Config config,
            NodeEntry announced,
            PeerChannels peers,
            PeerServer server,
            TlsContext tls,
            Path directory,
            ServingState state,
            Keyspace keyspace,
            Journal journal,
            Counters counters,
            Supplier<CommandTable> commands,
            KeyWaits keyWaits,
            DispatchParts dispatch,
            ShardMember member,
            Clock clock) {
        this.state = state;
        this.config = config;
        this.keyspace = keyspace;
        this.counters = counters;
        control = new ControlLink(state, announced, ClusterConfig.of(config).sentinels(), peers, directory, mapThread);
        var sentinels = new SentinelHosting(control, directory, server, peers, tls, MonotonicClock.SYSTEM, mapThread);
        keyspace.retain(slot -> state.slots().stateOf(slot) == SlotState.IMPORTING_ATOMICALLY);
        oldCopies = new StaleKeyCleaner(state, keyspace, dispatch.internalClients);
        slotReceiver = new SlotReceiver(
                state,
                keyspace,
                journal,
                dispatch.internalClients,
                dispatch.flushCount::get,
                oldCopies,
                control::applyNow,
                member::isSafe);
        formerSlots = new ReturningSlotGuard(state, peers, keyspace, slotReceiver::deleteCopies);
        var ownShard = new ClusterMeetService.OwnShard(member::shardId, member::isMaster, () -> keyspace.size(0) > 0);
        joining = new ClusterMeetService(state, control, sentinels, peers, formerSlots, ownShard);
        readiness = new FailoverReadiness(state, peers, member::isSyncedWith, MonotonicClock.SYSTEM);
        slotOwnership = new SlotOwnership(
                state, control, peers, formerSlots, keyspace, dispatch.keysInTransit::hasAnyIn, clock);
        slotMigrations = new SlotMigrations(
                state,
                keyspace,
                journal,
                commands,
                dispatch.pauses,
                dispatch.longCommands,
                dispatch.internalClients,
                control,
                peers,
                clock,
                () -> ClusterConfig.migrationPauseMsMax(config));
        slotImports = new SlotImports(state, peers, clock);
        control.onMap(slotImports::mapChanged);
        bus = new Bus(state::slots, peers);
        config.follow(
                ExternalAccessConfig::of,
                next -> control.announce(self -> NodeAnnouncement.withClientAddress(self, next)));
        config.follow(
                ClusterConfig::announcedTimeoutMs,
                next -> control.announce(
                        self -> self.toBuilder().setNodeTimeoutMs(next).build()));
        config.follow(
                ClusterConfig::availabilityZone,
                next -> control.announce(
                        self -> self.toBuilder().setAvailabilityZone(next).build()));
        config.follow(
                now -> ClusterConfig.of(now).announceHostname(),
                next -> control.announce(
                        self -> self.toBuilder().setHostname(next).build()));
        state.configure(config.follow(ClusterDownConfig::of, next -> {
            state.configure(next);
            keyWaits.redirectAll();
        }));
        counters.countSlots(config.follow(RebalanceConfig::of, next -> counters.countSlots(next.needsCost()))
                .needsCost());
    }

    ControlLink control() {
        return control;
    }

    ClusterMeetService joining() {
        return joining;
    }

    SlotOwnership slotOwnership() {
        return slotOwnership;
    }

    StaleKeyCleaner oldCopies() {
        return oldCopies;
    }

    SlotReceiver slotReceiver() {
        return slotReceiver;
    }

    SlotMigrations slotMigrations() {
        return slotMigrations;
    }

    Bus bus() {
        return bus;
    }

    /// Deletes the old copies of keys in slots that have moved to other shards.
    ///
    /// @param otherKeys the error message to return if other keys remain
    /// @return null if the node is empty now, otherwise an error message
    @Nullable
    String deleteOldCopies(String otherKeys) {
        return formerSlots.deleteAllHere(otherKeys);
    }

    /// The commands that exist only in cluster mode.
    List<Family> commands() {
        return List.of(
                new SlotCommands(
                        state,
                        slotOwnership,
                        keyspace,
                        counters,
                        () -> RebalanceConfig.of(config).isCostShown()),
                new SlotMigrationCommands(state, slotMigrations),
                new SlotImportCommands(state, slotImports, slotMigrations),
                new TopologyCommands(state, control, joining, formerSlots, readiness));
    }

    /// Sends changes of users to the other nodes.
    UserChanges.Cluster users(PeerRights rights) {
        return new UserChanges.Cluster() {
            @Override
            public boolean isMember() {
                return control.isMember();
            }

            @Override
            public CompletableFuture<ProposalReply> propose(Proposal proposal) {
                return control.propose(proposal);
            }

            @Override
            public boolean admitsNodes(List<String> lines) {
                return rights.admitMember(lines, ClusterConfig.login(config));
            }
        };
    }

    /// Closes the connections. Tasks that are already on the map thread continue until [#stopThread()].
    @Override
    public void close() {
        joining.close();
        slotImports.close();
        control.close();
        bus.close();
    }

    void stopThread() {
        mapThread.shutdownNow();
    }
}
