package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node of a cluster in which another node, with the ports 1000 and (for TLS) 1001, serves all slots.
class TlsClusterTest {
    @TempDir
    Path directory;

    @Test
    void redirectsNameTheTlsPortOnlyForTlsClients() throws IOException {
        int sentinelPort = Ports.take(1);
        try (var control = new FakeControl(sentinelPort);
                var server = new TlsServer(
                        directory, "--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinelPort);
                var plain = server.operator();
                var encrypted = server.connect(server.client())) {
            var self = plain.ask("CLUSTER MYID").substring(1);
            assertTrue(plain.ask("CLUSTER NODES").contains("127.0.0.1:" + server.node.port() + "@"));
            assertTrue(encrypted.ask("CLUSTER NODES").contains("127.0.0.1:" + server.port() + "@"));
            control.send(map(self, server));
            Await.until("the map has come", () -> plain.ask("CLUSTER NODES").contains("127.0.0.1:1000@"));
            check(plain, 1000);
            check(encrypted, 1001);
            assertTrue(encrypted.ask("CLUSTER SHARDS").contains("$port, :1000, $tls-port, :1001"));
        }
    }

    private static void check(RespClient client, int port) throws IOException {
        assertEquals("-MOVED 12182 127.0.0.1:" + port, client.ask("GET foo"));
        assertTrue(client.ask("CLUSTER SLOTS").contains("$127.0.0.1, :" + port));
        assertTrue(client.ask("CLUSTER NODES").contains("127.0.0.1:" + port + "@"));
    }

    private static ClusterMap map(String self, TlsServer server) {
        var other = "1".repeat(40);
        var host = NodeEntry.newBuilder().setHost("127.0.0.1");
        return ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(host.clone().setId(self).setPort(server.node.port()).setTlsPort(server.port()))
                .addNodes(host.clone().setId(other).setPort(1000).setTlsPort(1001))
                .addShards(ShardEntry.newBuilder()
                        .setId("2".repeat(40))
                        .setName("shard-1")
                        .setMaster(other)
                        .addReplicas(self)
                        .addSlots(SlotRange.newBuilder().setFirst(0).setLast(16_383)))
                .build();
    }
}
