package io.redpoll.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.AdviceReply;
import io.redpoll.proto.rpc.Role;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `cluster-cli check`, from the command line to the screen.
@Tag("slow")
class CheckCommandTest {
    @AutoClose
    private final FakeCluster cluster = new FakeCluster();

    @Test
    void checkPassesOnAHealthyCluster() {
        cluster.create();
        assertEquals(0, cluster.run("", "check", cluster.at(3)), () -> cluster.screen);
        assertFalse(cluster.screen.contains("[ERR]"), cluster.screen);
        assertTrue(cluster.screen.contains("[OK] all 16384 slots belong to a shard"), cluster.screen);
    }

    @Test
    void checkFailsUntilThreeNodesRunASentinel() {
        cluster.create();
        cluster.runSentinelsIn(0);
        assertEquals(
                1,
                cluster.run(
                        "", "check", "--sentinels", cluster.sentinel.address().displayText()),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("[ERR] only 1 of 3 sentinels in the nodes has joined"), cluster.screen);

        cluster.runSentinelsIn(0, 1, 2);
        assertEquals(
                0,
                cluster.run(
                        "", "check", "--sentinels", cluster.sentinel.address().displayText()),
                () -> cluster.screen);
    }

    @Test
    void checkFindsAnUnresponsiveNode() {
        cluster.create();
        cluster.node(2).rpc.shutdownNow();
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(cluster.screen.contains("[ERR] node " + cluster.at(2) + " does not answer"), cluster.screen);
    }

    @Test
    void checkReportsUnwritableKeysFirst() {
        cluster.create();
        cluster.node(0).rpc.shutdownNow();
        assertEquals(1, cluster.run("", "check", cluster.at(1)));
        assertTrue(
                cluster.screen.startsWith("[ERR] shard-1 has no master: the keys of slots 0-8191 cannot be written"),
                cluster.screen);
        assertTrue(
                cluster.screen.contains("No node that answers has all data. Start the others again: " + cluster.at(0)),
                cluster.screen);

        cluster.node(2).status =
                cluster.node(2).status.toBuilder().setCaughtUp(true).build();
        assertEquals(1, cluster.run("", "check", cluster.at(1)));
        assertTrue(cluster.screen.contains("The sentinels choose one within seconds"), cluster.screen);
    }

    /// `redis-cli --cluster fix` cannot assign free slots.
    @Test
    void checkTellsHowToAssignFreeSlots() {
        cluster.create();
        var map = cluster.sentinel.map.toBuilder();
        map.getShardsBuilder(0).clearSlots().addSlots(SlotRanges.range(0, 4)).addSlots(SlotRanges.range(6, 8000));
        cluster.sentinel.map = map.build();
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(cluster.screen.contains("[ERR] slots 5 8001-8191 belong to no shard"), cluster.screen);
        assertTrue(
                cluster.screen.contains("CLUSTER ADDSLOTSRANGE 5 5 8001 8191 gives them to the master"),
                cluster.screen);
    }

    @Test
    void checkFindsAReplicaThatActsAsMaster() {
        cluster.create();
        cluster.node(2).status =
                cluster.node(2).status.toBuilder().setRole(Role.MASTER).build();
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(
                cluster.screen.contains("shard-1: " + cluster.at(2) + " leads, but the map says replica"),
                cluster.screen);
    }

    @Test
    void checkFindsAMasterThatIsOutOfMemory() {
        cluster.create();
        cluster.node(0).info = """
                maxclients:100
                connected_clients:95
                used_memory:1000
                maxmemory:1000
                maxmemory_policy:noeviction
                role:master
                """;
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(
                cluster.screen.contains(
                        "[ERR] node " + cluster.at(0) + " has used 100 % of maxmemory, and refuses writes"),
                cluster.screen);
        assertTrue(
                cluster.screen.contains("[WARN] node " + cluster.at(0) + " has 95 % of its connections in use"),
                cluster.screen);
        assertEquals(1, cluster.run("", "check", cluster.at(0), "--json"));
        assertTrue(cluster.screen.contains("\"kind\" : \"WARNING\""), cluster.screen);
    }

