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
    private final Set<HostAndPort> silentNodes = ConcurrentHashMap.newKeySet();
    private volatile boolean hasSkippedCommands;

    CommandSampler(Session session) {
        this.session = session;
    }

    /// Sends an event every second, and one with `done` at the end.
    ///
    /// @param node the address of a node; empty for all masters
    void streamSamples(String node, Duration time, ConsoleApi.Events events) throws IOException {
        var view = session.monitor.view();
        var nodes = node.isEmpty()
                ? Nodes.masterIds(view)
                : List.of(view.findNode(node).getId());
        long endNs = System.nanoTime() + time.toNanos();
        try (var tasks = new Tasks<Boolean>()) {
            for (var id : nodes) {
                if (view.status(id) == null) {
                    silentNodes.add(view.address(id));
                } else {
                    tasks.submit(() ->
                            watchNode(view.address(id), Math.max(1, COMMANDS_PER_SECOND_MAX / nodes.size()), endNs));
                }
            }
            tasks.awaitAll(() -> sendQueuedCommands(events));
        }
        events.send(Json.newObject().put("done", true));
    }

    private void sendQueuedCommands(ConsoleApi.Events events) {
        session.markUsed();
        var event = Json.newObject().put("sampled", hasSkippedCommands);
        var commands = event.putArray("commands");
        for (int left = unsentCommands.size(); left > 0; left--) {
            commands.add(unsentCommands.remove());
        }
        new SilentNodes(List.copyOf(silentNodes)).addTo(event);
        events.sendOrCancel(event);
    }

    private boolean watchNode(HostAndPort node, int perSecond, long endNs) throws InterruptedException {
        try {
            while (System.nanoTime() - endNs < 0) {
                Thread.sleep(readSample(node, perSecond, endNs));
            }
            return true;
        } catch (IOException | NoAnswerException e) {
            silentNodes.add(node);
            return false;
        }
    }

    /// Reads commands until there are enough for one second. Returns the rest of that second.
    private Duration readSample(HostAndPort node, int perSecond, long endNs) throws IOException {
        try (var resp = new ServerConnection(node, session.credentials)) {
            var client = resp.sendForStreaming(List.of("MONITOR"));
            client.setTimeoutMs(READ_TIMEOUT_MS);
            var replies = client.replyReader();
            long beganNs = System.nanoTime();
            int count = 0;
            while (System.nanoTime() - endNs < 0 && !Thread.currentThread().isInterrupted()) {
                if (System.nanoTime() - beganNs > ONE_SECOND.toNanos()) {
                    beganNs = System.nanoTime();
                    count = 0;
                }
                if (readCommand(node, replies) && ++count == perSecond) {
                    hasSkippedCommands = true;
                    return ONE_SECOND.minusNanos(Math.min(ONE_SECOND.toNanos(), System.nanoTime() - beganNs));
                }
            }
            return Duration.ZERO;
        }
    }

    /// Returns whether a command has arrived.
    private boolean readCommand(HostAndPort node, ReplyReader replies) throws IOException {
        try {
            if (!(replies.readReplyTruncatedTo(LINE_BYTES_MAX) instanceof ReplyReader.Status status)) {
                throw new IOException("MONITOR has sent something other than a command");
            }
            if (status.isError()) {
                throw new OperatorException(ReplyText.displayText(status));
            }
            var line = MONITOR_LINE.matcher(ReplyText.displayText(status));
            return line.matches()
                    && unsentCommands.offer(Json.newObject()
                            .put("time", Double.parseDouble(line.group(1)))
                            .put("node", node.displayText())
                            .put("client", line.group(2))
                            .put("command", line.group(3) + (replies.isTruncated() ? "…" : "")));
        } catch (SocketTimeoutException idle) {
            return false;
        }
    }
}
