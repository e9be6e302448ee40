package io.redpoll.cli.console;

import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.proto.cluster.HostAndPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/// The client connections of all nodes, from CLIENT LIST. Connections with the same host, name and user form one row,
/// so that an application with thousands of connections is easy to see.
final class ClientList {
    /// How many of the rows with the most connections are shown, and how many of the rows with the most commands.
    private static final int TOP_ROW_COUNT = 50;

    /// The time between the two readings from which the rates are computed.
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

    private final Session session;

    /// What one node reported about its connections.
    ///
    /// @param readAtNs the time of the reading, by `System.nanoTime()`
    /// @param fieldsByClientId the fields of each connection, by its id
    record Reading(HostAndPort node, long readAtNs, Map<String, Map<String, String>> fieldsByClientId) {
        static Reading of(HostAndPort node, long atNs, String reply) {
            var fieldsByClientId = new HashMap<String, Map<String, String>>();
            reply.lines().forEach(line -> {
                var fields = parseFields(line);
                fieldsByClientId.put(fields.getOrDefault("id", ""), fields);
            });
            return new Reading(node, atNs, fieldsByClientId);
        }

        private static Map<String, String> parseFields(String line) {
            var fields = new HashMap<String, String>();
            for (var field : line.split(" ", -1)) {
                int equalsSignIndex = field.indexOf('=');
                if (equalsSignIndex > 0) {
                    fields.put(field.substring(0, equalsSignIndex), field.substring(equalsSignIndex + 1));
                }
            }
            return fields;
        }
    }

    private record Who(String host, String clientName, String user) {
        static Who of(Map<String, String> fields) {
            var address = fields.getOrDefault("addr", "");
            return new Who(
                    address.substring(0, Math.max(0, address.lastIndexOf(':'))),
                    fields.getOrDefault("name", ""),
                    fields.getOrDefault("user", ""));
        }
    }

    /// The sums of all connections with the same host, name and user. Rates are per second.
    private static final class Row {
        final HashSet<HostAndPort> nodes = new HashSet<>();
        int connectionCount;
        double commandsPerSecond;
        double bytesInPerSecond;
        double bytesOutPerSecond;
        long memoryBytes;
        long subscriptionCount;
        long idleSecondsMin = Long.MAX_VALUE;
        String lastClientAddress = "";
        String lastCommand = "";

        void addConnection(
                HostAndPort node,
                Map<String, String> previousFields,
                Map<String, String> currentFields,
                double elapsedSeconds) {
            nodes.add(node);
            connectionCount++;
            commandsPerSecond +=
                    (numberField(currentFields, "tot-cmds") - numberField(previousFields, "tot-cmds")) / elapsedSeconds;
            bytesInPerSecond += (numberField(currentFields, "tot-net-in") - numberField(previousFields, "tot-net-in"))
                    / elapsedSeconds;
            bytesOutPerSecond +=
                    (numberField(currentFields, "tot-net-out") - numberField(previousFields, "tot-net-out"))
                            / elapsedSeconds;
            memoryBytes += numberField(currentFields, "tot-mem");
            subscriptionCount += numberField(currentFields, "sub")
                    + numberField(currentFields, "psub")
                    + numberField(currentFields, "ssub");
            lastClientAddress = currentFields.getOrDefault("addr", "");
            if (numberField(currentFields, "idle") < idleSecondsMin) {
                idleSecondsMin = numberField(currentFields, "idle");
                lastCommand = currentFields.getOrDefault("cmd", "").replace('|', ' ');
            }
        }
    }

    ClientList(Session session) {
        this.session = session;
    }

    JsonNode sampleClients() {
        var view = session.clusterMonitor.latestView();
        var reachableNodes = view.map().getNodesList().stream()
                .filter(node -> view.status(node.getId()) != null)
                .map(HostAndPort::of)
                .toList();
        var firstReadings = Parallel.mapInParallel(reachableNodes, this::readConnections);
        Pause.sleep(SAMPLE_INTERVAL);
        return toJson(firstReadings, Parallel.mapInParallel(reachableNodes, this::readConnections));
    }

