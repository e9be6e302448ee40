package io.redpoll.node.config;

import io.redpoll.node.metrics.RedisLogFormatter;
import java.nio.file.Path;

/// Settings of the process: its log, its pid file, its shutdown.
///
/// @param isDaemon `daemonize`: the server detaches from the terminal, and the start command returns once it is ready
/// @param supervised `supervised`: `systemd` to notify systemd when the server is ready, `auto` to do so only if
///     systemd started the server, or `no`. `upstart` has no effect
/// @param logLevel `loglevel`
/// @param logFormat `log-format`
/// @param logTimestamps `log-timestamp-format`
/// @param logFile `logfile`: empty for standard output
/// @param pidFile `pidfile`: empty for none
/// @param shutdownTimeoutSeconds `shutdown-timeout`: how long a shutdown waits for replicas
/// @param onSigterm `shutdown-on-sigterm`: how SIGTERM ends the process
/// @param onSigint `shutdown-on-sigint`: the same for SIGINT
@SuppressWarnings("InvalidParam") // the similar words are directives
public record ProcessConfig(
        boolean isDaemon,
        String supervised,
        LogLevel logLevel,
        RedisLogFormatter.Format logFormat,
        RedisLogFormatter.TimestampFormat logTimestamps,
        String logFile,
        String pidFile,
        int shutdownTimeoutSeconds,
        ShutdownFlags onSigterm,
        ShutdownFlags onSigint) {
    static final Settings ALL = new Settings();
    static final Setting<Boolean> DAEMONIZE = ALL.yesNo("daemonize", false).fixed();
    static final Setting<String> SUPERVISED =
            ALL.choice("supervised", "no", "upstart", "systemd", "auto", "no").fixed();
    static final Setting<LogLevel> LOGLEVEL = ALL.choice("loglevel", LogLevel.class, LogLevel.NOTICE);
    static final Setting<RedisLogFormatter.Format> LOG_FORMAT =
            ALL.choice("log-format", RedisLogFormatter.Format.class, RedisLogFormatter.Format.LEGACY);
    static final Setting<RedisLogFormatter.TimestampFormat> LOG_TIMESTAMP_FORMAT = ALL.choice(
            "log-timestamp-format", RedisLogFormatter.TimestampFormat.class, RedisLogFormatter.TimestampFormat.LEGACY);
    static final Setting<String> LOGFILE = ALL.text("logfile", "").fixed();
    static final Setting<String> PIDFILE = ALL.text("pidfile", "").fixed();
    static final Setting<Integer> SHUTDOWN_TIMEOUT = ALL.number("shutdown-timeout", 10, 0, Integer.MAX_VALUE);
    static final Setting<ShutdownFlags> SHUTDOWN_ON_SIGTERM =
            ALL.add("shutdown-on-sigterm", ShutdownFlags.type(), ShutdownFlags.DEFAULT);
    static final Setting<ShutdownFlags> SHUTDOWN_ON_SIGINT =
            ALL.add("shutdown-on-sigint", ShutdownFlags.type(), ShutdownFlags.DEFAULT);

    /// The settings as they are now.
    public static ProcessConfig of(Config config) {
        var directory = config.get(JournalDirectives.DIR);
        return new ProcessConfig(
                config.get(DAEMONIZE),
                config.get(SUPERVISED),
                config.get(LOGLEVEL),
                config.get(LOG_FORMAT),
                config.get(LOG_TIMESTAMP_FORMAT),
                below(directory, config.get(LOGFILE)),
                below(directory, config.get(PIDFILE)),
                config.get(SHUTDOWN_TIMEOUT),
                config.get(SHUTDOWN_ON_SIGTERM),
                config.get(SHUTDOWN_ON_SIGINT));
    }

    /// Resolves a relative path against `dir`, because Redis changes to that directory when it starts.
    ///
    /// @param path the path; empty if none is configured
    static String belowDirectory(Config config, String path) {
        return below(config.get(JournalDirectives.DIR), path);
    }

    static String below(Path directory, String path) {
        return path.isEmpty() ? path : directory.resolve(Path.of(path)).toString();
    }
}
