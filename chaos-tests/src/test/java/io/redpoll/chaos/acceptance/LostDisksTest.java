package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Servers that have lost their data directories join the cluster again without an operator.
@ExtendWith(SharedCluster.class)
@Needs(TIME)
class LostDisksTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);
    private static final int FOO = 12182;
    private static final int BAR = 5061;

    private static void write(ClusterServer master, String key) throws IOException {
        try (var wire = new Wire(master)) {
            assertEquals("OK", wire.ask("SET", key, "kept"));
            assertEquals(1L, wire.ask("WAIT", "1", "5000"));
        }
    }

    /// Replication is asynchronous: a replica that has just connected may not have applied the last writes yet.
    private static void awaitKey(ClusterServer node, String key) throws IOException {
        try (var wire = new Wire(node)) {
            assertEquals("OK", wire.ask("READONLY"));
            Await.until(node + " has " + key, () -> "kept".equals(wire.ask("GET", key)));
        }
    }

    /// A master of one shard and a replica of another, at the same time.
    @Test
    void nodesWithEmptyDirectoriesBecomeReplicas(ClusterUnderTest cluster) throws Exception {
        var lostMaster = cluster.masterOf(FOO);
        var successor = cluster.replicasOf(lostMaster).getFirst();
        var master = cluster.masterOf(BAR);
        var lostReplica = cluster.replicasOf(master).getFirst();
        write(lostMaster, "foo");
        write(master, "bar");
        cluster.kill(lostMaster);
        cluster.kill(lostReplica);
        cluster.loseData(lostMaster);
        cluster.loseData(lostReplica);

        cluster.restart(lostMaster);
        cluster.restart(lostReplica);
        cluster.awaitHealth(WAIT_MAX);

        assertEquals(successor, cluster.masterOf(FOO));
        assertEquals(master, cluster.masterOf(BAR));
        awaitKey(successor, "foo");
        awaitKey(lostMaster, "foo");
        awaitKey(lostReplica, "bar");
        assertEquals(
                cluster.nodes().size(),
                String.valueOf(Wire.ask(master, "CLUSTER", "NODES")).lines().count(),
                "the lost ids are gone");
        assertTrue(cluster.log(lostReplica).contains("which has a new data directory"));
    }

    /// The nodes still have the cluster map. If the sentinels did not get it back, no master could be replaced, and no
    /// node could restart.
    @Test
    void sentinelsWithEmptyDirectoriesAdoptTheMapOfTheNodes(ClusterUnderTest cluster) throws Exception {
        var master = cluster.masterOf(FOO);
        var replica = cluster.replicasOf(master).getFirst();
        write(master, "foo");
        for (var sentinel : cluster.sentinels()) {
            cluster.kill(sentinel);
            cluster.loseData(sentinel);
        }
        for (var sentinel : cluster.sentinels()) {
            cluster.restart(sentinel);
        }
        cluster.kill(master);
        Await.until(
                "the replica is the master",
                WAIT_MAX,
                () -> "OK".equals(Wire.ask(replica, "SET", "other{foo}", "kept")));
        cluster.restart(master);
        cluster.awaitHealth(WAIT_MAX);
        awaitKey(master, "foo");
        awaitKey(master, "other{foo}");
        for (var node : cluster.nodes()) {
            assertFalse(cluster.log(node).contains("runs one of the cluster's sentinels"), node + " runs a sentinel");
        }
    }
}
