package io.redpoll.cli.console;

import static io.redpoll.cli.terminal.Json.newObject;

import io.redpoll.cli.activity.CommandLog;
import io.redpoll.cli.activity.CommandLog.Reason;
import io.redpoll.cli.activity.HotKeys;
import io.redpoll.cli.activity.KeyScan;
import io.redpoll.cli.activity.KeyScan.Order;
import io.redpoll.cli.activity.KeysCommand;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import tools.jackson.databind.JsonNode;

/// Handles the requests of the console's web pages: reads, event streams and changes.
final class ConsoleApi {
    private static final Set<String> EVENT_STREAM_ENDPOINTS =
            Set.of("overview", "activity", "large-keys", "expiring-keys", "monitor", "operation");
    private static final int KEYS_SHOWN_MAX = 20;
    private static final int COMMANDS_SHOWN_MAX = 100;
    private static final int SAMPLING_SECONDS_MAX = 60;

    /// How many searches for keys and monitors may run at once, for all users, because each puts load on the nodes.
    private static final int CONCURRENT_SEARCHES_MAX = 4;

    private final Semaphore searchPermits = new Semaphore(CONCURRENT_SEARCHES_MAX);
    private final Sessions sessions;
    private final Operations operations;
    private final CommandDocs commandDocs;
    private final boolean isReadOnly;

    /// Sends server-sent events (SSE) to the browser.
    interface Events {
        void send(JsonNode event) throws IOException;

        /// For the progress of a search, which must end if nobody waits for its result.
        ///
        /// @throws OperatorException if the browser has closed the connection
        default void sendOrCancel(JsonNode event) {
            try {
                send(event);
            } catch (IOException closed) {
                throw new OperatorException("the browser has closed the page");
            }
        }
    }

    ConsoleApi(ClusterAccess clusterAccess, OperationLimits limits, boolean isReadOnly) {
        sessions = new Sessions(clusterAccess);
        operations = new Operations(clusterAccess, limits);
        commandDocs = new CommandDocs(clusterAccess.commandLineCredentials());
        this.isReadOnly = isReadOnly;
    }

    Sessions sessions() {
        return sessions;
    }

    JsonNode handleGet(Session session, String endpoint, Map<String, String> query) {
        return switch (endpoint) {
            case "session" ->
                newObject()
                        .put("user", session.user)
                        .put("token", session.csrfToken)
                        .put("readOnly", isReadOnly);
            case "hot-keys" -> hotKeys(session, parseSamplingDuration(query));
            case "slow-commands" -> loggedCommands(session, Reason.SLOW);
            case "large-commands" -> loggedCommands(session, Reason.LARGE_REQUEST, Reason.LARGE_REPLY);
            case "clients" -> new ClientList(session).sampleClients();
            case "subscriptions" -> NodeReports.subscriptions(session);
            case "acl-log" -> NodeReports.aclLog(session);
            case "slots" -> NodeReports.topSlots(session, query.getOrDefault("by", "key-count"));
            case "command-docs" -> commandDocs.allCommandsJson(session);
            case "keys" -> new KeyBrowser(session).findKeys(query.getOrDefault("pattern", ""), query.get("cursor"));
            case "element" ->
                new KeyBrowser(session).readElement(query.getOrDefault("id", ""), query.getOrDefault("name", ""));
            case "key" ->
                new KeyBrowser(session).readValuePage(query.getOrDefault("id", ""), query.getOrDefault("from", ""));
            default -> throw new OperatorException("there is no page " + endpoint);
        };
    }

    /// How long commands are to be watched.
    private static Duration parseSamplingDuration(Map<String, String> query) {
        int seconds = Integer.parseInt(query.getOrDefault("seconds", "5"));
        if (seconds < 1 || seconds > SAMPLING_SECONDS_MAX) {
            throw new OperatorException("commands can be watched for 1 to " + SAMPLING_SECONDS_MAX + " seconds");
        }
        return Duration.ofSeconds(seconds);
    }

    private static JsonNode hotKeys(Session session, Duration samplingDuration) {
        return KeysCommand.toJson(HotKeys.search(
                session.clusterMonitor.latestView(), session.credentials, KEYS_SHOWN_MAX, samplingDuration));
    }

    private static JsonNode loggedCommands(Session session, Reason... reasons) {
        return CommandLog.readFromAllNodes(
                        session.clusterMonitor.latestView(), session.credentials, COMMANDS_SHOWN_MAX, reasons)
                .toJson();
    }

    boolean isEventStream(String endpoint) {
        return EVENT_STREAM_ENDPOINTS.contains(endpoint);
    }

