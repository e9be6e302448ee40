package io.redpoll.node.config;

import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.platform.net.SourceAddress;
import io.redpoll.platform.process.Syslog;
import java.net.InetAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Settings of the process: its log, its pid file, its shutdown.
///
/// @param isDaemon `daemonize`: the server detaches from the terminal, and the start command returns once it is ready
/// @param supervisionMode `supervised`: `systemd` to notify systemd when the server is ready, `auto` to do so only if
///     systemd started the server, or `no`. `upstart` has no effect
/// @param logLevel `loglevel`
/// @param logFormat `log-format`
/// @param logTimestampFormat `log-timestamp-format`
/// @param logFile `logfile`: empty for standard output
/// @param pidFile `pidfile`: empty for none
/// @param shutdownTimeoutSeconds `shutdown-timeout`: how long a shutdown waits for replicas
/// @param shutdownFlagsOnSigterm `shutdown-on-sigterm`: how SIGTERM ends the process
/// @param shutdownFlagsOnSigint `shutdown-on-sigint`: the same for SIGINT
@SuppressWarnings("InvalidParam") // the similar words are directives
public record ProcessConfig(
        boolean isDaemon,
        String supervisionMode,
        LogLevel logLevel,
        RedisLogFormatter.Format logFormat,
        RedisLogFormatter.TimestampFormat logTimestampFormat,
        String logFile,
        String pidFile,
        int shutdownTimeoutSeconds,
        ShutdownFlags shutdownFlagsOnSigterm,
        ShutdownFlags shutdownFlagsOnSigint) {
    static final Settings ALL = new Settings();
    static final Setting<Boolean> DAEMONIZE = ALL.yesNo("daemonize", false).immutable();
    static final Setting<String> SUPERVISED =
            ALL.choice("supervised", "no", "upstart", "systemd", "auto", "no").immutable();
    static final Setting<LogLevel> LOGLEVEL = ALL.choice("loglevel", LogLevel.class, LogLevel.NOTICE);
    static final Setting<RedisLogFormatter.Format> LOG_FORMAT =
            ALL.choice("log-format", RedisLogFormatter.Format.class, RedisLogFormatter.Format.LEGACY);
    static final Setting<RedisLogFormatter.TimestampFormat> LOG_TIMESTAMP_FORMAT = ALL.choice(
            "log-timestamp-format", RedisLogFormatter.TimestampFormat.class, RedisLogFormatter.TimestampFormat.LEGACY);
    static final Setting<String> LOGFILE = ALL.text("logfile", "").immutable();
    static final Setting<Boolean> SYSLOG_ENABLED =
            ALL.yesNo("syslog-enabled", false).immutable();
    static final Setting<String> SYSLOG_IDENT =
            ALL.text("syslog-ident", "redis").immutable();
    static final Setting<Syslog.Facility> SYSLOG_FACILITY = ALL.choice(
                    "syslog-facility", Syslog.Facility.class, Syslog.Facility.LOCAL0)
            .immutable();
    static final Setting<String> BIND_SOURCE_ADDR =
            ALL.add("bind-source-addr", SettingType.of(ProcessConfig::parseSourceAddress, address -> address), "");
    static final Setting<String> PIDFILE = ALL.text("pidfile", "").immutable();
    static final Setting<Integer> SHUTDOWN_TIMEOUT = ALL.number("shutdown-timeout", 10, 0, Integer.MAX_VALUE);
    static final Setting<ShutdownFlags> SHUTDOWN_ON_SIGTERM =
            ALL.add("shutdown-on-sigterm", ShutdownFlags.settingType(), ShutdownFlags.DEFAULT);
    static final Setting<ShutdownFlags> SHUTDOWN_ON_SIGINT =
            ALL.add("shutdown-on-sigint", ShutdownFlags.settingType(), ShutdownFlags.DEFAULT);

    /// The settings as they are now.
    public static ProcessConfig of(Config config) {
        var directory = config.get(JournalDirectives.DIR);
        return new ProcessConfig(
                config.get(DAEMONIZE),
                config.get(SUPERVISED),
                config.get(LOGLEVEL),
                config.get(LOG_FORMAT),
                config.get(LOG_TIMESTAMP_FORMAT),
                resolveAgainst(directory, config.get(LOGFILE)),
                resolveAgainst(directory, config.get(PIDFILE)),
                config.get(SHUTDOWN_TIMEOUT),
                config.get(SHUTDOWN_ON_SIGTERM),
                config.get(SHUTDOWN_ON_SIGINT));
    }

    /// Applies `bind-source-addr` to the whole process, now and at each change.
    public static void applySourceAddress(Config config) {
        SourceAddress.set(config.subscribe(now -> now.get(BIND_SOURCE_ADDR), SourceAddress::set));
    }

    private static String parseSourceAddress(String word) throws ConfigException {
        try {
            if (!word.isEmpty()) {
                var _ = InetAddress.ofLiteral(word);
            }
            return word;
        } catch (IllegalArgumentException notAnAddress) {
            throw new ConfigException("argument must be an IP address");
        }
    }

    /// Opens the syslog; null unless `syslog-enabled` is on.
    public static @Nullable Syslog openSyslog(Config config) {
        return config.get(SYSLOG_ENABLED)
                ? new Syslog(Syslog.SYSTEM_SOCKET, config.get(SYSLOG_IDENT), config.get(SYSLOG_FACILITY))
                : null;
    }

    /// Resolves a relative path against `dir`, because Redis changes to that directory when it starts.
    ///
    /// @param path the path; empty if none is configured
    static String resolveAgainstDir(Config config, String path) {
        return resolveAgainst(config.get(JournalDirectives.DIR), path);
    }

    static String resolveAgainst(Path directory, String path) {
        return path.isEmpty() ? path : directory.resolve(Path.of(path)).toString();
    }
}
