package io.redpoll.cli.console;

import io.redpoll.cli.activity.SilentNodes;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.ReplyReader;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Shows a sample of the commands that nodes run, for a limited time.
///
/// MONITOR slows a busy node down. So the console disconnects from a node when it has received the commands that it
/// wants for this second, and connects again in the next. On a node with little traffic, it sees every command.
final class CommandSampler {
    /// For all nodes together.
    private static final int COMMANDS_PER_SECOND_MAX = 200;

    private static final int LINE_BYTES_MAX = 500;
    private static final Duration ONE_SECOND = Duration.ofSeconds(1);

    /// How soon a thread notices that it must end.
    private static final int READ_TIMEOUT_MS = 250;

    /// The time in seconds, the database, the client and the command.
    private static final Pattern MONITOR_LINE = Pattern.compile("(\\d+\\.\\d+) \\[\\d+ (\\S+)] (.*)");

    private final Session session;
    private final BlockingQueue<JsonNode> unsentCommands = new ArrayBlockingQueue<>(2 * COMMANDS_PER_SECOND_MAX);
    private final Set<HostAndPort> unresponsiveNodes = ConcurrentHashMap.newKeySet();
    private volatile boolean hasSkippedCommands;

    CommandSampler(Session session) {
        this.session = session;
    }

    /// Sends an event every second, and one with `done` at the end.
    ///
    /// @param nodeNameOrEmpty the address of a node; empty for all masters
    void streamSamples(String nodeNameOrEmpty, Duration samplingDuration, ConsoleApi.Events events) throws IOException {
        var view = session.clusterMonitor.latestView();
        var nodeIds = nodeNameOrEmpty.isEmpty()
                ? Nodes.slotOwningMasterIds(view)
                : List.of(view.findNode(nodeNameOrEmpty).getId());
        long deadlineNs = System.nanoTime() + samplingDuration.toNanos();
        try (var tasks = new Tasks<Boolean>()) {
            for (var id : nodeIds) {
                if (view.status(id) == null) {
                    unresponsiveNodes.add(view.address(id));
                } else {
                    tasks.submit(() -> watchNode(
                            view.address(id), Math.max(1, COMMANDS_PER_SECOND_MAX / nodeIds.size()), deadlineNs));
                }
            }
            tasks.awaitAll(() -> sendQueuedCommands(events));
        }
        events.send(Json.newObject().put("done", true));
    }

    private void sendQueuedCommands(ConsoleApi.Events events) {
        session.requireActiveAndMarkUsed();
        var event = Json.newObject().put("sampled", hasSkippedCommands);
        var commands = event.putArray("commands");
        for (int left = unsentCommands.size(); left > 0; left--) {
            commands.add(unsentCommands.remove());
        }
        new SilentNodes(List.copyOf(unresponsiveNodes)).addToJson(event);
        events.sendOrCancel(event);
    }

    private boolean watchNode(HostAndPort node, int commandsPerSecondMax, long deadlineNs) throws InterruptedException {
        try {
            while (System.nanoTime() - deadlineNs < 0) {
                Thread.sleep(sampleUntilRateLimit(node, commandsPerSecondMax, deadlineNs));
            }
            return true;
        } catch (IOException | NoAnswerException e) {
            unresponsiveNodes.add(node);
            return false;
        }
    }

    /// Reads commands until there are enough for one second. Returns the rest of that second.
    private Duration sampleUntilRateLimit(HostAndPort node, int commandsPerSecondMax, long deadlineNs)
            throws IOException {
        try (var connection = new ServerConnection(node, session.credentials)) {
            var client = connection.sendForStreaming(List.of("MONITOR"));
            client.setTimeoutMs(READ_TIMEOUT_MS);
            var replyReader = client.replyReader();
            long windowStartNs = System.nanoTime();
            int commandsInWindow = 0;
            while (System.nanoTime() - deadlineNs < 0 && !Thread.currentThread().isInterrupted()) {
                if (System.nanoTime() - windowStartNs > ONE_SECOND.toNanos()) {
                    windowStartNs = System.nanoTime();
                    commandsInWindow = 0;
                }
                if (tryReadAndQueueCommand(node, replyReader) && ++commandsInWindow == commandsPerSecondMax) {
                    hasSkippedCommands = true;
                    return ONE_SECOND.minusNanos(Math.min(ONE_SECOND.toNanos(), System.nanoTime() - windowStartNs));
                }
            }
            return Duration.ZERO;
        }
    }

    /// Returns whether a command has arrived.
    private boolean tryReadAndQueueCommand(HostAndPort node, ReplyReader replyReader) throws IOException {
        try {
            if (!(replyReader.readReplyTruncatedTo(LINE_BYTES_MAX) instanceof ReplyReader.Status status)) {
                throw new IOException("MONITOR has sent something other than a command");
            }
            if (status.isError()) {
                throw new OperatorException(ReplyText.displayText(status));
            }
            var lineMatcher = MONITOR_LINE.matcher(ReplyText.displayText(status));
            return lineMatcher.matches()
                    && unsentCommands.offer(Json.newObject()
                            .put("time", Double.parseDouble(lineMatcher.group(1)))
                            .put("node", node.displayText())
                            .put("client", lineMatcher.group(2))
                            .put("command", lineMatcher.group(3) + (replyReader.isTruncated() ? "…" : "")));
        } catch (SocketTimeoutException idle) {
            return false;
        }
    }
}
