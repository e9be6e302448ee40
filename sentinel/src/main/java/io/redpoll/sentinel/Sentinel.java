package io.redpoll.sentinel;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.node.config.MetricsConfig;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.node.server.Version;
import io.redpoll.platform.net.BindAddresses;
import io.redpoll.platform.net.DnsCacheSettings;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.process.Cores;
import io.redpoll.platform.process.Daemon;
import io.redpoll.platform.process.HeapCleaner;
import io.redpoll.platform.process.LogFile;
import io.redpoll.platform.process.ServiceManager;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.platform.tls.TlsException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ReleaseRequest;
import io.redpoll.sentinel.config.DataDirectory;
import io.redpoll.sentinel.config.FileUpdates;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.config.SentinelFile;
import io.redpoll.sentinel.control.ClusterCreation;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.resp.SentinelRespServer;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A sentinel process: reads its configuration, joins the group, serves clients until SIGTERM or SHUTDOWN.
public final class Sentinel implements AutoCloseable {
    /// The lock on the data directory, held as long as the process runs.
    private static final AtomicReference<DataDirectory> LOCKED_DIRECTORY = new AtomicReference<>();

    private static final int EXIT_FAILURE = 1;
    private static final int MESSAGE_BYTES_MAX = 4 << 20;

    private static final String USAGE = "Usage: redpoll-sentinel /path/to/sentinel.conf [--directive value …]";

    /// Texts that the program prints instead of starting the server, keyed by the first command-line argument.
    private static final Map<String, String> HELP_TEXT_BY_OPTION =
            Map.of("-v", Version.VERSION_LINE, "--version", Version.VERSION_LINE, "-h", USAGE, "--help", USAGE);

    private final @Nullable MonitoringPort monitoringPort;
    private final TlsContext tls = new TlsContext();
    private final PeerServer peerServer = new PeerServer(MESSAGE_BYTES_MAX);
    private final ControlPlane controlPlane;
    private final SentinelRespServer respServer;
    private final FileUpdates configFileUpdates;
    private final @Nullable Thread clusterCreationThread;
    private final Thread replicaDiscoveryThread;

    /// Starts everything, and returns when clients are served. Does not wait for other sentinels.
    ///
    /// @throws IOException if a port is in use or the directory cannot be used
    public Sentinel(SentinelConfig config, SentinelLog log) throws IOException, InterruptedException {
        this(config, log, new LoopWatch(MonotonicClock.SYSTEM), null);
    }

    /// Like [#Sentinel(SentinelConfig, SentinelLog)].
    ///
    /// @param eventLoopWatchdog the monitor to which this sentinel adds its event loops
    /// @param restartToJoinGroup restarts this sentinel under a given address, so that it can join another group,
    ///     and returns at once; null if a restart is not possible
    Sentinel(
            SentinelConfig config,
            SentinelLog log,
            LoopWatch eventLoopWatchdog,
            @Nullable Consumer<HostAndPort> restartToJoinGroup)
            throws IOException, InterruptedException {
        try {
            tls.configure(config.tlsConfig());
        } catch (TlsException failure) {
            throw new IOException(failure.getMessage(), failure);
        }
        log.configure(config.directives().config().subscribe(ProcessConfig::of, log::configure));
        ProcessConfig.applySourceAddress(config.directives().config());
        var events = new Events(log);
        monitoringPort = openMonitoringPort(config.metricsConfig(), eventLoopWatchdog, log);
        var sentinelId = Identity.loadOrCreate(config.directory(), config.sentinelId());
        var peerCredentials = new ConfiguredLogins(config);
        configFileUpdates = new FileUpdates(config.configRewrite(), sentinelId, events);
        var assignedGroup = AssignedGroup.loadFrom(config.directory());
        HostAndPort ownAddress;
        InitialGroup initialGroup;
        if (assignedGroup == null) {
            ownAddress = OwnAddress.resolve(config);
            initialGroup = InitialGroup.fromConfig(config, ownAddress);
        } else {
            var group = assignedGroup.withConfiguredAddresses(config);
            ownAddress = group.ownAddress();
            initialGroup = prepareAssignedGroup(group, config, log, events);
        }
        log.notice("Sentinel ID is " + sentinelId);
        var configFileProposals = new FileProposals(config, events, configFileUpdates);
        controlPlane = new ControlPlane(
                sentinelId,
                config.directory(),
                ownAddress,
                peerServer,
                peerCredentials,
                tls,
                initialGroup,
                config.raftTiming(),
                events,
                configFileProposals::proposeConfiguredMasters);
        if (restartToJoinGroup != null) {
            controlPlane.attachmentService().setReleaseHandler(request -> {
                var newOwnAddress = ownAddressFor(config, request);
                restartToJoinGroup.accept(newOwnAddress);
                return newOwnAddress;
            });
        }
        controlPlane.controlGroup().addListener(peerCredentials);
        try {
            respServer = new SentinelRespServer(
                    config, controlPlane, peerServer, tls, events, eventLoopWatchdog, Sentinel::exitInBackground);
        } catch (IOException failure) {
            controlPlane.close();
            throw failure;
        }
        clusterCreationThread = startClusterCreation(config, events);
        replicaDiscoveryThread = Thread.ofVirtual()
                .name("known replicas")
                .start(new KnownReplicas(config.knownReplicasByMaster(), controlPlane, events));
        try {
            controlPlane.loadOrCreateGroup();
            respServer.listen();
        } catch (IOException failed) {
            close();
            throw failed;
        }
        controlPlane.start();
        eventLoopWatchdog.addLoops(List.of(controlPlane.channels().probeLoop()));
        if (monitoringPort != null) {
            monitoringPort.monitorStartedSentinel(controlPlane, respServer);
        }
        log.notice("Running mode=sentinel, port=" + config.peerPort() + ".");
    }

