package io.redpoll.cli.console;

import io.redpoll.cli.backup.BackupCommand;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.membership.AddCommand;
import io.redpoll.cli.membership.RemoveCommand;
import io.redpoll.cli.slots.MoveOptions;
import io.redpoll.cli.slots.RebalanceCommand;
import io.redpoll.cli.slots.RebalanceCommand.Measure;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Runs `rebalance`, `add`, `remove` and `backup` of cluster-cli for a user: first as a dry run, which shows the plan.
/// Only one operation runs at a time, and it continues if the browser is closed. Safe for any thread.
final class Operations {
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(500);
    private static final long READ_TIMEOUT_SECONDS = 10;
    private static final String MIGRATE_COMMAND = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE id";

    /// The operations may use the console's cluster secret or its login for sentinels. So the console itself checks
    /// that the user may run the commands that have the same effect. SYNC returns all data, as a backup does.
    private static final Map<String, List<String>> REQUIRED_COMMANDS_BY_OPERATION = Map.of(
            "rebalance", List.of(MIGRATE_COMMAND),
            "add", List.of("CLUSTER MEET host 1", "CLUSTER REPLICATE id"),
            "remove", List.of(MIGRATE_COMMAND, "CLUSTER FAILOVER", "CLUSTER FORGET id", "CLUSTER RESET"),
            "backup", List.of("SYNC", "CLIENT PAUSE 1 WRITE"));

    private record Started(
            String operationName, String user, long startedAtMs, OperationOutput output, Future<Integer> exitCode) {}

    private final ClusterAccess clusterAccess;
    private final OperationLimits limits;
    private volatile @Nullable Started lastOperation;

    Operations(ClusterAccess clusterAccess, OperationLimits limits) {
        this.clusterAccess = clusterAccess;
        this.limits = limits;
    }

    JsonNode planOperation(Session session, JsonNode request) {
        return Json.newObject().put("plan", planText(session, request));
    }

    private String planText(Session session, JsonNode request) {
        var output = new OperationOutput();
        if (buildCliCommand(session, request, output.terminal(), true).getAsInt() != 0) {
            throw new OperatorException(output.text());
        }
        return output.text();
    }

    /// Starts an operation if its plan is still the one that the user saw. A plan that depends on the keys or the load
    /// changes all the time, so it is not compared.
    JsonNode startOperation(Session session, JsonNode request) {
        boolean isPlanStable = !request.path("operation").asString("").equals("rebalance")
                || requestedBalanceMeasure(request) == Measure.SLOTS;
        if (isPlanStable
                && !planText(session, request).equals(request.path("plan").asString(""))) {
            throw new OperatorException("the cluster has changed since the plan was made: look at the new plan");
        }
        var output = new OperationOutput();
        var command = buildCliCommand(session, request, output.terminal(), false);
        var task = new FutureTask<>(command::getAsInt);
        synchronized (this) {
            var previousOperation = lastOperation;
            if (previousOperation != null && !previousOperation.exitCode.isDone()) {
                throw new OperatorException("another operation is still running");
            }
            lastOperation = new Started(
                    request.path("operation").asString(""), session.user, System.currentTimeMillis(), output, task);
        }
        Thread.ofPlatform().daemon().name("operation").start(task);
        return Json.newObject();
    }

    private IntSupplier buildCliCommand(Session session, JsonNode request, Terminal terminal, boolean isDryRun) {
        var operationName = request.path("operation").asString("");
        requirePermissions(session, operationName);
        var options = clusterOptionsFor(session);
        var view = session.clusterMonitor.latestView();
        var nodeName = request.path("node").asString("");
        return switch (operationName) {
            case "rebalance" ->
                new RebalanceCommand(terminal, MoveOptions.of(options, isDryRun), requestedBalanceMeasure(request))
                        ::call;
            case "remove" ->
                new RemoveCommand(
                        terminal,
                        MoveOptions.of(options, isDryRun),
                        view.findNode(nodeName).getId())::call;
            case "add" -> {
                var masterName = request.path("replicaOf").asString("");
                yield new AddCommand(
                        terminal,
                        options,
                        limits.parseAllowedAddress(nodeName, view),
                        masterName.isEmpty() ? null : masterName,
                        isDryRun)::call;
            }
            default ->
                new BackupCommand(terminal, options, limits.backupDirectory(), limits.backupsToKeep(), isDryRun)::call;
        };
    }

    private static Measure requestedBalanceMeasure(JsonNode request) {
        return Measure.valueOf(request.path("by").asString("slots").toUpperCase(Locale.ROOT));
    }

    private static void requirePermissions(Session session, String operation) {
        var commands = REQUIRED_COMMANDS_BY_OPERATION.get(operation);
        if (commands == null) {
            throw new OperatorException("unknown operation: " + operation);
        }
        var view = session.clusterMonitor.latestView();
        view.map().getNodesList().stream()
                .filter(node -> !node.getFailing())
                .forEach(node -> requirePermissions(session, HostAndPort.of(node), commands));
    }

    /// Each node may have its own rules for a user.
    private static void requirePermissions(Session session, HostAndPort node, List<String> commands) {
        try (var connection = new ServerConnection(node, session.credentials)) {
            for (var command : commands) {
                var words = new ArrayList<>(List.of("ACL", "DRYRUN", session.user));
                words.addAll(List.of(command.split(" ", -1)));
                var reply = Replies.requireNoError(connection.call(words));
                if (!reply.equals("OK")) {
                    throw new OperatorException(reply);
                }
            }
        }
    }

    /// Names the sentinels, so that a node which is added cannot name those of another cluster.
    private ClusterOptions clusterOptionsFor(Session session) {
        try (var channels = new RpcChannels(session.credentials)) {
            var sentinels = clusterAccess.sentinels(session.credentials, channels, READ_TIMEOUT_SECONDS);
            return ClusterOptions.of(session.credentials, sentinels.addresses());
        }
    }

    /// Sends the state of the latest operation until the browser closes the page.
    void streamProgress(Session session, ConsoleApi.Events events) throws IOException, InterruptedException {
        while (true) {
            session.requireActiveAndMarkUsed();
            var operation = lastOperation;
            events.send(operation == null ? Json.newObject() : toJson(operation));
            Thread.sleep(PROGRESS_INTERVAL);
        }
    }

    private static JsonNode toJson(Started operation) {
        var state = operation.exitCode.state(); // first, so that the output of a finished operation is complete
        var json = Json.newObject()
                .put("name", operation.operationName)
                .put("user", operation.user)
                .put("at", operation.startedAtMs)
                .put("running", state == Future.State.RUNNING)
                .put("output", operation.output.text());
        if (state == Future.State.FAILED) {
            var failure = operation.exitCode.exceptionNow();
            json.put("failure", ErrorText.of(failure));
        }
        return json;
    }
}
