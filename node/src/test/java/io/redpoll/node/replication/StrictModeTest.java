package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `replication-mode strict`: when clients get a master's replies, with a replica that answers when the test wants it.
@Tag("slow")
class StrictModeTest {
    private static final String SHARD = "5".repeat(40);
    private static final String OTHER = "6".repeat(40);
    private static final SlotMove MOVE = SlotMove.newBuilder()
            .setSlot(Slice.of("key").slot())
            .setSource(SHARD)
            .setTarget(OTHER)
            .build();

    @TempDir
    Path directory;

    private TestNode master;
    private FakeReplica replica;

    @BeforeEach
    void start() {
        master = new TestNode(directory, Ports.take(), "--replication-mode", "strict", "--appendonly", "yes");
        replica = new FakeReplica(master);
        Await.until(
                "the master counts its replica",
                () -> master.member.servingChecks().strictModeStatus().equals("ok"));
    }

    @AfterEach
    void stop() {
        replica.close();
        master.close();
    }

    /// Asserts that the clients have no reply yet. It first runs a command that does not depend on data, which the same
    /// event loop answers at once. Any reply that the loop had sent earlier would have arrived by then.
    private void assertNoReply(TestClient... clients) {
        assertEquals("OK", master.call("SELECT 0"));
        for (var client : clients) {
            assertFalse(client.hasReply(), "a reply came too early");
        }
    }

    @Test
    void writeIsAcknowledgedAndSeenWhenAReplicaHasItOnDisk() {
        try (var writer = new TestClient(master.port);
                var reader = new TestClient(master.port)) {
            writer.send("SET key value");
            replica.awaitWrite("value");
            reader.send("GET key");
            assertNoReply(writer, reader);
            replica.confirmReceived();
            assertNoReply(writer, reader);
            replica.confirmUntil("the write is acknowledged", writer::hasReply);
            assertEquals("OK", writer.read());
            replica.confirmUntil("the value is shown", reader::hasReply);
            assertEquals("value", reader.read());
        }
    }

    @Test
    void writeAfterAnOffloadedKeylessCommandWaitsForTheReplica() {
        try (var client = new TestClient(master.port);
                var later = new TestClient(master.port)) {
            assertEquals("OK", later.call("CLIENT STRICT off"));
            client.send("COMMAND DOCS", "SET key value");
            replica.awaitWrite("value");
            assertEquals("OK", later.call("SET key later"), "the master has the writes on disk");
            assertNoReply(client);

            replica.confirmUntil("the write is acknowledged", client::hasReply);
            assertTrue(client.read().contains("summary"));
            assertEquals("OK", client.read());
        }
    }

    @Test
    void pipelinedMigrateWaitsUntilTheReplicaHasTheDeletion() throws IOException {
        try (var targetNode = TestServers.start();
                var target = new TestClient(targetNode.port());
                var client = new TestClient(master.port);
                var later = new TestClient(master.port)) {
            assertEquals("OK", later.call("CLIENT STRICT off"));
            assertEquals("OK", later.call("SET key value"));
            assertEquals("OK", target.call("CLIENT PAUSE 60000 WRITE"));
            client.send("SELECT 0", "MIGRATE 127.0.0.1 " + targetNode.port() + " key 0 60000");
            replica.confirmUntil("SELECT is answered", client::hasReply);
            assertEquals("OK", client.read());

            assertEquals("OK", target.call("CLIENT UNPAUSE"));
            replica.awaitWrite("DEL");
            assertEquals("OK", later.call("SET other value"), "the master has the writes on disk");
            assertNoReply(client);

            replica.confirmUntil("the migration is acknowledged", client::hasReply);
            assertEquals("OK", client.read());
        }
    }

    @Test
    void syncDoesNotReleaseRepliesOfEarlierCommands() {
        try (var client = new TestClient(master.port)) {
            client.send("SET key value", "SYNC");
            replica.awaitWrite("value");
            assertNoReply(client);

            replica.confirmUntil("the write is acknowledged", client::hasReply);
            assertEquals("OK", client.read());
            assertEquals("ERR SYNC and PSYNC are invalid with pending output", client.read());
        }
    }

    @Test
    void clientStrictOffDoesNotReleaseRepliesOfEarlierCommands() {
        try (var client = new TestClient(master.port);
                var later = new TestClient(master.port)) {
            assertEquals("OK", later.call("CLIENT STRICT off"));
            client.send("MULTI");
            replica.confirmUntil("the transaction begins", client::hasReply);
            assertEquals("OK", client.read());
            assertEquals("QUEUED", client.call("SET key value"));
            assertEquals("QUEUED", client.call("CLIENT STRICT off"));
            client.send("EXEC");
            replica.awaitWrite("value");
            assertEquals("OK", later.call("SET key later"), "the master has the writes on disk");
            assertNoReply(client);
            replica.confirmUntil("the write is acknowledged", client::hasReply);
            assertEquals("[OK, OK]", client.read());
            assertEquals("OK", client.call("SET key other"));
        }
    }

