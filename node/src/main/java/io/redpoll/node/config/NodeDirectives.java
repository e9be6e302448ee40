package io.redpoll.node.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// All directives of a node: those of its packages, and those of Redis that are accepted but have no effect.
public final class NodeDirectives {
    private NodeDirectives() {}

    /// A configuration in which every directive has its default.
    public static Config defaults() {
        return Config.defaults(settingGroups());
    }

    /// Reads `[file] [--name value …]`.
    ///
    /// @throws ConfigFileException with the report for the operator
    public static Config read(List<String> commandLine) throws ConfigFileException {
        return read(commandLine, "", Map.of());
    }

    /// Reads `[file] [-] [--name value …]` and the environment.
    ///
    /// @param stdinText the configuration text to read if one of the arguments is `-`
    /// @param environment the environment variables, some of which set directives: see [ConfigEnvironment]
    /// @throws ConfigFileException with the report for the operator
    public static Config read(List<String> commandLine, String stdinText, Map<String, String> environment)
            throws ConfigFileException {
        var sources = ConfigSources.of(commandLine, stdinText, environment);
        var config = read(sources.readLines());
        config.setRestartConfigReader(fileText -> read(sources.linesWithMainFile(fileText)));
        return config;
    }

    private static Config read(ConfigLines allLines) throws ConfigFileException {
        // Only the last `dir` counts: a file copied from another server may name a directory that does not exist here,
        // and --dir overrides it.
        var lines = allLines.withOnlyLastLineOf(JournalDirectives.DIR.name());
        var config = Config.of(lines, settingGroups());
        try {
            requireCompatibleDirectives(config);
        } catch (ConfigException e) {
            var setting = Objects.requireNonNull(config.findSetting(e.directive()));
            throw lastLineNamed(lines, setting.sliceByNameOrAlias().keySet()).invalidLineError(e.reason());
        }
        return config;
    }

    static Settings[] settingGroups() {
        return new Settings[] {
            ProcessConfig.ALL,
            OomScoreConfig.ALL,
            ServerConfig.ALL,
            TlsDirectives.ALL,
            KeyspaceDirectives.ALL,
            EncodingConfig.ALL,
            ArrayConfig.ALL,
            BloomConfig.ALL,
            PubSubConfig.ALL,
            MonitoringConfig.ALL,
            ScriptConfig.ALL,
            JournalDirectives.ALL,
            SnapshotConfig.ALL,
            ReplicationConfig.ALL,
            StrictConfig.ALL,
            ClusterConfig.ALL,
            RebalanceConfig.ALL,
            ExternalAccessConfig.ALL,
            SecurityConfig.ALL,
            AclConfig.ALL,
            MetricsConfig.ALL,
            RenamedCommands.ALL,
            OtherDirectives.ALL
        };
    }

    /// Checks rules that concern more than one directive. A node that breaks them does not start.
    private static void requireCompatibleDirectives(Config config) throws ConfigException {
        if (config.get(ClusterConfig.CLUSTER_ENABLED)
                && config.get(ReplicationConfig.REPLICAOF).isPresent()) {
            throw new ConfigException("replicaof", "replicaof directive not allowed in cluster mode");
        }
        StrictConfig.of(config).checkCombinations();
        int port = config.get(ServerConfig.PORT);
        if (config.get(ClusterConfig.CLUSTER_ENABLED) && port == 0 && !TlsDirectives.isTlsUsedBetweenServers(config)) {
            throw new ConfigException("port", "a node of a cluster needs port or tls-cluster yes");
        }
        requireDistinctPorts(config);
    }

    private static void requireDistinctPorts(Config config) throws ConfigException {
        var portSettings =
                new ArrayList<>(List.of(ServerConfig.PORT, TlsDirectives.TLS_PORT, MetricsConfig.METRICS_PORT));
        if (config.get(ClusterConfig.CLUSTER_ENABLED)) {
            portSettings.addAll(List.of(ExternalAccessConfig.PORT, ExternalAccessConfig.TLS_PORT));
        }
        var directiveByPort = new HashMap<Integer, String>();
        for (var setting : portSettings) {
            int port = config.get(setting);
            var directiveWithSamePort = directiveByPort.put(port, setting.name());
            if (port != 0 && directiveWithSamePort != null) {
                throw new ConfigException(
                        setting.name(), directiveWithSamePort + " and " + setting.name() + " are the same");
            }
        }
    }

    static ConfigLines.Line lastLineNamed(ConfigLines lines, Set<String> directiveNames) {
        return lines.lines().reversed().stream()
                .filter(line -> directiveNames.contains(line.directiveName()))
                .findFirst()
                .orElseThrow();
    }
}
