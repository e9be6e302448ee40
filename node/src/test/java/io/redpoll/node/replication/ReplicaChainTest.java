package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A replica that follows another replica: `bottom` follows `middle`, which follows `top`.
@Tag("slow")
class ReplicaChainTest {
    private static final String[] AOF = {"--appendonly", "yes", "--appendfsync", "no"};

    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private final int topPort = Ports.take();
    private final int middlePort = Ports.take();
    private final int bottomPort = Ports.take();
    private TestNode top;
    private TestNode middle;
    private TestNode bottom;

    @BeforeEach
    void startChain() {
        top = nodes.start("top", topPort, AOF);
        middle = nodes.start("middle", middlePort, "--repl-timeout", "1");
        bottom = nodes.start("bottom", bottomPort, "--repl-timeout", "1");
        top.call("SET first 1");
        middle.replicaOf(top);
        bottom.replicaOf(middle);
    }

    private static void awaitLink(TestNode replica, boolean isUp) {
        Await.until(
                "the link is " + (isUp ? "up" : "down"), () -> replica.status().getLinkUp() == isUp);
    }

    @Test
    void chainedReplicaGetsTheMastersStream() {
        top.call("SET second 2");
        middle.awaitSync(top);
        bottom.awaitSync(middle);
        assertEquals("[1, 2]", bottom.call("MGET first second"));
        assertEquals(top.journal.end(), bottom.journal.end());
        assertEquals(top.journal.epochHistory(), bottom.journal.epochHistory());
        assertEquals(
                "[slave, 127.0.0.1, " + middlePort + ", connected, " + top.journal.end() + "]", bottom.call("ROLE"));
        assertEquals("1", top.call("WAIT 2 50"));
    }

    @Test
    void replicaResumesFromAnotherReplica() {
        bottom.replicaOf(top);
        bottom.replicaOf(middle);
        top.call("SET second 2");
        middle.awaitSync(top);
        bottom.awaitSync(middle);
        assertEquals("2", bottom.call("GET second"));
        assertEquals(1, middle.member.replicas().fullSyncCount());
        assertEquals(1, top.member.replicas().fullSyncCount());
    }

    @Test
    void promotedReplicaKeepsItsReplicasWithoutAFullCopy() {
        assertEquals("OK", middle.call("REPLICAOF NO ONE"));
        assertEquals("OK", middle.call("SET first 2"));
        bottom.awaitSync(middle);
        assertEquals("2", bottom.call("GET first"));
        assertEquals(1, middle.member.replicas().fullSyncCount());
        assertEquals(middle.journal.epochHistory(), bottom.journal.epochHistory());
        assertEquals(middle.status().getPromisedEpoch(), bottom.status().getPromisedEpoch());
        assertEquals("1", middle.call("WAIT 1 0"));
    }

    @Test
    @Rotates
    void allChainedReplicasNoticeALostMasterAndResumeLater() {
        nodes.stop(top);
        awaitLink(middle, false);
        awaitLink(bottom, false);
        assertEquals("1", bottom.call("GET first"));
        var again = nodes.start("top", topPort, AOF);
        again.call("SET first 2");
        middle.awaitSync(again);
        bottom.awaitSync(middle);
        assertEquals("2", bottom.call("GET first"));
        assertEquals(1, middle.member.replicas().fullSyncCount());
    }

    @Test
    void chainResumesWhenTheMiddleReplicaReturns() {
        nodes.stop(middle);
        awaitLink(bottom, false);
        top.call("SET first 2");
        var again = nodes.start("middle", middlePort);
        again.awaitSync(top);
        bottom.awaitSync(again);
        assertEquals("2", bottom.call("GET first"));
    }

    @Test
    void chainGetsTheDataOfTheMiddleReplicasNewMaster() {
        var other = nodes.start("other", Ports.take());
        other.call("SET other 1");
        middle.replicaOf(other);
        bottom.awaitSync(middle);
        assertEquals("[nil, 1]", bottom.call("MGET first other"));
        assertEquals(other.status().getShardId(), bottom.status().getShardId());
    }

    @Test
    @Rotates
    void nodesInAReplicationCycleKeepTheirDataAndHaveNoLink() {
        assertEquals("OK", top.call("REPLICAOF 127.0.0.1 " + bottomPort));
        awaitLink(middle, false);
        awaitLink(bottom, false);
        awaitLink(top, false);
        assertTrue(top.call("SET first 2").startsWith("READONLY"));

        assertEquals("OK", middle.call("REPLICAOF NO ONE"));
        assertEquals("OK", middle.call("SET first 2"));
        bottom.awaitSync(middle);
        top.awaitSync(bottom);
        assertEquals("2", top.call("GET first"));
    }

    @Test
    void electableSubReplicasAreReassignedToTheMaster() {
        middle.hasSentinels = true;
        var electable = nodes.start("electable", Ports.take(), "--replicaof", "127.0.0.1 " + middlePort);
        var backup = nodes.start(
                "backup", Ports.take(), "--replicaof", "127.0.0.1 " + middlePort, "--replica-priority", "0");
        electable.awaitSync(top);
        backup.awaitSync(middle);
        assertEquals("[1]", electable.call("MGET first"));
        assertEquals("[1]", backup.call("MGET first"));
    }
}
