package io.redpoll.node.metrics;

import com.google.gson.JsonPrimitive;
import io.redpoll.platform.process.LogFile;
import io.redpoll.platform.process.Syslog;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.time.WarningThrottle;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Log lines as Redis and Valkey write them, which scripts wait for and parse.
///
/// By default `PID:ROLE date LEVEL message`. The role is one letter: M master, S replica, X sentinel, C while it is
/// unknown. The level is one character: `.` debug, `-` verbose, `*` notice, `#` warning. The
/// [other formats][Format] have the same fields under Valkey's names.
public final class RedisLogFormatter extends Formatter {
    /// The values of `log-format`.
    public enum Format {
        LEGACY,
        LOGFMT,
        JSON
    }

    /// The values of `log-timestamp-format`.
    public enum TimestampFormat {
        LEGACY,
        ISO8601,
        MILLISECONDS
    }

    /// Roles, as one letter.
    public static final char ROLE_MASTER = 'M';
    public static final char ROLE_REPLICA = 'S';
    public static final char ROLE_SENTINEL = 'X';
    public static final char ROLE_STARTING = 'C';

    /// Longer texts are truncated, because they may come from another process, and a line takes many copies of them.
    private static final int MESSAGE_LENGTH_MAX = 16 << 10;

    private static final DateTimeFormatter LEGACY_TIME_FORMAT = DateTimeFormatter.ofPattern(
                    "dd MMM yyyy HH:mm:ss.SSS", Locale.ENGLISH)
            .withZone(ZoneId.systemDefault());

    private static final DateTimeFormatter ISO_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSxxx").withZone(ZoneId.systemDefault());

    /// Kept in a field, because the log manager drops a logger without references, together with its level.
    private static final Logger REDPOLL_LOGGER = Logger.getLogger("io.redpoll");

    /// gRPC warns with a stack trace for every stream that was open when a peer disconnected, and for every attempt to
    /// resolve an unknown host name. Our own log lines already report both.
    private static final Logger GRPC_LOGGER = Logger.getLogger("io.grpc");

    private final long pid = ProcessHandle.current().pid();
    private final Supplier<Character> roleSymbol;
    private final Format format;
    private final TimestampFormat timestampFormat;

    /// @param roleSymbol the current role of the process
    public RedisLogFormatter(Supplier<Character> roleSymbol, Format format, TimestampFormat timestampFormat) {
        this.roleSymbol = roleSymbol;
        this.format = format;
        this.timestampFormat = timestampFormat;
    }

    /// Writes all log messages of the process in this format, without buffering. Also logs exceptions that end a
    /// thread.
    ///
    /// @param level the lowest level that is logged
    /// @param logFilePath to which lines are added; empty for standard output
    /// @param syslog also gets the messages; null for none
    /// @throws IOException if the file cannot be written
    public static void install(RedisLogFormatter formatter, Level level, String logFilePath, @Nullable Syslog syslog)
            throws IOException {
        OutputStream logStream = logFilePath.isEmpty() ? System.out : new LogFile(Path.of(logFilePath));
        var root = Logger.getLogger("");
        for (var handler : root.getHandlers()) {
            root.removeHandler(handler);
        }
        var throttle = new WarningThrottle(MonotonicClock.SYSTEM);
        Handler streamHandler = new StreamHandler(logStream, formatter) {
            @Override
            public synchronized void publish(LogRecord entry) {
                if (!isAboutClosedConnection(entry) && throttle.isLoggable(entry)) {
                    super.publish(entry);
                    flush();
                    formatter.sendToSyslog(entry, syslog);
                }
            }
        };
        streamHandler.setLevel(Level.ALL);
        root.addHandler(streamHandler);
        setLogLevel(level);
        logUncaughtExceptions();
    }

    /// Netty warns if a client disconnects before its connection is set up.
    private static boolean isAboutClosedConnection(LogRecord entry) {
        return String.valueOf(entry.getLoggerName()).startsWith("io.netty.")
                && Stream.iterate(entry.getThrown(), Objects::nonNull, Throwable::getCause)
                        .anyMatch(ClosedChannelException.class::isInstance);
    }

