package io.redpoll.node.replication;

import io.grpc.BindableService;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.cluster.SlotOwnership;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.WriteBarrier;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replication.psync.PsyncReplicas;
import io.redpoll.node.replication.psync.RedisMasters;
import io.redpoll.node.replication.psync.SyncCommands;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.replication.stream.ReplicaAppliers;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.shard.Lease;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardAssignment;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Publication;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// This node as a member of its shard. It creates the parts of replication, and is what the rest of the node sees
/// of them.
///
/// - [SentinelRequests], [RoleChanges], [Failover] and [TakeOver] change the role. They ask [ShardRole], which
///   decides, and [RoleEffects] carries out its decision. All changes hold the monitor of [ShardRole].
/// - [CurrentRole] and [StatusReporter] read the role without a lock, so event loops may use them.
/// - [MasterLinks] has the link to this node's master, and [ConnectedReplicas] has its replicas.
/// - [ReplyGates] and [ReplicaWaits] keep clients waiting until their writes are safe.
public final class ShardMember implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ShardMember.class.getName());

    private final NodeIdentity identity;
    private final LocalData localDataset;
    private final Supplier<ReplicationConfig> config;
    private final WatchingSentinels sentinels;
    private final MasterState masterState = new MasterState();
    private final ConnectedReplicas replicas = new ConnectedReplicas();
    private final PsyncReplicas psyncReplicas;
    private final ReplicaWaits replicaWaits;
    private final StandaloneRole standaloneRole;
    private final ReplyGates replyGates;
    private final MasterLinks masterLinks;
    private final CurrentRole currentRole;
    private final ServingChecks servingChecks;
    private final RoleChanges roleChanges;
    private final ReplicaAdmission replicaAdmission;
    private final StatusReporter statusReporter;
    private final Failover failover;
    private final TakeOver takeOverHandler;
    private final SentinelRequests sentinelRequests;

    /// @param ownNodeEntry the host and the ports that this node announces; an empty host means the one that
    ///     others see
    /// @param tls encrypts links to Redis servers if `tls-replication` is on
    /// @param hasSentinels whether any sentinel monitors this node, or the cluster map lists it
    public ShardMember(
            NodeIdentity identity,
            Supplier<NodeEntry> ownNodeEntry,
            PeerChannels peerChannels,
            TlsContext tls,
            LocalData localDataset,
            ReplicaAppliers appliers,
            DataReplacement dataReplacement,
            EpochPersistence epochPersistence,
            SnapshotStarter snapshotStarter,
            Saver saver,
            Sessions sessions,
            KeyWaits keyWaits,
            FailoverPause failoverPause,
            WriteBarrier writeBarrier,
            Supplier<ReplicationConfig> config,
            Path directory,
            Disk disk,
            RandomGenerator random,
            WatchingSentinels sentinels,
            BooleanSupplier hasSentinels) {
        this.identity = identity;
        this.localDataset = localDataset;
        this.config = config;
        this.sentinels = sentinels;
        var state = localDataset.servingState();
        Supplier<Master> selfAsMaster = () -> {
            var entry = ownNodeEntry.get();
            return Master.withIdAndAddress(identity.nodeId(), entry.getHost(), entry.getPeerPort());
        };
        standaloneRole = new StandaloneRole(identity, localDataset, config, directory, disk);
        BooleanSupplier isMonitored = () -> standaloneRole.hasSentinels() || hasSentinels.getAsBoolean();

        // The replicas, and the clients that wait for them.
        psyncReplicas = new PsyncReplicas(replicas, localDataset, saver, config, random);
        replicaWaits = new ReplicaWaits(replicas, psyncReplicas, localDataset);
        replyGates = new ReplyGates(localDataset, identity, replicas, sentinels, isMonitored);
        replicas.addAckListener(replyGates);
        replicas.addAckListener(replicaWaits);

        // The link to the master.
        var lease = new Lease(localDataset.monotonicClock());
        var dataLossPolicy = new DataLossPolicy(
                localDataset,
                saver,
                config,
                isMonitored,
                () -> replyGates.strictConfig().isStrict());
        var redisMasters = new RedisMasters(
                localDataset,
                appliers,
                dataReplacement,
                identity,
                () -> ownNodeEntry.get().getPort(),
                config,
                tls,
                disk,
                random,
                replicas,
                standaloneRole::isMonitoredReplica,
                this::replaceLink);
        masterLinks = new MasterLinks(
                localDataset,
                appliers,
                identity,
                selfAsMaster,
                peerChannels,
                config,
                redisMasters,
                lease,
                dataLossPolicy);
        localDataset.journal().file().addDurableListener(position -> masterLinks.onAofSynced());

        // The role.
        var lostWritesCheck = new LostWritesCheck(localDataset, identity, failoverPause);
        currentRole = new CurrentRole(masterState, masterLinks, standaloneRole, localDataset);
        servingChecks = new ServingChecks(currentRole, localDataset, replicas, config, replyGates, dataLossPolicy);
        var effects = new RoleEffects(
                masterState,
                identity,
                selfAsMaster,
                localDataset,
                epochPersistence,
                writeBarrier,
                keyWaits,
                replicas,
                psyncReplicas,
                replicaWaits,
                replyGates,
                failoverPause,
                masterLinks,
                servingChecks,
                standaloneRole,
                lostWritesCheck,
                sessions,
                isMonitored);
        var agreement = replyGates.strictAgreement();
        var role = new ShardRole(
                effects, masterState, identity, selfAsMaster, localDataset.journal(), state, agreement, lease, random);
        var assignment = new ShardAssignment(role, effects);
        replicas.quorum()
                .setVoterRule(
                        nodeId -> assignment.isVoter(state.slotMap(), nodeId) && agreement.countsAcksFrom(nodeId));

        // What changes the role.
        roleChanges = new RoleChanges(
                role,
                assignment,
                effects,
                identity,
                localDataset,
                dataReplacement,
                epochPersistence,
                masterLinks,
                standaloneRole,
                replyGates,
                lostWritesCheck,
                hasSentinels);
        replicaAdmission = new ReplicaAdmission(
                role,
                roleChanges,
                currentRole,
                identity,
                selfAsMaster,
                localDataset,
                snapshotStarter,
                replicas,
                hasSentinels);
        statusReporter = new StatusReporter(
                identity,
                ownNodeEntry,
                localDataset,
                config,
                masterState,
                currentRole,
                effects,
                replyGates,
                servingChecks,
                lostWritesCheck,
                replicaAdmission);
        var handOver = new HandOver(localDataset, writeBarrier, replicas, replyGates.strictGate(), failoverPause);
        failover = new Failover(
                role,
                identity,
                selfAsMaster,
                localDataset,
                replicas,
                masterLinks,
                replyGates.strictGate(),
                handOver,
                peerChannels);
        takeOverHandler = new TakeOver(role, currentRole, localDataset, hasSentinels);
        sentinelRequests = new SentinelRequests(
                role, roleChanges, identity, localDataset, replyGates, lease, statusReporter, handOver, failover);
    }

    private void replaceLink(MasterLink formerLink, Master discoveredMaster) {
        roleChanges.replaceLink(formerLink, discoveredMaster);
    }

    /// Creates REPLICAOF, WAIT, PSYNC, CLUSTER RESET and the other commands of replication.
    ///
    /// @param onReplicaOf called with the master that REPLICAOF named
    /// @param controlLink null outside a cluster
    /// @param deleteLeftoverKeys see [ResetCommands]
    public List<Family> createCommands(
            Supplier<CommandTable> commands,
            Consumer<Optional<HostAndPort>> onReplicaOf,
            @Nullable ControlLink controlLink,
            Function<String, @Nullable String> deleteLeftoverKeys) {
        return List.of(
                new SyncCommands(
                        psyncReplicas, localDataset, commands, masterState, currentRole::isMasterOrConnectedReplica),
                new ResetCommands(roleChanges, masterState, localDataset, controlLink, deleteLeftoverKeys),
                new ReplicationCommands(
                        currentRole,
                        roleChanges,
                        failover,
                        localDataset,
                        replicas,
                        replicaWaits,
                        sentinels,
                        onReplicaOf));
    }

    /// Creates the gRPC services for sentinels and for replicas.
    ///
    /// @param applyClusterMap applies a cluster map that was part of a request; returns when it is in use
    /// @param slotOwnership null outside a cluster
    /// @param controlLink null outside a cluster
    public List<BindableService> createGrpcServices(
            Consumer<ClusterMap> applyClusterMap,
            @Nullable SlotOwnership slotOwnership,
            @Nullable ControlLink controlLink) {
        return List.of(
                new ShardService(
                        sentinelRequests,
                        takeOverHandler,
                        statusReporter,
                        localDataset.servingState(),
                        applyClusterMap,
                        sentinels,
                        slotOwnership,
                        controlLink),
                new ReplicationGrpcService(replicaAdmission, replicas, config, localDataset.monotonicClock()));
    }

    /// Creates the section `# Replication` of INFO.
    public InfoSection infoSection(Supplier<JournalConfig> journalConfig) {
        return new ReplicationSection(
                currentRole,
                identity,
                localDataset,
                replicas,
                failover,
                servingChecks,
                replyGates.strictGate(),
                config,
                journalConfig);
    }

    /// Creates the way on which published messages reach the clients of replicas outside a cluster.
    public ReplicaBroadcast createPubSubRelayToReplicas() {
        return new ReplicaBroadcast(replicas, psyncReplicas);
    }

    /// Decides when replies may be sent to clients.
    public ReplyGate replyGate() {
        return replyGates.leaseGate();
    }

    /// Sets the listener for messages that are published on the master of this node.
    public void setPublicationListener(Consumer<Publication> listener) {
        masterLinks.setPublicationListener(listener);
    }

    /// Sets the listener for changes of the role outside a cluster. It must not wait, and may ask its argument for the
    /// present master at any time.
    public void setRoleSavedListener(Consumer<Supplier<Optional<HostAndPort>>> listener) {
        standaloneRole.setRoleSavedListener(() -> listener.accept(standaloneRole::savedMaster));
    }

    /// Called after CONFIG REWRITE, so that the next start does not take the new `replicaof` for an operator's change.
    /// Does not take the monitor of the role, because a change of the role may wait for the caller's transaction.
    ///
    /// @param isReplicaOfSetOutsideFile whether `replicaof` was set outside the rewritten file
    public void onConfigRewritten(boolean isReplicaOfSetOutsideFile) throws IOException {
        standaloneRole.onConfigRewritten(isReplicaOfSetOutsideFile);
    }

    /// Sets whether this node acknowledges writes only while it has a write lease.
    public void setLeaseRequired(boolean isRequired) {
        replyGates.writeLease().setEnabled(isRequired);
    }

    /// Applies the settings of strict mode.
    public void configureStrictMode(StrictConfig next) {
        replyGates.strictGate().configure(next);
    }

    /// Refuses writes if too few replicas keep up, and stale reads if the master is lost, according to the current
    /// configuration. A master that is still loading has no role yet, so it leaves that to its first [#tick].
    public void updateServingRestrictions() {
        if (!standaloneRole.isStartingAsMaster()) {
            servingChecks.updateRestrictions();
        }
    }

    /// Called before clients can connect and ask for the role.
    public void prepareInitialRole() throws IOException {
        if (!localDataset.servingState().isClusterEnabled()) {
            standaloneRole.prepareInitialRole();
        }
    }

    /// Sets the first role: see [RoleChanges#setInitialRole].
    public void start(@Nullable AofLoadResult aofLoadResult) throws IOException {
        roleChanges.setInitialRole(aofLoadResult);
    }

    /// Follows the master that the map names, if that is another node. The map alone never makes this node the
    /// master.
    public void onSlotMapChanged(SlotMap map) {
        roleChanges.onSlotMapChanged(map);
    }

    /// Called about ten times a second while there is work.
    public void tick() {
        try {
            replyGates.leaseGate().releaseOrDropHeldReplies();
            psyncReplicas.tick(currentRole.upstreamChain() != null);
            servingChecks.runPeriodicCheck();
            roleChanges.tick();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.SEVERE, "Cannot update the replication state, trying again", e);
        }
    }

    public boolean isMaster() {
        return masterState.isMaster();
    }

    /// Whether clients are told that this node is a master. As in Redis, that is also so while it loads its data.
    public boolean isReportedAsMaster() {
        return currentRole.isReportedAsMaster();
    }

    /// Whether this node is connected to the master with this id, and has a copy of its data.
    public boolean isSyncedWith(String masterId) {
        return currentRole.isSyncedWith(masterId);
    }

    /// Whether clients get current data here, at most ten seconds old: on the master, and on a replica that is or
    /// was recently connected to it.
    public boolean hasRecentData() {
        return currentRole.isMasterOrConnectedReplica()
                || (masterLinks.hasCompleteCopy() && servingChecks.wasRecentlyUpToDate());
    }

    /// Whether the journal up to a position would survive a crash of this node: see
    /// [ReplyGates#isCrashSafe(long)].
    public boolean isCrashSafe(long position) {
        return replyGates.isCrashSafe(position);
    }

    public String nodeId() {
        return identity.nodeId();
    }

    /// The id of the shard, 40 hexadecimal digits; empty before the first role.
    public String shardId() {
        return identity.shardId();
    }

    /// Number of replicas that have all data and have answered recently.
    public int inSyncReplicaCount() {
        return servingChecks.inSyncReplicaCount();
    }

    /// The number that `min-replicas-to-write` asks for.
    public int minReplicasToWrite() {
        return config.get().replicasToWriteMin();
    }

    public ConnectedReplicas replicas() {
        return replicas;
    }

    public LocalData localDataset() {
        return localDataset;
    }

    StrictConfig strictConfig() {
        return replyGates.strictConfig();
    }

    /// The last epoch in which this node was the master; 0 for none.
    long lastEpochAsMaster() {
        return masterState.epoch();
    }

    SentinelRequests sentinelRequests() {
        return sentinelRequests;
    }

    CurrentRole currentRole() {
        return currentRole;
    }

    ServingChecks servingChecks() {
        return servingChecks;
    }

    Failover failover() {
        return failover;
    }

    NodeIdentity identity() {
        return identity;
    }

    @Override
    public void close() {
        roleChanges.close();
        replicas.disconnectAll("the node stops");
        psyncReplicas.close();
        masterLinks.close();
    }
}
