package io.redpoll.node.replication;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// What clients see while a shard gets another master, for each order in which its nodes can be notified. The test
/// takes the role of the sentinels.
@Tag("slow")
class HandOverTest {
    private static final String SENTINEL = "sentinel";

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    /// The shard's nodes: the master of epoch 1, and the one that will become the master in epoch 2.
    private record Pair(TestNode old, TestNode next) {
        ClusterMap map(int version, TestNode master) {
            var replica = master == old ? next : old;
            return ClusterMap.newBuilder()
                    .setVersion(version)
                    .addNodes(old.entry())
                    .addNodes(next.entry())
                    .addShards(ShardEntry.newBuilder()
                            .setId("5".repeat(40))
                            .setName("shard-1")
                            .setEpoch(version)
                            .setMaster(master.entry().getId())
                            .addReplicas(replica.entry().getId())
                            .addSlots(SlotRange.newBuilder().setLast(HashSlot.COUNT - 1)))
                    .build();
        }

        ClusterMap before() {
            return map(1, old);
        }

        ClusterMap after() {
            return map(2, next);
        }

        void promise(int epoch) {
            assertTrue(old.promise(epoch, SENTINEL).getGranted());
            assertTrue(next.promise(epoch, SENTINEL).getGranted());
        }

        void promote() {
            assertTrue(next.promote(2, SENTINEL, after()).getPromoted());
        }

        String moved(TestNode to) {
            return "MOVED 7629 127.0.0.1:" + to.port;
        }
    }

    @Test
    void statusReportsPriorityAndWhetherTheNodeIsAnnounced() {
        var node = start("node", "--replica-priority", "7", "--replica-announced", "no");
        assertEquals(7, node.status().getReplicaPriority());
        assertEquals(7, node.promise(2, SENTINEL).getReplicaPriority());
        assertTrue(node.status().getUnannounced());
    }

    private Pair cluster() {
        var pair = new Pair(start("old", "--cluster-enabled", "yes"), start("next", "--cluster-enabled", "yes"));
        pair.promise(1);
        pair.next.take(pair.before());
        assertTrue(pair.old.promote(1, SENTINEL, pair.before()).getPromoted());
        assertTrue(pair.next.follow(1, pair.old).getFollowing());
        pair.next.awaitSync(pair.old);
        assertEquals("OK", pair.old.call("SET k 1"));
        assertEquals(pair.moved(pair.old), pair.next.call("SET k 1"));
        pair.next.awaitSync(pair.old);
        return pair;
    }

    private TestNode start(String name, String... words) {
        return nodes.start(name, Ports.take(), words);
    }

    @Test
    void promotedNodeAnswersCommandsReceivedAfterTheNewMap() {
        var pair = cluster();
        pair.promise(2);
        pair.next.take(pair.after());
        pair.next.client.send("GET k");
        try (var writer = new TestClient(pair.next.port)) {
            writer.send("SET k 2");
            pair.promote();
            assertEquals("1", pair.next.client.read());
            assertEquals("OK", writer.read());
        }
    }

    /// The new master must not redirect back a client that the old master has redirected to it.
    @Test
    void promotedNodeAnswersCommandsReceivedBeforeTheNewMap() {
        var pair = cluster();
        pair.promise(2);
        pair.old.take(pair.after());
        assertEquals(pair.moved(pair.next), pair.old.call("SET k 2"));
        pair.next.client.send("SET k 2");
        pair.promote();
        assertEquals("OK", pair.next.client.read());
        assertEquals("2", pair.next.call("GET k"));
    }

    @Test
    void oldMasterDelaysCommandsFromItsPromiseUntilTheNewMap() {
        var pair = cluster();
        pair.old.pause(1);
        pair.old.client.send("SET k 2");
        pair.promise(2);
        try (var reader = new TestClient(pair.old.port)) {
            reader.send("GET k");
            pair.promote();
            assertTrue(pair.old.follow(2, pair.next).getFollowing());
            pair.old.take(pair.after());
            assertEquals(pair.moved(pair.next), pair.old.client.read());
            assertEquals(pair.moved(pair.next), reader.read());
        }
    }

    /// The sentinels wrongly consider the master to be down. So they start the election without first pausing
    /// its writes, as they would in a planned failover.
    @Test
    void oldMasterDelaysCommandsDuringAnElection() {
        var pair = cluster();
        pair.promise(2);
        pair.old.client.send("SET k 2");
        pair.promote();
        pair.old.take(pair.after());
        assertEquals(pair.moved(pair.next), pair.old.client.read());
    }

    @Test
    void transactionIsDelayedAsAWhole() {
        var pair = cluster();
        assertEquals("OK", pair.old.call("MULTI"));
        assertEquals("QUEUED", pair.old.call("SET k 2"));
        pair.promise(2);
        pair.old.client.send("EXEC");
        pair.next.client.send("MULTI");
        pair.next.client.send("INCR k");
        pair.next.client.send("EXEC");
        pair.promote();
        pair.old.take(pair.after());
        assertEquals(pair.moved(pair.next), pair.old.client.read());
        assertEquals("ERR EXEC without MULTI", pair.old.call("EXEC"));
        assertEquals("OK", pair.next.client.read());
        assertEquals("QUEUED", pair.next.client.read());
        assertEquals("[2]", pair.next.client.read());
    }

    @Test
    void replicaKeepsServingReadsDuringAFailover() {
        var pair = cluster();
        assertEquals("OK", pair.next.call("READONLY"));
        pair.promise(2);
        assertEquals("1", pair.next.call("GET k"));
    }

    @Test
    @Needs(TIME)
    void failedElectionDoesNotDelayClientsForever() {
        var pair = cluster();
        pair.promise(2);
        pair.old.client.send("SET k 2");
        assertEquals("CLUSTERDOWN The cluster is down", pair.old.client.read());
        pair.promise(3);
        assertEquals("CLUSTERDOWN The cluster is down", pair.old.call("SET k 2"));
    }

    @Test
    void outsideAClusterWritesWaitUntilTheNodeHasARole() {
        var pair = new Pair(start("old"), start("next"));
        pair.next.replicaOf(pair.old);
        assertEquals("OK", pair.old.call("SET k 1"));
        pair.next.awaitSync(pair.old);
        pair.old.pause(1);
        pair.old.client.send("SET k 2");
        pair.promise(2);
        try (var reader = new TestClient(pair.old.port)) {
            assertEquals("1", reader.call("GET k"));
        }
        pair.next.client.send("SET k 2");
        assertTrue(pair.next.promote(2, SENTINEL).getPromoted());
        assertTrue(pair.old.follow(2, pair.next).getFollowing());
        assertEquals("OK", pair.next.client.read());
        assertEquals("READONLY You can't write against a read only replica.", pair.old.client.read());
    }
}
