package io.redpoll.node;

import io.grpc.BindableService;
import io.redpoll.node.backup.BackupService;
import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ExternalAccessConfig;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.node.persistence.ShutdownRewrite;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.replication.ShutdownCatchUp;
import io.redpoll.node.replication.ShutdownFailover;
import io.redpoll.node.server.RespServer;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.process.Cores;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.ClusterMap;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A data node: constructs its parts with `new`, lowest packages first, starts them, and closes them in the
/// opposite order.
public final class Node implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Node.class.getName());

    private final Config config;
    private final LoopWatch loopWatch;
    private final PeerParts peers;
    private final StorageParts storage;
    private final ClientParts clients;
    private final ServingState state;
    private final Core core;
    private final DispatchParts dispatch;
    private final ScriptingParts scripting;
    private final PersistenceParts persistence;
    private final MaintenanceParts maintenance;
    private final ReplicationParts replication;
    private final ShardMember shardMember;

    /// Null if cluster mode is off.
    private final @Nullable ClusterParts cluster;

    private final GracefulShutdown gracefulShutdown;
    private final NodeHealth health;
    private final MonitoringParts monitoring;
    private final CommandTable commands;
    private final PeriodicParts periodicTasks;
    private final RespServer server;

    /// Makes a node that does not serve yet, see [#start()].
    ///
    /// @param slab the allocator for the data; must not be shared with another node
    /// @throws IOException if its directory cannot be used
    Node(Config config, Slab slab) throws IOException {
        this(config, Disk.system(), slab, new LoopWatch(MonotonicClock.SYSTEM), Node::haltAfterIoError, List.of());
    }

    /// Like [#Node(Config, Slab)].
    ///
    /// @param loopWatch receives the event loops, to monitor them
    /// @param onFatalError called if writing the append-only file fails: no write must be acknowledged after that
    /// @param moreObservers receive all changes of keys, in addition to the node's own observers
    Node(
            Config config,
            Disk disk,
            Slab slab,
            LoopWatch loopWatch,
            Consumer<IOException> onFatalError,
            List<KeyspaceObserver> moreObservers)
            throws IOException {
        this.config = config;
        this.loopWatch = loopWatch;
        var serverConfig = ServerConfig.of(config);
        var clock = Clock.SYSTEM;
        peers = new PeerParts(config);
        storage = new StorageParts(config, disk, slab, clock);
        var directory = storage.stateDirectory.path();
        clients = new ClientParts(config, storage, clock);
        state = newServingState(config, storage.identity.nodeId());
        var timer = PeriodicParts.newTimer("timer");
        core = new Core(config, state, storage.keyspace, storage.journal, clock, new Counters(), this::commands, timer);

        var observers = new ObserverParts(core, storage, clients, moreObservers);
        dispatch = new DispatchParts(core, clients, observers);
        scripting = new ScriptingParts(core, dispatch.longCommands);
        persistence = new PersistenceParts(core, storage, dispatch, scripting.createLibraryStorage(), onFatalError);
        maintenance = new MaintenanceParts(core, storage, observers, dispatch, () -> server().releaseAllCachedBlocks());
        replication =
                new ReplicationParts(core, peers, storage, clients, observers, dispatch, persistence, maintenance);
        shardMember = replication.shardMember;
        cluster = state.isClusterEnabled()
                ? new ClusterParts(core, peers, directory, observers.keyWaits, dispatch, replication)
                : null;
        gracefulShutdown = newShutdown();

        health = new NodeHealth(state, shardMember, gracefulShutdown, loopWatch);
        dispatch.commandLogs.configure(config.subscribe(MonitoringConfig::of, dispatch.commandLogs::configure));
        var info = new InfoParts(
                core,
                peers,
                storage,
                clients,
                observers,
                scripting,
                persistence,
                maintenance,
                shardMember,
                cluster,
                this::server);
        var metrics = new NodeMetrics(
                state, shardMember, storage.journal, persistence.recovery(), dispatch.commandLogs.slowLog, loopWatch);
        monitoring = new MonitoringParts(core, info.infoSections, health, metrics);

        var acl = new AclParts(core, peers, clients, cluster);
        commands = NodeCommands.createTable(
                core,
                peers,
                storage,
                clients,
                observers,
                dispatch,
                scripting,
                persistence,
                maintenance,
                replication,
                cluster,
                info,
                acl,
                gracefulShutdown);
        if (cluster != null) {
            cluster.subscribeToMapChanges(shardMember, observers.keyWaits, clients.channels);
        }
        acl.loadUsers(commands, directory);
        periodicTasks =
                new PeriodicParts(core, peers, scripting, persistence, maintenance, replication, cluster, info, acl);
        server = new RespServer(
                clients.limits,
                eventLoopCount(serverConfig),
                clients.sessions,
                shardMember.replyGate(),
                peers.tls,
                dispatch.dispatchers::create,
                loopWatch);
    }

    /// Creates the state of a node that is loading, and is not a master yet.
    private static ServingState newServingState(Config config, String nodeId) {
        var state = new ServingState(ClusterConfig.of(config).isEnabled(), nodeId);
        state.addRestrictions(ServingState.LOADING | ServingState.REPLICA);
        state.setPreferredEndpoint(
                config.subscribe(ClusterConfig::of, next -> state.setPreferredEndpoint(next.preferredEndpointType()))
                        .preferredEndpointType());
        return state;
    }

    private GracefulShutdown newShutdown() {
        var control = cluster == null ? null : cluster.controlLink();
        IntSupplier shutdownSeconds = () -> ProcessConfig.of(config).shutdownTimeoutSeconds();
        return new GracefulShutdown(
                state,
                new ShutdownRewrite(persistence.recovery(), persistence.rewriter()),
                new ShutdownFailover(shardMember, control, peers.sentinels, shutdownSeconds),
                dispatch.pauses,
                new ShutdownCatchUp(shardMember, dispatch.pauses, replication.writeBarrier, shutdownSeconds),
                persistence.saver(),
                storage.keyspace.locks(),
                this);
    }

    /// Begins to listen, loads the data, and returns when the node serves.
    ///
    /// @throws IOException if an address cannot be bound or the data cannot be loaded; the caller closes the
    /// node
    public void start() throws IOException {
        var serverConfig = ServerConfig.of(config);
        try {
            TlsDirectives.configureAndSubscribe(config, peers.tls);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
        shardMember.prepareInitialRole();
        server.listen(serverConfig);
        config.addRewriteCheck(next -> server.requireBindingsKnownToWork(ServerConfig.of(next), serverConfig));
        config.addRewriteCheck(next -> TlsDirectives.requireValidAfterRestart(next, peers.tls));
        if (state.isClusterEnabled()) {
            var external = ExternalAccessConfig.of(config);
            server.listenExternal(
                    serverConfig.bindAddresses(),
                    external.externalPort(),
                    external.externalTlsPort(),
                    serverConfig.tcpBacklog());
        }
        config.subscribe(ServerConfig::of, this::rebindServer);
        if (monitoring.openHttpPort()) {
            periodicTasks.nonBlockingTasks.add(loopWatch::submitProbes);
        }
        LOG.log(Level.INFO, "Running mode={0}, port={1}.", new Object[] {
            state.isClusterEnabled() ? "cluster" : "standalone", Integer.toString(server.port())
        });
        LOG.log(Level.INFO, "Server initialized");

        shardMember.start(persistence.recovery().recoverAtStartup(maintenance.defragmenter::compactIfShortOfMemory));
        persistence.reserveDiskSpace();
        maintenance.expirer.start();
        maintenance.defragmenter.start();
        persistence.saver().onDataLoaded();
        periodicTasks.start();
        peers.server.offerServices(peerServices().toArray(BindableService[]::new));
        if (cluster != null) {
            cluster.meetService().start();
        }
        state.liftRestrictions(ServingState.LOADING); // last, because clients may write from here on
        if (serverConfig.port() != 0) {
            LOG.log(Level.INFO, "Ready to accept connections tcp");
        }
        if (serverConfig.tlsPort() != 0) {
            LOG.log(Level.INFO, "Ready to accept connections tls");
        }
        if (!serverConfig.unixSocketPath().isEmpty()) {
            LOG.log(Level.INFO, "Ready to accept connections unix");
        }
    }

    private List<BindableService> peerServices() {
        var services = new ArrayList<BindableService>(shardMember.createGrpcServices(
                this::applyClusterMap,
                cluster == null ? null : cluster.slotOwnership(),
                cluster == null ? null : cluster.controlLink()));
        services.add(new BackupService(shardMember, persistence.saver(), core.clock()));
        if (cluster != null) {
            services.addAll(cluster.createPeerServices(clients.channels));
        }
        return services;
    }

    /// For the parts that are created before the table, because commands need them.
    private CommandTable commands() {
        return commands;
    }

    /// For the parts that are created before the server.
    private RespServer server() {
        return server;
    }

    /// Listens on the new addresses and ports. In a cluster, the other nodes know this node by its port.
    private void rebindServer(ServerConfig newConfig) throws ConfigException {
        if (state.isClusterEnabled() && !server.listensOnPortsOf(newConfig)) {
            throw new ConfigException("port", "the port of a node in a cluster cannot change while it runs");
        }
        server.rebind(newConfig);
    }

    private void applyClusterMap(ClusterMap map) {
        if (cluster != null) {
            cluster.controlLink().applyMapAndWait(map);
        }
    }

    /// The RESP port.
    public int port() {
        return server.port();
    }

    /// The RESP port with TLS; 0 if there is none.
    public int tlsPort() {
        return server.tlsPort();
    }

    /// M for a master, S for a replica, as in log lines.
    public char roleLetter() {
        return shardMember.isMaster() ? RedisLogFormatter.ROLE_MASTER : RedisLogFormatter.ROLE_REPLICA;
    }

    /// What the node is doing while it starts or shuts down; empty while it serves.
    String progressText() {
        if (state.hasRestriction(ServingState.LOADING)) {
            return "Loading %.0f %%"
                    .formatted(persistence.recovery().loader().progress().loadedPercent());
        }
        return gracefulShutdown.isInProgress() ? "Ending" : "";
    }

    /// Whether liveness probes succeed.
    boolean isAlive() {
        return health.reasonsNotAlive().isEmpty();
    }

    /// The object that shuts down the node and ends its process.
    GracefulShutdown gracefulShutdown() {
        return gracefulShutdown;
    }

    /// Returns when the event loops have completed all earlier tasks.
    void drainEventLoops() {
        server.awaitQueuedTasks();
    }

    /// Closes everything, last first. All acknowledged writes are in the append-only file afterwards, if there is one.
    @Override
    public void close() {
        if (cluster != null) {
            cluster.meetService().transferSentinelLeadership();
        }
        maintenance.defragmenter.close();
        server.close();
        scripting.close();
        if (cluster != null) {
            cluster.slotMigrations().close();
        }
        dispatch.close();
        monitoring.close();
        if (cluster != null) {
            cluster.close();
        }
        peers.server.close();
        shardMember.close();
        maintenance.expirer.close();
        if (cluster != null) {
            cluster.stopMapChangeExecutor();
        }
        replication.migrator.close();
        peers.tls.close();
        core.timer().shutdownNow();
        periodicTasks.close();
        clients.accounts.close();
        closeFiles(() -> {
            try (storage.stateDirectory) {
                persistence.close();
            }
        });
    }

    /// Completes the file, even if [#close()] is still waiting for other threads.
    void closeAppendOnlyFile() {
        closeFiles(persistence.recovery()::close);
    }

    private static void closeFiles(Closeable files) {
        try {
            files.close();
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "Closing the append-only file failed: it may lack the last writes", e);
        }
    }

    /// Ends the process after an I/O error of the append-only file, because no further write could be acknowledged.
    private static void haltAfterIoError(IOException error) {
        LOG.log(Level.SEVERE, error.getMessage(), error);
        Runtime.getRuntime().halt(1);
    }

    private static int eventLoopCount(ServerConfig config) {
        if (config.ioThreadCount() > Cores.EVENT_LOOPS_MAX) {
            LOG.log(
                    Level.WARNING,
                    "io-threads is {0}, but the memory limit of the process allows only {1}. Raise it, or -Xmx",
                    new Object[] {config.ioThreadCount(), Cores.EVENT_LOOPS_MAX});
        }
        return Math.min(config.ioThreadCount(), Cores.EVENT_LOOPS_MAX);
    }
}
