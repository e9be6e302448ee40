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

    private static final List<Settings> SETTING_GROUPS = List.of(
            ProcessConfig.ALL,
            ServerConfig.ALL,
            TlsDirectives.ALL,
            AclConfig.ALL,
            MetricsConfig.ALL,
            RenamedCommands.ALL);

    private static final Set<Setting<?>> EXTRA_SETTINGS = Set.of(
            SecurityConfig.REQUIREPASS,
            SecurityConfig.SECOND_PASSWORD,
            ClusterConfig.CLUSTER_SECRET,
            ClusterConfig.SECOND_CLUSTER_SECRET);

    private static final Set<Setting<?>> EXCLUDED_SETTINGS = Set.of(
            ProcessConfig.SHUTDOWN_TIMEOUT,
            ProcessConfig.SHUTDOWN_ON_SIGTERM,
            ProcessConfig.SHUTDOWN_ON_SIGINT,
            ServerConfig.DIALECT,
            ServerConfig.IO_THREADS);

    /// Parses all lines except those that begin with `sentinel`.
    ///
    /// @throws ConfigFileException if a line is wrong
    public static SentinelDirectives read(ConfigLines lines) throws ConfigFileException {
        var areas = NodeDirectives.settingGroups();
        var declared = Config.defaults(areas);
        var used = new ArrayList<ConfigLines.Line>();
        DEFAULT_LINES.forEach(
                text -> used.add(new ConfigLines.Line("the defaults", text, List.of(text.split(" ", -1)))));
        var withoutEffect = new ArrayList<String>();
        var directory = Path.of("").toAbsolutePath();
        for (var line : lines.lines()) {
            var setting = declared.find(line.name());
            if (line.name().equals(JournalDirectives.DIR.name())) {
                directory = parseDirectory(line);
            } else if (setting != null && !appliesToSentinel(setting)) {
                withoutEffect.add(line.name());
            } else if (!line.name().equals("sentinel")) {
                used.add(line);
            }
        }
        var all = new ConfigLines(lines.file(), used);
        var config = Config.of(all, areas);
        config.setWithoutNotifying(JournalDirectives.DIR, directory);
        checkCombinations(config, all);
        withoutEffect.addAll(config.ignoredDirectives());
        return new SentinelDirectives(config, directory, List.copyOf(withoutEffect));
    }

    private static boolean appliesToSentinel(Setting<?> setting) {
        return EXTRA_SETTINGS.contains(setting)
                || (!EXCLUDED_SETTINGS.contains(setting)
                        && SETTING_GROUPS.stream()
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

    private static void checkCombinations(Config config, ConfigLines lines) throws ConfigFileException {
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