    /// Logs an exception that ends a thread, which the JVM would print with a stack trace whatever its cause.
    public static void logUncaughtExceptions() {
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> REDPOLL_LOGGER.log(
                Level.SEVERE, "The thread " + thread.getName() + " has ended with an exception", thrown));
    }

    /// Replaces the format of log lines.
    public static void replaceFormatter(RedisLogFormatter formatter) {
        for (var handler : Logger.getLogger("").getHandlers()) {
            handler.setFormatter(formatter);
        }
    }

    /// Changes the lowest level that is logged.
    public static void setLogLevel(Level level) {
        Logger.getLogger("").setLevel(level.intValue() > Level.WARNING.intValue() ? level : Level.WARNING);
        REDPOLL_LOGGER.setLevel(level);
        GRPC_LOGGER.setLevel(Level.SEVERE);
    }

    @Override
    public String format(LogRecord entry) {
        var message = messageWithCause(entry);
        var level = entry.getLevel();
        return switch (format) {
            case LEGACY ->
                "%d:%c %s %c %s%n"
                        .formatted(
                                pid,
                                roleSymbol.get(),
                                formatTimestamp(entry),
                                levelSymbol(level),
                                indentContinuationLines(message));
            case LOGFMT ->
                "pid=%d role=%s timestamp=\"%s\" level=%s message=%s%n"
                        .formatted(pid, roleName(), formatTimestamp(entry), levelName(level), toJsonString(message));
            case JSON ->
                "{\"pid\":%d,\"role\":\"%s\",\"timestamp\":\"%s\",\"level\":\"%s\",\"message\":%s}%n"
                        .formatted(pid, roleName(), formatTimestamp(entry), levelName(level), toJsonString(message));
        };
    }

    /// Sends only the message, because syslog has its own fields for the rest of a line.
    ///
    /// @param syslog null to send nothing
    public void sendToSyslog(LogRecord entry, @Nullable Syslog syslog) {
        if (syslog != null) {
            syslog.send(entry.getLevel(), entry.getInstant(), messageWithCause(entry));
        }
    }

    /// Only a bug gets a stack trace. Ratis attaches one also to ordinary failures.
    private String messageWithCause(LogRecord entry) {
        var message = truncated(String.valueOf(formatMessage(withTruncatedMessageAndArguments(entry))));
        var thrown = entry.getThrown();
        if (thrown == null) {
            return message;
        }
        if (ErrorText.isIoOrPeerFailure(thrown)
                || String.valueOf(entry.getLoggerName()).startsWith("org.apache.ratis.")) {
            var reason = truncated(ErrorText.of(thrown));
            return message.contains(reason) ? message : message + ": " + reason;
        }
        var trace = new StringWriter();
        thrown.printStackTrace(new PrintWriter(trace));
        return message + "\n" + truncated(trace.toString()).stripTrailing();
    }

    private static LogRecord withTruncatedMessageAndArguments(LogRecord entry) {
        var copy = new LogRecord(entry.getLevel(), truncated(String.valueOf(entry.getMessage())));
        copy.setResourceBundle(entry.getResourceBundle());
        if (entry.getParameters() != null) {
            copy.setParameters(Arrays.stream(entry.getParameters())
                    .map(parameter -> parameter instanceof String text ? truncated(text) : parameter)
                    .toArray());
        }
        return copy;
    }

    private static String truncated(String text) {
        return text.length() <= MESSAGE_LENGTH_MAX ? text : text.substring(0, MESSAGE_LENGTH_MAX - 3) + "...";
    }

    private String formatTimestamp(LogRecord entry) {
        return switch (timestampFormat) {
            case LEGACY -> LEGACY_TIME_FORMAT.format(entry.getInstant());
            case ISO8601 -> ISO_TIME_FORMAT.format(entry.getInstant());
            case MILLISECONDS -> Long.toString(entry.getMillis());
        };
    }

    private String roleName() {
        return switch (roleSymbol.get()) {
            case ROLE_REPLICA -> "replica";
            case ROLE_SENTINEL -> "sentinel";
            default -> "primary";
        };
    }

    /// Indents all lines but the first, so that a text from another process cannot imitate a log line.
    private static String indentContinuationLines(String text) {
        return String.join("\n  ", text.lines().toList());
    }

    private static String toJsonString(String text) {
        return new JsonPrimitive(text).toString();
    }

    private static char levelSymbol(Level level) {
        return switch (levelName(level)) {
            case "warning" -> '#';
            case "notice" -> '*';
            case "info" -> '-';
            default -> '.';
        };
    }

    /// The name of a level in log lines. As in Valkey, the level `verbose` is written as `info`.
    private static String levelName(Level level) {
        if (level.intValue() >= Level.WARNING.intValue()) {
            return "warning";
        }
        if (level.intValue() >= Level.INFO.intValue()) {
            return "notice";
        }
        return level.intValue() >= Level.FINE.intValue() ? "info" : "debug";
    }
}
