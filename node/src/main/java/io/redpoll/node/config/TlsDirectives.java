package io.redpoll.node.config;

import com.google.common.base.Ascii;
import io.redpoll.platform.tls.HttpsContext;
import io.redpoll.platform.tls.TlsConfig;
import io.redpoll.platform.tls.TlsConfig.ClientName;
import io.redpoll.platform.tls.TlsConfig.Clients;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.platform.tls.TlsException;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// The directives of a [TlsConfig]. Relative paths are resolved against `dir`.
public final class TlsDirectives {
    private static final List<String> PROTOCOL_VERSIONS = List.of("TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3");
    private static final List<String> DEFAULT_PROTOCOL_VERSIONS = List.of("TLSv1.2", "TLSv1.3");

    /// Empty, or a path such as `tls/ca.crt`, `server.key.2` or `/run/secrets/tls_cert`.
    private static final Pattern PEM_PATH_PATTERN =
            Pattern.compile("(?i)|(.*[/._-])?(pem|crt|cert?|key|ca)|.*\\.(pem|crt|cert?|key)[._-][^/]{1,255}");

    static final Settings ALL = new Settings();
    static final Setting<Integer> TLS_PORT = ALL.number("tls-port", 0, 0, 65_535);
    static final Setting<String> TLS_CERT_FILE = declarePemFileSetting("tls-cert-file");
    static final Setting<String> TLS_KEY_FILE = declarePemFileSetting("tls-key-file");
    static final Setting<String> TLS_KEY_FILE_PASS = ALL.text("tls-key-file-pass", "");
    static final Setting<String> TLS_CLIENT_CERT_FILE = declarePemFileSetting("tls-client-cert-file");
    static final Setting<String> TLS_CLIENT_KEY_FILE = declarePemFileSetting("tls-client-key-file");
    static final Setting<String> TLS_CLIENT_KEY_FILE_PASS = ALL.text("tls-client-key-file-pass", "");
    static final Setting<String> TLS_CA_CERT_FILE = declarePemFileSetting("tls-ca-cert-file");
    static final Setting<String> TLS_CA_CERT_DIR = ALL.add("tls-ca-cert-dir", pathType(), "");
    static final Setting<Clients> TLS_AUTH_CLIENTS = ALL.choice("tls-auth-clients", Clients.class, Clients.YES);
    static final Setting<ClientName> TLS_AUTH_CLIENTS_USER =
            ALL.choice("tls-auth-clients-user", ClientName.class, ClientName.OFF);
    static final Setting<String> TLS_PROTOCOLS = ALL.add("tls-protocols", protocolVersionsType(), "");
    static final Setting<String> TLS_CIPHERS = ALL.text("tls-ciphers", "");
    static final Setting<String> TLS_CIPHERSUITES = ALL.text("tls-ciphersuites", "");
    static final Setting<Boolean> TLS_PREFER_SERVER_CIPHERS = ALL.yesNo("tls-prefer-server-ciphers", false);
    static final Setting<Boolean> TLS_SESSION_CACHING = ALL.yesNo("tls-session-caching", true);
    static final Setting<Integer> TLS_SESSION_CACHE_SIZE =
            ALL.number("tls-session-cache-size", 20_480, 0, Integer.MAX_VALUE);
    static final Setting<Integer> TLS_SESSION_CACHE_TIMEOUT =
            ALL.number("tls-session-cache-timeout", 300, 0, Integer.MAX_VALUE);

    static final Setting<Boolean> TLS_REPLICATION =
            ALL.yesNo("tls-replication", false).immutable();

    static final Setting<Boolean> TLS_CLUSTER = ALL.yesNo("tls-cluster", false).immutable();

    private TlsDirectives() {}

    /// The settings as they are now.
    public static TlsConfig of(Config config) {
        return of(config, config.get(JournalDirectives.DIR));
    }

