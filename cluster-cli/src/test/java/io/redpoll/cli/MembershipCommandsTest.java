package io.redpoll.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The commands that add, remove and replace nodes, from the command line to the screen.
@Tag("slow")
class MembershipCommandsTest {
    @AutoClose
    private final FakeCluster cluster = new FakeCluster();

    @Test
    void forgetRemovesTheNodesThatAreDown() {
        cluster.create();
        cluster.markAsDown(2, 3);
        assertEquals(1, cluster.run("no\n", "forget", "--down", cluster.at(0)));
        assertEquals(4, cluster.sentinel.map.getNodesCount());

        assertEquals(0, cluster.run("yes\n", "forget", "--down", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.contains(cluster.at(2)) && cluster.screen.contains("[OK] forgotten: "), cluster.screen);
        assertEquals(
                List.of(cluster.node(0).id(), cluster.node(1).id()),
                cluster.sentinel.map.getNodesList().stream()
                        .map(NodeEntry::getId)
                        .toList());

        assertEquals(0, cluster.run("", "forget", "--down", cluster.at(0)));
        assertTrue(cluster.screen.contains("no node is down"), cluster.screen);
    }

    @Test
    void forgetKeepsTheNodesOfAShardWithSlotsAndWithoutAMaster() {
        cluster.create();
        cluster.markAsDown(0, 2, 3); // the first shard, and the replica of the second
        assertEquals(1, cluster.run("", "forget", "--down", cluster.at(1), "--yes"));
        assertTrue(cluster.screen.contains("stays: its shard has slots and no master"), cluster.screen);
        assertEquals(
                List.of(
                        cluster.node(0).id(),
                        cluster.node(2).id(),
                        cluster.node(1).id()),
                cluster.sentinel.map.getNodesList().stream()
                        .map(NodeEntry::getId)
                        .toList());
    }

    @Test
    void addGivesANewMasterTheFunctionsOfTheCluster() {
        assertEquals(0, cluster.run("", "create", cluster.at(0), cluster.at(1), "--yes"), () -> cluster.screen);
        var added = cluster.node(2);
        cluster.node(0).onCommand = command -> command.equals(List.of("FUNCTION", "DUMP")) ? "libraries" : "";
        var received = new CopyOnWriteArrayList<List<String>>();
        added.onCommand = command -> {
            received.add(command);
            return "OK";
        };
        cluster.sentinel.onProposal = proposal -> {
            var node = proposal.getMeet().getNode();
            cluster.sentinel.map = cluster.sentinel.map.toBuilder()
                    .addNodes(node)
                    .addShards(ShardEntry.newBuilder().setName("shard-3").setMaster(node.getId()))
                    .build();
            added.status = added.status.toBuilder().setRole(Role.MASTER).build();
            return ProposalReply.newBuilder().setAccepted(true).build();
        };
        assertEquals(0, cluster.run("", "add", cluster.at(2), "--to", cluster.at(0)), () -> cluster.screen);
        assertTrue(cluster.screen.contains("is the master of shard-3, without slots"), cluster.screen);
        assertEquals(List.of(List.of("FUNCTION", "RESTORE", "libraries", "REPLACE")), received);
    }

    @Test
    void addResumesWithANodeThatHasJoined() {
        cluster.create();
        cluster.joinAndFill(2);
        cluster.sentinel.onProposal = proposal -> ProposalReply.getDefaultInstance();
        assertEquals(0, cluster.run("", "add", cluster.at(2), "--replica-of", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.contains("[OK] " + cluster.at(2) + " is a replica of " + cluster.at(0) + " in shard-1"),
                cluster.screen);

        assertEquals(1, cluster.run("", "add", cluster.at(2), "--replica-of", cluster.at(1)));
        assertTrue(cluster.screen.contains("is in a cluster already"), cluster.screen);
    }

    /// The master still has old copies of the keys of these slots, so it could not follow another master.
    @Test
    void addRefusesAMasterWhoseSlotsHaveJustMovedAway() {
        cluster.create();
        cluster.joinAndFill(1);
        cluster.sentinel.map = cluster.sentinel.map.toBuilder()
                .setShards(
                        1,
                        cluster.sentinel.map.getShards(1).toBuilder()
                                .clearSlots()
                                .clearReplicas())
                .build();
        assertEquals(1, cluster.run("", "add", cluster.at(1), "--replica-of", cluster.at(0)));
        assertTrue(cluster.screen.contains("is not empty: it holds 7 keys"), cluster.screen);
    }

    @Test
    void replaceResumesAfterTheNewNodeHasJoined() {
        cluster.create();
        cluster.joinAndFill(2);
        cluster.markAsDown();
        cluster.sentinel.onHandOver =
                request -> HandOverReply.newBuilder().setDone(true).build();
        assertEquals(0, cluster.run("", "replace", cluster.at(0), cluster.at(2)), () -> cluster.screen);
        assertTrue(
                cluster.screen.contains("[OK] " + cluster.at(2) + " is in shard-1 in place of " + cluster.at(0)),
                cluster.screen);
        assertEquals(3, cluster.sentinel.map.getNodesCount());

        assertEquals(1, cluster.run("", "replace", cluster.at(2), cluster.at(2)));
        assertTrue(cluster.screen.contains("are the same node"), cluster.screen);
        assertEquals(3, cluster.sentinel.map.getNodesCount());
    }

    /// A machine that is switched off neither accepts nor refuses a connection.
    @Test
    @Rotates
    void replaceWaitsOnlySecondsForAMachineThatIsOff() throws IOException {
        cluster.create();
        cluster.joinAndFill(2);
        cluster.markAsDown(0);
        cluster.sentinel.onHandOver =
                request -> HandOverReply.newBuilder().setDone(true).build();
        var loopback = InetAddress.getLoopbackAddress();
        // Simulate this with a server that never accepts: once its backlog is full, the kernel ignores new connections.
        try (var off = new ServerSocket(0, 1, loopback);
                var _ = new Socket(loopback, off.getLocalPort());
                var _ = new Socket(loopback, off.getLocalPort())) {
            cluster.sentinel.map = cluster.sentinel.map.toBuilder()
                    .setNodes(0, cluster.sentinel.map.getNodes(0).toBuilder().setPort(off.getLocalPort()))
                    .build();
            var sentinels = cluster.sentinel.address().displayText();
            int code = assertTimeout(
                    Duration.ofSeconds(30),
                    () -> cluster.run("", "replace", "aaa", cluster.at(2), "--sentinels", sentinels));
            assertEquals(0, code, cluster.screen);
            assertTrue(cluster.screen.contains("still has its data: 127.0.0.1:" + off.getLocalPort()), cluster.screen);
        }
    }

    /// Running the same command again would move 100 more slots.
    @Test
    void failedReshardReportsTheTargetSlotCount() {
        cluster.create();
        assertEquals(1, cluster.run("", "reshard", cluster.at(0), "--to", cluster.at(1), "--slots", "100", "--yes"));
        assertTrue(cluster.screen.contains("shard-1 still has some of the slots"), cluster.screen);
        assertTrue(cluster.screen.contains("shard-2 should have 8292 slots in the end"), cluster.screen);
        assertFalse(cluster.screen.contains("Run the same command again"), cluster.screen);
    }

    @Test
    void aDryRunOfRemoveShowsWhatHappensToTheShard() {
        cluster.create();
        var before = cluster.sentinel.map;
        assertEquals(0, cluster.run("", "remove", cluster.at(0), "--dry-run"), () -> cluster.screen);
        assertTrue(cluster.screen.contains(cluster.at(0) + " hands shard-1 over to a replica"), cluster.screen);
        assertTrue(cluster.screen.contains("[WARN] shard-1 will have no replica"), cluster.screen);
        assertEquals(before, cluster.sentinel.map);
    }

    @Test
    void removeWaitsUntilTheNodeStopsRedirectingClients() {
        cluster.create();
        var leaving = cluster.node(2);
        leaving.info = "errorstat_ASK:count=3\nerrorstat_MOVED:count=1";
        leaving.firstInfos.addAll(List.of("errorstat_ASK:count=3", leaving.info, leaving.info));
        cluster.sentinel.onProposal = _ -> ProposalReply.newBuilder()
                .setAccepted(leaving.firstInfos.isEmpty())
                .setReason("too early")
                .build();
        assertEquals(0, cluster.run("", "remove", cluster.at(2)), () -> cluster.screen);
        assertTrue(cluster.screen.contains("Waiting until clients no longer use " + cluster.at(2)), cluster.screen);
    }
}
