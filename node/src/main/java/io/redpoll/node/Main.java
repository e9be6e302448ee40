package io.redpoll.node;

import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.ProcessConfig;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.Swap;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.node.server.Version;
import io.redpoll.platform.net.DnsCacheSettings;
import io.redpoll.platform.process.Cores;
import io.redpoll.platform.process.Daemon;
import io.redpoll.platform.process.HeapCleaner;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.ServiceManager;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The program `redpoll-node`: reads the arguments, sets up the log, the pid file and the signals, and runs a [Node].
public final class Main {
    private static final Logger LOG = Logger.getLogger(Main.class.getName());

    private static final String USAGE =
            "Usage: redpoll-node [/path/to/redis.conf] [-] [--directive value …]\nThe hyphen reads directives from stdin.";

    /// Options that make the program print a text and exit if they are its first argument, each with its text.
    private static final Map<String, String> HELP_OR_VERSION_TEXT_BY_OPTION =
            Map.of("-v", Version.VERSION_LINE, "--version", Version.VERSION_LINE, "-h", USAGE, "--help", USAGE);

    private Main() {}

    /// Runs a node until SHUTDOWN or a signal ends it. If it does not start, the exit code is 1.
    ///
    /// @param arguments `[file] [-] [--name value …]`; the hyphen reads directives from the standard input
    public static void main(String[] arguments) {
        DnsCacheSettings.disableNegativeCache();
        Cores.limitThreadPools();
        try {
            var argumentList = List.of(arguments);
            if (!argumentList.isEmpty() && HELP_OR_VERSION_TEXT_BY_OPTION.containsKey(argumentList.getFirst())) {
                System.out.println(HELP_OR_VERSION_TEXT_BY_OPTION.get(argumentList.getFirst()));
                return;
            }
            var configFromStdin = ConfigLines.readsStdin(argumentList) ? System.in.readAllBytes() : new byte[0];
            var config = NodeDirectives.read(
                    argumentList, new String(configFromStdin, StandardCharsets.UTF_8), System.getenv());
            var systemd = ServiceManager.of(ProcessConfig.of(config).supervisionMode());
            if (!ProcessConfig.of(config).isDaemon() || systemd.isNotifyingSystemd()) {
                runNode(config, systemd);
            } else if (Daemon.isBackgroundProcess()) {
                runNode(config, systemd);
                Daemon.reportReady();
            } else {
                System.exit(Daemon.startInBackground(configFromStdin));
            }
        } catch (ConfigFileException e) {
            exitWithError(e.fullReport());
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "The node does not start: {0}", e.getMessage());
            exitWithError(String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            LOG.log(Level.SEVERE, "The node does not start", e);
            exitWithError(e.toString());
        }
    }

    private static void exitWithError(String reason) {
        System.err.println(reason);
        System.exit(1);
    }

