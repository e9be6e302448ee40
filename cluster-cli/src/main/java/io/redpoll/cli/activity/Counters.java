package io.redpoll.cli.activity;

import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The counters of a node at one moment. The difference between two readings shows what the node did in between.
///
/// @param readAtNs when the counters were read, by `System.nanoTime()`
/// @param infoFields the fields of INFO
/// @param timeByCommand calls and time by command
/// @param latencyHistogram a histogram: the number of commands by the upper bound of their time in microseconds; empty
///     if the user is not allowed to see it
public record Counters(
        long readAtNs,
        Map<String, String> infoFields,
        Map<String, CommandTime> timeByCommand,
        NavigableMap<Long, Long> latencyHistogram) {

    private static final String COMMAND_STAT_PREFIX = "cmdstat_";

    /// Commands of monitoring tools, including this one. They are much slower than most commands, and would determine
    /// the percentiles of a node that has little else to do.
    private static final Pattern MONITORING_COMMANDS =
            Pattern.compile("(info|latency|cluster|config|client|slowlog|commandlog|hotkeys)(\\|.*)?");

    /// Calls of a command, and the time that they took.
    public record CommandTime(long callCount, long totalUs) {
        static final CommandTime NONE = new CommandTime(0, 0);

        public CommandTime plus(CommandTime other) {
            return new CommandTime(callCount + other.callCount, totalUs + other.totalUs);
        }

        CommandTime minus(CommandTime other) {
            return new CommandTime(callCount - other.callCount, totalUs - other.totalUs);
        }
    }

    /// Reads the counters of a node.
    ///
    /// @throws OperatorException if it does not answer, or if the user is not allowed to run INFO
    public static Counters read(ServerConnection connection) {
        var info = readInfo(connection, "server", "clients", "memory", "stats", "cpu", "commandstats");
        var commands = new HashMap<String, CommandTime>();
        info.forEach((name, value) -> {
            if (name.startsWith(COMMAND_STAT_PREFIX)) {
                commands.put(name.substring(COMMAND_STAT_PREFIX.length()), parseCommandTime(value));
            }
        });
        return new Counters(
                System.nanoTime(),
                info,
                commands,
                parseLatencyHistogram(connection.call(List.of("LATENCY", "HISTOGRAM"))));
    }

    /// The fields of INFO.
    ///
    /// @param sections the INFO sections; name only those that are needed, because the node has to compute them
    /// @throws OperatorException if the node does not answer, or if the user is not allowed to run INFO
    public static Map<String, String> readInfo(ServerConnection connection, String... sections) {
        var words = new ArrayList<>(List.of("INFO"));
        words.addAll(List.of(sections));
        var reply = String.valueOf(connection.call(words));
        if (reply.startsWith("(error)")) {
            throw new OperatorException(
                    connection.address().displayText() + ": " + reply.substring("(error) ".length()));
        }
        var fields = new HashMap<String, String>();
        for (var line : reply.split("\r\n", -1)) {
            int colonIndex = line.indexOf(':');
            if (colonIndex > 0) {
                fields.put(line.substring(0, colonIndex), line.substring(colonIndex + 1));
            }
        }
        return fields;
    }

    private static CommandTime parseCommandTime(String commandStatText) {
        long calls = 0;
        long totalUs = 0;
        for (var field : commandStatText.split(",", -1)) {
            if (field.startsWith("calls=")) {
                calls = Long.parseLong(field.substring("calls=".length()));
            } else if (field.startsWith("usec=")) {
                totalUs = Long.parseLong(field.substring("usec=".length()));
            }
        }
        return new CommandTime(calls, totalUs);
    }

    /// The sum of the histograms of all commands except those for monitoring.
    ///
    /// @param reply the reply to LATENCY HISTOGRAM, in which each count includes the smaller buckets
    static NavigableMap<Long, Long> parseLatencyHistogram(@Nullable Object reply) {
        var countByBucket = new TreeMap<Long, Long>();
        if (reply instanceof List<?> commands) {
            for (int i = 1; i < commands.size(); i += 2) {
                if (!MONITORING_COMMANDS
                                .matcher(String.valueOf(commands.get(i - 1)))
                                .matches()
                        && commands.get(i) instanceof List<?> fields
                        && fields.getLast() instanceof List<?> buckets) {
                    long previousCumulativeCount = 0;
                    for (int j = 0; j + 1 < buckets.size(); j += 2) {
                        if (buckets.get(j) instanceof Long upperBoundUs
                                && buckets.get(j + 1) instanceof Long cumulativeCount) {
                            countByBucket.merge(upperBoundUs, cumulativeCount - previousCumulativeCount, Long::sum);
                            previousCumulativeCount = cumulativeCount;
                        }
                    }
                }
            }
        }
        return countByBucket;
    }

    /// A field of INFO that is a number; 0 if there is none.
    public double infoNumber(String field) {
        try {
            return Double.parseDouble(infoFields.getOrDefault(field, "0"));
        } catch (NumberFormatException text) {
            return 0;
        }
    }
}
