package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Reads directives from environment variables, which are the usual way to configure containers.
///
/// `REDPOLL_CONF_MAXMEMORY_POLICY=allkeys-lru` sets `maxmemory-policy`; for a sentinel, `REDPOLL_CONF_SENTINEL_MONITOR`
/// sets `sentinel monitor`. A value of several lines sets its directive once for each line. With `_FILE` at the end of
/// the name, the value is read from the file that the variable names, so that a secret need not be in the environment.
/// `REDIS_PASSWORD` and `VALKEY_PASSWORD` set `requirepass`.
///
/// An error shows the name of a directive but not its value, which may be a password.
final class ConfigEnvironment {
    private static final String VARIABLE_PREFIX = "REDPOLL_CONF_";
    private static final String PROTECTED_MODE_VARIABLE = "REDPOLL_DEFAULT_PROTECTED_MODE";
    private static final String SAVE_VARIABLE = VARIABLE_PREFIX + "SAVE";
    private static final String FILE_SUFFIX = "_FILE";
    /// The prefixes of the environment variables of Bitnami's images.
    private static final List<String> BITNAMI_PREFIXES = List.of("REDIS_", "VALKEY_");

    private static final String ALLOW_EMPTY_PASSWORD = "ALLOW_EMPTY_PASSWORD";
    private static final String SENTINEL_DIRECTIVE_PREFIX = "sentinel-";

    /// Directives whose own name ends in `-file`, so that their variables look as if they named a file with the value.
    static final Set<String> DIRECTIVES_ENDING_IN_FILE = Set.of(
            "cluster-config-file",
            "tls-ca-cert-file",
            "tls-cert-file",
            "tls-client-cert-file",
            "tls-client-key-file",
            "tls-dh-params-file",
            "tls-key-file");

    /// What to use instead of a variable of Bitnami's images.
    ///
    /// @param replacingDirectives the directives that replace the variable. If the configuration has one of them,
    ///     the variable is accepted
    private record Replacement(String advice, Set<String> replacingDirectives) {}

    /// For the variables of Bitnami's sentinel images. If they were ignored, the container would run a data node
    /// instead of a sentinel.
    private static final Replacement SENTINEL_ADVICE = new Replacement(
            "for a sentinel, use the command redis-sentinel, and set REDPOLL_CONF_SENTINEL_MONITOR to"
                    + " 'NAME HOST PORT QUORUM'; for a replica, set REDPOLL_CONF_REPLICAOF to 'HOST PORT'",
            Set.of("sentinel", "replicaof", "slaveof"));

    private static final Replacement MASTER_USER_ADVICE = new Replacement(
            "for a replica, set REDPOLL_CONF_MASTERUSER; for a sentinel, set REDPOLL_CONF_SENTINEL_AUTH_USER to"
                    + " 'NAME USER'",
            Set.of("sentinel", "masteruser", "primaryuser"));

    private static final Replacement MASTER_PASSWORD_ADVICE = new Replacement(
            "for a replica, set REDPOLL_CONF_MASTERAUTH; for a sentinel, set REDPOLL_CONF_SENTINEL_AUTH_PASS to"
                    + " 'NAME PASSWORD'",
            Set.of("sentinel", "masterauth", "primaryauth"));

    private static final Replacement SNAPSHOTS_ADVICE =
            new Replacement("set REDPOLL_CONF_SAVE to 'SECONDS CHANGES', or to nothing", Set.of("save"));

    private static final Replacement CLUSTER_ADVICE = new Replacement(
            "set REDPOLL_CONF_CLUSTER_ENABLED and REDPOLL_CONF_CLUSTER_SENTINELS, and start sentinels, which create the"
                    + " cluster",
            Set.of("cluster-enabled"));

