package io.redpoll.cli.activity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/// The slow or large commands that the nodes have logged.
public final class CommandLog {
    private static final int TIMEOUT_MS = 5_000;

    /// Why a command is in a log.
    public enum Reason {
        SLOW("microseconds", "SLOWLOG GET %d"),
        LARGE_REQUEST("requestBytes", "COMMANDLOG GET %d large-request"),
        LARGE_REPLY("replyBytes", "COMMANDLOG GET %d large-reply");

        /// The JSON field name for an entry's amount.
        private final String jsonFieldName;

        private final String fetchCommandFormat;

        Reason(String jsonFieldName, String fetchCommandFormat) {
            this.jsonFieldName = jsonFieldName;
            this.fetchCommandFormat = fetchCommandFormat;
        }
    }

    /// A command that a node has recorded.
    ///
    /// @param unixTimeSeconds when it was recorded, in seconds since 1970
    /// @param durationUsOrBytes its duration in microseconds, or its size in bytes
    /// @param command the command with its arguments, which the node has shortened
    public record Entry(
            Reason reason,
            HostAndPort node,
            long unixTimeSeconds,
            long durationUsOrBytes,
            String command,
            String clientAddress,
            String clientName) {
        public ObjectNode toJson() {
            return Json.newObject()
                    .put("node", node.displayText())
                    .put("time", unixTimeSeconds)
                    .put(reason.jsonFieldName, durationUsOrBytes)
                    .put("command", command)
                    .put("client", clientAddress)
                    .put("clientName", clientName);
        }
    }

    /// The entries of all nodes that have answered.
    ///
    /// @param entries the latest first
    public record Found(List<Entry> entries, SilentNodes unresponsiveNodes) {
        public ObjectNode toJson() {
            var root = Json.newObject();
            var list = root.putArray("entries");
            entries.forEach(entry -> list.add(entry.toJson()));
            unresponsiveNodes.addToJson(root);
            return root;
        }
    }

    private CommandLog() {}

    /// Reads the latest entries from all nodes.
    ///
    /// @throws OperatorException if the user is not allowed to read them
    public static Found readFromAllNodes(ClusterView view, Credentials credentials, int entriesMax, Reason... reasons) {
        var unresponsiveNodes = ConcurrentHashMap.<HostAndPort>newKeySet();
        var entries = Parallel.mapInParallel(view.map().getNodesList(), node -> {
                    var address = HostAndPort.of(node);
                    var nodeEntries = view.status(node.getId()) == null
                            ? null
                            : readFromNode(address, credentials, entriesMax, reasons);
                    if (nodeEntries == null) {
                        unresponsiveNodes.add(address);
                    }
                    return nodeEntries == null ? List.<Entry>of() : nodeEntries;
                })
                .stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparingLong(Entry::unixTimeSeconds).reversed())
                .limit(entriesMax)
                .toList();
        return new Found(entries, SilentNodes.of(unresponsiveNodes));
    }

    /// The entries of one node; null if it does not answer.
    private static @Nullable List<Entry> readFromNode(
            HostAndPort node, Credentials credentials, int entriesMax, Reason... reasons) {
        var entries = new ArrayList<Entry>();
        try (var connection = new ServerConnection(node, credentials)) {
            for (var reason : reasons) {
                readEntries(connection, entriesMax, reason, entries);
            }
        } catch (NoAnswerException e) {
            return null;
        }
        return entries;
    }

    private static void readEntries(
            ServerConnection connection, int entriesMax, Reason reason, List<Entry> collectedEntries) {
        var reply = connection.callForBinaryReply(
                TIMEOUT_MS,
                Stream.of(reason.fetchCommandFormat.formatted(entriesMax).split(" ", -1))
                        .map(word -> word.getBytes(US_ASCII))
                        .toList());
        if (!(reply instanceof List<?> entries)) {
            throw new OperatorException(
                    connection.address().displayText() + " does not show its log of commands: " + reply);
        }
        for (var rawEntry : entries) {
            if (rawEntry instanceof List<?> fields
                    && fields.size() > 5
                    && fields.get(1) instanceof Long unixTimeSeconds
                    && fields.get(2) instanceof Long durationUsOrBytes
                    && fields.get(3) instanceof List<?> command) {
                collectedEntries.add(new Entry(
                        reason,
                        connection.address(),
                        unixTimeSeconds,
                        durationUsOrBytes,
                        command.stream().map(CommandLog::displayText).collect(Collectors.joining(" ")),
                        displayText(fields.get(4)),
                        displayText(fields.get(5))));
            }
        }
    }

    private static String displayText(Object bytes) {
        return bytes instanceof byte[] word ? KeyName.displayText(word) : String.valueOf(bytes);
    }
}
