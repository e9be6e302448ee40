package io.redpoll.node.replication;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Outside a cluster, a node closes its clients' connections when the sentinels change its role, because many clients
/// ask the sentinels for the master only when they connect. The test takes the role of the sentinels.
@Tag("slow")
class ClientDisconnectionTest {
    private static final String SENTINEL = "sentinel";

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private TestNode master;
    private TestNode replica;

    @BeforeEach
    void startMasterAndReplica() {
        master = start("master");
        replica = start("replica");
        replica.replicaOf(master);
        assertEquals("OK", master.call("SET k 1"));
        replica.awaitSync(master);
    }

    private TestNode start(String name) {
        var node = nodes.start(name, Ports.take());
        node.hasSentinels = true;
        return node;
    }

    private void promoteReplica() {
        assertTrue(replica.promise(2, SENTINEL).getGranted());
        assertTrue(replica.promote(2, SENTINEL).getPromoted());
    }

    /// The paused write gets no READONLY error, so that the client can send it again to the new master.
    @Test
    void plannedFailoverDisconnectsTheClientsOfBothNodes() {
        master.pause(1);
        master.client.send("SET k 2");
        assertTrue(master.promise(2, SENTINEL).getGranted());
        promoteReplica();
        assertTrue(master.follow(2, replica).getFollowing());
        assertTrue(master.client.isClosedByNode());
        assertTrue(replica.client.isClosedByNode());
    }

    @Test
    void masterDisconnectsClientsOnStepDownAndOnBecomingAReplica() {
        assertTrue(master.promise(2, SENTINEL).getGranted());
        assertTrue(master.client.isClosedByNode());
        try (var reconnected = new TestClient(master.port)) {
            assertEquals("1", reconnected.call("GET k"));
            promoteReplica();
            assertTrue(master.follow(2, replica).getFollowing());
            assertTrue(reconnected.isClosedByNode());
        }
    }

    @Test
    void masterThatMissedAnElectionDisconnectsClientsOnDemotion() {
        promoteReplica();
        assertTrue(master.follow(2, replica).getFollowing());
        assertTrue(master.client.isClosedByNode());
    }

    @Test
    @Needs(TIME)
    void masterDisconnectsClientsWhenAReplicaReportsANewerEpoch() {
        assertTrue(replica.promise(2, SENTINEL).getGranted());
        assertFalse(replica.follow(1, master).getFollowing());
        assertTrue(master.client.isClosedByNode());
    }

    @Test
    void blockedClientGetsAnErrorAndIsDisconnected() {
        master.client.send("BLPOP list 0");
        TestNode.await(
                "the client is blocked",
                () -> master.sessions.all().stream().anyMatch(session -> session.currentWait() != null));
        assertTrue(master.promise(2, SENTINEL).getGranted());
        assertTrue(master.client.read().startsWith("UNBLOCKED"));
        assertTrue(master.client.isClosedByNode());
    }

    @Test
    void replicaDisconnectsClientsOnlyIfItGetsAnotherMaster() {
        var other = start("other");
        other.replicaOf(master);
        assertTrue(other.promise(2, SENTINEL).getGranted());
        assertTrue(master.promise(2, SENTINEL).getGranted());
        assertTrue(master.promote(2, SENTINEL).getPromoted());
        assertTrue(other.follow(2, master).getFollowing());
        other.awaitSync(master);
        assertEquals("1", other.call("GET k"));

        assertTrue(replica.promise(3, SENTINEL).getGranted());
        assertTrue(replica.promote(3, SENTINEL).getPromoted());
        assertTrue(other.follow(3, replica).getFollowing());
        assertTrue(other.client.isClosedByNode());
    }

    @Test
    void replicaofKeepsClients() {
        assertEquals("OK", replica.call("REPLICAOF NO ONE"));
        master.replicaOf(replica);
        assertEquals("OK", replica.call("SET k 2"));
        assertTrue(master.call("SET k 3").startsWith("READONLY"));
    }
}