    /// Variables of Bitnami's images that have no effect here. The start fails if one of them is set and nothing
    /// replaces it, because ignoring it would start a server that is not what the user asked for.
    ///
    /// Kubernetes sets variables such as `REDIS_REPLICA_PORT` for its Services, so these cannot be refused.
    private static final Map<String, Replacement> REPLACEMENT_BY_BITNAMI_VARIABLE = Map.ofEntries(
            Map.entry(
                    "REPLICATION_MODE",
                    new Replacement(
                            "for a replica, set REDPOLL_CONF_REPLICAOF to 'HOST PORT' of the master",
                            Set.of("replicaof", "slaveof"))),
            Map.entry("MASTER_USER", MASTER_USER_ADVICE),
            Map.entry("PRIMARY_USER", MASTER_USER_ADVICE),
            Map.entry("MASTER_PASSWORD", MASTER_PASSWORD_ADVICE),
            Map.entry("PRIMARY_PASSWORD", MASTER_PASSWORD_ADVICE),
            Map.entry(
                    "REPLICA_IP",
                    new Replacement(
                            "set REDPOLL_CONF_REPLICA_ANNOUNCE_IP",
                            Set.of("replica-announce-ip", "slave-announce-ip"))),
            Map.entry(
                    "DISABLE_COMMANDS",
                    new Replacement(
                            "take commands from users with ACL rules: REDPOLL_CONF_USER",
                            Set.of("user", "aclfile", "rename-command"))),
            Map.entry("PORT_NUMBER", new Replacement("set REDPOLL_CONF_PORT", Set.of("port"))),
            Map.entry(
                    "TLS_ENABLED",
                    new Replacement(
                            "set REDPOLL_CONF_TLS_PORT, REDPOLL_CONF_TLS_CERT_FILE and REDPOLL_CONF_TLS_KEY_FILE",
                            Set.of("tls-port"))),
            Map.entry("ACLFILE", new Replacement("set REDPOLL_CONF_ACLFILE", Set.of("aclfile"))),
            Map.entry("AOF_ENABLED", new Replacement("set REDPOLL_CONF_APPENDONLY to yes", Set.of("appendonly"))),
            Map.entry("RDB_POLICY", SNAPSHOTS_ADVICE),
            Map.entry("RDB_POLICY_DISABLED", SNAPSHOTS_ADVICE),
            Map.entry("DATA_DIR", new Replacement("mount the data at /data", Set.of("dir"))),
            Map.entry(
                    "OVERRIDES_FILE",
                    new Replacement("name the file as the first argument of the server instead", Set.of())),
            Map.entry("IO_THREADS", new Replacement("set REDPOLL_CONF_IO_THREADS", Set.of("io-threads"))),
            Map.entry("NODES", CLUSTER_ADVICE),
            Map.entry("CLUSTER_CREATOR", CLUSTER_ADVICE),
            Map.entry("MASTER_HOST", SENTINEL_ADVICE),
            Map.entry("PRIMARY_HOST", SENTINEL_ADVICE),
            Map.entry("MASTER_SET", SENTINEL_ADVICE),
            Map.entry("PRIMARY_SET", SENTINEL_ADVICE),
            Map.entry("SENTINEL_QUORUM", SENTINEL_ADVICE),
            Map.entry("SENTINEL_DOWN_AFTER_MILLISECONDS", SENTINEL_ADVICE),
            Map.entry("SENTINEL_FAILOVER_TIMEOUT", SENTINEL_ADVICE),
            Map.entry(
                    "SENTINEL_PASSWORD", new Replacement("for a sentinel, set REDIS_PASSWORD", Set.of("requirepass"))));

    /// Values that ask for what this server does anyway.
    private static final Set<String> HARMLESS_BITNAMI_VALUES =
            Set.of("", "master", "primary", "6379", "no", "false", "/data");

    private ConfigEnvironment() {}

    /// Reads the default that the container image changes. Unlike other variables, it does not override the file.
    static void appendDefaultLines(Map<String, String> environment, List<ConfigLines.Line> configLines)
            throws ConfigFileException {
        var value = environment.get(PROTECTED_MODE_VARIABLE);
        if (value != null) {
            addLines(PROTECTED_MODE_VARIABLE, ServerConfig.PROTECTED_MODE.name(), value, configLines);
        }
    }

    /// Removes the `save` lines if a variable has that directive. They would add up otherwise.
    static void removeOverriddenSaveLines(Map<String, String> environment, List<ConfigLines.Line> earlierLines) {
        if (environment.containsKey(SAVE_VARIABLE) || environment.containsKey(SAVE_VARIABLE + FILE_SUFFIX)) {
            earlierLines.removeIf(line -> line.directiveName().equals("save"));
        }
    }

    static void appendLinesFromEnvironment(Map<String, String> environment, List<ConfigLines.Line> configLines)
            throws ConfigFileException {
        removeOverriddenSaveLines(environment, configLines);
        for (var prefix : BITNAMI_PREFIXES) {
            var variable = prefix + "PASSWORD";
            var password = readValueOrFileContent(variable, environment);
            // Compose files set the variable to an empty string if the user has not chosen a password. The password
            // from the configuration file then still applies.
            if (password != null && !password.isBlank()) {
                addLines(variable, "requirepass", password, configLines);
            }
        }
        var variableNames = new TreeSet<String>();
        for (var variable : environment.keySet()) {
            if (variable.startsWith(VARIABLE_PREFIX)) {
                variableNames.add(
                        isFileVariable(variable)
                                ? variable.substring(0, variable.length() - FILE_SUFFIX.length())
                                : variable);
            }
        }
        for (var variable : variableNames) {
            var value = readValueOrFileContent(variable, environment);
            if (value != null) {
                addLines(variable, directiveOf(variable), value, configLines);
            }
        }
    }

