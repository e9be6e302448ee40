package io.redpoll.node.replication;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// CLUSTER RESET of masters without keys.
class ResetTest {
    private static final String REPLICA = "b".repeat(40);

    private static void awaitSlots(RespClient client) {
        Await.until("it has all slots", () -> client.ask("CLUSTER INFO").contains("cluster_slots_assigned:16384"));
    }

    /// Otherwise no node would serve the slots, although the replica stays in the cluster.
    @Test
    void masterKeepsItsSlotsIfNoReplicaCanTakeOver() throws IOException {
        int sentinel = Ports.take(1);
        var proposals = new CopyOnWriteArrayList<Proposal>();
        try (var control = new FakeControl(sentinel);
                var node =
                        TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
                var client = new RespClient(node.port())) {
            control.onProposal(proposal -> {
                proposals.add(proposal);
                return ProposalReply.newBuilder().setAccepted(true).build();
            });
            var self = client.ask("CLUSTER MYID").substring(1);
            control.send(ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(NodeEntry.newBuilder()
                            .setId(self)
                            .setHost("127.0.0.1")
                            .setPort(node.port()))
                    .addNodes(NodeEntry.newBuilder()
                            .setId(REPLICA)
                            .setHost("127.0.0.1")
                            .setPort(1))
                    .addShards(ShardEntry.newBuilder()
                            .setId(self)
                            .setMaster(self)
                            .addReplicas(REPLICA)
                            .addSlots(range(0, 16_383)))
                    .build());
            control.onHandOver(request ->
                    HandOverReply.newBuilder().setReason("all are down").build());
            awaitSlots(client);
            assertEquals(
                    "-ERR no replica of this master can take over, so reset or forget them first: all are down",
                    client.ask("CLUSTER RESET"));
            assertEquals(List.of(), proposals);
        }
    }

    /// Clients learn from their next command that the slots have moved.
    @Test
    void nodeThatHasLeftRedirectsClients() throws IOException {
        int sentinel = Ports.take(1);
        var remaining = ClusterMap.newBuilder()
                .setVersion(2)
                .addNodes(NodeEntry.newBuilder()
                        .setId(REPLICA)
                        .setHost("127.0.0.1")
                        .setPort(1))
                .addShards(ShardEntry.newBuilder()
                        .setId(REPLICA)
                        .setMaster(REPLICA)
                        .addSlots(range(0, 16_383)))
                .build();
        try (var control = new FakeControl(sentinel);
                var node =
                        TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
                var client = new RespClient(node.port())) {
            control.onProposal(proposal -> {
                control.send(remaining);
                return ProposalReply.newBuilder()
                        .setAccepted(true)
                        .setMap(remaining)
                        .build();
            });
            var self = client.ask("CLUSTER MYID").substring(1);
            control.send(remaining.toBuilder()
                    .setVersion(1)
                    .addNodes(NodeEntry.newBuilder()
                            .setId(self)
                            .setHost("127.0.0.1")
                            .setPort(node.port()))
                    .addShards(ShardEntry.newBuilder().setId(self).setMaster(self))
                    .build());
            awaitSlots(client);
            assertEquals("+OK", client.ask("CLUSTER RESET"));
            assertEquals("-MOVED 866 127.0.0.1:1", client.ask("GET hello"));
            assertTrue(client.ask("CLUSTER INFO").contains("cluster_slots_assigned:0"), "redis-cli can add it again");
        }
    }

    /// This is needed after a `redis-cli --cluster create` that could not connect the nodes.
    @Test
    void nodeThatHasJoinedNoClusterDropsItsSlots() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes");
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTSRANGE 0 16383"));
            awaitSlots(client);
            assertEquals("+OK", client.ask("CLUSTER RESET"));
            assertTrue(client.ask("CLUSTER INFO").contains("cluster_slots_assigned:0"));
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTS 7"));
        }
    }
}
