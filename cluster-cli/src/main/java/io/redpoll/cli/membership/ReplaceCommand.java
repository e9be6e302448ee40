package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Replaces a node by a new one.
@Command(
        name = "replace",
        mixinStandardHelpOptions = true,
        description = {
            "Replaces a node with a new, empty one, without interrupting clients.",
            "The new node first gets all data of the shard. Then the old one leaves the cluster: if it is the master, it"
                    + " hands the shard over."
        },
        footer = {"", "Example:", "  cluster-cli replace 127.0.0.1:7001 127.0.0.1:7006"})
public final class ReplaceCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(index = "0", paramLabel = "OLD", description = "HOST:PORT of a node, or the beginning of its ID.")
    private String oldNodeAddressOrId = "";

    @Parameters(index = "1", paramLabel = "NEW", description = "HOST:PORT of an empty node.")
    @SuppressWarnings("NullAway.Init") // set by picocli
    private HostAndPort newNodeAddress;

    @Mixin
    private ClusterReadyWaiter readyWaiter = new ClusterReadyWaiter();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public ReplaceCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var sentinels = options.findSentinels(
                    AddressParser.isAddress(oldNodeAddressOrId) ? AddressParser.parse(oldNodeAddressOrId) : null,
                    channels);
            var membership = new Membership(options.credentials(), channels, sentinels);
            var viewBeforeReplace = sentinels.viewWithoutStatuses();
            var shard = viewBeforeReplace.requireShardOf(oldNodeAddressOrId);
            var leavingNode = viewBeforeReplace.findNode(oldNodeAddressOrId);
            var newNodeId = membership.addNode(newNodeAddress, shard.getMaster(), readyWaiter);
            if (newNodeId.equals(leavingNode.getId())) {
                throw new OperatorException(
                        oldNodeAddressOrId + " and " + newNodeAddress.displayText() + " are the same node");
            }
            var resetError = membership.removeNode(
                    sentinels.viewWithoutStatuses(), leavingNode, options.progressPrinter(terminal));
            if (options.isJsonOutput()) {
                Json.print(
                        terminal,
                        Json.newObject()
                                .put("id", newNodeId)
                                .put("shard", shard.getName())
                                .put("removed", HostAndPort.of(leavingNode).displayText())
                                .put("reset", resetError == null));
                return 0;
            }
            terminal.printLine("%s %s is in %s in place of %s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            newNodeAddress.displayText(),
                            shard.getName(),
                            HostAndPort.of(leavingNode).displayText()));
            if (resetError != null) {
                terminal.printLine("%s %s still has its data: %s"
                        .formatted(
                                terminal.styled(Style.DOUBTFUL, "[WARN]"),
                                HostAndPort.of(leavingNode).displayText(),
                                resetError));
            }
            return 0;
        }
    }
}
