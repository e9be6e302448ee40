package io.redpoll.cli.membership;

import io.grpc.StatusRuntimeException;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.connection.AddressParser;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.rpc.HandOverGoal;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Moves the master role of a shard while its master is alive.
@Command(
        name = "failover",
        mixinStandardHelpOptions = true,
        description = {
            "Makes another node the master of a shard.",
            "If you name a replica, it becomes the master. If you name a master, its best replica does. Writes wait until the"
                    + " replica has everything, so none is lost."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli failover 127.0.0.1:7003",
            "  cluster-cli failover 3f2a9c --sentinels 127.0.0.1:26379   # by the beginning of its ID",
            "  cluster-cli failover --force 127.0.0.1:7003   # if the shard has no master and elects none"
        })
public final class FailoverCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(paramLabel = "NODE", description = "HOST:PORT of the node, or the beginning of its ID.")
    private String nodeAddressOrId = "";

    @Option(
            names = "--force",
            description = {
                "Make NODE the master with the data that it has, even without the present master.",
                "Writes that only other nodes have are lost; the command says which."
            })
    private boolean isForced;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public FailoverCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        try (var channels = new RpcChannels(options.credentials())) {
            var seed = AddressParser.isAddress(nodeAddressOrId) ? AddressParser.parse(nodeAddressOrId) : null;
            var sentinels = options.findSentinels(seed, channels);
            var viewBeforeFailover = new ClusterView(sentinels.readMap(), Map.of(), Map.of());
            var chosenNode = viewBeforeFailover.findNode(nodeAddressOrId);
            long startNs = System.nanoTime();
            var reply = sentinels.handOver(HandOverRequest.newBuilder()
                    .setNodeId(chosenNode.getId())
                    .setGoal(
                            viewBeforeFailover.isMaster(chosenNode.getId())
                                            && !needsForcedPromotion(chosenNode, channels)
                                    ? HandOverGoal.TO_GO
                                    : HandOverGoal.TO_LEAD)
                    .setForce(isForced)
                    .build());
            long elapsedMs = (System.nanoTime() - startNs) / 1_000_000;
            if (!reply.getDone()) {
                throw new OperatorException("the shard was not handed over: " + reply.getReason());
            }
            var newMasterAddress = viewBeforeFailover.address(reply.getMaster());
            if (options.isJsonOutput()) {
                var result = Json.newObject()
                        .put("master", newMasterAddress.displayText())
                        .put("milliseconds", elapsedMs);
                Json.print(terminal, reply.getLoss().isEmpty() ? result : result.put("loss", reply.getLoss()));
            } else {
                if (!reply.getLoss().isEmpty()) {
                    terminal.printLine(terminal.styled(Style.BAD, "[WARNING]") + " " + reply.getLoss());
                }
                terminal.printLine("%s %s is the master now (%d ms)"
                        .formatted(terminal.styled(Style.GOOD, "[OK]"), newMasterAddress.displayText(), elapsedMs));
            }
            return 0;
        }
    }

    /// Whether the map's master is running but has stepped down, and the sentinels cannot elect it.
    private boolean needsForcedPromotion(NodeEntry master, RpcChannels channels) {
        if (!isForced) {
            return false;
        }
        try {
            var address = channels.connectAddressOf(master);
            return ClusterView.awaitStatus(ClusterView.requestStatus(address, channels))
                            .getRole()
                    != Role.MASTER;
        } catch (StatusRuntimeException down) {
            return false;
        }
    }
}
