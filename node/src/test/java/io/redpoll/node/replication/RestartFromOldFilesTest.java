package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.proto.rpc.Role;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Masters that restart with less data than their replicas have.
@Tag("slow")
class RestartFromOldFilesTest {
    private static final String[] AOF = {"--appendonly", "yes", "--appendfsync", "no"};

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private final int portA = Ports.take();
    private final int portB = Ports.take();

    @Test
    void monitoredMasterThatLostItsDataDoesNotWipeItsReplica() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.hasSentinels = true;
        a.call("SET k 1");
        b.replicaOf(a);
        b.awaitSync(a);
        nodes.stop(a);
        var empty = nodes.start("a", portA);
        TestNode.await("two offers", () -> empty.member.replicas().fullSyncCount() >= 2);
        assertEquals("1", b.call("GET k"));
        assertFalse(b.status().getLinkUp());

        do {
            empty.call("SET new 2");
        } while (empty.journal.end() <= b.journal.end());
        long offers = empty.member.replicas().fullSyncCount();
        TestNode.await("two more offers", () -> empty.member.replicas().fullSyncCount() >= offers + 2);
        assertEquals("1", b.call("GET k"));
        assertFalse(b.status().getLinkUp());

        b.replicaOf(empty);
        assertEquals("[nil, 2]", b.call("MGET k new"));
    }

    @Test
    void emptyMasterOfANewerEpochDoesNotWipeItsReplica() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.hasSentinels = true;
        a.call("SET k 1");
        b.replicaOf(a);
        nodes.stop(a);
        var empty = nodes.start("a", portA);
        assertTrue(empty.promise(5, "S").getGranted());
        assertTrue(empty.promote(5, "S").getPromoted());
        long offers = empty.member.replicas().fullSyncCount();
        // A replica that accepts this master connects twice: it saves its data in between.
        TestNode.await(
                "the replica has decided",
                () -> empty.member.replicas().fullSyncCount() >= offers + 3 || b.keyspace.keyCount(0) == 0);
        assertEquals("1", b.call("GET k"));
    }

    @Test
    void nodesWithoutAppendOnlyFilesContinueFromTheirSnapshots() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        b.call("SAVE");
        nodes.stop(b);
        a.call("SET k 2");
        var replica = nodes.start("b", portB);
        replica.awaitSync(a);
        assertEquals("2", replica.call("GET k"));
        assertEquals(1, a.member.replicas().partialSyncCount());

        a.call("SAVE");
        nodes.stop(a);
        var again = nodes.start("a", portA);
        again.call("SET more 3");
        replica.awaitSync(again);
        assertEquals("[2, 3]", replica.call("MGET k more"));
        assertEquals(0, again.member.replicas().fullSyncCount());
    }

    @Test
    void rdbPositionIsValidOnlyInItsOwnShard() throws IOException {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        b.call("SAVE");
        nodes.stop(b);
        nodes.stop(a);
        var restarted = nodes.start("b", portB);
        assertTrue(restarted.promise(2, "S").hasFilePosition());

        restarted.member.identity().joinShard("c".repeat(40));

        assertFalse(restarted.promise(3, "S").hasFilePosition());
    }

    @Test
    void lossyRdbFileKeepsItsPositionIfItIsSavedAgain() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB, "--rdb-version", "11");
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        var position = b.status().getPosition();
        nodes.stop(a);

        for (int start = 0; start < 2; start++) {
            b.call("SAVE");
            nodes.stop(b);
            b = nodes.start("b", portB, "--rdb-version", "11");
        }

        assertEquals(position, b.promise(2, "S").getFilePosition());
    }

    @Test
    void nodeReportsItsJournalPositionDuringItsFinalSnapshot() {
        var a = nodes.start("a", portA);
        a.call("SET k 1");
        a.member.localDataset().servingState().addRestrictions(ServingState.SHUTTING_DOWN);

        var promise = a.promise(2, "S");

        assertFalse(promise.getCaughtUp());
        assertEquals(promise.getPosition(), promise.getFilePosition());
    }

    @Test
    void appendOnlyFileOfAFormerShardCountsAsEmpty() throws IOException {
        var a = nodes.start("a", portA, AOF);
        var coordinator = "S/" + a.member.identity().shardId();
        assertTrue(a.promise(2, coordinator).getGranted());
        assertTrue(a.promote(2, coordinator).getPromoted());
        a.call("SET k 1");
        a.member.identity().joinShard("c".repeat(40));

        var promise = a.promise(3, "S");

        assertEquals(0, promise.getKeys());
        assertTrue(promise.hasFilePosition());
        assertEquals(0, promise.getFilePosition().getEpoch());
    }

    @Test
    void monitoredReplicaKeepsItsDataIfTheMasterRestartsFromAnOldSnapshot() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB);
        b.hasSentinels = true;
        b.replicaOf(a);
        a.call("SET k 1");
        b.awaitSync(a);
        a.call("SAVE");
        a.call("SET k 2");
        b.awaitSync(a);
        nodes.stop(a);
        var old = nodes.start("a", portA);
        assertEquals("1", old.call("GET k"));
        do {
            old.call("SET new 3");
        } while (old.journal.end() <= b.journal.end());
        TestNode.await("two offers", () -> old.member.replicas().partialSyncCount() >= 2);
        assertEquals("[2, nil]", b.call("MGET k new"));
        b.replicaOf(old);
        assertEquals("[1, 3]", b.call("MGET k new"));
    }

    /// The sentinels made the node the master right after a full resynchronization, and it was killed before its
    /// append-only file was rewritten.
    @Test
    void masterWithAFileOfAnOlderEpochWaitsForAnElection() throws IOException {
        var a = nodes.start("a", portA, AOF);
        var b = replicaWithOldFileSaved(a);
        assertTrue(a.promise(2, "S").getGranted());
        assertTrue(b.promise(2, "S").getGranted());
        assertTrue(b.promote(2, "S").getPromoted());
        assertTrue(a.follow(2, b).getFollowing());
        b.call("SET k 3");
        a.awaitSync(b);
        var old = restartWithOldFile(b);
        assertEquals(Role.REPLICA, old.status().getRole());
        assertFalse(old.status().getCaughtUp());
        assertEquals("3", a.call("GET k"));

        assertTrue(old.promise(3, "S").getGranted());
        assertTrue(a.promise(3, "S").getGranted());
        assertTrue(a.promote(3, "S").getPromoted());
        assertTrue(old.follow(3, a).getFollowing());
        old.awaitSync(a);
        assertEquals("3", old.call("GET k"));
    }

    @Test
    void replicasKeepTheirDataIfTheMasterRestartsFromAnOldAppendOnlyFile() throws IOException {
        var a = nodes.start("a", portA, AOF);
        var b = replicaWithOldFileSaved(a);
        b.call("REPLICAOF NO ONE");
        var old = restartWithOldFile(b);
        assertEquals("1", old.call("GET k"));
        a.hasSentinels = true;
        assertTrue(a.follow(2, old).getFollowing());
        TestNode.await("two offers", () -> old.member.replicas().partialSyncCount() >= 2);
        try (var client = new TestClient(portA)) { // a change of master by the sentinels closes connections
            assertEquals("2", client.call("GET k"));
        }
    }

    /// As if it was killed before the first rewrite after a full resynchronization.
    @Test
    void masterStartsFromAnOldFileWithAHigherEpoch() throws IOException {
        var master = nodes.start("a", portA);
        saveFileAfterFailovers();
        var moved = nodes.start("b", portB, AOF);
        moved.replicaOf(master);
        moved.awaitSync(master);
        moved.call("REPLICAOF NO ONE");

        var restarted = restartWithOldFile(moved);

        assertEquals("old", restarted.call("GET k"));
        assertEquals("OK", restarted.call("SET k new"));
    }

    @Test
    void copyOfTheFileIsRestoredIntoAnEmptyDirectory() throws IOException {
        saveFileAfterFailovers();
        Files.move(
                directory.resolve("old"),
                Files.createDirectory(directory.resolve("a")).resolve("appendonlydir"));

        var restored = nodes.start("a", portA, AOF);

        assertEquals("OK", restored.call("SET other new"));
        nodes.stop(restored);
        assertEquals("[old, new]", nodes.start("a", portA, AOF).call("MGET k other"));
    }

    private void saveFileAfterFailovers() throws IOException {
        var node = nodes.start("b", portB, AOF);
        for (int i = 0; i < 3; i++) {
            node.call("REPLICAOF 127.0.0.1 " + Ports.take());
            node.call("REPLICAOF NO ONE");
        }
        assertEquals("OK", node.call("SET k old"));
        nodes.stop(node);
        saveFile("b");
    }

    /// A replica whose data is newer than the saved copy of its append-only file.
    private TestNode replicaWithOldFileSaved(TestNode master) throws IOException {
        var before = nodes.start("b", portB, AOF);
        master.call("SET k 1");
        before.replicaOf(master);
        TestNode.await("the new base", () -> before.journal.file().durable() > 0);
        nodes.stop(before);
        saveFile("b");
        master.call("SET k 2");
        var replica = nodes.start("b", portB, AOF);
        replica.awaitSync(master);
        return replica;
    }

    private TestNode restartWithOldFile(TestNode replica) throws IOException {
        nodes.stop(replica);
        restoreFile("b");
        return nodes.start("b", portB, AOF);
    }

    private void saveFile(String node) throws IOException {
        Files.createDirectory(directory.resolve("old"));
        try (var files = Files.list(directory.resolve(node).resolve("appendonlydir"))) {
            for (var file : files.toList()) {
                Files.copy(file, directory.resolve("old").resolve(file.getFileName()));
            }
        }
    }

    private void restoreFile(String node) throws IOException {
        Files.move(directory.resolve(node).resolve("appendonlydir"), directory.resolve("new"));
        Files.move(directory.resolve("old"), directory.resolve(node).resolve("appendonlydir"));
    }

    /// The master's machine lost power, and the last second of writes was not on its disk.
    @Test
    void replicaKeepsItsDataIfTheMasterLosesUnsyncedWrites() throws IOException {
        String[] words = {"--appendonly", "yes", "--replication-mode", "strict", "--strict-durability", "memory"};
        var a = nodes.start("a", portA, words);
        var b = nodes.start("b", portB, words);
        b.replicaOf(a);
        awaitStrict(a);
        assertEquals("OK", a.call("SET k 1"));
        nodes.stop(a);
        saveFile("a");
        a = nodes.start("a", portA, words);
        b.awaitSync(a);
        awaitStrict(a);
        assertEquals("OK", a.call("SET k 2"));
        nodes.stop(a);
        restoreFile("a");
        var old = nodes.start("a", portA, words);
        TestNode.await("two offers", () -> old.member.replicas().partialSyncCount() >= 2);
        assertTrue(b.call("GET k").startsWith("MASTERDOWN"));
        nodes.stop(old);
        nodes.stop(b);
        assertEquals("2", nodes.start("b", portB, words).call("GET k"));
    }

    /// Waits until the master has enough replicas to accept writes.
    private static void awaitStrict(TestNode master) {
        TestNode.await(
                "enough replicas",
                () -> master.member.servingChecks().strictModeStatus().equals("ok"));
    }
}
