package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.node.Node;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// How the nodes of a cluster log in at each other.
class ClusterLoginTest {
    private static final String LOCKS_OUT = "This change would lock the nodes out of each other";

    private static Node start(String... directives) {
        return TestServers.start(Stream.concat(Stream.of("--cluster-enabled", "yes"), Stream.of(directives))
                .toArray(String[]::new));
    }

    private static void assertContains(String expected, String reply) {
        assertTrue(reply.contains(expected), reply);
    }

    @Test
    void failedMeetNamesTheAuthDirectiveToFix() throws IOException {
        try (var other = start("--requirepass", "A", "--user", "app on >app +ping", "--cluster-secret", "secret");
                var node = start();
                var client = new RespClient(node.port())) {
            var meet = "CLUSTER MEET 127.0.0.1 " + other.port();
            assertContains("NOAUTH Authentication required. Set masteruser and masterauth", client.ask(meet));
            client.ask("CONFIG SET requirepass B");
            assertContains("is disabled. Check requirepass, or set masterauth", client.ask(meet));
            client.ask("CONFIG SET masteruser app masterauth app");
            assertContains("command. Check masteruser and masterauth", client.ask(meet));
            client.ask("CONFIG SET masteruser default masterauth A");
            assertContains("Only a process that knows cluster-secret may do this", client.ask(meet));
            client.ask("CONFIG SET cluster-secret wrong");
            assertContains("is disabled. Check cluster-secret", client.ask(meet));
        }
    }

    @Test
    void secondSecretIsValidUntilItIsRemoved() throws IOException {
        try (var node = start("--requirepass", "A", "--cluster-secret", "old", "--second-cluster-secret", "new");
                var client = new RespClient(node.port());
                var early = new TestPeer(node.port(), PeerLogin.CLUSTER_USER, "old");
                var changed = new TestPeer(node.port(), PeerLogin.CLUSTER_USER, "new");
                var late = new TestPeer(node.port(), PeerLogin.CLUSTER_USER, "old")) {
            var heartbeats = early.watch();
            assertEquals("", changed.watch().next().getFailoverRefusal());
            client.ask("AUTH A");
            assertEquals("+OK", client.ask("CONFIG SET cluster-secret new second-cluster-secret \"\""));
            assertEquals("", heartbeats.next().getFailoverRefusal());
            assertTrue(PeerErrors.isAccessDenied(assertThrows(StatusRuntimeException.class, late::status)));
        }
    }

    @Test
    void nodeWithOnlyASecondSecretLogsInWithIt() throws Exception {
        var config = NodeDirectives.read(List.of("--cluster-enabled", "yes", "--second-cluster-secret", "only"));
        assertEquals(PeerLogin.ofClusterSecret("only"), ClusterConfig.peerLogin(config));
    }

    @Test
    void aclChangeThatLocksOutClusterNodesIsRefused() throws IOException {
        int port = Ports.take(1);
        try (var control = new FakeControl(port);
                var node = start("--cluster-sentinels", "127.0.0.1:" + port, "--user", "replica on >B +psync");
                var client = new RespClient(node.port())) {
            control.onProposal(
                    proposal -> ProposalReply.newBuilder().setAccepted(true).build());
            var id = client.ask("CLUSTER MYID").substring(1);
            control.send(ClusterMap.newBuilder()
                    .setVersion(1)
                    .addNodes(NodeEntry.newBuilder()
                            .setId(id)
                            .setHost("127.0.0.1")
                            .setPort(1))
                    .addShards(ShardEntry.newBuilder().setId(id).setMaster(id))
                    .build());
            Await.until("it has the map", () -> client.ask("CLUSTER NODES").contains("127.0.0.1:1@"));

            assertContains(LOCKS_OUT, client.ask("ACL SETUSER default >A"));
            assertEquals("+OK", client.ask("CONFIG SET requirepass A"));
            for (var rules : List.of("resetpass >C", "off", "-psync")) {
                assertContains(LOCKS_OUT, client.ask("ACL SETUSER default " + rules));
            }
            assertEquals("+OK", client.ask("ACL SETUSER default >C"));

            client.ask("CONFIG SET masteruser replica masterauth B");
            assertEquals("+OK", client.ask("ACL SETUSER default -psync"));
            assertContains(LOCKS_OUT, client.ask("ACL DELUSER replica"));

            // The nodes may be logged in by their certificates, which this check does not know.
            client.ask("CONFIG SET masterauth unused");
            assertEquals("+OK", client.ask("ACL SETUSER app on"));

            client.ask("CONFIG SET masterauth B cluster-secret secret");
            assertEquals(":1", client.ask("ACL DELUSER replica"));
        }
    }
}
