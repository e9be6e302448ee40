package io.redpoll.node.cluster;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node leaves a cluster and joins another one, whose map has a lower version. The test takes the role of the
/// sentinels of both clusters.
class NextClusterTest {
    private static final String OTHER = "b".repeat(40);
    private static final int FORMER_VERSION = 300;

    /// A node with a sentinel, and the map that this sentinel has.
    private static final class Cluster implements AutoCloseable {
        private final int sentinel = Ports.take(1);
        private final FakeControl control = new FakeControl(sentinel);
        private final Node node =
                TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
        private final RespClient client = new RespClient(node.port());
        private final String id = client.ask("CLUSTER MYID").substring(1);
        private ClusterMap map = ClusterMap.getDefaultInstance();

        Cluster() throws IOException {}

        /// @param inNode whether the sentinel is inside a node
        void begin(int version, boolean inNode, NodeEntry.Builder first) {
            map = ClusterMap.newBuilder()
                    .setVersion(version)
                    .addSentinels(SentinelEntry.newBuilder()
                            .setId("c".repeat(40))
                            .setHost("127.0.0.1")
                            .setPort(sentinel)
                            .setInNode(inNode))
                    .build();
            add(first);
        }

        void add(NodeEntry.Builder entry) {
            map = map.toBuilder()
                    .setVersion(map.getVersion() + 1)
                    .addNodes(entry)
                    .addShards(ShardEntry.newBuilder().setId(entry.getId()).setMaster(entry.getId()))
                    .build();
            control.send(map);
        }

        ProposalReply admit(Proposal proposal) {
            add(proposal.getMeet().getNode().toBuilder());
            return ProposalReply.newBuilder().setAccepted(true).setMap(map).build();
        }

        NodeEntry.Builder entry() {
            return NodeEntry.newBuilder()
                    .setId(id)
                    .setHost("127.0.0.1")
                    .setPort(node.port())
                    .setPeerPort(node.port());
        }

        void awaitNode(String other) {
            Await.until(
                    "the map with " + other, () -> client.ask("CLUSTER NODES").contains(other));
        }

        /// Makes the node a member of the cluster, and removes it again.
        void forgetNode(boolean inNode) {
            begin(FORMER_VERSION, inNode, NodeEntry.newBuilder().setId(OTHER));
            var without = map;
            add(entry());
            awaitNode(OTHER);
            map = without.toBuilder().setVersion(map.getVersion() + 1).build();
            control.send(map);
            Await.until("it has left", () -> !client.ask("CLUSTER NODES").contains(OTHER));
        }

        @Override
        public void close() throws IOException {
            client.close();
            node.close();
            control.close();
        }
    }

    private final Cluster former = new Cluster();
    private final Cluster next = new Cluster();

    NextClusterTest() throws IOException {}

    @BeforeEach
    void startNextCluster() {
        next.begin(20, true, next.entry());
        next.control.onProposal(next::admit);
        Await.until("it has the map", () -> next.client.ask("CLUSTER SHARDS").contains(next.id));
    }

    @AfterEach
    void close() throws IOException {
        former.close();
        next.close();
    }

    private String meet() throws IOException {
        return former.client.ask("CLUSTER MEET 127.0.0.1 " + next.node.port());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removedNodeCanJoinAClusterWithALowerMapVersion(boolean isReset) throws IOException {
        former.forgetNode(true);
        if (isReset) {
            assertEquals("+OK", former.client.ask("CLUSTER RESET"));
        }
        assertEquals("+OK", meet());
        assertTrue(former.client.ask("CLUSTER NODES").contains(next.id));

        former.add(NodeEntry.newBuilder().setId("d".repeat(40)));
        next.map = next.map.toBuilder()
                .setVersion(next.map.getVersion() + 1)
                .setShards(1, next.map.getShards(1).toBuilder().addSlots(range(0, 16_383)))
                .build();
        next.control.send(next.map);
        Await.until(
                "it gets the maps of the next cluster",
                () -> former.client.ask("CLUSTER INFO").contains("cluster_slots_assigned:16384"));
        assertFalse(former.client.ask("CLUSTER NODES").contains(OTHER));
    }

    /// The former cluster's sentinels would take the node out of its new cluster with their next map.
    @Test
    void meetIsRefusedIfSentinelsBelongToAnotherCluster() throws IOException {
        former.forgetNode(false);
        assertEquals(
                "-ERR cluster-sentinels names the sentinels of another cluster: change it, and restart this node",
                meet());
    }

    @Test
    void nodeIgnoresAnotherClustersMapFromItsSentinelAddress() {
        var own = next.map;
        next.begin(Integer.MAX_VALUE, true, NodeEntry.newBuilder().setId(OTHER));
        next.map = own;

        Await.until("it gets a further map of its own cluster", () -> {
            next.add(NodeEntry.newBuilder().setId("d%039d".formatted(next.map.getVersion())));
            return next.client.ask("CLUSTER NODES").contains("d0000000000");
        });
    }
}
