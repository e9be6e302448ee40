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
/// @param info the fields of INFO
/// @param commands calls and time by command
/// @param latencyHistogram a histogram: the number of commands by the upper bound of their time in microseconds; empty
///     if the user is not allowed to see it
public record Counters(
        long readAtNs,
        Map<String, String> info,
        Map<String, CommandTime> commands,
        NavigableMap<Long, Long> latencyHistogram) {

    private static final String COMMAND_STAT_PREFIX = "cmdstat_";

    /// Commands of monitoring tools, including this one. They are much slower than most commands, and would determine
    /// the percentiles of a node that has little else to do.
    private static final Pattern MONITORING_COMMANDS =
            Pattern.compile("(info|latency|cluster|config|client|slowlog|commandlog|hotkeys)(\\|.*)?");

    /// Calls of a command, and the time that they took.
    public record CommandTime(long calls, long totalUs) {
        static final CommandTime NONE = new CommandTime(0, 0);

        public CommandTime plus(CommandTime other) {
            return new CommandTime(calls + other.calls, totalUs + other.totalUs);
        }

        CommandTime minus(CommandTime other) {
            return new CommandTime(calls - other.calls, totalUs - other.totalUs);
        }
    }

    /// Reads the counters of a node.
    ///
    /// @throws OperatorException if it does not answer, or if the user is not allowed to run INFO
    public static Counters read(ServerConnection node) {
        var info = readInfo(node, "server", "clients", "memory", "stats", "cpu", "commandstats");
        var commands = new HashMap<String, CommandTime>();
        info.forEach((name, value) -> {
            if (name.startsWith(COMMAND_STAT_PREFIX)) {
                commands.put(name.substring(COMMAND_STAT_PREFIX.length()), parseCommandTime(value));
            }
        });
        return new Counters(
                System.nanoTime(), info, commands, parseLatencyHistogram(node.call(List.of("LATENCY", "HISTOGRAM"))));
    }

    /// The fields of INFO.
    ///
    /// @param sections the INFO sections; name only those that are needed, because the node has to compute them
    /// @throws OperatorException if the node does not answer, or if the user is not allowed to run INFO
    public static Map<String, String> readInfo(ServerConnection node, String... sections) {
        var words = new ArrayList<>(List.of("INFO"));
        words.addAll(List.of(sections));
        var reply = String.valueOf(node.call(words));
        if (reply.startsWith("(error)")) {
            throw new OperatorException(node.address().displayText() + ": " + reply.substring("(error) ".length()));
        }
        var fields = new HashMap<String, String>();
        for (var line : reply.split("\r\n", -1)) {
            int colon = line.indexOf(':');
            if (colon > 0) {
                fields.put(line.substring(0, colon), line.substring(colon + 1));
            }
        }
        return fields;
    }

    private static CommandTime parseCommandTime(String fields) {
        long calls = 0;
        long us = 0;
        for (var field : fields.split(",", -1)) {
            if (field.startsWith("calls=")) {
                calls = Long.parseLong(field.substring("calls=".length()));
            } else if (field.startsWith("usec=")) {
                us = Long.parseLong(field.substring("usec=".length()));
            }
        }
        return new CommandTime(calls, us);
    }

    /// The sum of the histograms of all commands except those for monitoring.
    ///
    /// @param reply the reply to LATENCY HISTOGRAM, in which each count includes the smaller buckets
    static NavigableMap<Long, Long> parseLatencyHistogram(@Nullable Object reply) {
        var counts = new TreeMap<Long, Long>();
        if (reply instanceof List<?> commands) {
            for (int i = 1; i < commands.size(); i += 2) {
                if (!MONITORING_COMMANDS
                                .matcher(String.valueOf(commands.get(i - 1)))
                                .matches()
                        && commands.get(i) instanceof List<?> fields
                        && fields.getLast() instanceof List<?> buckets) {
                    long before = 0;
                    for (int j = 0; j + 1 < buckets.size(); j += 2) {
                        if (buckets.get(j) instanceof Long bound
                                && buckets.get(j + 1) instanceof Long cumulativeCount) {
                            counts.merge(bound, cumulativeCount - before, Long::sum);
                            before = cumulativeCount;
                        }
                    }
                }
            }
        }
        return counts;
    }

    /// A field of INFO that is a number; 0 if there is none.
    public double infoNumber(String field) {
        try {
            return Double.parseDouble(info.getOrDefault(field, "0"));
        } catch (NumberFormatException text) {
            return 0;
        }
    }
}
