package io.redpoll.cli.status;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Sends one command to every node and shows the replies.
@Command(
        name = "call",
        mixinStandardHelpOptions = true,
        description = "Runs a command on every node of a cluster.",
        footer = {
            "",
            "Put options before the command. The command is not routed: each node runs it.",
            "",
            "Examples:",
            "  cluster-cli call dbsize",
            "  cluster-cli call --only-masters 127.0.0.1:7000 config set maxmemory 1gb"
        })
public final class CallCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec commandSpec;

    @Option(
            names = {"--only-masters", "--cluster-only-masters"},
            description = "Leave out the replicas.")
    private boolean callsOnlyMasters;

    @Option(
            names = {"--only-replicas", "--cluster-only-replicas"},
            description = "Leave out the masters.")
    private boolean callsOnlyReplicas;

    @Parameters(
            arity = "1..*",
            paramLabel = "[HOST:PORT] COMMAND",
            description = "The command with its arguments, after any node or sentinel (default: "
                    + ClusterOptions.DEFAULT_NODE_HELP + ").")
    private List<String> seedAndCommandWords = List.of();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public CallCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        var command = new ArrayList<>(seedAndCommandWords);
        HostAndPort seed =
                AddressParser.isAddress(command.getFirst()) ? AddressParser.parse(command.removeFirst()) : null;
        if (command.isEmpty()) {
            throw new CommandLine.ParameterException(commandSpec.commandLine(), "Missing the command to call");
        }
        try (var channels = new RpcChannels(options.credentials())) {
            var view = new ClusterView(options.readMap(seed, channels), Map.of(), Map.of());
            var repliesJson = Json.newObject();
            boolean allSucceeded = true;
            for (var node : selectedNodes(view)) {
                Object reply = callNode(node, command);
                allSucceeded &= !(reply instanceof String text && text.startsWith("(error)"));
                if (options.isJsonOutput()) {
                    repliesJson.putPOJO(node.displayText(), reply);
                } else {
                    terminal.printLine(
                            terminal.styled(Style.BOLD, node.displayText() + ":") + " " + formatReply(reply, ""));
                }
            }
            if (options.isJsonOutput()) {
                Json.print(terminal, repliesJson);
            }
            return allSucceeded ? 0 : 1;
        }
    }

    private List<HostAndPort> selectedNodes(ClusterView view) {
        var selectedAddresses = new ArrayList<HostAndPort>();
        for (var shard : view.map().getShardsList()) {
            if (!callsOnlyReplicas) {
                selectedAddresses.add(view.address(shard.getMaster()));
            }
            if (!callsOnlyMasters) {
                shard.getReplicasList().forEach(id -> selectedAddresses.add(view.address(id)));
            }
        }
        return selectedAddresses;
    }

    private @Nullable Object callNode(HostAndPort node, List<String> command) {
        try (var connection = new ServerConnection(node, options.credentials())) {
            return connection.call(command);
        } catch (OperatorException e) {
            return "(error) " + e.getMessage();
        }
    }

    /// Formats a reply like redis-cli: text with several lines begins on a new line, and elements of a list are
    /// numbered.
    private static String formatReply(@Nullable Object reply, String indent) {
        return switch (reply) {
            case null -> "(nil)";
            case List<?> list when list.isEmpty() -> "(empty list)";
            case List<?> list -> {
                var lines = new StringBuilder();
                for (int i = 0; i < list.size(); i++) {
                    lines.append(System.lineSeparator())
                            .append(indent)
                            .append(i + 1)
                            .append(") ");
                    lines.append(formatReply(list.get(i), indent + "   "));
                }
                yield lines.toString();
            }
            case String text when text.strip().contains("\n") -> System.lineSeparator() + text.stripTrailing();
            default -> reply.toString().stripTrailing();
        };
    }
}
