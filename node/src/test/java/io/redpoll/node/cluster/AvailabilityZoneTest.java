package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Clients choose near nodes by what `availability-zone` says. The fields are those of Valkey 9.1.
class AvailabilityZoneTest {
    @Test
    void nodeReportsItsZone() throws IOException {
        try (var node = TestServers.start("--availability-zone", "eu-1a");
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("INFO server").contains("availability_zone:eu-1a\\r\\n"));
            assertTrue(client.ask("HELLO").endsWith("$modules, [], $availability_zone, $eu-1a]"));
            assertEquals("+OK", client.ask("CONFIG SET availability-zone \"\""));
            assertFalse(client.ask("HELLO").contains("availability_zone"));
        }
    }

    @Test
    void clusterNodesReportTheZonesOfAllNodes() throws IOException {
        int port = Ports.take(1);
        try (var control = new FakeControl(port);
                var node = TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + port);
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET availability-zone eu-1b"));
            Await.until(
                    "the zone is announced",
                    () -> control.announced().values().stream()
                            .anyMatch(
                                    announced -> announced.getAvailabilityZone().equals("eu-1b")));
            control.send(ClusterMap.newBuilder()
                    .setVersion(1)
                    .addAllNodes(control.announced().values())
                    .addShards(ShardEntry.newBuilder()
                            .setId("2".repeat(40))
                            .setMaster(client.ask("CLUSTER MYID").substring(1))
                            .setEpoch(1)
                            .addSlots(SlotRange.newBuilder().setLast(16_383)))
                    .build());
            Await.until("the map has come", () -> client.ask("CLUSTER INFO").contains("current_epoch:1"));
            assertTrue(client.ask("CLUSTER SLOTS").endsWith("[$availability-zone, $eu-1b]]]]"));
            assertTrue(client.ask("CLUSTER SHARDS").contains("$health, $online, $availability-zone, $eu-1b]"));
        }
    }
}
