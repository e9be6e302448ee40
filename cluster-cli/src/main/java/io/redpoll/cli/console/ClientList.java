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
    /// @param atNs the time of the reading, by `System.nanoTime()`
    /// @param connections the fields of each connection, by its id
    record Reading(HostAndPort node, long atNs, Map<String, Map<String, String>> connections) {
        static Reading of(HostAndPort node, long atNs, String reply) {
            var connections = new HashMap<String, Map<String, String>>();
            reply.lines().forEach(line -> {
                var fields = parseFields(line);
                connections.put(fields.getOrDefault("id", ""), fields);
            });
            return new Reading(node, atNs, connections);
        }

        private static Map<String, String> parseFields(String line) {
            var fields = new HashMap<String, String>();
            for (var field : line.split(" ", -1)) {
                int equals = field.indexOf('=');
                if (equals > 0) {
                    fields.put(field.substring(0, equals), field.substring(equals + 1));
                }
            }
            return fields;
        }
    }

    private record Who(String host, String name, String user) {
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
        long idleSeconds = Long.MAX_VALUE;
        String address = "";
        String lastCommand = "";

        void addConnection(HostAndPort node, Map<String, String> before, Map<String, String> now, double seconds) {
            nodes.add(node);
            connectionCount++;
            commandsPerSecond += (numberField(now, "tot-cmds") - numberField(before, "tot-cmds")) / seconds;
            bytesInPerSecond += (numberField(now, "tot-net-in") - numberField(before, "tot-net-in")) / seconds;
            bytesOutPerSecond += (numberField(now, "tot-net-out") - numberField(before, "tot-net-out")) / seconds;
            memoryBytes += numberField(now, "tot-mem");
            subscriptionCount += numberField(now, "sub") + numberField(now, "psub") + numberField(now, "ssub");
            address = now.getOrDefault("addr", "");
            if (numberField(now, "idle") < idleSeconds) {
                idleSeconds = numberField(now, "idle");
                lastCommand = now.getOrDefault("cmd", "").replace('|', ' ');
            }
        }
    }

    ClientList(Session session) {
        this.session = session;
    }

    JsonNode sampleClients() {
        var view = session.monitor.view();
        var answering = view.map().getNodesList().stream()
                .filter(node -> view.status(node.getId()) != null)
                .map(HostAndPort::of)
                .toList();
        var before = Parallel.askAll(answering, this::readConnections);
        Pause.sleep(SAMPLE_INTERVAL);
        return toJson(before, Parallel.askAll(answering, this::readConnections));
    }

    /// Reads a node's connections. The reading is empty if the node does not answer.
    private Reading readConnections(HostAndPort node) {
        try (var resp = new ServerConnection(node, session.credentials)) {
            var reply = Replies.requireNoError(resp.call(List.of("CLIENT", "LIST")));
            return Reading.of(node, System.nanoTime(), reply);
        } catch (NoAnswerException e) {
            return new Reading(node, System.nanoTime(), Map.of());
        }
    }

    /// @param before the earlier reading of each node, in the same order as `now`
    static JsonNode toJson(List<Reading> before, List<Reading> now) {
        var rows = new HashMap<Who, Row>();
        int total = 0;
        for (int i = 0; i < now.size(); i++) {
            var reading = now.get(i);
            var last = before.get(i);
            double seconds = (reading.atNs - last.atNs) / 1e9;
            total += reading.connections.size();
            reading.connections.forEach((id, fields) -> {
                var none = last.connections.isEmpty() ? fields : Map.<String, String>of(); // it did not answer
                rows.computeIfAbsent(Who.of(fields), application -> new Row())
                        .addConnection(reading.node, last.connections.getOrDefault(id, none), fields, seconds);
            });
        }
        var root = Json.newObject().put("total", total);
        var list = root.putArray("clients");
        for (var entry : topRows(rows)) {
            var application = entry.getKey();
            var row = entry.getValue();
            list.addObject()
                    .put("address", row.connectionCount == 1 ? row.address : application.host)
                    .put("name", application.name)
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
                    .put("idleSeconds", row.idleSeconds);
        }
        return root;
    }

    /// The rows to show, the ones with the most connections first.
    private static List<Map.Entry<Who, Row>> topRows(Map<Who, Row> rows) {
        Comparator<Map.Entry<Who, Row>> byCommands =
                Comparator.comparingDouble(entry -> -entry.getValue().commandsPerSecond);
        Comparator<Map.Entry<Who, Row>> byConnections =
                Comparator.comparingInt(entry -> -entry.getValue().connectionCount);
        var all = new ArrayList<>(rows.entrySet());
        var busy = new HashSet<>(
                all.stream().sorted(byCommands).limit(TOP_ROW_COUNT).toList());
        all.sort(byConnections.thenComparing(byCommands));
        var many = all.subList(0, Math.min(TOP_ROW_COUNT, all.size()));
        busy.addAll(many);
        return all.stream().filter(busy::contains).toList();
    }

    private static long numberField(Map<String, String> fields, String name) {
        var value = fields.getOrDefault(name, "0");
        return value.matches("[0-9]{1,18}") ? Long.parseLong(value) : 0;
    }
}