    private static TlsConfig of(Config config, Path directory) {
        return new TlsConfig(
                config.get(TLS_PORT),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_CERT_FILE)),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_KEY_FILE)),
                config.get(TLS_KEY_FILE_PASS),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_CLIENT_CERT_FILE)),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_CLIENT_KEY_FILE)),
                config.get(TLS_CLIENT_KEY_FILE_PASS),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_CA_CERT_FILE)),
                ProcessConfig.resolveAgainst(directory, config.get(TLS_CA_CERT_DIR)),
                config.get(TLS_AUTH_CLIENTS),
                config.get(TLS_AUTH_CLIENTS_USER),
                parseProtocolVersions(config.get(TLS_PROTOCOLS)),
                config.get(TLS_CIPHERS),
                config.get(TLS_CIPHERSUITES),
                config.get(TLS_PREFER_SERVER_CIPHERS),
                config.get(TLS_SESSION_CACHING),
                config.get(TLS_SESSION_CACHE_SIZE),
                config.get(TLS_SESSION_CACHE_TIMEOUT),
                isTlsUsedBetweenServers(config));
    }

    /// Reads these settings for a process that lacks a node's other directives, such as a sentinel.
    ///
    /// @param lines the whole configuration of the process; lines that do not concern TLS are ignored
    /// @param directory the value of `dir`
    /// @throws ConfigFileException at the first invalid line
    public static TlsConfig read(ConfigLines lines, Path directory) throws ConfigFileException {
        var tlsLines = lines.lines().stream()
                .filter(line -> isTlsDirective(line.directiveName()))
                .toList();
        return of(Config.of(new ConfigLines(lines.mainFile(), tlsLines), ALL), directory);
    }

    /// Configures TLS, and again after each change of these directives.
    public static void configureAndSubscribe(Config config, TlsContext tls) throws ConfigException {
        configure(tls, config.subscribe(TlsDirectives::of, next -> configure(tls, next)));
    }

    private static void configure(TlsContext tls, TlsConfig settings) throws ConfigException {
        try {
            tls.configure(settings);
        } catch (TlsException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    /// Refuses a CONFIG REWRITE if the next start would combine settings or files that do not work together.
    public static void requireValidAfterRestart(Config proposedConfig, TlsContext tls) throws ConfigException {
        try {
            tls.validate(of(proposedConfig));
        } catch (TlsException e) {
            throw ConfigRewrite.wouldNotStartError(String.valueOf(e.getMessage()));
        }
    }

    /// Refuses settings with which the metrics port would fail at the next start.
    public static void requireValidForMetricsPort(TlsConfig settings) throws ConfigException {
        try {
            HttpsContext.of(settings);
        } catch (IOException e) {
            throw new ConfigException("Unable to update TLS configuration. " + e.getMessage());
        }
    }

    /// Whether a directive concerns TLS.
    private static boolean isTlsDirective(String name) {
        return name.startsWith("tls-");
    }

    static boolean isTlsUsedBetweenServers(Config config) {
        return config.get(TLS_REPLICATION) || config.get(TLS_CLUSTER);
    }

    private static List<String> parseProtocolVersions(String words) {
        if (words.isBlank()) {
            return DEFAULT_PROTOCOL_VERSIONS;
        }
        var requestedVersions = List.of(Ascii.toLowerCase(words.trim()).split(" +", -1));
        return PROTOCOL_VERSIONS.stream()
                .filter(version -> requestedVersions.contains(Ascii.toLowerCase(version)))
                .toList();
    }

    /// Clients and peers control the content of some files that this process writes, but not their names. A
    /// forged key in such a file could take any time and memory to parse.
    private static Setting<String> declarePemFileSetting(String directiveName) {
        var refusalMessage = "Unable to update TLS configuration. " + directiveName
                + " must end in .pem, .crt or .key, unless enable-protected-configs is on";
        return ALL.add(directiveName, pathType(), "").protectedUnlessMatches(PEM_PATH_PATTERN, refusalMessage);
    }

    private static SettingType<String> pathType() {
        return SettingType.of(
                word -> {
                    try {
                        var _ = Path.of(word);
                        return word;
                    } catch (InvalidPathException e) {
                        throw new ConfigException("argument must be a path");
                    }
                },
                word -> word);
    }

    private static SettingType<String> protocolVersionsType() {
        return SettingType.of(
                words -> {
                    for (var word : words.trim().split(" +", -1)) {
                        if (!word.isEmpty() && PROTOCOL_VERSIONS.stream().noneMatch(word::equalsIgnoreCase)) {
                            throw new ConfigException(
                                    "Invalid tls-protocols specified. Use a combination of TLSv1, TLSv1.1, TLSv1.2 and"
                                            + " TLSv1.3.");
                        }
                    }
                    return words;
                },
                words -> words);
    }
}