    void handleStream(Session session, String endpoint, Map<String, String> query, Events events)
            throws IOException, InterruptedException {
        switch (endpoint) {
            case "overview" -> streamOverview(session, events);
            case "activity" ->
                streamActivity(session, query.getOrDefault("of", ""), "day".equals(query.get("range")), events);
            case "operation" -> operations.streamProgress(session, events);
            default -> runSearch(session, endpoint, query, events);
        }
    }

    private void runSearch(Session session, String endpoint, Map<String, String> query, Events events)
            throws IOException, InterruptedException {
        if (!searchPermits.tryAcquire()) {
            throw new OperatorException(
                    CONCURRENT_SEARCHES_MAX + " searches and monitors are running already: try again later");
        }
        try {
            switch (endpoint) {
                case "large-keys" -> streamKeyScan(session, Order.LARGEST, events);
                case "expiring-keys" -> streamKeyScan(session, Order.FIRST_TO_EXPIRE, events);
                default ->
                    new CommandSampler(session)
                            .streamSamples(query.getOrDefault("node", ""), parseSamplingDuration(query), events);
            }
        } finally {
            searchPermits.release();
        }
    }

    private static void streamOverview(Session session, Events events) throws IOException, InterruptedException {
        long lastSeenSequenceNumber = 0;
        while (true) {
            var state = session.clusterMonitor.awaitNextState(lastSeenSequenceNumber);
            lastSeenSequenceNumber = state.sequenceNumber();
            session.requireActiveAndMarkUsed();
            events.send(state.json());
        }
    }

    /// Sends all samples so far, then each new one, with the commands that take most time.
    ///
    /// @param shardOrNode the name of a shard or the address of a node; empty for the whole cluster
    private static void streamActivity(Session session, String shardOrNode, boolean usesDayHistory, Events events)
            throws IOException, InterruptedException {
        var history = usesDayHistory ? session.clusterMonitor.dayHistory() : session.clusterMonitor.recentHistory();
        long seenSampleCount = 0;
        long stateSequenceNumber = 0;
        while (true) {
            stateSequenceNumber =
                    session.clusterMonitor.awaitNextState(stateSequenceNumber).sequenceNumber();
            session.requireActiveAndMarkUsed();
            var nodeIds = selectNodeIds(session.clusterMonitor.latestView(), shardOrNode);
            var event = history.samplesSince(seenSampleCount, nodeIds);
            event.set("commands", session.clusterMonitor.slowestCommands(nodeIds));
            seenSampleCount = event.remove("count").asLong();
            events.send(event);
        }
    }

    private static Collection<String> selectNodeIds(ClusterView view, String shardOrNode) {
        for (var shard : view.map().getShardsList()) {
            if (shard.getName().equals(shardOrNode)) {
                return ClusterView.memberIds(shard);
            }
        }
        return shardOrNode.isEmpty()
                ? view.map().getNodesList().stream().map(node -> node.getId()).toList()
                : List.of(view.findNode(shardOrNode).getId());
    }

    private static void streamKeyScan(Session session, Order order, Events events) throws IOException {
        var scanResult = KeyScan.search(
                session.clusterMonitor.latestView(), session.credentials, order, KEYS_SHOWN_MAX, (scanned, keys) -> {
                    session.requireActiveAndMarkUsed();
                    var event = newObject().put("scanned", scanned);
                    event.set("keys", KeysCommand.toJson(keys));
                    events.sendOrCancel(event);
                });
        events.send(KeysCommand.toJson(scanResult).put("done", true));
    }

    JsonNode handlePost(Session session, String endpoint, JsonNode body) {
        if (endpoint.equals("command")) {
            return new CommandLine(session, commandDocs, isReadOnly).run(body); // refuses only what changes something
        }
        if (isReadOnly) {
            throw new OperatorException("the console was started with --read-only");
        }
        return switch (endpoint) {
            case "failover" -> failover(session, body.path("node").asString(""));
            case "change-key" -> new KeyEditor(session).applyChange(body);
            case "plan" -> operations.planOperation(session, body);
            case "operate" -> operations.startOperation(session, body);
            default -> throw new OperatorException("unknown change: " + endpoint);
        };
    }

    /// Makes a replica the master of its shard. The node checks whether the user may do that.
    private static JsonNode failover(Session session, String replicaName) {
        var node = session.clusterMonitor.latestView().findNode(replicaName); // no other process receives the password
        try (var connection = new ServerConnection(HostAndPort.of(node), session.credentials)) {
            return newObject().put("reply", Replies.requireNoError(connection.call(List.of("CLUSTER", "FAILOVER"))));
        }
    }
}
