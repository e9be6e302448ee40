package io.redpoll.node.replication;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ClusterCommands;
import io.redpoll.node.cluster.OwnNodeEntry;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.dispatch.TransactionCommands;
import io.redpoll.node.dispatch.WriteBarrier;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.ExpiryCommands;
import io.redpoll.node.family.HashCommands;
import io.redpoll.node.family.HashExpiryCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.migration.KeyMigrator;
import io.redpoll.node.migration.MigrateCommands;
import io.redpoll.node.persistence.DumpCommands;
import io.redpoll.node.persistence.PersistenceCommands;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.persistence.Rewriter;
import io.redpoll.node.persistence.Saver;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.replication.stream.ReplicaAppliers;
import io.redpoll.node.security.AclLog;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.Users;
import io.redpoll.node.server.ClientCommands;
import io.redpoll.node.server.CommandCommands;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.server.RespServer;
import io.redpoll.node.server.SelectCommands;
import io.redpoll.node.server.UpgradeCommands;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.FollowReply;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// A node in this process, with sockets on loopback and files in a directory of its own. To restart it, close it and
/// create another one with the same directory and port.
public final class TestNode implements AutoCloseable {

    final int port;
    public final ShardMember member;
    final Journal journal;
    final Recovery recovery;
    final Rewriter rewriter;
    public final Saver saver;
    final SnapshotStarter snapshots;
    final Keyspace keyspace;
    final Sessions sessions = new Sessions();
    private final ServingState state;
    private final Expirer expirer;
    private final RespServer server;
    private final PeerServer peerServer = new PeerServer(64 << 20);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("timer").factory());
    private final ManagedChannel channel;
    final ShardGrpc.ShardBlockingStub shard;
    final TestClient client;

    /// Whether sentinels seem to watch it.
    volatile boolean hasSentinels;

    private PromiseReply promised = PromiseReply.getDefaultInstance();

    /// @param words directives in the format of the command line
    public TestNode(Path directory, int port, String... words) {
        try {
            Files.createDirectories(directory);
            this.port = port;
            var arguments = new ArrayList<>(List.of(
                    "--dir", directory.toString(), "--port", "" + port, "--bind", "127.0.0.1", "--io-threads", "1"));
            arguments.addAll(List.of(words));
            var config = NodeDirectives.read(arguments);
            var serverConfig = ServerConfig.of(config);
            var journalConfig = JournalDirectives.of(config);
            var clock = Clock.SYSTEM;
            var peers = new PeerChannels(() -> ClusterConfig.peerLogin(config), () -> null);
            var slab = new Slab(1L << 34);
            var keyspaceConfig = KeyspaceDirectives.createLiveConfig(config);
            keyspace = new Keyspace(keyspaceConfig, slab, clock);
            journal = new Journal(journalConfig);
            var disk = Disk.system();
            var identity = NodeIdentity.open(directory, disk, new SecureRandom());
            state = new ServingState(ClusterConfig.of(config).isEnabled(), identity.nodeId());
            var dispatch = new TestDispatch(state, keyspace, journal, slab, clock);
            recovery = new Recovery(
                    () -> "",
                    journalConfig,
                    () -> SnapshotConfig.of(config),
                    disk,
                    dispatch.state(),
                    keyspace,
                    journal,
                    clock,
                    dispatch.appliers(),
                    StoredLibraries.NONE,
                    () -> new Keyspace(keyspaceConfig, slab, clock),
                    Throwable::printStackTrace);
            snapshots = new SnapshotStarter(keyspace, journal.file());
            rewriter = new Rewriter(
                    () -> SnapshotConfig.of(config),
                    keyspaceConfig::policy,
                    "7.2.4",
                    recovery,
                    keyspace,
                    snapshots,
                    clock,
                    MonotonicClock.SYSTEM);
            expirer = dispatch.newExpirer(MonotonicClock.SYSTEM);
            saver = new Saver(
                    () -> SnapshotConfig.of(config),
                    keyspaceConfig::policy,
                    recovery::positionToSave,
                    List::of,
                    "7.2.4",
                    disk,
                    keyspace,
                    snapshots,
                    clock,
                    MonotonicClock.SYSTEM,
                    state,
                    () -> false);
            var data = new LocalData(state, keyspace, journal, recovery, MonotonicClock.SYSTEM);
            var replacement = new DataReplacement(data, dispatch.appliers(), dispatch.observers(), snapshots, rewriter);
            member = new ShardMember(
                    identity,
                    () -> NodeEntry.newBuilder()
                            .setHost("127.0.0.1")
                            .setPort(port)
                            .setPeerPort(port)
                            .build(),
                    peers,
                    new TlsContext(),
                    data,
                    new ReplicaAppliers(
                            data, dispatch::table, dispatch.appliers(), dispatch.dispatchers(), snapshots, replacement),
                    replacement,
                    new EpochPersistence(data, snapshots, rewriter),
                    snapshots,
                    saver,
                    sessions,
                    dispatch.keyWaits(),
                    new FailoverPause(state, dispatch.pauses(), timer),
                    new WriteBarrier(keyspace, dispatch.evictions(), expirer),
                    () -> ReplicationConfig.of(config),
                    directory,
                    disk,
                    new SecureRandom(),
                    new WatchingSentinels(MonotonicClock.SYSTEM),
                    () -> hasSentinels);
            member.configureStrictMode(StrictConfig.of(config));
            var users = new Users(new AclLog(() -> 0, session -> "", clock, new AuditLog()), () -> false);
            var kind = state.isClusterEnabled() ? PeerRights.ServerKind.CLUSTER_NODE : PeerRights.ServerKind.NODE;
            var families = new ArrayList<Family>(List.of(
                    new ClientCommands(sessions, users, keyspace.databaseCount(), () -> false),
                    new SelectCommands(keyspace, state),
                    new StringCommands(() -> 512L << 20),
                    new ListCommands(),
                    new BlockingListCommands(),
                    new KeyCommands(keyspace::databaseCount, state::isClusterEnabled),
                    new HashCommands(),
                    new HashExpiryCommands(),
                    new ExpiryCommands(),
                    new TransactionCommands(),
                    new PersistenceCommands(rewriter, saver, Thread::startVirtualThread),
                    new ClusterCommands(
                            state, new OwnNodeEntry(config, identity.nodeId(), directory), keyspace, journal::end),
                    new CommandCommands(dispatch::table),
                    new MigrateCommands(
                            new KeyMigrator(
                                    state,
                                    dispatch.keysInTransit(),
                                    dispatch.internalClients(),
                                    peers,
                                    new TlsContext(),
                                    timer),
                            state::masterGeneration),
                    new DumpCommands(() -> RdbVersion.AUTO),
                    new UpgradeCommands(peerServer, new PeerRights(kind, users, dispatch::table))));
            families.addAll(member.createCommands(dispatch::table, master -> {}, null, otherKeys -> null));
            dispatch.commands(CommandTable.of(families.toArray(Family[]::new)));
            member.start(recovery.recoverAtStartup((_, _) -> {}));
            timer.scheduleWithFixedDelay(member::tick, 100, 100, TimeUnit.MILLISECONDS);
            expirer.start();
            peerServer.offerServices(
                    member.createGrpcServices(this::take, null, null).toArray(BindableService[]::new));
            server = new RespServer(
                    new ConfiguredLimits(config, keyspaceConfig, users),
                    1,
                    sessions,
                    member.replyGate(),
                    new TlsContext(),
                    dispatch::dispatcher,
                    new LoopWatch(MonotonicClock.SYSTEM));
            server.listen(serverConfig);
            channel = peers.builderFor("127.0.0.1", port).build();
            shard = ShardGrpc.newBlockingStub(channel);
            client = new TestClient(port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ConfigFileException e) {
            throw new IllegalArgumentException(e.fullReport(), e);
        }
    }

    public String call(String command) {
        return client.call(command);
    }

    StatusReply status() {
        return shard.status(StatusRequest.getDefaultInstance());
    }

    MasterLink masterLink() {
        return Objects.requireNonNull(member.currentRole().masterLink());
    }

    PromiseReply promise(long epoch, String coordinator) {
        promised = shard.promise(PromiseRequest.newBuilder()
                .setEpoch(epoch)
                .setCoordinator(coordinator)
                .build());
        return promised;
    }

    /// The first step of a planned hand-over.
    void pause(long epoch) {
        var reply = shard.pause(PauseRequest.newBuilder()
                .setEpoch(epoch)
                .setMilliseconds(10_000)
                .build());
        if (!reply.getPaused()) {
            throw new AssertionError(reply.getReason());
        }
    }

    /// Tells the node to become the master as in a cluster, with the map in the request.
    LeadReply promote(long epoch, String coordinator, ClusterMap map) {
        return shard.lead(leadRequest(epoch, coordinator, promised).setMap(map).build());
    }

    LeadReply promote(long epoch, String coordinator) {
        return promote(epoch, coordinator, promised);
    }

    /// @param promise the node's reply to the coordinator
    LeadReply promote(long epoch, String coordinator, PromiseReply promise) {
        return shard.lead(leadRequest(epoch, coordinator, promise).build());
    }

    private static LeadRequest.Builder leadRequest(long epoch, String coordinator, PromiseReply promise) {
        return LeadRequest.newBuilder()
                .setEpoch(epoch)
                .setCoordinator(coordinator)
                .setIncarnation(promise.getIncarnation())
                .setPosition(promise.getPosition());
    }

    FollowReply follow(long epoch, TestNode master) {
        return shard.follow(FollowRequest.newBuilder()
                .setEpoch(epoch)
                .setMasterId(master.status().getNodeId())
                .setMasterHost("127.0.0.1")
                .setMasterPort(master.port)
                .build());
    }

    /// Applies a cluster map, as the link to the sentinels would.
    void take(ClusterMap map) {
        var slots = new SlotMap(map, status().getNodeId());
        state.setSlotMap(slots);
        member.onSlotMapChanged(slots);
    }

    /// The node's entry in the map.
    NodeEntry entry() {
        var status = status();
        return NodeEntry.newBuilder()
                .setId(status.getNodeId())
                .setHost(status.getHost())
                .setPort(status.getPort())
                .setPeerPort(status.getPeerPort())
                .build();
    }

    /// Makes it follow another node by REPLICAOF, and waits until it does.
    void replicaOf(TestNode master) {
        await(
                "OK from REPLICAOF",
                () -> call("REPLICAOF 127.0.0.1 " + master.port).equals("OK"));
        awaitSync(master);
    }

    /// Waits until it has all data of the master.
    void awaitSync(TestNode master) {
        await("the replica to have everything", () -> status().getLinkUp() && hasEverything(master));
    }

    private boolean hasEverything(TestNode master) {
        var id = status().getNodeId();
        return master.member.replicas().grpcReplicas().stream()
                .anyMatch(replica -> replica.nodeId().equals(id) && replica.receivedPosition() == master.journal.end());
    }

    static void await(String what, BooleanSupplier condition) {
        Await.until(what, condition::getAsBoolean);
    }

    @Override
    public void close() {
        client.close();
        channel.shutdownNow();
        server.close();
        peerServer.close();
        member.close();
        expirer.close();
        rewriter.close();
        timer.shutdownNow();
        try {
            recovery.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
