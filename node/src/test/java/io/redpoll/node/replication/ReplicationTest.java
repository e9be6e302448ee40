package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.stub.StreamObserver;
import io.redpoll.node.TestPeer;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.PauseRequest;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.proto.rpc.Role;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Several nodes in one process, connected over loopback.
@Tag("slow")
class ReplicationTest {
    private static final String[] AOF = {"--appendonly", "yes", "--appendfsync", "no"};

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private final int portA = Ports.take();
    private final int portB = Ports.take();
    private final int portC = Ports.take();

    @Test
    void replicaGetsASnapshotAndThenEachWrite() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        a.call("SET before 1");
        a.call("SET expiring 1 PX 100000");
        b.call("SET own 1");
        b.replicaOf(a);
        assertEquals("1", b.call("GET before"));
        assertEquals("nil", b.call("GET own"));
        a.call("SET after 2");
        a.call("INCR after");
        b.awaitSync(a);
        assertEquals("3", b.call("GET after"));
        long ttl = Long.parseLong(b.call("PTTL expiring"));
        assertTrue(ttl > 0 && ttl <= 100_000, "ttl " + ttl);
        assertEquals("READONLY You can't write against a read only replica.", b.call("SET x 1"));
        assertEquals("[slave, 127.0.0.1, " + portA + ", connected, " + b.journal.end() + "]", b.call("ROLE"));
    }

    @Test
    void twoReplicasSyncAtOnce() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        var c = nodes.start("c", portC);
        b.replicaOf(a);
        c.replicaOf(a);
        for (int i = 0; i < 1000; i++) {
            a.call("SET key" + i + " " + i);
        }
        b.awaitSync(a);
        c.awaitSync(a);
        assertEquals("999", b.call("GET key999"));
        assertEquals("999", c.call("GET key999"));
        assertEquals("2", a.call("WAIT 2 0"));
    }

    @Test
    void expiryReachesReplicasAsDeletion() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        a.call("SET short 1 PX 50");
        TestNode.await("the key to go", () -> a.keyspace.keyCount(0) == 0);
        b.awaitSync(a);
        assertEquals(0, b.keyspace.keyCount(0));
    }

    @Test
    void hashFieldsKeepTheirTtlOnReplicasUntilTheMasterExpiresThem() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB);
        a.call("HSETEX before PXAT 4102444800123 FIELDS 2 x 1 y 2");
        a.call("HSET before z 3");
        b.replicaOf(a);
        assertEquals("[4102444800123, 4102444800123, -1]", b.call("HPEXPIRETIME before FIELDS 3 x y z"));
        a.call("HSET after x 1 y 2 z 3");
        a.call("HEXPIREAT after 4102444800 FIELDS 1 x");
        a.call("HGETEX after PX 50 FIELDS 1 y");
        a.call("HSETEX short PX 50 FIELDS 2 x 1 y 2");
        TestNode.await(
                "fields to go",
                () -> a.keyspace.keyCount(0) == 2 && a.call("HLEN after").equals("2"));
        b.awaitSync(a);
        assertEquals(2, b.keyspace.keyCount(0));
        assertEquals("[4102444800000, -2, -1]", b.call("HPEXPIRETIME after FIELDS 3 x y z"));
        assertEquals(a.call("HPEXPIRETIME after FIELDS 1 x"), b.call("HPEXPIRETIME after FIELDS 1 x"));
    }

    @Test
    void reconnectingReplicaGetsOnlyMissedWrites() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        a.call("SET k 1");
        b.replicaOf(a);
        TestNode.await("the new base", () -> b.journal.file().durable() > 0);
        nodes.stop(b);
        a.call("SET k 2");
        long full = a.member.replicas().fullSyncCount();
        var again = nodes.start("b", portB, AOF);
        again.awaitSync(a);
        assertEquals("2", again.call("GET k"));
        assertEquals(full, a.member.replicas().fullSyncCount());
        assertEquals(1, a.member.replicas().partialSyncCount());
    }

    @Test
    void replicasResumeAfterTheMasterRestartsFromItsFile() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        long end = a.journal.end();
        nodes.stop(a);
        var again = nodes.start("a", portA, AOF);
        assertTrue(again.journal.end() > end, "the position is kept");
        assertEquals(1, again.status().getPosition().getEpoch());
        b.awaitSync(again);
        again.call("SET k 2");
        b.awaitSync(again);
        assertEquals("2", b.call("GET k"));
        assertEquals(0, again.member.replicas().fullSyncCount());
    }

    @Test
    void coordinatorPromotesAnotherNode() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        var promised = a.promise(2, "S");
        assertTrue(promised.getGranted());
        assertEquals("READONLY You can't write against a read only replica.", a.call("SET k 2"));
        assertTrue(b.promise(2, "S").getGranted());
        assertFalse(b.promise(2, "T").getGranted(), "one coordinator an epoch");
        assertFalse(b.promise(1, "S").getGranted(), "nothing older");
        assertFalse(b.promote(2, "T").getPromoted());
        assertTrue(b.promote(2, "S").getPromoted());
        assertTrue(b.promote(2, "S").getPromoted(), "asked again, it is the same");
        assertEquals("OK", b.call("SET k 2"));
        assertTrue(a.follow(2, b).getFollowing());
        a.awaitSync(b);
        assertEquals("2", a.call("GET k"));
        assertEquals(0, b.member.replicas().fullSyncCount());
        nodes.stop(a);
        var again = nodes.start("a", portA, AOF);
        again.awaitSync(b);
        assertEquals(Role.REPLICA, again.status().getRole());
        assertFalse(again.status().getMissedMaster());
        nodes.stop(b);
        Await.until("the link is broken", () -> !again.status().getLinkUp());
        assertFalse(again.status().getMissedMaster(), "however short it was");
    }

    /// Between the promise and Lead, the node is killed, and restarts with less data than it had.
    @Test
    void nodeThatRestartsAfterItsPromiseRefusesPromotion() {
        var before = nodes.start("a", portA, AOF);
        before.call("SET k 1");
        var promise = before.promise(2, "S");
        nodes.stop(before);
        var after = nodes.start("a", portA, AOF);
        assertTrue(after.status().getMissedMaster());
        assertFalse(after.promote(2, "S", promise).getPromoted());
        assertTrue(after.promote(2, "S", promise).getReason().contains("has restarted"));
        assertFalse(
                after.promote(
                                2,
                                "S",
                                after.promise(2, "S").toBuilder()
                                        .clearPosition()
                                        .build())
                        .getPromoted(),
                "another position");
        assertTrue(after.promote(2, "S", after.promise(2, "S")).getPromoted(), "a new promise counts");
    }

    @Test
    void masterThatLearnsOfANewerEpochStepsDown() throws Exception {
        var a = nodes.start("a", portA, AOF);
        var answers = new CompletableFuture<MasterMessage>();
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", portA).build();
        var up = ReplicationGrpc.newStub(channel).stream(new StreamObserver<>() {
            @Override
            public void onNext(MasterMessage message) {
                answers.complete(message);
            }

            @Override
            public void onError(Throwable error) {
                answers.completeExceptionally(error);
            }

            @Override
            public void onCompleted() {}
        });
        up.onNext(ReplicaMessage.newBuilder()
                .setHello(Hello.newBuilder()
                        .setNodeId("f".repeat(40))
                        .setShardId(a.status().getShardId())
                        .setPromisedEpoch(7))
                .build());
        assertTrue(answers.get(10, TimeUnit.SECONDS).hasRefusal());
        assertEquals(Role.REPLICA, a.status().getRole());
        channel.shutdownNow();
    }

    @Test
    void failedElectionIsRepeated() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        b.replicaOf(a);
        b.awaitSync(a);
        assertTrue(b.promise(2, "S").getGranted());
        assertFalse(b.follow(1, a).getFollowing());
        TestNode.await("the master to hear of it", () -> a.status().getRole() == Role.REPLICA);
        assertTrue(a.promise(3, "S").getGranted());
        assertTrue(b.promise(3, "S").getGranted());
        assertTrue(a.promote(3, "S").getPromoted());
        assertTrue(b.follow(3, a).getFollowing());
        b.awaitSync(a);
    }

    @Test
    void replacedMasterRollsBackWritesThatItsSuccessorLacks() throws IOException {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        a.call("SET k 1");
        b.replicaOf(a);
        TestNode.await("the new base", () -> b.journal.file().durable() > 0);
        nodes.stop(b);
        a.call("SET k lost");
        nodes.stop(a);
        var successor = nodes.start("b", portB, AOF);
        assertEquals(Role.REPLICA, successor.status().getRole());
        assertTrue(successor.promise(2, "S").getGranted());
        assertTrue(successor.promote(2, "S").getPromoted());
        successor.call("SET other 2");

        var old = nodes.start("a", portA, AOF);
        assertEquals("lost", old.call("GET k"));
        assertTrue(old.follow(2, successor).getFollowing());
        old.awaitSync(successor);
        assertEquals("1", old.call("GET k"));
        assertEquals("2", old.call("GET other"));
        assertTrue(old.recovery.reloader().rolledBackBytes() > 0);
        try (var files = Files.list(directory.resolve("a"))) {
            var cut = files.filter(file -> file.getFileName().toString().startsWith("cut-1-"))
                    .toList();
            assertEquals(1, cut.size());
            assertTrue(Files.readString(cut.getFirst()).contains("lost"));
            assertEquals(cut.getFirst().toString(), old.recovery.reloader().rolledBackWritesPath());
            assertEquals(
                    old.recovery.reloader().rolledBackWritesPath(), old.status().getUndoneFile());
        }
        nodes.stop(old);
        var again = nodes.start("a", portA, AOF);
        again.awaitSync(successor);
        assertEquals("1", again.call("GET k"));
    }

    @Test
    void halfReceivedSnapshotChangesNothing() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.call("SET own 1");
        var value = "v".repeat(1000);
        for (int i = 0; i < 30_000; i++) {
            a.client.send("SET key" + i + " " + value);
            if (i % 100 == 99) {
                for (int reply = 0; reply < 100; reply++) {
                    a.client.read();
                }
            }
        }
        b.call("REPLICAOF 127.0.0.1 " + portA);
        TestNode.await("a part of the snapshot", () -> b.masterLink().fullSyncReceivedBytes() > 0);
        boolean midway = b.status().getKeys() == 1;
        nodes.stop(a);
        if (midway && b.status().getKeys() == 1) {
            assertEquals("1", b.call("GET own"));
        }
        var again = nodes.start("a", portA);
        again.call("SET k 2");
        b.awaitSync(again);
        assertEquals("2", b.call("GET k"));
    }

    @Test
    void waitCountsReplicasThatHaveTheWrite() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, AOF);
        assertEquals("0", a.call("WAIT 0 10"));
        b.replicaOf(a);
        assertEquals("OK", a.call("SET k 1"));
        assertEquals("1", a.call("WAIT 1 0"));
        assertEquals("1", b.call("GET k"));
        assertEquals("1", a.call("WAIT 2 50"));
        assertEquals("ERR WAIT cannot be used", b.call("WAIT 0 0").substring(0, 23));
    }

    @Test
    void waitaofCountsNodesWithTheWriteOnDisk() {
        var a = nodes.start("a", portA, "--appendonly", "yes", "--appendfsync", "always");
        var b = nodes.start("b", portB, "--appendonly", "yes", "--appendfsync", "always");
        b.replicaOf(a);
        TestNode.await("the new base", () -> b.journal.file().durable() > 0);
        assertEquals("OK", a.call("SET k 1"));
        assertEquals("[1, 1]", a.call("WAITAOF 1 1 0"));
        assertEquals("[1, 1]", a.call("WAITAOF 1 2 50"));
    }

    @Test
    void writesWaitWhileTheMasterIsPaused() {
        var a = nodes.start("a", portA, AOF);
        var paused = a.shard.pause(
                PauseRequest.newBuilder().setEpoch(1).setMilliseconds(300).build());
        assertTrue(paused.getPaused());
        a.client.send("SET k 1");
        assertEquals(paused.getPosition().getOffset(), a.status().getPosition().getOffset());
        assertEquals("OK", a.client.read());
        assertTrue(a.status().getPosition().getOffset() > paused.getPosition().getOffset());
    }

    @Test
    void pauseOfManyDaysIsRefused() {
        var a = nodes.start("a", portA, AOF);
        for (int milliseconds : new int[] {Integer.MAX_VALUE, -1}) {
            var request = PauseRequest.newBuilder().setEpoch(1).setMilliseconds(milliseconds);
            assertEquals(
                    "a pause may last at most 10000 ms",
                    a.shard.pause(request.build()).getReason());
        }
        assertEquals("OK", a.call("SET k 1"));
    }

    @Test
    void replicaCanBePromotedByHandAndStaysMaster() {
        var a = nodes.start("a", portA, AOF);
        var b = nodes.start("b", portB, "--replicaof", "127.0.0.1", "" + portA);
        b.awaitSync(a);
        a.call("SET k 1");
        b.awaitSync(a);
        assertEquals("OK", b.call("REPLICAOF NO ONE"));
        assertEquals("OK", b.call("SET k 2"));
        nodes.stop(b);
        var again = nodes.start("b", portB, "--replicaof", "127.0.0.1", "" + portA);
        assertEquals(Role.MASTER, again.status().getRole());
    }

    @Test
    void formerMasterCannotBePromotedBeforeItHasTheNewMastersData() {
        var a = nodes.start("a", portA, AOF);
        assertTrue(a.status().getCaughtUp());
        a.call("REPLICAOF 127.0.0.1 " + portB);
        assertFalse(a.status().getCaughtUp());
        var b = nodes.start("b", portB);
        a.awaitSync(b);
        assertTrue(a.status().getCaughtUp());
    }

    @Test
    void masterWithTooFewReplicasRefusesWrites() {
        var a = nodes.start("a", portA, "--min-replicas-to-write", "1");
        TestNode.await("the refusal", () -> a.call("SET k 1").startsWith("NOREPLICAS"));
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        TestNode.await("the write", () -> a.call("SET k 1").equals("OK"));
    }

    /// Sentinels publish all the time. Without acknowledgements, `min-replicas-to-write` would refuse every write.
    @Test
    @Tag("slow")
    void replicaAcknowledgesWhileItGetsOnlyPublishedMessages() {
        var a = nodes.start("a", portA);
        nodes.start("b", portB).replicaOf(a);
        var replica = a.member.replicas().grpcReplicas().getFirst();
        long afterSyncNs = replica.lastHeardAtNs() + TimeUnit.MILLISECONDS.toNanos(900);
        Await.until("a later acknowledgement", Duration.ofSeconds(10), () -> {
            replica.publish(Publication.getDefaultInstance());
            return replica.lastHeardAtNs() - afterSyncNs > 0;
        });
    }

    @Test
    void clusterNodeBecomesMasterOnlyWhenToldTo() {
        var a = nodes.start("a", portA, "--cluster-enabled", "yes");
        assertEquals(Role.REPLICA, a.status().getRole());
        assertFalse(a.status().getCaughtUp());
        assertTrue(a.promise(1, "S").getGranted());
        assertTrue(a.promote(1, "S").getPromoted());
        nodes.stop(a);
        var again = nodes.start("a", portA, "--cluster-enabled", "yes");
        assertEquals(Role.REPLICA, again.status().getRole());
        assertEquals(1, again.status().getPromisedEpoch());
    }

    @Test
    void blockedEventLoopDelaysNeitherHeartbeatsNorReplication() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        var isBlocked = new CompletableFuture<Boolean>();
        var mayContinue = new CompletableFuture<Boolean>();
        try (var sentinel = new TestPeer(portA)) {
            var heartbeats = sentinel.watch();
            assertEquals("nil", a.call("GET key"));
            a.sessions.all().iterator().next().connection().execute(() -> {
                isBlocked.complete(true);
                mayContinue.join();
            });
            isBlocked.join();
            long heardAtNs = b.masterLink().lastHeardAtNs();
            assertEquals(Role.MASTER, heartbeats.next().getRole());
            TestNode.await("a heartbeat of the master", () -> b.masterLink().lastHeardAtNs() != heardAtNs);
            assertTrue(b.status().getLinkUp());
        } finally {
            mayContinue.complete(true);
        }
    }
}
