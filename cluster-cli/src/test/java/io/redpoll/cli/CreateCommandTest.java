package io.redpoll.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.ProposalReply;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `cluster-cli create`, from the command line to the screen.
@Tag("slow")
class CreateCommandTest {
    @AutoClose
    private final FakeCluster cluster = new FakeCluster();

    @Test
    void createAssignsSlotsAndReplicasAndWaitsUntilNodesServe() {
        assertEquals(
                0,
                cluster.run(
                        "",
                        "create",
                        cluster.at(0),
                        cluster.at(1),
                        cluster.at(2),
                        cluster.at(3),
                        "--replicas",
                        "1",
                        "--yes"));

        assertTrue(cluster.screen.contains("shard-1  " + cluster.at(0) + "  0-8191"), cluster.screen);
        assertTrue(cluster.screen.contains("shard-2  " + cluster.at(1) + "  8192-16383"), cluster.screen);
        assertTrue(cluster.screen.contains("2 of 2 masters lead, 2 of 2 replicas follow"), cluster.screen);
        assertTrue(cluster.screen.contains("[OK] the cluster serves all 16384 slots"), cluster.screen);
        assertEquals(cluster.node(0).id(), cluster.sentinel.map.getShards(0).getMaster());
        assertEquals(
                List.of(cluster.node(2).id()), cluster.sentinel.map.getShards(0).getReplicasList());
    }

    @Test
    void createChangesNothingWithoutConfirmation() {
        assertEquals(1, cluster.run("no\n", "create", cluster.at(0)));
        assertEquals(0, cluster.sentinel.map.getVersion());
        assertTrue(cluster.screen.contains("Nothing was changed"), cluster.screen);
    }

    @Test
    void createRefusesANodeWithKeys() {
        cluster.node(1).status =
                cluster.node(1).status.toBuilder().setKeys(1500).build();
        assertEquals(1, cluster.run("", "create", cluster.at(0), cluster.at(1), "--yes"));
        assertTrue(
                cluster.screen.contains("[ERR] " + cluster.at(1) + " is not empty: it holds 1,500 keys"),
                cluster.screen);
    }

    @Test
    void createRefusesAStandaloneNode() {
        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setClusterEnabled(false).build();
        assertEquals(1, cluster.run("", "create", cluster.at(0), "--yes"));
        assertTrue(cluster.screen.contains("start it with --cluster-enabled yes"), cluster.screen);
    }

    @Test
    void createRefusesANodeOfAnotherCluster() {
        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setShardId("s").build();
        assertEquals(1, cluster.run("", "create", cluster.at(0), "--yes"));
        assertTrue(cluster.screen.contains("is in a cluster already"), cluster.screen);
    }

    @Test
    void createRefusesAMixOfNodesWithAndWithoutSentinels() {
        cluster.node(1).sentinels = "";
        assertEquals(1, cluster.run("", "create", cluster.at(0), cluster.at(1), "--yes"));
        assertTrue(cluster.screen.contains(cluster.at(1) + " knows no sentinels"), cluster.screen);
    }

    @Test
    void createShowsWhyTheSentinelsRefuse() {
        cluster.sentinel.onProposal = proposal -> ProposalReply.newBuilder()
                .setReason("there is a cluster already")
                .build();
        assertEquals(1, cluster.run("", "create", cluster.at(0), "--yes"));
        assertTrue(cluster.screen.contains("the sentinels refused: there is a cluster already"), cluster.screen);
    }

    @Test
    void createReportsWhatIsMissingOnTimeout() {
        cluster.sentinel.onProposal = proposal -> {
            cluster.sentinel.map = FakeCluster.map(proposal.getCreate());
            return ProposalReply.newBuilder().setAccepted(true).build();
        };
        assertEquals(
                1,
                cluster.run("", "create", cluster.at(0), cluster.at(1), "--replicas", "1", "--yes", "--timeout", "0"));
        assertTrue(
                cluster.screen.contains("still missing: master " + cluster.at(0) + ", replica " + cluster.at(1)),
                cluster.screen);
    }

    @Test
    void createWaitsUntilThreeNodesRunASentinel() {
        cluster.sentinel.onProposal = proposal -> {
            var reply = cluster.applyCreation(proposal);
            cluster.runSentinelsIn(0);
            return reply;
        };
        assertEquals(
                1,
                cluster.run("", "create", cluster.at(0), cluster.at(1), cluster.at(2), "--yes", "--timeout", "0"),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("only 1 of 3 sentinels in the nodes has joined"), cluster.screen);
    }

    @Test
    void createWaitsUntilEveryNodeKnowsTheSentinels() {
        cluster.sentinel.onProposal = proposal -> {
            var reply = cluster.applyCreation(proposal);
            cluster.runSentinelsIn(0);
            var behind = cluster.node(2).status;
            cluster.runSentinelsIn(0, 1, 2);
            cluster.node(2).status = behind;
            return reply;
        };
        assertEquals(
                1,
                cluster.run("", "create", cluster.at(0), cluster.at(1), cluster.at(2), "--yes", "--timeout", "0"),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("node " + cluster.at(2) + " knows only 1 of 3 sentinels"), cluster.screen);
    }

    @Test
    void createAndCheckFailUntilAStrictReplicaVotes() {
        cluster.sentinel.onProposal = proposal -> {
            var reply = cluster.applyCreation(proposal);
            var map = cluster.sentinel.map.toBuilder();
            map.getShardsBuilder(0)
                    .setStrictReplicas(1)
                    .addJoining(cluster.node(1).id());
            cluster.sentinel.map = map.build();
            return reply;
        };
        assertEquals(
                1,
                cluster.run("", "create", cluster.at(0), cluster.at(1), "--replicas", "1", "--yes", "--timeout", "0"),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("still missing: replica " + cluster.at(1)), cluster.screen);

        assertEquals(
                1,
                cluster.run(
                        "", "check", "--sentinels", cluster.sentinel.address().displayText()),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("[ERR] shard-1: a failover is impossible"), cluster.screen);
    }

    @Test
    void createWithTwoNodesDoesNotWaitForMoreSentinels() {
        cluster.sentinel.onProposal = proposal -> {
            var reply = cluster.applyCreation(proposal);
            cluster.runSentinelsIn(0);
            return reply;
        };
        assertEquals(
                0,
                cluster.run("", "create", cluster.at(0), cluster.at(1), "--replicas", "1", "--yes"),
                () -> cluster.screen);
    }

    @Test
    void createIfAbsentDoesNotCreateASecondCluster() {
        assertEquals(
                0,
                cluster.run("", "create", "--if-absent", cluster.at(0), cluster.at(1), "--yes"),
                () -> cluster.screen);
        assertTrue(cluster.screen.contains("the cluster serves all 16384 slots"), cluster.screen);
        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setShardId("s").build();

        assertEquals(1, cluster.run("", "create", cluster.at(0), cluster.at(1), "--yes"));
        assertEquals(0, cluster.run("", "create", "--if-absent", cluster.at(0), cluster.at(1)), () -> cluster.screen);
        assertTrue(cluster.screen.contains("there is a cluster already, of 2 shards and 2 nodes"), cluster.screen);
        assertEquals(1, cluster.screen.lines().count(), cluster.screen);
    }

    @Test
    void createPassesOnAllPortsOfANode() {
        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setTlsPort(1).setBusPort(2).build();
        cluster.create();
        assertEquals(1, cluster.sentinel.map.getNodes(0).getTlsPort());
        assertEquals(2, cluster.sentinel.map.getNodes(0).getBusPort());
    }
}
