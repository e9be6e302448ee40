package io.redpoll.node.cluster;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// CLUSTER FORGET of a master that has a replica, as `redis-cli --cluster del-node` sends it.
class ForgetTest {
    private static final String MASTER = "b".repeat(40);
    private static final String REPLICA = "c".repeat(40);

    private final int sentinel = Ports.take(1);
    private final FakeControl control = new FakeControl(sentinel);
    private final Node node =
            TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
    private final RespClient client = new RespClient(node.port());

    /// The requests that the sentinels have received.
    private final List<String> asked = new CopyOnWriteArrayList<>();

    /// Whether the sentinel fails once, as it does while the sentinels elect their leader.
    private final AtomicBoolean failsOnce = new AtomicBoolean();

    ForgetTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        client.close();
        node.close();
        control.close();
    }

    private String forget(ShardEntry.Builder shard) throws IOException {
        control.onHandOver(request -> {
            asked.add("hand over " + request.getNodeId());
            return HandOverReply.newBuilder().setDone(true).build();
        });
        control.onProposal(proposal -> {
            if (failsOnce.getAndSet(false)) {
                throw Status.UNAVAILABLE.asRuntimeException();
            }
            asked.add("forget " + proposal.getForget().getNodeId());
            return ProposalReply.newBuilder().setAccepted(true).build();
        });
        var self = client.ask("CLUSTER MYID").substring(1);
        control.send(ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(entry(self, node.port()))
                .addNodes(entry(MASTER, 1))
                .addNodes(entry(REPLICA, 2))
                .addShards(ShardEntry.newBuilder().setId(self).setMaster(self))
                .addShards(shard.setId(MASTER).setMaster(MASTER).addReplicas(REPLICA))
                .build());
        Await.until("it has the map", () -> client.ask("CLUSTER NODES").contains(MASTER));
        return client.ask("CLUSTER FORGET " + MASTER);
    }

    private static NodeEntry.Builder entry(String id, int port) {
        return NodeEntry.newBuilder().setId(id).setHost("127.0.0.1").setPort(port);
    }

    @Test
    void commandIsRetriedIfTheSentinelDoesNotAnswer() throws IOException {
        failsOnce.set(true);
        assertEquals("+OK", forget(ShardEntry.newBuilder()));
        assertEquals(List.of("hand over " + MASTER, "forget " + MASTER), asked);
    }

    @Test
    void masterWithoutSlotsFailsOverBeforeItIsForgotten() throws IOException {
        assertEquals("+OK", forget(ShardEntry.newBuilder()));
        assertEquals(List.of("hand over " + MASTER, "forget " + MASTER), asked);
    }

    @Test
    void masterWithSlotsIsNotForgotten() throws IOException {
        forget(ShardEntry.newBuilder().addSlots(range(0, 7)));
        assertEquals(List.of("forget " + MASTER), asked);
    }
}
