package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two nodes of a cluster, and clients that use other addresses for them than the nodes do.
class ExternalPortTest {
    private final int sentinelPort = Ports.take(1);
    private final FakeControl control;
    private final List<AutoCloseable> open = new ArrayList<>();

    @TempDir
    Path directory;

    ExternalPortTest() throws IOException {
        control = new FakeControl(sentinelPort);
        open.add(control);
    }

    @AfterEach
    void close() throws Exception {
        for (var each : open.reversed()) {
            each.close();
        }
    }

    private Node node(String... directives) {
        var all = new ArrayList<>(
                List.of("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinelPort));
        all.addAll(List.of(directives));
        var node = TestServers.start(all.toArray(String[]::new));
        open.add(node);
        return node;
    }

    private RespClient client(int port) throws IOException {
        var client = new RespClient(port);
        open.add(client);
        return client;
    }

    /// Sends a cluster map with this master and replica, using the addresses that the nodes have announced. Returns
    /// when the client's node has the map.
    private void appoint(String master, String replica, long version, RespClient client) {
        Await.until("both nodes are announced", () -> control.announced().size() == 2);
        control.send(ClusterMap.newBuilder()
                .setVersion(version)
                .addAllNodes(control.announced().values())
                .addShards(ShardEntry.newBuilder()
                        .setId("2".repeat(40))
                        .setMaster(master)
                        .addReplicas(replica)
                        .setEpoch(version)
                        .addSlots(SlotRange.newBuilder().setLast(16_383)))
                .build());
        Await.until("the map has come", () -> client.ask("CLUSTER INFO").contains("current_epoch:" + version));
    }

    private static String id(RespClient client) throws IOException {
        return client.ask("CLUSTER MYID").substring(1);
    }

    private static void assertNames(String host, int port, RespClient client) throws IOException {
        assertEquals("-MOVED 12182 " + host + ":" + port, client.ask("GET foo"));
        assertTrue(client.ask("CLUSTER SLOTS").contains("$" + host + ", :" + port));
        assertTrue(client.ask("CLUSTER SHARDS").contains("$port, :" + port + ", $ip, $" + host));
        assertTrue(client.ask("CLUSTER NODES").contains(" " + host + ":" + port + "@"));
    }

    @Test
    void eachPortAnnouncesReachableAddressesEvenAfterAFailover() throws IOException {
        int onePort = Ports.take();
        int otherPort = Ports.take();
        var one = node("--cluster-external-port", "" + onePort, "--cluster-announce-client-ip", "one.example");
        var other = node(
                "--cluster-external-port",
                "" + otherPort,
                "--cluster-announce-client-ip",
                "other.example",
                "--cluster-announce-client-port",
                "7001");
        var inside = client(one.port());
        var outside = client(onePort);
        var insideOther = client(other.port());

        appoint(id(insideOther), id(inside), 1, inside);
        assertNames("127.0.0.1", other.port(), inside);
        assertNames("other.example", 7001, outside);

        appoint(id(inside), id(insideOther), 2, insideOther);
        assertNames("127.0.0.1", one.port(), insideOther);
        assertNames("one.example", onePort, client(otherPort));
    }

    /// As in Valkey, which has no separate port for external clients.
    @Test
    void allClientsGetTheAnnouncedAddressWithoutAnExternalPort() throws IOException {
        var one = client(node().port());
        var other = client(node("--cluster-announce-client-ipv4", "10.1.2.3").port());
        assertEquals("+OK", other.ask("CONFIG SET cluster-announce-client-port 7001"));
        Await.until(
                "the port is announced",
                () -> control.announced().values().stream()
                        .anyMatch(node -> node.getClientAddress().getPort() == 7001));
        appoint(id(other), id(one), 1, one);
        assertNames("10.1.2.3", 7001, one);
    }

    @Test
    void tlsClientsGetTheAnnouncedTlsPorts() throws IOException {
        int port = Ports.take();
        int tlsPort = Ports.take();
        try (var server = new TlsServer(
                        directory,
                        "--cluster-enabled",
                        "yes",
                        "--cluster-external-port",
                        "" + port,
                        "--cluster-external-tls-port",
                        "" + tlsPort,
                        "--cluster-announce-client-tls-port",
                        "7001");
                var plain = new RespClient(port);
                var encrypted =
                        new RespClient(server.client().getSocketFactory().createSocket("127.0.0.1", tlsPort))) {
            assertTrue(plain.ask("CLUSTER NODES").contains(":" + port + "@"));
            assertTrue(encrypted.ask("CLUSTER NODES").contains(":7001@"));
        }
    }
}
