package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// What the sentinels learn of directives that change while a node runs.
class ClusterDirectivesTest {
    @Test
    void newHostNameIsCheckedAndAnnounced() throws IOException {
        int port = Ports.take(1);
        try (var control = new FakeControl(port);
                var node = TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + port);
                var client = new RespClient(node.port())) {
            var set = "CONFIG SET cluster-announce-hostname ";
            assertTrue(client.ask(set + "\"two words\"").contains("Hostnames may only contain alphanumeric"));
            assertTrue(client.ask(set + "x".repeat(256)).contains("Hostnames must be less than 256 characters"));
            assertEquals("+OK", client.ask(set + "node-1.example"));
            Await.until(
                    "the name is announced",
                    () -> control.announced().values().stream()
                            .anyMatch(announced -> announced.getHostname().equals("node-1.example")));
        }
    }

    @Test
    void replicaThatMustNotFailOverHasPriorityZero() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes");
                var client = new RespClient(node.port())) {
            var channel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", node.port())
                    .build();
            try {
                var shard = ShardGrpc.newBlockingStub(channel);
                assertEquals(
                        100, shard.status(StatusRequest.getDefaultInstance()).getReplicaPriority());
                assertEquals("+OK", client.ask("CONFIG SET cluster-replica-no-failover yes"));
                assertEquals(0, shard.status(StatusRequest.getDefaultInstance()).getReplicaPriority());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @Test
    void clusterNodeRefusesElectionsOfStandaloneSentinels() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes")) {
            var channel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", node.port())
                    .build();
            try {
                var shard = ShardGrpc.newBlockingStub(channel);
                var request = PromiseRequest.newBuilder()
                        .setEpoch(5)
                        .setCoordinator("sentinel")
                        .build();

                var refusal = assertThrows(StatusRuntimeException.class, () -> shard.promise(request));

                assertEquals("this node is in cluster mode", refusal.getStatus().getDescription());
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
