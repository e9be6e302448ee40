package io.redpoll.node;

import io.grpc.BindableService;
import io.redpoll.node.bus.Bus;
import io.redpoll.node.bus.BusService;
import io.redpoll.node.cluster.ClusterMeetService;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.FailoverReadiness;
import io.redpoll.node.cluster.ReturningSlotGuard;
import io.redpoll.node.cluster.SentinelHosting;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotCommands;
import io.redpoll.node.cluster.SlotOwnership;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.cluster.TopologyCommands;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.ClusterDownConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.RebalanceConfig;
import io.redpoll.node.conversion.Conversion;
import io.redpoll.node.conversion.NodeSurvey;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.migration.SlotBalanceService;
import io.redpoll.node.migration.SlotImportCommands;
import io.redpoll.node.migration.SlotImports;
import io.redpoll.node.migration.SlotMigrationCommands;
import io.redpoll.node.migration.SlotMigrations;
import io.redpoll.node.migration.SlotReceiver;
import io.redpoll.node.migration.StaleKeyCleaner;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts that a node has only in cluster mode: the link to the sentinels, the bus, and the slots' owners and
/// migrations.
final class ClusterParts implements AutoCloseable {
    private final ServingState servingState;
    private final Config config;
    private final Keyspace keyspace;
    private final Counters counters;
    private final ControlLink controlLink;
    private final ClusterMeetService meetService;
    private final Conversion conversion;
    private final ReturningSlotGuard returningSlotGuard;
    private final FailoverReadiness failoverReadiness;
    private final SlotOwnership slotOwnership;
    private final StaleKeyCleaner staleKeyCleaner;
    private final SlotReceiver slotReceiver;
    private final SlotMigrations slotMigrations;
    private final SlotImports slotImports;
    private final Bus pubSubBus;

