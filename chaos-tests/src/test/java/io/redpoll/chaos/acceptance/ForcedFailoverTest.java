package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// A shard whose master is lost, and whose replica has restarted from a snapshot of unknown age.
@Needs(CLUSTER)
@Rotates
class ForcedFailoverTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);

    @Test
    void operatorPromotesTheOnlyNodeAndForgetsTheOther() throws Exception {
        try (var cluster = new LocalProcesses("forced", 1, "--appendonly", "no")) {
            cluster.start();
            var master = cluster.masterOf(0);
            var replica = cluster.replicasOf(master).getFirst();
            try (var wire = new Wire(master)) {
                assertEquals("OK", wire.ask("SET", "foo", "kept"));
                assertEquals(1L, wire.ask("WAIT", "1", "5000"));
            }
            assertEquals("OK", Wire.ask(replica, "SAVE"));
            var lostId = String.valueOf(Wire.ask(master, "CLUSTER", "MYID"));
            cluster.kill(master);
            cluster.kill(replica);
            cluster.restart(replica);

            Await.until(
                    "the master counts as down",
                    WAIT_MAX,
                    () -> String.valueOf(Wire.ask(replica, "CLUSTER", "NODES")).contains("master,fail"));
            assertTrue(String.valueOf(Wire.ask(replica, "CLUSTER", "INFO")).contains("cluster_known_nodes:2"));
            var outcome = cluster.cli("failover", "--force", replica.address());
            assertEquals(0, outcome.code(), outcome.output());
            assertTrue(outcome.output().contains("later writes are lost"), outcome.output());
            assertEquals("kept", Wire.ask(replica, "GET", "foo"));
            assertEquals("OK", Wire.ask(replica, "SET", "foo", "new"));

            assertEquals("OK", Wire.ask(replica, "CLUSTER", "FORGET", lostId));
            assertTrue(String.valueOf(Wire.ask(replica, "CLUSTER", "INFO")).contains("cluster_known_nodes:1"));
        }
    }
}
