package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// A master that is cut off, so it cannot know whether another node has replaced it.
@Needs(CLUSTER)
@Rotates
class CutOffMasterTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void aMasterAcceptsNoWritesWhileItHearsNeitherItsReplicaNorTheMajorityOfTheSentinels() throws Exception {
        try (var cluster = new LocalProcesses("cut-off", 1, "--cluster-node-timeout", "6000")) {
            cluster.start();
            var master = cluster.masterOf(0);
            assertEquals("OK", Wire.ask(master, "SET", "foo", "kept"));
            cluster.kill(cluster.replicasOf(master).getFirst());
            for (var sentinel : cluster.sentinels().subList(0, 2)) {
                cluster.kill(sentinel);
            }
            Await.until(
                    "writes are refused",
                    PATIENCE,
                    () -> String.valueOf(Wire.ask(master, "SET", "foo", "lost")).contains("CLUSTERDOWN"));
            assertTrue(String.valueOf(Wire.ask(master, "INFO", "replication")).contains("cut_off:1"));
            assertFalse(String.valueOf(Wire.ask(master, "GET", "foo")).contains("CLUSTERDOWN"), "reads go on");

            cluster.restart(cluster.sentinels().getFirst());
            Await.until("writes are accepted", PATIENCE, () -> "OK".equals(Wire.ask(master, "SET", "foo", "new")));
        }
    }
}