    @Test
    void readWaitsUntilTheReplicaHasConfirmedThatItFollows() {
        try (var client = new TestClient(master.port)) {
            client.send("GET key");
            assertNoReply(client);
            replica.confirmUntil("the read is answered", client::hasReply);
            assertEquals("nil", client.read());
        }
    }

    @Test
    void clientThatWasBlockedWaitsForTheWriteThatServesIt() {
        try (var waiting = new TestClient(master.port);
                var writer = new TestClient(master.port)) {
            waiting.send("GET key");
            waiting.send("BLPOP list 0");
            replica.confirmUntil("the read is answered", waiting::hasReply);
            assertEquals("nil", waiting.read());
            writer.send("RPUSH list element");
            replica.awaitWrite("element");
            assertNoReply(waiting, writer);
            replica.confirmUntil("the element is handed out", waiting::hasReply);
            assertEquals("[list, element]", waiting.read());
        }
    }

    @Test
    void stepDownClosesConnectionsWithUnacknowledgedWrites() {
        try (var writer = new TestClient(master.port);
                var reader = new TestClient(master.port)) {
            writer.send("SET key value");
            replica.awaitWrite("value");
            reader.send("GET key");
            assertNoReply(writer, reader);
            master.promise(100, "test");
            assertThrows(UncheckedIOException.class, writer::read);
            assertThrows(UncheckedIOException.class, reader::read);
        }
    }

    @Test
    void leavingReplicaIsNotCountedDespiteAStaleRequest() {
        assertSentinelsAreRemembered();
        agree(2, 1, "another replica");
        assertTrue(agree(1, 1, replica.nodeId(), "another replica").getNeedsNewVersion());
        assertTrue(agree(2, 1, replica.nodeId(), "another replica").getNeedsNewVersion(), "the version is reused");
        try (var writer = new TestClient(master.port)) {
            writer.send("SET key value");
            replica.awaitWrite("value");
            replica.confirmUntil(
                    "both nodes have the write on disk",
                    () -> master.member.replicas().hasAnyGrpcReplicaReceived(master.journal.end())
                            && master.journal.file().durable() == master.journal.end());
            assertNoReply(writer);
            agree(3, 1, replica.nodeId());
            replica.confirmUntil("the replica counts again", writer::hasReply);
        }
    }

    @Test
    void replicaCountsAsInSyncOnceAllEarlierWritesAreOnItsDisk() {
        assertEquals("OK", master.call("CLIENT STRICT off"));
        assertEquals("OK", master.call("SET key value"));
        replica.awaitWrite("value");
        Await.until("the master has the write", () -> agree(1, 1).getHoldersCount() > 0);
        replica.confirmReceived();
        Await.until(
                "the replica has it in memory",
                () -> master.member.replicas().hasAnyGrpcReplicaReceived(master.journal.end()));
        assertEquals(List.of(master.status().getNodeId()), agree(1, 1).getHoldersList());
        replica.confirmUntil(
                "it is a holder", () -> agree(1, 1).getHoldersList().contains(replica.nodeId()));
    }

    /// The sentinels may still commit the report, and then elect a replica that lacks the next writes.
    @Test
    void masterThatDisablesStrictModeWaitsForANewVotersVersion() {
        assertSentinelsAreRemembered();
        var strict = master.member.strictConfig();
        master.member.configureStrictMode(StrictConfig.OFF);
        assertEquals(0, agree(1, 1, replica.nodeId()).getStrictReplicas());
        master.member.configureStrictMode(strict);
        assertTrue(master.status().getStrictWaiting());
        assertTrue(agree(1, 1, replica.nodeId()).getNeedsNewVersion());
        assertFalse(agree(2, 1, replica.nodeId()).getNeedsNewVersion());
        assertFalse(master.status().getStrictWaiting());
    }

    @Test
    void writeWaitsUntilTheSentinelsMakeAConnectedReplicaAVoter() {
        assertSentinelsAreRemembered();
        agree(1, 1);
        replica.confirmUntil(
                "the master misses a voter",
                () -> !master.member.servingChecks().strictModeStatus().equals("ok"));
        assertEquals("waiting_for_sentinels", master.member.servingChecks().strictModeStatus());
        try (var writer = new TestClient(master.port)) {
            writer.send("SET key value");
            replica.awaitWrite("value");
            replica.confirmDurable();
            assertNoReply(writer);
            agree(2, 1, replica.nodeId());
            replica.confirmUntil("the write is acknowledged", writer::hasReply);
            assertEquals("OK", writer.read());
        }
    }

    /// @param counted the replicas that the master may count
    private AgreeReply agree(long version, int strictReplicas, String... counted) {
        return master.member
                .sentinelRequests()
                .agreeOnVoters(AgreeRequest.newBuilder()
                        .setVotersVersion(version)
                        .setStrictReplicas(strictReplicas)
                        .addNodes(master.status().getNodeId())
                        .addAllNodes(List.of(counted))
                        .build());
    }