    /// This works because the nodes also have the cluster map.
    @Test
    void nodesAreStillShownWithoutSentinels() throws IOException {
        cluster.create();
        for (var node : cluster.nodes) {
            node.status = node.status.toBuilder().setMap(cluster.sentinel.map).build();
        }
        cluster.sentinel.close();
        assertEquals(0, cluster.run("", "nodes", cluster.at(0)), () -> cluster.screen);
        assertTrue(cluster.screen.contains(cluster.at(3)), cluster.screen);
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(cluster.screen.contains("1 of 1 sentinels do not answer: reads and writes go on"), cluster.screen);
    }

    @Test
    void checkTellsWhichWritesWereUndone() {
        cluster.create();
        cluster.node(2).status = cluster.node(2).status.toBuilder()
                .setUndoneBytes(12345)
                .setUndoneFile("/data/cut-1-5-9.aof")
                .build();
        assertEquals(0, cluster.run("", "check", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.contains("[WARN] node " + cluster.at(2) + " has undone 12,345 bytes of writes"),
                cluster.screen);
        assertTrue(cluster.screen.contains("/data/cut-1-5-9.aof"), cluster.screen);
    }

    @Test
    void checkFindsAMasterThatIsCutOff() {
        cluster.create();
        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setCutOff(true).build();
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(
                cluster.screen.contains("[ERR] shard-1: its master " + cluster.at(0) + " accepts no writes"),
                cluster.screen);
    }

    @Test
    void checkFindsANodeThatRedirectsClientsWrongly() {
        cluster.create();
        cluster.node(3).slots = List.of(FakeCluster.route(0, 16383, cluster.node(0)));
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(
                cluster.screen.contains("node " + cluster.at(3) + " routes slots 8192-16383 differently from the map"),
                cluster.screen);
    }

    @Test
    void checkWaitsForTheCluster() {
        cluster.create();
        cluster.sentinel.emptyMaps.set(2);
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(cluster.screen.contains("there is no cluster yet"), cluster.screen);
        assertEquals(0, cluster.run("", "check", cluster.at(0), "--wait", "60"), () -> cluster.screen);
    }

    @Test
    void checkAnswersInJson() {
        cluster.create();
        assertEquals(0, cluster.run("", "check", cluster.at(0), "--json"));
        assertTrue(cluster.screen.contains("\"ok\" : true"), cluster.screen);
    }

    @Test
    void checkDistinguishesRefusedLoginFromUnresponsiveSentinel() {
        cluster.create();
        cluster.runSentinelsIn();
        cluster.sentinel.refusal = "NOPERM Not for this user";
        assertEquals(0, cluster.run("", "check", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.contains(
                        "[WARN] sentinel " + cluster.sentinel.address().displayText() + " refuses: NOPERM"),
                cluster.screen);
        assertTrue(cluster.screen.contains("--cluster-secret-file"), cluster.screen);
        assertFalse(cluster.screen.contains("the sentinels agree"), cluster.screen);
    }

    @Test
    void checkNamesTheLoginsThatProcessesRefuse() {
        cluster.create();
        cluster.sentinel.advice =
                AdviceReply.newBuilder().addFailoverProblems("Check auth-pass").build();
        cluster.node(2).status = cluster.node(2).status.toBuilder()
                .setRole(Role.REPLICA)
                .setLinkUp(false)
                .setLinkError("Check masterauth")
                .setSentinelError("host:1: Check cluster-secret")
                .build();
        assertEquals(1, cluster.run("", "check", cluster.at(0)));
        assertTrue(cluster.screen.contains("[ERR] a failover may be impossible: Check auth-pass"), cluster.screen);
        assertTrue(cluster.screen.contains("Its last attempt failed: Check masterauth"), cluster.screen);
        assertTrue(
                cluster.screen.contains("gets no cluster map from sentinel host:1: Check cluster-secret"),
                cluster.screen);
    }
}
