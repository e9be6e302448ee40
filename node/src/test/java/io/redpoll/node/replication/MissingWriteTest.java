package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.node.replication.psync.FakePsyncReplica;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Nodes whose data lacks a write of the journal, because they could not apply it.
@Tag("slow")
class MissingWriteTest {

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private final int portA = Ports.take();
    private final int portB = Ports.take();
    private final int portC = Ports.take();

    @Test
    void replicaThatCannotApplyAWriteCannotBePromoted() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB, "--databases", "4");
        b.replicaOf(a);
        a.call("SELECT 9");
        a.call("SET k 1");
        TestNode.await("the replica to notice", () -> !b.status().getCaughtUp());
    }

    /// An append-only file that begins at this moment would get the record, and could not be loaded.
    @Test
    void recordForAMissingDatabaseStaysOutOfTheJournal() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB, "--databases", "4");
        b.replicaOf(a);
        var before = b.status().getPosition();

        a.call("SELECT 9");
        a.call("SET k 1");

        TestNode.await("the link to end", () -> !b.status().getLinkUp());
        assertEquals(before, b.status().getPosition());
    }

    @Test
    void replicaThatMissedAWriteFullySyncsWithItsNextMaster() throws Exception {
        try (var first = new FakeMaster();
                var second = new FakeMaster()) {
            var a = nodes.start("a", portA);
            a.call("REPLICAOF 127.0.0.1 " + first.port);
            var stream = first.next();
            stream.welcome();
            stream.snapshot("", false, true);
            TestNode.await("the link", () -> a.status().getLinkUp());
            stream.frames(1000, FakeMaster.frame(FakeMaster.command("COMMAND-OF-NEXT-VERSION")), false);
            TestNode.await("the replica to notice", () -> !a.status().getCaughtUp());

            a.call("REPLICAOF 127.0.0.1 " + second.port);
            assertEquals(0, second.next().hello().getHistoryCount());
        }
    }

    @Test
    void restartDoesNotHideThatAWriteCouldNotBeApplied() {
        var a = nodes.start("a", portA);
        var withRdb = nodes.start("b", portB, "--databases", "4");
        var withAof = nodes.start("c", portC, "--databases", "4", "--appendonly", "yes");
        withRdb.replicaOf(a);
        withAof.replicaOf(a);
        a.call("SELECT 9");
        a.call("SET k 1");
        TestNode.await(
                "the replicas to notice",
                () -> !withRdb.status().getCaughtUp() && !withAof.status().getCaughtUp());
        assertEquals("OK", withRdb.call("SAVE"));
        withAof.call("BGREWRITEAOF");
        TestNode.await("the rewrite to end", () -> !withAof.rewriter.isRunning());
        nodes.stop(withRdb);
        nodes.stop(withAof);
        for (var again : List.of(nodes.start("b", portB), nodes.start("c", portC, "--appendonly", "yes"))) {
            again.replicaOf(a);
            again.call("SELECT 9");
            assertEquals("1", again.call("GET k"));
        }
    }

    @Test
    void replicaWithAFailingWriteInItsFileDoesAFullSync() throws Exception {
        try (var first = new FakeMaster();
                var second = new FakeMaster()) {
            var a = nodes.start("a", portA, "--appendonly", "yes");
            a.call("REPLICAOF 127.0.0.1 " + first.port);
            var stream = first.next();
            stream.welcome();
            stream.snapshot("", false, true);
            TestNode.await(
                    "the data to be on disk", () -> !a.masterLink().master().mayReplaceReplicaData());
            stream.frames(1000, FakeMaster.frame(FakeMaster.command("SET", "k", "1", "OPTION-OF-NEXT-VERSION")), false);
            TestNode.await("the replica to notice", () -> !a.status().getCaughtUp());

            nodes.stop(a);
            var again = nodes.start("a", portA, "--appendonly", "yes");
            assertFalse(again.status().getCaughtUp());
            again.call("REPLICAOF 127.0.0.1 " + second.port);
            assertEquals(0, second.next().hello().getHistoryCount());
        }
    }

    @Test
    void replicasDiscardAWriteThatTheirMasterLacks() {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB, "--databases", "4", "--appendonly", "yes");
        var c = nodes.start("c", portC);
        b.replicaOf(a);
        c.replicaOf(a);
        a.call("SELECT 9");
        a.call("SET k 1");
        TestNode.await("the replica to notice", () -> !b.status().getCaughtUp());
        c.awaitSync(a);
        TestNode.await("the first rewrite to end", () -> !b.rewriter.isRunning());
        long rewrites = b.rewriter.successfulRewriteCount();
        assertEquals("OK", b.call("REPLICAOF NO ONE"));
        c.replicaOf(b);
        c.call("SELECT 9");
        assertEquals("nil", c.call("GET k"));

        TestNode.await("the write to leave the file", () -> b.rewriter.successfulRewriteCount() > rewrites);
        nodes.stop(b);
        var again = nodes.start("b", portB, "--appendonly", "yes");
        again.call("SELECT 9");
        assertEquals("nil", again.call("GET k"));
    }

    @Test
    void existingReplicasAlsoDiscardAWriteThatTheirMasterLacks() throws IOException {
        var a = nodes.start("a", portA);
        var b = nodes.start("b", portB, "--databases", "4");
        var c = nodes.start("c", portC);
        b.replicaOf(a);
        c.replicaOf(b);
        try (var redis = new FakePsyncReplica(portB)) {
            redis.psync("?", -1);
            a.call("SET k 1");
            a.call("MOVE k 9");
            c.call("SELECT 9");
            TestNode.await("the write", () -> c.call("GET k").equals("1"));
            assertEquals("SELECT 0", redis.next());
            assertEquals("SET k 1", redis.next());
            assertEquals("MOVE k 9", redis.next());

            assertEquals("OK", b.call("REPLICAOF NO ONE"));
            TestNode.await("the write to go", () -> c.call("GET k").equals("nil"));
            try (var again = new FakePsyncReplica(portB)) {
                assertEquals("+FULLRESYNC", again.psync(redis.id, redis.offset + 1));
            }
        }
    }
}