    /// With `strict-replicas 2`, the sentinels can elect a single node on the other side of a partition. So the
    /// confirmation of one replica is not enough here.
    @Test
    void isolatedMasterKeepsTheReplicaCountAgreedWithSentinels() {
        assertSentinelsAreRemembered();
        agree(1, 2, replica.nodeId());
        master.hasSentinels = false;
        Await.until(
                "two replicas are needed",
                () -> master.member.servingChecks().strictModeStatus().equals("waiting_for_sentinels"));
        try (var writer = new TestClient(master.port)) {
            writer.send("SET key value");
            replica.awaitWrite("value");
            replica.confirmDurable();
            assertNoReply(writer);
            assertEquals("OK", master.call("REPLICAOF NO ONE"));
            replica.confirmUntil("the operator's word counts", writer::hasReply);
        }
    }

    /// A replica may have writes that are not on the master's disk. Without a new epoch, a failover would prefer these
    /// to the master's later writes.
    @Test
    void restartedMasterNeedsANewEpochIfThereAreSentinels() {
        assertSentinelsAreRemembered();
        master.close();
        master = new TestNode(directory, master.port, "--replication-mode", "strict", "--appendonly", "yes");
        assertEquals(Role.REPLICA, master.status().getRole());
        assertTrue(master.status().getCaughtUp());
        master.promise(2, "S");
        assertTrue(master.promote(2, "S").getPromoted());
    }

    private void assertSentinelsAreRemembered() {
        master.hasSentinels = true;
        Await.until(
                "the master remembers them",
                () -> Files.readString(directory.resolve(LastRole.FILE_NAME)).contains("sentinels"));
    }

    @Test
    void failoverChoosesNoReplicaWhoseDataIsNotOnDisk() {
        assertEquals("OK", master.call("CLIENT STRICT off"));
        assertEquals("OK", master.call("SET key value"));
        replica.awaitWrite("value");
        replica.confirmReceived();
        Await.until(
                "the replica has the write",
                () -> master.member.replicas().hasAnyGrpcReplicaReceived(master.journal.end()));
        assertEquals("OK", master.call("FAILOVER TIMEOUT 50"));
        Await.until("it ends", () -> master.member.failover().state() == Failover.State.NO_FAILOVER);
        assertEquals(1, master.status().getPosition().getEpoch());
    }

    /// Otherwise the client could write the key at its new master, and MIGRATE could send the old value again after a
    /// failover.
    @Test
    void redirectForAMovedKeyWaitsUntilAReplicaHasItsDeletion() {
        startInCluster();
        try (var mover = new TestClient(master.port);
                var client = new TestClient(master.port)) {
            mover.send("SET key value");
            replica.confirmUntil("the write is acknowledged", mover::hasReply);
            assertEquals("OK", mover.read());
            master.take(map(master.entry()).setVersion(2).addMoves(MOVE).build());
            mover.send("DEL key");
            replica.awaitWrite("DEL");
            client.send("GET key");
            assertNoReply(mover, client);
            replica.confirmUntil("the client is redirected", client::hasReply);
            assertEquals("ASK 12539 127.0.0.1:2", client.read());
        }
    }

    private void startInCluster() {
        stop();
        master = new TestNode(
                directory.resolve("node"),
                Ports.take(),
                "--cluster-enabled",
                "yes",
                "--replication-mode",
                "strict",
                "--appendonly",
                "yes");
        master.take(map(master.entry()).build());
        master.promise(1, "S");
        assertTrue(master.promote(1, "S").getPromoted());
        replica = new FakeReplica(master);
    }

    /// The master has all slots, and there is a second shard without any.
    private static ClusterMap.Builder map(NodeEntry master) {
        var other = NodeEntry.newBuilder().setId(OTHER).setHost("127.0.0.1").setPort(2);
        return ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(master)
                .addNodes(other)
                .addShards(ShardEntry.newBuilder()
                        .setId(SHARD)
                        .setEpoch(1)
                        .setMaster(master.getId())
                        .addReplicas(FakeReplica.ID)
                        .addSlots(SlotRange.newBuilder().setLast(HashSlot.COUNT - 1)))
                .addShards(ShardEntry.newBuilder().setId(OTHER).setEpoch(1).setMaster(OTHER));
    }

    @Test
    void commandsAreRefusedWhileNoReplicaIsConnected() {
        replica.close();
        Await.until("reads are refused", () -> {
            try (var client = new TestClient(master.port)) {
                client.send("GET key");
                assertEquals("OK", master.call("SELECT 0"));
                return client.hasReply() && client.read().startsWith("NOREPLICAS ");
            }
        });
        assertTrue(master.call("SET key value").startsWith("NOREPLICAS "));
    }
}
