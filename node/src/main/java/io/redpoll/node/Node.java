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
    private final LoopWatch eventLoopWatchdog;
    private final PeerParts peerParts;
    private final StorageParts storageParts;
    private final ClientParts clientParts;
    private final ServingState servingState;
    private final Core core;
    private final DispatchParts dispatchParts;
    private final ScriptingParts scriptingParts;
    private final PersistenceParts persistenceParts;
    private final MaintenanceParts maintenanceParts;
    private final ReplicationParts replicationParts;
    private final ShardMember shardMember;

    /// Null if cluster mode is off.
    private final @Nullable ClusterParts clusterParts;

    private final GracefulShutdown gracefulShutdown;
    private final NodeHealth health;
    private final MonitoringParts monitoringParts;
    private final CommandTable commandTable;
    private final PeriodicParts periodicParts;
    private final RespServer respServer;

    /// Makes a node that does not serve yet, see [#start()].
    ///
    /// @param slab the allocator for the data; must not be shared with another node
    /// @throws IOException if its directory cannot be used
    Node(Config config, Slab slab) throws IOException {
        this(config, Disk.system(), slab, new LoopWatch(MonotonicClock.SYSTEM), Node::haltAfterIoError, List.of());
    }

    /// Like [#Node(Config, Slab)].
    ///
    /// @param eventLoopWatchdog receives the event loops, to monitor them
    /// @param onFatalError called if writing the append-only file fails: no write must be acknowledged after that
    /// @param moreObservers receive all changes of keys, in addition to the node's own observers
    Node(
            Config config,
            Disk disk,
            Slab slab,
            LoopWatch eventLoopWatchdog,
            Consumer<IOException> onFatalError,
            List<KeyspaceObserver> moreObservers)
            throws IOException {
        this.config = config;
        this.eventLoopWatchdog = eventLoopWatchdog;
        var serverConfig = ServerConfig.of(config);
        var clock = Clock.SYSTEM;
        peerParts = new PeerParts(config);
        storageParts = new StorageParts(config, disk, slab, clock);
        var stateDirectory = storageParts.stateDirectory.path();
        clientParts = new ClientParts(config, storageParts, clock);
        servingState = newServingState(config, storageParts.nodeIdentity.nodeId());
        var timer = PeriodicParts.newTimer("timer");
        core = new Core(
                config,
                servingState,
                storageParts.keyspace,
                storageParts.journal,
                clock,
                new Counters(),
                this::commandTable,
                timer);

        var observers = new ObserverParts(core, storageParts, clientParts, moreObservers);
        dispatchParts = new DispatchParts(core, clientParts, observers);
        scriptingParts = new ScriptingParts(core, dispatchParts.longRunningCommands);
        persistenceParts = new PersistenceParts(
                core, storageParts, dispatchParts, scriptingParts.createLibraryStorage(), onFatalError);
        maintenanceParts = new MaintenanceParts(
                core, storageParts, observers, dispatchParts, () -> respServer().releaseAllCachedBlocks());
        replicationParts = new ReplicationParts(
                core,
                peerParts,
                storageParts,
                clientParts,
                observers,
                dispatchParts,
                persistenceParts,
                maintenanceParts);
        shardMember = replicationParts.shardMember;
        clusterParts = servingState.isClusterEnabled()
                ? new ClusterParts(
                        core, peerParts, storageParts, observers.blockedClientWaits, dispatchParts, replicationParts)
                : null;
        gracefulShutdown = newGracefulShutdown();

        health = new NodeHealth(servingState, shardMember, gracefulShutdown, eventLoopWatchdog);
        dispatchParts.commandLogs.configure(
                config.subscribe(MonitoringConfig::of, dispatchParts.commandLogs::configure));
        var info = new InfoParts(
                core,
                peerParts,
                storageParts,
                clientParts,
                observers,
                dispatchParts,
                scriptingParts,
                persistenceParts,
                maintenanceParts,
                shardMember,
                clusterParts,
                this::respServer);
        var metrics = new NodeMetrics(
                servingState,
                shardMember,
                storageParts.journal,
                persistenceParts.dataRecovery(),
                dispatchParts.commandLogs.slowLog,
                eventLoopWatchdog);
        monitoringParts = new MonitoringParts(core, info.infoSections, health, metrics);

        var acl = new AclParts(core, peerParts, clientParts, clusterParts);
        commandTable = NodeCommands.createCommandTable(
                core,
                peerParts,
                storageParts,
                clientParts,
                observers,
                dispatchParts,
                scriptingParts,
                persistenceParts,
                maintenanceParts,
                replicationParts,
                clusterParts,
                info,
                acl,
                gracefulShutdown);
        if (clusterParts != null) {
            clusterParts.subscribeToMapChanges(shardMember, observers.blockedClientWaits, clientParts.pubSubChannels);
        }
        acl.loadUsers(commandTable, stateDirectory);
        periodicParts = new PeriodicParts(
                core,
                peerParts,
                scriptingParts,
                persistenceParts,
                maintenanceParts,
                replicationParts,
                clusterParts,
                info,
                acl);
        respServer = new RespServer(
                clientParts.clientLimits,
                eventLoopCount(serverConfig),
                clientParts.sessions,
                shardMember.replyGate(),
                peerParts.tlsContext,
                dispatchParts.dispatchers::create,
                eventLoopWatchdog);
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

    private GracefulShutdown newGracefulShutdown() {
        var controlLink = clusterParts == null ? null : clusterParts.controlLink();
        IntSupplier shutdownTimeoutSeconds = () -> ProcessConfig.of(config).shutdownTimeoutSeconds();
        return new GracefulShutdown(
                servingState,
                new ShutdownRewrite(persistenceParts.dataRecovery(), persistenceParts.aofRewriter()),
                new ShutdownFailover(shardMember, controlLink, peerParts.watchingSentinels, shutdownTimeoutSeconds),
                dispatchParts.clientPauses,
                new ShutdownCatchUp(
                        shardMember, dispatchParts.clientPauses, replicationParts.writeBarrier, shutdownTimeoutSeconds),
                persistenceParts.rdbSaver(),
                storageParts.keyspace.locks(),
                this);
    }

    /// Begins to listen, loads the data, and returns when the node serves.
    ///
    /// @throws IOException if an address cannot be bound or the data cannot be loaded; the caller closes the
    /// node
    public void start() throws IOException {
        var serverConfig = ServerConfig.of(config);
        try {
            TlsDirectives.configureAndSubscribe(config, peerParts.tlsContext);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
        shardMember.prepareInitialRole();
        respServer.listen(serverConfig);
        config.addRewriteCheck(next -> respServer.requireBindingsKnownToWork(ServerConfig.of(next), serverConfig));
        config.addRewriteCheck(next -> TlsDirectives.requireValidAfterRestart(next, peerParts.tlsContext));
        if (servingState.isClusterEnabled()) {
            var externalAccessConfig = ExternalAccessConfig.of(config);
            respServer.listenExternal(
                    serverConfig.bindAddresses(),
                    externalAccessConfig.externalPort(),
                    externalAccessConfig.externalTlsPort(),
                    serverConfig.tcpBacklog());
        }
        config.subscribe(ServerConfig::of, this::rebindServer);
        try {
            replicationParts.ownNodeEntry.followDirectives(
                    clusterParts == null ? (_, _) -> {} : clusterParts.controlLink()::updateAnnouncement);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
        if (monitoringParts.openHttpPortIfConfigured()) {
            periodicParts.nonBlockingTasks.add(eventLoopWatchdog::submitProbes);
        }
        LOG.log(Level.INFO, "Running mode={0}, port={1}.", new Object[] {
            servingState.isClusterEnabled() ? "cluster" : "standalone", Integer.toString(respServer.port())
        });
        LOG.log(Level.INFO, "Server initialized");

        shardMember.start(persistenceParts
                .dataRecovery()
                .recoverAtStartup(maintenanceParts.defragmenter::compactIfShortOfMemory));
        persistenceParts.reserveDiskSpace();
        maintenanceParts.keyExpirer.start();
        maintenanceParts.defragmenter.start();
        persistenceParts.rdbSaver().onDataLoaded();
        periodicParts.start();
        peerParts.grpcServer.offerServices(createPeerServices().toArray(BindableService[]::new));
        if (clusterParts != null) {
            clusterParts.start();
        }
        servingState.liftRestrictions(ServingState.LOADING); // last, because clients may write from here on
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

    private List<BindableService> createPeerServices() {
        var services = new ArrayList<BindableService>(shardMember.createGrpcServices(
                this::applyClusterMap,
                clusterParts == null ? null : clusterParts.slotOwnership(),
                clusterParts == null ? null : clusterParts.controlLink()));
        services.add(new BackupService(shardMember, persistenceParts.rdbSaver(), core.clock()));
        if (clusterParts != null) {
            services.addAll(clusterParts.createPeerServices(clientParts.pubSubChannels));
        }
        return services;
    }

    /// For the parts that are created before the table, because commands need them.
    private CommandTable commandTable() {
        return commandTable;
    }

    /// For the parts that are created before the server.
    private RespServer respServer() {
        return respServer;
    }

    /// Listens on the new addresses and ports. In a cluster, the other nodes know this node by its port.
    private void rebindServer(ServerConfig newConfig) throws ConfigException {
        if (servingState.isClusterEnabled() && !respServer.listensOnPortsOf(newConfig)) {
            throw new ConfigException("port", "the port of a node in a cluster cannot change while it runs");
        }
        respServer.rebind(newConfig);
    }

    private void applyClusterMap(ClusterMap map) {
        if (clusterParts != null) {
            clusterParts.controlLink().applyMapAndWait(map);
        }
    }

    /// The RESP port.
    public int port() {
        return respServer.port();
    }

    /// The RESP port with TLS; 0 if there is none.
    public int tlsPort() {
        return respServer.tlsPort();
    }

    /// M for a master, S for a replica, as in log lines.
    public char roleLetter() {
        return shardMember.isMaster() ? RedisLogFormatter.ROLE_MASTER : RedisLogFormatter.ROLE_REPLICA;
    }

    /// What the node is doing while it starts or shuts down; empty while it serves.
    String startOrShutdownStatusText() {
        if (servingState.hasRestriction(ServingState.LOADING)) {
            return "Loading %.0f %%"
                    .formatted(
                            persistenceParts.dataRecovery().loader().progress().loadedPercent());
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
        respServer.awaitQueuedTasks();
    }

    /// Closes everything, last first. All acknowledged writes are in the append-only file afterwards, if there is one.
    @Override
    public void close() {
        if (clusterParts != null) {
            clusterParts.meetService().transferSentinelLeadership();
        }
        maintenanceParts.defragmenter.close();
        respServer.close();
        scriptingParts.close();
        if (clusterParts != null) {
            clusterParts.slotMigrations().close();
        }
        dispatchParts.close();
        monitoringParts.close();
        if (clusterParts != null) {
            clusterParts.close();
        }
        peerParts.grpcServer.close();
        shardMember.close();
        maintenanceParts.keyExpirer.close();
        if (clusterParts != null) {
            clusterParts.stopMapChangeExecutor();
        }
        replicationParts.keyMigrator.close();
        peerParts.tlsContext.close();
        core.timerExecutor().shutdownNow();
        periodicParts.close();
        clientParts.userAccounts.close();
        closeFiles(() -> {
            try (storageParts.stateDirectory) {
                persistenceParts.close();
            }
        });
    }

    /// Completes the file, even if [#close()] is still waiting for other threads.
    void closeAppendOnlyFile() {
        closeFiles(persistenceParts.dataRecovery()::close);
    }

    private static void closeFiles(Closeable fileCloser) {
        try {
            fileCloser.close();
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
