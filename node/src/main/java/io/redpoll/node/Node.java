package io.redpoll.node;

import io.grpc.BindableService;
import io.netty.handler.ssl.SslContext;
import io.redpoll.node.backup.BackupService;
import io.redpoll.node.bus.BusService;
import io.redpoll.node.bus.Publications;
import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.changes.KeyspaceObservers;
import io.redpoll.node.cluster.ClusterCommands;
import io.redpoll.node.cluster.ClusterSection;
import io.redpoll.node.cluster.ClusterText;
import io.redpoll.node.cluster.NodeAnnouncement;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ExternalAccessConfig;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.config.MonitoringConfig;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.config.PubSubConfig;
import io.redpoll.node.config.RebalanceConfig;
import io.redpoll.node.config.RenamedCommands;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.SecurityConfig;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.MonitorCommands;
import io.redpoll.node.dispatch.TransactionCommands;
import io.redpoll.node.family.ClusterScanCommands;
import io.redpoll.node.family.ConfigCommands;
import io.redpoll.node.family.DataFamilies;
import io.redpoll.node.family.LolwutCommands;
import io.redpoll.node.introspection.CommandStatsSection;
import io.redpoll.node.introspection.DebugCommands;
import io.redpoll.node.introspection.HotKeysCommands;
import io.redpoll.node.introspection.InfoMetrics;
import io.redpoll.node.introspection.LatencyCommands;
import io.redpoll.node.introspection.LatencyStatsSection;
import io.redpoll.node.introspection.MemoryCommands;
import io.redpoll.node.introspection.MemoryFacts;
import io.redpoll.node.introspection.MemorySection;
import io.redpoll.node.introspection.MetricsPage;
import io.redpoll.node.introspection.SlowlogCommands;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.DiskReserve;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.ReservingDisk;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.metrics.PeriodicTasks;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.node.migration.KeyMigrator;
import io.redpoll.node.migration.MigrateCommands;
import io.redpoll.node.migration.SlotBalanceService;
import io.redpoll.node.persistence.ShutdownRewrite;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.PubSubCommands;
import io.redpoll.node.pubsub.Tracking;
import io.redpoll.node.pubsub.TrackingCommands;
import io.redpoll.node.replication.FullDiskFailover;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.node.replication.ShutdownCatchUp;
import io.redpoll.node.replication.ShutdownFailover;
import io.redpoll.node.replication.WatchingSentinels;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.security.AclCommands;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.server.ClientCommands;
import io.redpoll.node.server.ClientPauseCommands;
import io.redpoll.node.server.ClientsSection;
import io.redpoll.node.server.CommandCommands;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.server.ConnectionCommands;
import io.redpoll.node.server.CpuSection;
import io.redpoll.node.server.ErrorsSection;
import io.redpoll.node.server.Info;
import io.redpoll.node.server.KeyspaceSection;
import io.redpoll.node.server.ModuleCommands;
import io.redpoll.node.server.ModulesSection;
import io.redpoll.node.server.NodeHelloInfo;
import io.redpoll.node.server.RespServer;
import io.redpoll.node.server.SelectCommands;
import io.redpoll.node.server.ServerCommands;
import io.redpoll.node.server.ServerSection;
import io.redpoll.node.server.StatsSection;
import io.redpoll.node.server.TlsSection;
import io.redpoll.node.server.UpgradeCommands;
import io.redpoll.node.server.UserAccounts;
import io.redpoll.node.server.Version;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.net.BindAddresses;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.process.Cores;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.HttpsContext;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.Closeable;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A data node: constructs every package with `new`, lowest first, and closes them in the opposite order.
public final class Node implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Node.class.getName());

    private final Config config;
    private final StateDirectory stateDirectory;
    private final ServingState state;
    private final Channels channels;
    private final Info info;
    private final TlsContext tls = new TlsContext();
    private final GracefulShutdown shutdown;
    private final RespServer server;
    /// Nodes never send a larger message than a publication that waits for a replica.
    private final PeerServer peerServer = new PeerServer(Publications.WAITING_BYTES_MAX + (64 << 10));
    private final ShardMember member;
    /// Null if cluster mode is off.
    private final @Nullable ClusterParts cluster;

    private @Nullable MonitoringPort monitoring;
    private final LoopWatch loops;
    private final NodeHealth health;
    private final Keyspace keyspace;
    private final Journal journal;
    private final Counters counters = new Counters();
    private final DispatchParts dispatch;
    private final CommandTable commands;
    private final ScriptingParts scripting;
    private final PeerChannels peers;
    private final WatchingSentinels sentinels;
    private final Expirer expirer;
    private final Defragmenter defragmenter;
    private final PersistenceParts persistence;
    private final UserAccounts accounts;
    private final KeyMigrator migrations;
    private final PeriodicTasks periodicTasks;

    /// Ends commands and pauses at their time limits. So its tasks must never wait for a command or for the disk.
    private final ScheduledExecutorService timer = newTimer("timer");

    /// The periodic tasks that may wait, for instance for a change of the role.
    private final PeriodicTasks blockingTasks;

    private final ScheduledExecutorService blockingTimer = newTimer("blocking-tasks");

    /// Makes a node that does not serve yet, see [#start()].
    ///
    /// @param slab the allocator for the data; must not be shared with another node
    /// @throws IOException if its directory cannot be used
    Node(Config config, Slab slab) throws IOException {
        this(config, Disk.system(), slab, new LoopWatch(MonotonicClock.SYSTEM), Node::stopAtOnce, List.of());
    }

    /// Like [#Node(Config, Slab)].
    ///
    /// @param loops receives the event loops, to monitor them
    /// @param fatal called if writing the append-only file fails: no write must be acknowledged after that
    /// @param moreObservers receive all changes of keys, in addition to the node's own observers
    Node(
            Config config,
            Disk device,
            Slab slab,
            LoopWatch loops,
            Consumer<IOException> fatal,
            List<KeyspaceObserver> moreObservers)
            throws IOException {
        this.config = config;
        this.loops = loops;
        var serverConfig = ServerConfig.of(config);
        peers = new PeerChannels(() -> ClusterConfig.login(config), tls::toServers);
        sentinels = new WatchingSentinels(MonotonicClock.SYSTEM);

        var clock = Clock.SYSTEM;
        var keyspaceConfig = KeyspaceDirectives.follow(config);
        keyspace = new Keyspace(keyspaceConfig, slab, clock);
        var journalConfig = JournalDirectives.of(config);
        journal = new Journal(journalConfig);
        var reserve = new DiskReserve(device, journal.file());
        var disk = new ReservingDisk(device, reserve);
        var random = new SecureRandom();
        stateDirectory = StateDirectory.open(config);
        var identity = NodeIdentity.open(stateDirectory.path(), disk, random);

        accounts = new UserAccounts(config, journalConfig.directory(), clock);
        var users = accounts.users();
        var limits = new ConfiguredLimits(config, keyspaceConfig, users);
        var sessions = new Sessions(limits);
        channels = new Channels(limits::subscriberBytesMax);
        var clusterConfig = ClusterConfig.of(config);
        state = new ServingState(clusterConfig.isEnabled(), identity.nodeId());
        state.restrict(ServingState.LOADING | ServingState.REPLICA);
        state.preferredEndpoint(
                config.follow(ClusterConfig::of, next -> state.preferredEndpoint(next.preferredEndpoint()))
                        .preferredEndpoint());
        var pubSubConfig = new AtomicReference<PubSubConfig>();
        var notifications = new Notifications(channels);
        var tracking =
                new Tracking(sessions, slab, () -> pubSubConfig.get().trackedKeysMax(), keyspaceConfig::maxmemoryBytes);
        pubSubConfig.set(config.follow(PubSubConfig::of, next -> {
            pubSubConfig.set(next);
            notifications.publish(next.events());
            tracking.shrink();
        }));
        notifications.publish(pubSubConfig.get().events());
        var keyWaits = new KeyWaits(state);
        var observers = new KeyspaceObservers(keyspace, counters, tracking, notifications, keyWaits, moreObservers);
        dispatch = new DispatchParts(
                this::commands,
                state,
                keyspace,
                journal,
                clock,
                counters,
                keyWaits,
                observers,
                accounts.audit(),
                limits::subscriberBytesMax);

        persistence = new PersistenceParts(
                config,
                identity::shardId,
                keyspaceConfig,
                state,
                keyspace,
                journal,
                clock,
                dispatch,
                disk,
                reserve,
                slab,
                fatal);
        expirer = new Expirer(
                state,
                keyspace,
                journal,
                clock,
                counters,
                dispatch.logs.latency,
                observers,
                dispatch.evictions,
                MonotonicClock.SYSTEM);
        config.follow(KeyspaceDirectives::maxmemoryBytes, next -> expirer.wake());
        defragmenter =
                new Defragmenter(keyspace, slab, keyspaceConfig, this::releaseAllCachedBlocks, tracking::defragment);
        counters.atReset(defragmenter::resetStatistics);
        counters.atReset(keyspace::resetReclaimed);
        var announced = announced(identity.nodeId());
        member = new ShardMember(
                identity,
                new ShardMember.Address(announced.getHost(), announced.getPort(), announced.getPeerPort()),
                peers,
                tls,
                new LocalData(
                        state,
                        keyspace,
                        journal,
                        clock,
                        this::commands,
                        dispatch.dispatchers,
                        dispatch.appliers,
                        observers,
                        keyWaits,
                        dispatch.pauses,
                        dispatch.evictions,
                        expirer,
                        persistence.snapshots(),
                        persistence.recovery(),
                        persistence.rewriter(),
                        persistence.saver(),
                        MonotonicClock.SYSTEM),
                sessions,
                () -> ReplicationConfig.of(config),
                stateDirectory.path(),
                disk,
                random,
                timer,
                sentinels,
                () -> state.slots().shardOfNode(identity.nodeId()) != null || !sentinels.isEmpty());
        member.onRoleSaved(master -> Thread.startVirtualThread(() -> ReplicationConfig.note(config, master)));
        config.afterRewrite(_ -> member.configurationRewritten(ReplicationConfig.isMasterSetOutsideFile(config)));
        member.requireLease(config.follow(now -> ClusterConfig.of(now).nodeTimeoutMs() > 0, member::requireLease));
        migrations = new KeyMigrator(state, dispatch.keysInTransit, dispatch.internalClients, peers, tls, timer);
        config.follow(ReplicationConfig::of, next -> member.applyServingLimits());
        member.configure(config.follow(StrictConfig::of, next -> {
            next.check();
            member.configure(next);
        }));
        cluster = clusterConfig.isEnabled()
                ? new ClusterParts(
                        config,
                        announced,
                        peers,
                        peerServer,
                        tls,
                        stateDirectory.path(),
                        state,
                        keyspace,
                        journal,
                        counters,
                        this::commands,
                        keyWaits,
                        dispatch,
                        member,
                        clock)
                : null;
        var control = cluster == null ? null : cluster.control();
        IntSupplier shutdownSeconds = () -> ProcessConfig.of(config).shutdownTimeoutSeconds();
        shutdown = new GracefulShutdown(
                state,
                new ShutdownRewrite(persistence.recovery(), persistence.rewriter()),
                new ShutdownFailover(member, control, sentinels, shutdownSeconds),
                dispatch.pauses,
                new ShutdownCatchUp(member, dispatch.pauses, shutdownSeconds),
                persistence.saver(),
                keyspace.locks(),
                this);
        health = new NodeHealth(state, member, shutdown, loops);
        var replicaBroadcast = member.broadcast();
        member.onPublication(message -> BusService.deliverFromMaster(channels, message, replicaBroadcast::forward));
        var greeting = new NodeHelloInfo(
                ServerConfig.dialect(config),
                state,
                member::isShownAsMaster,
                () -> ClusterConfig.availabilityZone(config));
        config.follow(MonitoringConfig::of, dispatch.logs::configure);
        dispatch.logs.configure(MonitoringConfig.of(config));
        var memory = new MemoryFacts(keyspace, sessions, journal);
        var stats = new StatsSection(
                counters,
                sessions,
                accounts.log(),
                channels,
                tracking,
                () -> new StatsSection.Synchronizations(
                        member.replicas().fullSyncs(),
                        member.replicas().partialSyncs(),
                        member.replicas().refusedPartialSyncs()),
                defragmenter::statistics);
        LongSupplier operations = () -> counters.sum(loop -> loop.commands) + keyspace.changes();
        blockingTasks = new PeriodicTasks(blockingTimer, operations);
        blockingTasks.add(persistence.rewriter()::requestIfDue);
        blockingTasks.add(persistence.saver()::beginIfDue);
        blockingTasks.add(persistence.space()::measureIfDue);
        blockingTasks.add(member::tick);
        blockingTasks.add(new FullDiskFailover(member, control, sentinels)::tick);
        blockingTasks.add(migrations::closeIdle);
        periodicTasks = new PeriodicTasks(timer, operations);
        periodicTasks.add(() -> journal.trim(MonotonicClock.SYSTEM.nowNs()));
        periodicTasks.add(stats::sample);
        periodicTasks.add(memory::sample);
        periodicTasks.add(defragmenter::wakeIfDue);
        scripting = new ScriptingParts(config, dispatch.longCommands, counters, persistence.recovery(), timer);
        periodicTasks.add(scripting.scripts()::followCeiling);
        info = new Info(List.<InfoSection>of(
                new ServerSection(
                        clock,
                        greeting,
                        this::port,
                        this::listeners,
                        ProcessConfig.of(config).supervised(),
                        config.file()),
                new ClientsSection(sessions, limits, keyWaits, observers.watches()),
                new MemorySection(
                        memory, keyspaceConfig, scripting.cache(), scripting.functions(), keyspace, defragmenter),
                persistence.section(),
                stats,
                member.infoSection(() -> JournalDirectives.of(config)),
                new TlsSection(tls, clock),
                new CpuSection(),
                new ModulesSection(),
                new CommandStatsSection(this::commands, counters),
                new ErrorsSection(counters),
                new LatencyStatsSection(this::commands, counters, () -> MonitoringConfig.of(config)),
                new ClusterSection(
                        state,
                        () -> cluster == null ? 0 : cluster.bus().links(),
                        () -> cluster == null ? 0 : cluster.bus().dropped()),
                new KeyspaceSection(keyspace)));
        var rights = new PeerRights(
                cluster == null ? PeerRights.ServerKind.NODE : PeerRights.ServerKind.CLUSTER_NODE,
                users,
                this::commands);
        users.onChange(peerServer::checkRights);
        var userChanges = accounts.changes(
                sessions, channels, cluster == null ? UserChanges.Cluster.NONE : cluster.users(rights));
        var families = new ArrayList<>(DataFamilies.make(
                keyspace::databases,
                keyspaceConfig,
                () -> BloomConfig.of(config),
                limits::argumentBytesMax,
                state::isClusterEnabled));
        families.addAll(List.of(
                new ClusterScanCommands(
                        state::isClusterEnabled,
                        slot -> state.slots().isServed(slot),
                        slot -> state.slots().stateOf(slot) == SlotState.IMPORTING_ATOMICALLY),
                new TransactionCommands(),
                new PubSubCommands(channels, cluster == null ? replicaBroadcast : cluster.bus()),
                new TrackingCommands(tracking, sessions),
                new ClusterCommands(state, announced, keyspace, journal::end),
                new ConnectionCommands(
                        users,
                        session -> {
                            channels.unsubscribeAll(session);
                            tracking.end(session);
                        },
                        greeting),
                new UpgradeCommands(peerServer, rights),
                new SelectCommands(keyspace, state),
                new ClientCommands(sessions, users, keyspace.databases(), keyspaceConfig::isImporting),
                new AclCommands(users, accounts.log(), userChanges, this::commands),
                new ClientPauseCommands(dispatch.pauses, MonotonicClock.SYSTEM, timer),
                new ModuleCommands(),
                new ServerCommands(info, keyspace, clock, shutdown),
                new CommandCommands(this::commands),
                new LolwutCommands("Redpoll " + Version.VERSION + ", Redis ver. " + Version.REDIS_VERSION),
                new MonitorCommands(dispatch.monitors),
                new SlowlogCommands(dispatch.logs),
                new HotKeysCommands(dispatch.logs.hotKeys, state, clock),
                new LatencyCommands(dispatch.logs.latency, counters, clock, this::commands),
                new MemoryCommands(memory, keyspace, defragmenter),
                new DebugCommands(
                        () -> SecurityConfig.of(config).debugCommand(),
                        keyspace,
                        dispatch.internalClients,
                        dispatch.scriptsMayDebug,
                        expirer,
                        persistence.reload()),
                new ConfigCommands(config, counters::reset),
                new MigrateCommands(migrations, state::masterPeriod)));
        families.addAll(member.commands(
                master -> ReplicationConfig.note(config, () -> master),
                control,
                cluster == null ? otherKeys -> null : cluster::deleteOldCopies));
        families.addAll(persistence.commands());
        families.addAll(scripting.commands());
        if (cluster != null) {
            families.addAll(cluster.commands());
            blockingTasks.add(cluster.slotMigrations()::tick);
            blockingTasks.add(cluster.oldCopies()::tick);
            cluster.control().onMap(member::mapChanged);
            cluster.control().onMap(map -> keyWaits.redirectAll());
            cluster.control()
                    .onMap(map -> channels.endSubscriptionsOfLostSlots(
                            slot -> map.isOwnShard(slot) || map.stateOf(slot).isImporting()));
            cluster.control().onMap(map -> cluster.bus().mapChanged());
        }
        commands = table(families, config);
        accounts.load(commands);
        if (control != null) {
            accounts.joinCluster(userChanges, control.savedMap().getUsers(), stateDirectory.path(), commands);
            blockingTasks.add(() -> userChanges.publishEdits(commands));
            control.checkUsers(next -> userChanges.canLoad(next, commands));
            control.onMap(map -> userChanges.applyClusterUsers(map.map().getUsers(), commands));
        }

        server = new RespServer(
                limits, eventLoops(serverConfig), sessions, member.gate(), tls, dispatch.dispatchers::create);
        server.watch(loops);
    }

    /// Creates a timer that removes cancelled tasks at once. Most timeouts of blocked clients are cancelled, and must
    /// not stay in memory until they are due.
    static ScheduledThreadPoolExecutor newTimer(String name) {
        var timer = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory());
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    /// Begins to listen, loads the data, and returns when the node serves.
    ///
    /// @throws IOException if an address cannot be bound or the data cannot be loaded; the caller closes the
    /// node
    public void start() throws IOException {
        var serverConfig = ServerConfig.of(config);
        try {
            TlsDirectives.follow(config, tls);
        } catch (ConfigException e) {
            throw new IOException(e.reason(), e);
        }
        member.prepare();
        server.listen(serverConfig);
        config.checkRewrite(next -> server.checkNextStart(ServerConfig.of(next), serverConfig));
        config.checkRewrite(next -> TlsDirectives.checkNextStart(next, tls));
        if (state.isClusterEnabled()) {
            var external = ExternalAccessConfig.of(config);
            server.listenExternal(serverConfig.bind(), external.port(), external.tlsPort(), serverConfig.tcpBacklog());
        }
        config.follow(ServerConfig::of, this::move);
        monitor(MetricsConfig.of(config));
        LOG.log(Level.INFO, "Running mode={0}, port={1}.", new Object[] {
            state.isClusterEnabled() ? "cluster" : "standalone", Integer.toString(server.port())
        });
        LOG.log(Level.INFO, "Server initialized");

        member.start(persistence.recovery().start(defragmenter::compactIfShortOfMemory));
        persistence.reserveSpace();
        expirer.start();
        defragmenter.start();
        persistence.saver().loaded();
        periodicTasks.start();
        blockingTasks.start();
        peerServer.offer(peerServices().toArray(BindableService[]::new));
        if (cluster != null) {
            cluster.joining().start();
        }
        state.lift(ServingState.LOADING); // last, because clients may write from here on
        if (serverConfig.port() != 0) {
            LOG.log(Level.INFO, "Ready to accept connections tcp");
        }
        if (serverConfig.tlsPort() != 0) {
            LOG.log(Level.INFO, "Ready to accept connections tls");
        }
        if (!serverConfig.unixSocket().isEmpty()) {
            LOG.log(Level.INFO, "Ready to accept connections unix");
        }
    }

    /// Opens the HTTP port for metrics and health checks, which also answers while the data is loading.
    private void monitor(MetricsConfig metricsConfig) throws IOException {
        if (metricsConfig.port() == 0) {
            return;
        }
        SslContext https = null;
        if (metricsConfig.isEncrypted()) {
            https = HttpsContext.of(config.follow(TlsDirectives::of, TlsDirectives::checkHttps));
            config.checkRewrite(next -> TlsDirectives.checkHttps(TlsDirectives.of(next)));
        }
        var metrics = new MetricsPage();
        metrics.add(new InfoMetrics(this::facts));
        metrics.add(new NodeMetrics(state, member, journal, persistence.recovery(), dispatch.logs.slow, loops));
        try {
            monitoring = new MonitoringPort(metricsConfig, https, health, metrics);
        } catch (IOException e) {
            metrics.close();
            if (!BindAddresses.isInUse(e)) {
                throw new IOException(
                        "Could not listen on port %d (metrics): %s".formatted(metricsConfig.port(), e.getMessage()), e);
            }
            LOG.log(
                    Level.WARNING,
                    "Another process listens on port {0} (metrics-port): this node serves its clients without metrics and"
                            + " health checks until it is restarted with another metrics-port",
                    Integer.toString(metricsConfig.port()));
            return;
        }
        periodicTasks.add(loops::ask);
    }

    private Stream<String> facts() {
        var all = info.everything();
        return state.isClusterEnabled()
                ? Stream.concat(all, ClusterText.info(state).lines())
                : all;
    }

    private List<BindableService> peerServices() {
        var services = new ArrayList<BindableService>(member.services(
                this::take,
                cluster == null ? null : cluster.slotOwnership(),
                cluster == null ? null : cluster.control()));
        services.add(new BackupService(member));
        if (cluster != null) {
            services.add(new BusService(channels));
            services.add(cluster.slotReceiver());
            services.add(cluster.joining());
            services.add(new SlotBalanceService(
                    state,
                    keyspace,
                    counters,
                    cluster.slotMigrations(),
                    () -> RebalanceConfig.of(config).mode()));
        }
        return services;
    }

    /// For the parts that are created before the table, because commands need them.
    private CommandTable commands() {
        return commands;
    }

    private static CommandTable table(List<Family> families, Config config) throws IOException {
        var table = CommandTable.of(families.toArray(Family[]::new));
        try {
            table.rename(RenamedCommands.of(config).newNames());
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        return table;
    }

    /// Listens on the new addresses and ports. In a cluster, the other nodes know this node by its port.
    private void move(ServerConfig to) throws ConfigException {
        if (state.isClusterEnabled() && !server.listensAt(to)) {
            throw new ConfigException("port", "the port of a node in a cluster cannot change while it runs");
        }
        server.move(to);
    }

    private void take(ClusterMap map) {
        if (cluster != null) {
            cluster.control().applyNow(map);
        }
    }

    /// The RESP port.
    public int port() {
        return server.port();
    }

    private List<String> listeners() {
        return server.listeners();
    }

    /// The RESP port with TLS; 0 if there is none.
    public int tlsPort() {
        return server.tlsPort();
    }

    /// M for a master, S for a replica, as in log lines.
    public char role() {
        return member.isMaster() ? RedisLogFormatter.MASTER : RedisLogFormatter.REPLICA;
    }

    /// Frees memory that the event loops keep for reuse. For the defragmenter, which is created before the server.
    private void releaseAllCachedBlocks() {
        server.releaseAllCachedBlocks();
    }

    /// What the node is doing while it starts or shuts down; empty while it serves.
    String progress() {
        if (state.is(ServingState.LOADING)) {
            return "Loading %.0f %%".formatted(persistence.recovery().progress().percent());
        }
        return shutdown.isInProgress() ? "Ending" : "";
    }

    /// Whether liveness probes succeed.
    boolean isAlive() {
        return health.dead().isEmpty();
    }

    /// The object that shuts down the node and ends its process.
    GracefulShutdown shutdown() {
        return shutdown;
    }

    /// Returns when the event loops have completed all earlier tasks.
    void drain() {
        server.drain();
    }

    /// Closes everything, last first. All acknowledged writes are in the append-only file afterwards, if there is one.
    @Override
    public void close() {
        if (cluster != null) {
            cluster.joining().resignSentinel();
        }
        defragmenter.close();
        server.close();
        scripting.close();
        if (cluster != null) {
            cluster.slotMigrations().close();
        }
        dispatch.close();
        if (monitoring != null) {
            monitoring.close();
        }
        if (cluster != null) {
            cluster.close();
        }
        peerServer.close();
        member.close();
        expirer.close();
        if (cluster != null) {
            cluster.stopThread();
        }
        migrations.close();
        tls.close();
        timer.shutdownNow();
        blockingTimer.shutdownNow();
        accounts.close();
        closeFiles(() -> {
            try (stateDirectory) {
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

    private NodeEntry announced(String nodeId) throws IOException {
        try {
            return NodeAnnouncement.of(config, nodeId, stateDirectory.path());
        } catch (IOException e) {
            stateDirectory.close();
            throw e;
        }
    }

    /// Ends the process after an I/O error of the append-only file, because no further write could be acknowledged.
    private static void stopAtOnce(IOException error) {
        LOG.log(Level.SEVERE, error.getMessage(), error);
        Runtime.getRuntime().halt(1);
    }

    private static int eventLoops(ServerConfig config) {
        if (config.ioThreads() > Cores.EVENT_LOOPS_MAX) {
            LOG.log(
                    Level.WARNING,
                    "io-threads is {0}, but the memory limit of the process allows only {1}. Raise it, or -Xmx",
                    new Object[] {config.ioThreads(), Cores.EVENT_LOOPS_MAX});
        }
        return Math.min(config.ioThreads(), Cores.EVENT_LOOPS_MAX);
    }
}