    /// Refuses variables that would be ignored.
    static void refuseBitnamiVariables(Map<String, String> environment, List<ConfigLines.Line> lines)
            throws ConfigFileException {
        var directives = lines.stream().map(ConfigLines.Line::directiveName).collect(Collectors.toSet());
        for (var entry : new TreeMap<>(REPLACEMENT_BY_BITNAMI_VARIABLE).entrySet()) {
            var replacement = entry.getValue();
            if (!Collections.disjoint(replacement.replacingDirectives(), directives)) {
                continue;
            }
            for (var prefix : BITNAMI_PREFIXES) {
                var variable = prefix + entry.getKey();
                var value = environment.getOrDefault(variable, environment.getOrDefault(variable + FILE_SUFFIX, ""));
                if (!HARMLESS_BITNAMI_VALUES.contains(value)) {
                    throw ConfigFileException.invalidLine(
                            describeLocation(variable),
                            variable,
                            "This variable is not supported: " + replacement.advice() + ". The data is in /data");
                }
            }
        }
    }

    /// Refuses a configuration without a password if the environment asks for that.
    static void requirePasswordIfRequested(Map<String, String> environment, List<ConfigLines.Line> lines)
            throws ConfigFileException {
        if (!"no".equalsIgnoreCase(environment.get(ALLOW_EMPTY_PASSWORD))) {
            return;
        }
        var lastRequirepassLine = lines.reversed().stream()
                .filter(line -> line.directiveName().equals("requirepass"))
                .findFirst();
        if (lastRequirepassLine.isEmpty()
                || lastRequirepassLine.get().arguments().equals(List.of(""))) {
            throw ConfigFileException.invalidLine(
                    describeLocation(ALLOW_EMPTY_PASSWORD),
                    "no",
                    "There is no password: set REDIS_PASSWORD or requirepass");
        }
    }

    private static boolean isFileVariable(String variable) {
        return variable.endsWith(FILE_SUFFIX) && !DIRECTIVES_ENDING_IN_FILE.contains(directiveOf(variable));
    }

    private static String directiveOf(String variable) {
        return Ascii.toLowerCase(variable.substring(VARIABLE_PREFIX.length())).replace('_', '-');
    }

    /// The value of the variable, or the content of the file that the variable with `_FILE` names; null if neither is
    /// set.
    private static @Nullable String readValueOrFileContent(String variable, Map<String, String> environment)
            throws ConfigFileException {
        var value = environment.get(variable);
        var file = environment.get(variable + FILE_SUFFIX);
        if (file == null) {
            return value;
        }
        try {
            var content = Files.readString(Path.of(file));
            // Both may be set if they agree, because start scripts export the content of the file as the plain
            // variable.
            if (value != null && !value.equals(content.stripTrailing())) {
                throw ConfigFileException.invalidLine(
                        describeLocation(variable + FILE_SUFFIX), file, variable + " is set as well, and they differ");
            }
            return content;
        } catch (NoSuchFileException e) {
            throw ConfigFileException.invalidLine(
                    describeLocation(variable + FILE_SUFFIX), file, "No such file or directory");
        } catch (IOException e) {
            throw ConfigFileException.invalidLine(
                    describeLocation(variable + FILE_SUFFIX), file, "Cannot read the file: " + ErrorText.of(e));
        }
    }

    private static void addLines(String variable, String directive, String value, List<ConfigLines.Line> configLines)
            throws ConfigFileException {
        for (var text : value.isEmpty() ? List.of("") : value.lines().toList()) {
            var line = new ConfigLines.Line(
                    describeLocation(variable), directive, splitIntoWords(variable, directive, text));
            ConfigLines.addLineOrExpandInclude(line, configLines, List.of());
        }
    }

    /// Splits a variable into the words of a configuration line. The value stays one word, because a password may
    /// contain blanks and quotes; directives that take several words split it themselves. Only the values of
    /// `sentinel …` directives are split here.
    private static List<String> splitIntoWords(String variable, String directive, String value)
            throws ConfigFileException {
        if (!directive.startsWith(SENTINEL_DIRECTIVE_PREFIX)) {
            return List.of(directive, value);
        }
        // After the name of the master, everything is the password.
        var values = directive.equals(SENTINEL_DIRECTIVE_PREFIX + "auth-pass")
                ? List.of(value.split(" ", 2))
                : ConfigWords.split(value);
        if (values == null) {
            throw ConfigFileException.invalidLine(
                    describeLocation(variable), directive, "Unbalanced quotes in configuration line");
        }
        var words = new ArrayList<>(List.of("sentinel", directive.substring(SENTINEL_DIRECTIVE_PREFIX.length())));
        words.addAll(values);
        return List.copyOf(words);
    }

    private static String describeLocation(String variable) {
        return "the environment variable " + variable;
    }
}
