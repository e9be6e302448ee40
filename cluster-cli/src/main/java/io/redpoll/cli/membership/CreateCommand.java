package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.status.ClusterJson;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Creates a cluster: see [NewCluster].
@Command(
        name = "create",
        mixinStandardHelpOptions = true,
        description = {
            "Creates a cluster of empty nodes.",
            "The first nodes become masters with equal ranges of the 16384 slots, the others their replicas, on"
                    + " another host than their master if possible."
        },
        footer = {
            "",
            "Example, 3 masters with a replica each:",
            "  cluster-cli create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 \\",
            "                     127.0.0.1:7003 127.0.0.1:7004 127.0.0.1:7005 --replicas 1"
        })
public final class CreateCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(arity = "1..*", paramLabel = "HOST:PORT", description = "The nodes, running with cluster-enabled yes.")
    private List<HostAndPort> nodeAddresses = List.of();

    @Option(
            names = "--if-absent",
            description = "Do nothing if the first node or its sentinels know a cluster, and end with 0: for scripts"
                    + " that run more than once.")
    private boolean createsOnlyIfAbsent;

    @Mixin
    private NewCluster newCluster = new NewCluster();

    public CreateCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(newCluster.options().credentials())) {
            if (createsOnlyIfAbsent) {
                var existingMap = newCluster.options().readMapOrNull(nodeAddresses.getFirst(), channels);
                if (existingMap != null) {
                    printExistingCluster(existingMap, channels);
                    return 0;
                }
            }
            var view = newCluster.create(terminal, nodeAddresses, channels);
            if (view == null) {
                return 1;
            }
            printResult(view);
            return 0;
        }
    }

    private void printExistingCluster(ClusterMap existingMap, RpcChannels channels) {
        if (newCluster.options().isJsonOutput()) {
            Json.print(terminal, ClusterJson.of(ClusterView.fetch(existingMap, channels)));
        } else {
            terminal.printLine("%s there is a cluster already, of %d shards and %d nodes: nothing was changed"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            existingMap.getShardsCount(),
                            existingMap.getNodesCount()));
        }
    }

    private void printResult(ClusterView view) {
        if (newCluster.options().isJsonOutput()) {
            Json.print(terminal, ClusterJson.of(view));
        } else {
            terminal.printLine(terminal.styled(Style.GOOD, "[OK]") + " the cluster serves all 16384 slots; map version "
                    + view.map().getVersion());
        }
    }
}