    /// Reads a node's connections. The reading is empty if the node does not answer.
    private Reading readConnections(HostAndPort node) {
        try (var connection = new ServerConnection(node, session.credentials)) {
            var reply = Replies.requireNoError(connection.call(List.of("CLIENT", "LIST")));
            return Reading.of(node, System.nanoTime(), reply);
        } catch (NoAnswerException e) {
            return new Reading(node, System.nanoTime(), Map.of());
        }
    }

    /// @param previousReadings the earlier reading of each node, in the same order as `currentReadings`
    static JsonNode toJson(List<Reading> previousReadings, List<Reading> currentReadings) {
        var rows = new HashMap<Who, Row>();
        int totalConnectionCount = 0;
        for (int i = 0; i < currentReadings.size(); i++) {
            var reading = currentReadings.get(i);
            var previousReading = previousReadings.get(i);
            double elapsedSeconds = (reading.readAtNs - previousReading.readAtNs) / 1e9;
            totalConnectionCount += reading.fieldsByClientId.size();
            reading.fieldsByClientId.forEach((id, fields) -> {
                var fallbackPreviousFields = previousReading.fieldsByClientId.isEmpty()
                        ? fields
                        : Map.<String, String>of(); // it did not answer
                rows.computeIfAbsent(Who.of(fields), application -> new Row())
                        .addConnection(
                                reading.node,
                                previousReading.fieldsByClientId.getOrDefault(id, fallbackPreviousFields),
                                fields,
                                elapsedSeconds);
            });
        }
        var root = Json.newObject().put("total", totalConnectionCount);
        var list = root.putArray("clients");
        for (var entry : topRows(rows)) {
            var application = entry.getKey();
            var row = entry.getValue();
            list.addObject()
                    .put("address", row.connectionCount == 1 ? row.lastClientAddress : application.host)
                    .put("name", application.clientName)
                    .put("user", application.user)
                    .put(
                            "node",
                            row.nodes.size() == 1
                                    ? row.nodes.iterator().next().displayText()
                                    : row.nodes.size() + " nodes")
                    .put("connections", row.connectionCount)
                    .put("commands", row.commandsPerSecond)
                    .put("bytesIn", row.bytesInPerSecond)
                    .put("bytesOut", row.bytesOutPerSecond)
                    .put("memory", row.memoryBytes)
                    .put("channels", row.subscriptionCount)
                    .put("command", row.lastCommand)
                    .put("idleSeconds", row.idleSecondsMin);
        }
        return root;
    }

    /// The rows to show, the ones with the most connections first.
    private static List<Map.Entry<Who, Row>> topRows(Map<Who, Row> rows) {
        Comparator<Map.Entry<Who, Row>> byCommands =
                Comparator.comparingDouble(entry -> -entry.getValue().commandsPerSecond);
        Comparator<Map.Entry<Who, Row>> byConnections =
                Comparator.comparingInt(entry -> -entry.getValue().connectionCount);
        var allRows = new ArrayList<>(rows.entrySet());
        var selectedRows = new HashSet<>(
                allRows.stream().sorted(byCommands).limit(TOP_ROW_COUNT).toList());
        allRows.sort(byConnections.thenComparing(byCommands));
        var rowsWithMostConnections = allRows.subList(0, Math.min(TOP_ROW_COUNT, allRows.size()));
        selectedRows.addAll(rowsWithMostConnections);
        return allRows.stream().filter(selectedRows::contains).toList();
    }

    private static long numberField(Map<String, String> fields, String name) {
        var value = fields.getOrDefault(name, "0");
        return value.matches("[0-9]{1,18}") ? Long.parseLong(value) : 0;
    }
}