    /// Separate from the timer's thread, because a change of role that follows from a new map may wait for the disk.
    private final ScheduledExecutorService mapChangeExecutor = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("map").daemon().factory());

    ClusterParts(
            Core core,
            PeerParts peerParts,
            StorageParts storageParts,
            KeyWaits keyWaits,
            DispatchParts dispatchParts,
            ReplicationParts replicationParts) {
        servingState = core.servingState();
        config = core.config();
        keyspace = core.keyspace();
        counters = core.counters();
        var stateDirectory = storageParts.stateDirectory.path();
        var journal = core.journal();
        var clock = core.clock();
        var peerChannels = peerParts.grpcChannels;
        var shardMember = replicationParts.shardMember;
        controlLink = new ControlLink(
                servingState,
                replicationParts.ownNodeEntry.get(),
                ClusterConfig.of(config).sentinelAddresses(),
                peerChannels,
                stateDirectory,
                mapChangeExecutor);
        var sentinelHosting = new SentinelHosting(
                controlLink,
                stateDirectory,
                peerParts.grpcServer,
                peerChannels,
                peerParts.tlsContext,
                MonotonicClock.SYSTEM,
                mapChangeExecutor);
        keyspace.exemptSlotsFromRemoval(slot -> servingState.slotMap().stateOf(slot) == SlotState.IMPORTING_ATOMICALLY);
        staleKeyCleaner = new StaleKeyCleaner(servingState, keyspace, dispatchParts.internalClients);
        slotReceiver = new SlotReceiver(
                servingState,
                keyspace,
                journal,
                dispatchParts.internalClients,
                dispatchParts.databaseFlushCount::get,
                staleKeyCleaner,
                controlLink::applyMapAndWait,
                shardMember::isCrashSafe);
        returningSlotGuard =
                new ReturningSlotGuard(servingState, peerChannels, keyspace, slotReceiver::deleteStaleCopies);
        var ownShard = new ClusterMeetService.OwnShard(
                shardMember::shardId, shardMember::isMaster, () -> keyspace.keyCount(0) > 0);
        var survey = new NodeSurvey(storageParts.conversionState, controlLink, peerChannels);
        meetService = new ClusterMeetService(
                servingState, controlLink, sentinelHosting, peerChannels, returningSlotGuard, ownShard, survey::meet);
        conversion = new Conversion(
                storageParts.conversionState,
                survey,
                servingState,
                controlLink,
                meetService,
                keyspace,
                MonotonicClock.SYSTEM);
        failoverReadiness =
                new FailoverReadiness(servingState, peerChannels, shardMember::isSyncedWith, MonotonicClock.SYSTEM);
        slotOwnership = new SlotOwnership(
                servingState,
                controlLink,
                peerChannels,
                returningSlotGuard,
                keyspace,
                dispatchParts.keysInTransit::hasKeyInSlot,
                clock);
        slotMigrations = new SlotMigrations(
                servingState,
                keyspace,
                journal,
                core.commandTable(),
                dispatchParts.clientPauses,
                dispatchParts.longRunningCommands,
                dispatchParts.internalClients,
                controlLink,
                peerChannels,
                clock,
                () -> ClusterConfig.slotMigrationPauseMsMax(config));
        slotImports = new SlotImports(servingState, peerChannels, clock);
        controlLink.addMapListener(slotImports::onMapChanged);
        pubSubBus = new Bus(servingState::slotMap, peerChannels);
        servingState.setClusterDownConfig(config.subscribe(ClusterDownConfig::of, next -> {
            servingState.setClusterDownConfig(next);
            keyWaits.redirectWaitsOnMovedSlots();
        }));
        counters.setSlotCounting(
                config.subscribe(RebalanceConfig::of, next -> counters.setSlotCounting(next.needsPerSlotCounters()))
                        .needsPerSlotCounters());
    }

    /// Passes each new cluster map to the parts that depend on the role or on the slots.
    void subscribeToMapChanges(ShardMember shardMember, KeyWaits keyWaits, Channels pubSubChannels) {
        controlLink.addMapListener(shardMember::onSlotMapChanged);
        controlLink.addMapListener(map -> keyWaits.redirectWaitsOnMovedSlots());
        controlLink.addMapListener(map -> pubSubChannels.endSubscriptionsOfLostSlots(
                slot -> map.belongsToOwnShard(slot) || map.stateOf(slot).isImporting()));
        controlLink.addMapListener(map -> pubSubBus.onMapChanged());
    }

    /// The services that other nodes call only in cluster mode.
    List<BindableService> createPeerServices(Channels pubSubChannels) {
        return List.of(
                new BusService(pubSubChannels),
                slotReceiver,
                meetService,
                conversion,
                new SlotBalanceService(
                        servingState,
                        keyspace,
                        counters,
                        slotMigrations,
                        () -> RebalanceConfig.of(config).mode()));
    }

    /// Returns to the cluster of the last start, or begins to take that of Redis over. Called when the data is loaded.
    void start() throws IOException {
        meetService.start();
        conversion.start();
    }

    ControlLink controlLink() {
        return controlLink;
    }

    ClusterMeetService meetService() {
        return meetService;
    }

    SlotOwnership slotOwnership() {
        return slotOwnership;
    }

    StaleKeyCleaner staleKeyCleaner() {
        return staleKeyCleaner;
    }

    SlotMigrations slotMigrations() {
        return slotMigrations;
    }

    Bus pubSubBus() {
        return pubSubBus;
    }

    /// Deletes the old copies of keys in slots that have moved to other shards.
    ///
    /// @param otherKeysError the error message to return if other keys remain
    /// @return null if the node is empty now, otherwise an error message
    @Nullable
    String deleteKeysOfMovedSlots(String otherKeysError) {
        return returningSlotGuard.deleteAllLocalStaleKeys(otherKeysError);
    }

    /// The commands that work only in cluster mode. Other nodes have them, too, for COMMAND, for ACL rules, and to
    /// reply that cluster mode is off.
    ///
    /// @param partsOrNull null if cluster mode is off
    static List<Family> createCommandFamilies(Core core, @Nullable ClusterParts partsOrNull) {
        var servingState = core.servingState();
        Supplier<ClusterParts> parts = () -> Objects.requireNonNull(partsOrNull);
        return List.of(
                new SlotCommands(
                        servingState,
                        () -> parts.get().slotOwnership,
                        core.keyspace(),
                        core.counters(),
                        () -> RebalanceConfig.of(core.config()).isSlotStatsEnabled()),
                new SlotMigrationCommands(servingState, () -> parts.get().slotMigrations),
                new SlotImportCommands(servingState, () -> parts.get().slotImports, () -> parts.get().slotMigrations),
                new TopologyCommands(
                        servingState,
                        () -> parts.get().controlLink,
                        () -> parts.get().meetService,
                        () -> parts.get().returningSlotGuard,
                        () -> parts.get().failoverReadiness));
    }

    /// Sends changes of users to the other nodes.
    UserChanges.Cluster createUserChangeCluster(PeerRights rights) {
        return new UserChanges.Cluster() {
            @Override
            public boolean isMember() {
                return controlLink.isInCluster();
            }

            @Override
            public CompletableFuture<ProposalReply> propose(Proposal proposal) {
                return controlLink.propose(proposal);
            }

            @Override
            public boolean wouldNodesStillAuthenticate(List<String> aclUserLines) {
                return rights.wouldNodesStillAuthenticate(aclUserLines, ClusterConfig.peerLogin(config));
            }
        };
    }

    /// Closes the connections. Tasks that are already on the map thread continue until [#stopMapChangeExecutor()].
    @Override
    public void close() {
        meetService.close();
        slotImports.close();
        controlLink.close();
        conversion.close();
        pubSubBus.close();
    }

    void stopMapChangeExecutor() {
        mapChangeExecutor.shutdownNow();
    }
}