    /// Exits on another thread, because the shutdown hook waits for the event loop that runs SHUTDOWN.
    private static void exitInBackground() {
        Thread.ofVirtual().name("shutdown").start(() -> System.exit(0));
    }

    private InitialGroup prepareAssignedGroup(
            AssignedGroup group, SentinelConfig config, SentinelLog log, Events events) throws IOException {
        if (config.announceHost() == null
                && !OwnAddress.isThisMachine(group.ownAddress().host())) {
            log.warning(
                    "The other sentinels know this one as " + group.ownAddress() + ", which is not an address of this"
                            + " machine. If the address has changed, set sentinel announce-ip to the new one, or better to"
                            + " a permanent host name, and sentinel peers to the addresses of all sentinels");
        }
        group.deleteFormerGroupData(config.directory());
        return InitialGroup.withListedMembers(
                InitialGroup.Origin.OPERATOR,
                () -> group.awaitAssignment(config.directory(), peerServer, events)
                        .members(),
                config.knownSentinels());
    }

    private static HostAndPort ownAddressFor(SentinelConfig config, ReleaseRequest request) {
        var others = request.getGroupList().stream()
                .map(peer -> Peer.of(peer).address())
                .toList();
        try {
            return OwnAddress.resolve(config, request.getAskedHost(), others);
        } catch (SocketException noNetworks) {
            throw new UncheckedIOException(noNetworks);
        }
    }

    /// Opens the monitoring port. Returns null if it is disabled, or if another process listens on it: a sentinel
    /// without metrics is better than no sentinel.
    private static @Nullable MonitoringPort openMonitoringPort(
            MetricsConfig config, LoopWatch eventLoopWatchdog, SentinelLog log) throws IOException {
        if (config.port() == 0) {
            return null;
        }
        try {
            return new MonitoringPort(config, eventLoopWatchdog);
        } catch (IOException e) {
            if (!BindAddresses.isPortInUseError(e)) {
                throw new IOException("Could not listen on port " + config.port() + " (metrics): " + e.getMessage(), e);
            }
            log.warning(
                    "Another process listens on port " + config.port() + " (metrics-port): this sentinel works without"
                            + " metrics and health checks until it is restarted with another metrics-port");
            return null;
        }
    }

    private @Nullable Thread startClusterCreation(SentinelConfig config, Events events) {
        var newClusterSize = config.newClusterSize();
        return newClusterSize == null
                ? null
                : Thread.ofVirtual()
                        .name("cluster creation")
                        .start(new ClusterCreation(
                                newClusterSize,
                                controlPlane.controlGroup(),
                                controlPlane.controlService(),
                                controlPlane.channels(),
                                events));
    }

    @Override
    public void close() throws IOException {
        controlPlane.controlService().resignLeadership();
        if (clusterCreationThread != null) {
            clusterCreationThread.interrupt();
        }
        replicaDiscoveryThread.interrupt();
        respServer.close();
        peerServer.close();
        controlPlane.close();
        configFileUpdates.close();
        if (monitoringPort != null) {
            monitoringPort.close();
        }
        tls.close();
    }