    private static void runNode(Config config, ServiceManager systemd) throws IOException {
        var processConfig = ProcessConfig.of(config);
        var roleLetterSource = new AtomicReference<Supplier<Character>>(() -> RedisLogFormatter.ROLE_STARTING);
        Supplier<Character> currentRoleLetter = () -> roleLetterSource.get().get();
        var syslog = ProcessConfig.openSyslog(config);
        RedisLogFormatter.install(
                newLogFormatter(currentRoleLetter, processConfig),
                processConfig.logLevel().lowestJavaLevel(),
                processConfig.logFile(),
                syslog);
        config.subscribe(ProcessConfig::of, next -> {
            RedisLogFormatter.setLogLevel(next.logLevel().lowestJavaLevel());
            RedisLogFormatter.replaceFormatter(newLogFormatter(currentRoleLetter, next));
        });
        ProcessConfig.applySourceAddress(config);
        logStart(config);
        char initialRoleLetter =
                startsAsReplica(config) ? RedisLogFormatter.ROLE_REPLICA : RedisLogFormatter.ROLE_MASTER;
        roleLetterSource.set(() -> initialRoleLetter);
        if (syslog != null) {
            syslog.unreachableWarning().ifPresent(LOG::warning);
        }
        if (ServiceManager.isSupervisorMissing(processConfig.supervisionMode())) {
            LOG.log(
                    Level.WARNING,
                    "supervised {0} has no effect: systemd has not started this process",
                    processConfig.supervisionMode());
        }
        config.ignoredDirectives().forEach(Config::warnOfIgnoredDirective);
        ProcessMemoryLimit.ofProcess()
                .configurationWarning(KeyspaceDirectives.maxmemoryBytes(config))
                .ifPresent(LOG::warning);
        var slab = new Slab();
        var acceptsAllData = new AtomicReference<BooleanSupplier>(() -> true);
        applyAndTrackMemoryLimit(config, slab, () -> acceptsAllData.get().getAsBoolean());
        long dataBytesMax = ProcessMemoryLimit.ofProcess().dataBytesMaxWithinCommand();
        Swap.PROCESS.enable(
                new Swap.Settings(() -> SnapshotConfig.of(config).directory(), slab::reservedBytes, dataBytesMax));
        var node = new Node(config, slab);
        systemd.startReporting(node::startOrShutdownStatusText, node::isAlive);
        node.gracefulShutdown().setCommittedToExitListener(systemd::reportStopping);
        handleSignals(node.gracefulShutdown(), config);
        if (!processConfig.pidFile().isEmpty()) {
            writePidFile(Path.of(processConfig.pidFile()));
        }
        HeapCleaner.start();
        node.start();
        roleLetterSource.set(node::roleLetter);
        // The temporary result of a read looks like data, and must not raise its own limit.
        acceptsAllData.set(
                () -> node.roleLetter() == RedisLogFormatter.ROLE_REPLICA && !CommandMemory.isAnyLargeResultHeld());
        systemd.reportReady("Ready to accept connections");
    }

    private static void applyAndTrackMemoryLimit(Config config, Slab slab, BooleanSupplier acceptsAllData) {
        Consumer<Long> applyMaxmemory = maxmemoryBytes -> MemoryCeiling.PROCESS.setLimit(
                new DerivedMemoryLimit(maxmemoryBytes, slab::reservedBytes, acceptsAllData));
        applyMaxmemory.accept(config.subscribe(KeyspaceDirectives::maxmemoryBytes, applyMaxmemory::accept));
    }

    private static RedisLogFormatter newLogFormatter(Supplier<Character> roleLetter, ProcessConfig processConfig) {
        return new RedisLogFormatter(roleLetter, processConfig.logFormat(), processConfig.logTimestampFormat());
    }

    private static void logStart(Config config) {
        LOG.log(Level.INFO, "oO0OoO0OoO0Oo Redpoll is starting oO0OoO0OoO0Oo");
        LOG.log(Level.INFO, "Redpoll version={0}, bits=64, pid={1}, just started", new Object[] {
            Version.VERSION, Long.toString(ProcessHandle.current().pid())
        });
        LOG.log(
                Level.INFO,
                config.configFile() == null
                        ? "No config file given: using the defaults and the command-line options"
                        : "Configuration loaded");
    }

    private static boolean startsAsReplica(Config config) {
        return ReplicationConfig.of(config).masterAddress().isPresent()
                || ClusterConfig.of(config).isEnabled();
    }

    /// As in Redis: a second SIGINT ends the process at once, and SIGHUP does nothing.
    private static void handleSignals(GracefulShutdown shutdown, Config config) {
        Signals.registerHandler(
                "TERM",
                () -> shutdown.onSignal("SIGTERM", ProcessConfig.of(config).shutdownFlagsOnSigterm()));
        Signals.registerHandler("INT", () -> {
            if (shutdown.isInProgress()) {
                LOG.log(Level.WARNING, "Received a second SIGINT: exiting now, without saving");
                Runtime.getRuntime().halt(1);
            }
            shutdown.onSignal("SIGINT", ProcessConfig.of(config).shutdownFlagsOnSigint());
        });
        Signals.registerHandler("HUP", () -> {});
    }

    /// Writes the pid file. A failure is only logged, because the server is useful without the file.
    private static void writePidFile(Path file) {
        try {
            Files.writeString(file, ProcessHandle.current().pid() + "\n");
            file.toFile().deleteOnExit();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot write the pid file, continuing without it: {0}", ErrorText.of(e));
        }
    }
}
