package io.redpoll.node.cluster;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.bus.FakeControl;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Needs(PROCESS)
class SentinelHostingTest {
    /// New sentinels can adopt the cluster map before they have added themselves to it. Nodes that started sentinels
    /// then would form a second Raft group. This module has no sentinel, so an attempt to start one logs a warning.
    @Test
    @Rotates
    void mapWithoutSentinelsStartsNoSentinel(@TempDir Path directory) throws IOException {
        int sentinel = Ports.take(1);
        try (var control = new FakeControl(sentinel);
                var node = new NodeProcess(
                        directory, "--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
                var client = new RespClient(node.port)) {
            var id = client.ask("CLUSTER MYID").substring(1);
            var map = mapOf(id, node.port);
            control.send(map.build());
            Await.until("it has the map", () -> client.ask("CLUSTER SHARDS").contains(id));
            map.setVersion(2).getShardsBuilder(0).addSlots(SlotRanges.range(0, 16_383));
            control.send(map.build());
            Await.until("it has the next map", () -> client.ask("CLUSTER INFO").contains("slots_assigned:16384"));
            assertFalse(node.log().contains("cannot run a sentinel"), node.log());
        }
    }

    @Test
    void sentinelWithoutAnAddressIsIgnored(@TempDir Path directory) throws IOException {
        int sentinel = Ports.take(1);
        try (var control = new FakeControl(sentinel);
                var node = new NodeProcess(
                        directory, "--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
                var client = new RespClient(node.port)) {
            var map = mapOf(client.ask("CLUSTER MYID").substring(1), node.port)
                    .addSentinels(SentinelEntry.newBuilder().setId("other").setInNode(true));

            control.send(map.build());

            Await.until("it tries to start its own sentinel", () -> node.log().contains("cannot run a sentinel"));
        }
    }

    private static ClusterMap.Builder mapOf(String id, int port) {
        return ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(NodeEntry.newBuilder()
                        .setId(id)
                        .setHost("127.0.0.1")
                        .setPort(port)
                        .setPeerPort(port))
                .addShards(ShardEntry.newBuilder().setId(id).setMaster(id));
    }
}