    public static void main(String[] arguments) {
        DnsCacheSettings.disableNegativeCache();
        Cores.limitThreadPools();
        if (arguments.length > 0 && HELP_TEXT_BY_OPTION.containsKey(arguments[0])) {
            System.out.println(HELP_TEXT_BY_OPTION.get(arguments[0]));
            return;
        }
        var configFile = new SentinelFile();
        try {
            var config = configFile.read(ConfigSources.read(List.of(arguments), "", System.getenv()));
            var systemd = ServiceManager.of(config.processConfig().supervisionMode());
            if (config.processConfig().isDaemon() && !systemd.isNotifyingSystemd() && !Daemon.isBackgroundProcess()) {
                System.exit(Daemon.startInBackground(new byte[0]));
            }
            var dataDirectory = DataDirectory.openAndLock(config);
            LOCKED_DIRECTORY.set(dataDirectory);
            run(config.withDirectory(dataDirectory.path()), configFile.ignoredDirectives(), systemd);
        } catch (ConfigFileException failure) {
            System.err.println(failure.fullReport());
            System.exit(EXIT_FAILURE);
        } catch (InterruptedException interrupted) {
            System.exit(EXIT_FAILURE);
        } catch (IOException failed) {
            System.err.println("Fatal: " + failed.getMessage());
            System.exit(EXIT_FAILURE);
        }
    }

    /// The start counts as successful before the other sentinels are found, because they may be started after this one.
    private static void run(SentinelConfig config, List<String> ignoredDirectives, ServiceManager systemd)
            throws IOException, InterruptedException {
        var syslog = ProcessConfig.openSyslog(config.directives().config());
        var log = new SentinelLog(
                openLogOutput(config.processConfig().logFile()), syslog, Clock.system(ZoneId.systemDefault()));
        log.configure(config.processConfig());
        log.redirectLibraryLogs();
        RedisLogFormatter.logUncaughtExceptions();
        log.notice("The data of this sentinel is in " + config.directory());
        if (!ignoredDirectives.isEmpty()) {
            log.notice("Directives without effect: " + String.join(", ", ignoredDirectives));
        }
        if (syslog != null) {
            syslog.unreachableWarning().ifPresent(log::warning);
        }
        if (ServiceManager.isSupervisorMissing(config.processConfig().supervisionMode())) {
            log.warning("supervised " + config.processConfig().supervisionMode()
                    + " has no effect: systemd has not started this process");
        }
        var eventLoopWatchdog = new LoopWatch(MonotonicClock.SYSTEM);
        systemd.startReporting(() -> "", eventLoopWatchdog::checkResponsiveAndProbe);
        systemd.reportReady("Starting");
        if (Daemon.isBackgroundProcess()) {
            Daemon.reportReady();
        }
        var sentinelProcess = new SentinelProcess(config, log, eventLoopWatchdog);
        sentinelProcess.start();
        systemd.reportReady("Running");
        HeapCleaner.start();
        if (!config.processConfig().pidFile().isEmpty()) {
            writePidFile(Path.of(config.processConfig().pidFile()), log);
        }
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> {
            systemd.reportStopping();
            shutDownAndHalt(sentinelProcess, config, log);
        }));
    }

    /// Writes the pid file. A failure is not fatal: a sentinel without a pid file is better than no sentinel.
    private static void writePidFile(Path pidFile, SentinelLog log) {
        try {
            Files.writeString(pidFile, ProcessHandle.current().pid() + "\n");
        } catch (IOException e) {
            log.warning("Cannot write the pid file, continuing without it: " + ErrorText.of(e));
        }
    }

    private static PrintStream openLogOutput(String logFile) throws IOException {
        return logFile.isEmpty()
                ? System.out
                : new PrintStream(new LogFile(Path.of(logFile)), true, StandardCharsets.UTF_8);
    }

    /// Ends with status 0 after SIGTERM, as Redis does.
    private static void shutDownAndHalt(SentinelProcess sentinelProcess, SentinelConfig config, SentinelLog log) {
        log.warning("Sentinel is now exiting");
        try {
            sentinelProcess.close();
            if (!config.processConfig().pidFile().isEmpty()) {
                Files.deleteIfExists(Path.of(config.processConfig().pidFile()));
            }
        } catch (IOException failed) {
            log.warning("Closing failed: " + failed.getMessage());
        }
        Runtime.getRuntime().halt(sentinelProcess.exitStatus());
    }
}
