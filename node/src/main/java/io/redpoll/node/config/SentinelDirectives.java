package io.redpoll.node.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// The directives of redis.conf in the configuration of a sentinel. As in Redis, all of them are accepted there.
///
/// @param config the values of the directives that concern a sentinel; all others have their default
/// @param directory `dir`, which need not exist yet
/// @param ignoredDirectives the names of the directives that were given but concern only nodes
public record SentinelDirectives(Config config, Path directory, List<String> ignoredDirectives) {
    public static final int DEFAULT_PORT = 26_379;

    /// The defaults that differ from those of a node.
    private static final List<String> DEFAULT_LINES =
            List.of("port " + DEFAULT_PORT, "protected-mode no", "busy-poll-microseconds 0");

    private static final List<Settings> SENTINEL_SETTING_GROUPS = List.of(
            ProcessConfig.ALL,
            ServerConfig.ALL,
            TlsDirectives.ALL,
            AclConfig.ALL,
            MetricsConfig.ALL,
            RenamedCommands.ALL);

    private static final Set<Setting<?>> SETTINGS_FROM_OTHER_GROUPS = Set.of(
            SecurityConfig.REQUIREPASS,
            SecurityConfig.SECOND_PASSWORD,
            ClusterConfig.CLUSTER_SECRET,
            ClusterConfig.SECOND_CLUSTER_SECRET);

    private static final Set<Setting<?>> NODE_ONLY_SETTINGS = Set.of(
            ProcessConfig.SHUTDOWN_TIMEOUT,
            ProcessConfig.SHUTDOWN_ON_SIGTERM,
            ProcessConfig.SHUTDOWN_ON_SIGINT,
            ServerConfig.DIALECT,
            ServerConfig.IO_THREADS);

    /// Parses all lines except those that begin with `sentinel`.
    ///
    /// @throws ConfigFileException if a line is wrong
    public static SentinelDirectives read(ConfigLines lines) throws ConfigFileException {
        var settingGroups = NodeDirectives.settingGroups();
        var defaultConfig = Config.defaults(settingGroups);
        var usedLines = new ArrayList<ConfigLines.Line>();
        DEFAULT_LINES.forEach(
                text -> usedLines.add(new ConfigLines.Line("the defaults", text, List.of(text.split(" ", -1)))));
        var ignoredDirectives = new ArrayList<String>();
        var directory = Path.of("").toAbsolutePath();
        for (var line : lines.lines()) {
            var setting = defaultConfig.findSetting(line.directiveName());
            if (line.directiveName().equals(JournalDirectives.DIR.name())) {
                directory = parseDirectory(line);
            } else if (setting != null && !appliesToSentinel(setting)) {
                ignoredDirectives.add(line.directiveName());
            } else if (!line.directiveName().equals("sentinel")) {
                usedLines.add(line);
            }
        }
        var sentinelLines = new ConfigLines(lines.mainFile(), usedLines);
        var config = Config.of(sentinelLines, settingGroups);
        config.setWithoutNotifying(JournalDirectives.DIR, directory);
        requireCompatibleDirectives(config, sentinelLines);
        ignoredDirectives.addAll(config.ignoredDirectives());
        return new SentinelDirectives(config, directory, List.copyOf(ignoredDirectives));
    }

    private static boolean appliesToSentinel(Setting<?> setting) {
        return SETTINGS_FROM_OTHER_GROUPS.contains(setting)
                || (!NODE_ONLY_SETTINGS.contains(setting)
                        && SENTINEL_SETTING_GROUPS.stream()
                                .anyMatch(area -> area.declaredSettings().contains(setting)));
    }

    private static Path parseDirectory(ConfigLines.Line line) throws ConfigFileException {
        if (line.arguments().size() != 1) {
            throw line.invalidLineError("wrong number of arguments");
        }
        try {
            return Path.of(line.arguments().getFirst()).toAbsolutePath().normalize();
        } catch (InvalidPathException e) {
            throw line.invalidLineError("argument must be a path");
        }
    }

    private static void requireCompatibleDirectives(Config config, ConfigLines lines) throws ConfigFileException {
        int port = config.get(ServerConfig.PORT);
        if (port == config.get(TlsDirectives.TLS_PORT)) {
            throw NodeDirectives.lastLineNamed(lines, Set.of("port", "tls-port"))
                    .invalidLineError(
                            port == 0 ? "a sentinel needs port or tls-port" : "port and tls-port are the same");
        }
        if (config.get(MetricsConfig.METRICS_TLS)) {
            throw NodeDirectives.lastLineNamed(lines, Set.of("metrics-tls"))
                    .invalidLineError("the metrics of a sentinel cannot be encrypted");
        }
    }

    /// `requirepass`; empty for none.
    public String password() {
        return config.get(SecurityConfig.REQUIREPASS);
    }

    /// `cluster-secret`; empty for none.
    public String clusterSecret() {
        return config.get(ClusterConfig.CLUSTER_SECRET);
    }
}
