package io.redpoll.cli.console;

import static io.redpoll.cli.console.Replies.asList;
import static io.redpoll.cli.console.Replies.displayText;

import io.redpoll.cli.activity.SilentNodes;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.ReplyReader;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Tables for which each node reports some rows: subscriptions, the ACL log, and the load of slots.
final class NodeReports {
    private static final int ROWS_MAX = 50;
    private static final int TOP_SLOTS_MAX = 20;

    /// Of a node's list of channels; enough for about a thousand.
    private static final int CHANNEL_LIST_BYTES_MAX = 64 << 10;

    private static final Set<String> SLOT_METRICS =
            Set.of("key-count", "cpu-usec", "network-bytes-in", "network-bytes-out");

    private NodeReports() {}

    /// The channels with the most subscribers. Nodes report only the number of patterns, not their names.
    static JsonNode subscriptions(Session session) {
        return collectTable(session, allNodeIds(session), "subscribers", ROWS_MAX, resp -> {
            var rows = new ArrayList<ObjectNode>();
            addChannels(session, resp, "", rows);
            addChannels(session, resp, "SHARD", rows);
            if (Replies.callOrThrow(resp, "PUBSUB", "NUMPAT") instanceof Long patternCount && patternCount > 0) {
                rows.add(Json.newObject().put("kind", "patterns").put("subscribers", patternCount));
            }
            return rows;
        });
    }

    private static void addChannels(
            Session session, ServerConnection connection, String subcommandPrefix, List<ObjectNode> rows) {
        var words = new ArrayList<Object>(List.of("PUBSUB", subcommandPrefix + "NUMSUB"));
        words.addAll(readChannelNames(session, connection.address(), subcommandPrefix + "CHANNELS"));
        var channelsAndCounts = asList(Replies.callOrThrow(connection, words.toArray()));
        for (int i = 0; i + 1 < channelsAndCounts.size(); i += 2) {
            if (channelsAndCounts.get(i + 1) instanceof Long subscriberCount && subscriberCount > 0) {
                rows.add(Json.newObject()
                        .put("kind", subcommandPrefix.isEmpty() ? "channel" : "shard channel")
                        .put("channel", displayText(channelsAndCounts.get(i)))
                        .put("subscribers", subscriberCount));
            }
        }
    }

    /// Uses another connection, because there may be millions of channels, and the rest of the reply is not read.
    private static List<?> readChannelNames(Session session, HostAndPort node, String subcommand) {
        try (var connection = new ServerConnection(node, session.credentials)) {
            var reply = connection
                    .sendForStreaming(List.of("PUBSUB", subcommand))
                    .replyReader()
                    .readReplyTruncatedTo(CHANNEL_LIST_BYTES_MAX);
            if (reply instanceof ReplyReader.Status refusal) {
                throw new OperatorException(ReplyText.displayText(refusal));
            }
            return asList(reply);
        } catch (IOException e) {
            throw new NoAnswerException(node.displayText() + " does not answer: " + e.getMessage());
        }
    }

    /// The latest refused logins and commands.
    static JsonNode aclLog(Session session) {
        return collectTable(
                session,
                allNodeIds(session),
                "timestamp-last-updated",
                ROWS_MAX,
                resp -> asList(Replies.callOrThrow(resp, "ACL", "LOG", ROWS_MAX)).stream()
                        .map(entry -> Replies.fieldsToJson(asList(entry)))
                        .toList());
    }

    /// The slots with the highest value of a metric of CLUSTER SLOT-STATS.
    static JsonNode topSlots(Session session, String metric) {
        if (!SLOT_METRICS.contains(metric)) {
            throw new OperatorException("slots have no metric " + metric);
        }
        return collectTable(
                session,
                Nodes.slotOwningMasterIds(session.clusterMonitor.latestView()),
                metric,
                TOP_SLOTS_MAX,
                resp -> readSlotStats(resp, metric));
    }

    private static List<ObjectNode> readSlotStats(ServerConnection connection, String metric) {
        var reply = connection.call(
                List.of("CLUSTER", "SLOT-STATS", "ORDERBY", metric, "LIMIT", Integer.toString(TOP_SLOTS_MAX)));
        if (reply instanceof String refusal && refusal.contains("sort metric")) {
            throw new OperatorException(connection.address().displayText()
                    + " counts only the keys of its slots. To measure their load, run CONFIG SET"
                    + " cluster-slot-stats-enabled yes on every node");
        }
        Replies.requireNoError(reply);
        return asList(reply).stream()
                .map(Replies::asList)
                .map(slot -> Replies.fieldsToJson(asList(slot.getLast())).put("slot", displayText(slot.getFirst())))
                .filter(slot -> slot.path(metric).asLong(0) > 0)
                .toList();
    }

    private static List<String> allNodeIds(Session session) {
        return session.clusterMonitor.latestView().map().getNodesList().stream()
                .map(NodeEntry::getId)
                .toList();
    }

    /// Asks the nodes in parallel. Returns the `rows` with the highest values in a column, and the
    /// `unresponsiveNodes` nodes.
    private static JsonNode collectTable(
            Session session,
            List<String> nodeIds,
            String sortColumn,
            int rowsMax,
            Function<ServerConnection, List<ObjectNode>> rowReader) {
        var view = session.clusterMonitor.latestView();
        var unresponsiveNodes = ConcurrentHashMap.<HostAndPort>newKeySet();
        var rowsPerNode = Parallel.mapInParallel(nodeIds, id -> {
            var node = view.address(id);
            if (view.status(id) != null) {
                try (var connection = new ServerConnection(node, session.credentials)) {
                    return rowReader.apply(connection).stream()
                            .map(row -> row.put("node", node.displayText()))
                            .toList();
                } catch (NoAnswerException e) {
                    // The result names this node as silent.
                }
            }
            unresponsiveNodes.add(node);
            return List.<ObjectNode>of();
        });
        var root = Json.newObject();
        root.putArray("rows")
                .addAll(rowsPerNode.stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparingLong(
                                row -> -row.path(sortColumn).asLong(0)))
                        .limit(rowsMax)
                        .toList());
        new SilentNodes(List.copyOf(unresponsiveNodes)).addToJson(root);
        return root;
    }
}
