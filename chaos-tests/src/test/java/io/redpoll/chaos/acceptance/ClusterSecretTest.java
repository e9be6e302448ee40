package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// An operator with and without the secret of a cluster.
@ExtendWith(SharedCluster.class)
@Tag("slow")
class ClusterSecretTest {
    @Test
    void clusterCliCanOnlyReadWithoutTheSecret(ClusterUnderTest cluster) {
        var node = cluster.masters().getFirst().address();
        var info = Programs.cli(Duration.ofMinutes(1), "info", node);
        assertEquals(0, info.code(), info.output());

        var refused = Programs.cli(Duration.ofMinutes(1), "failover", node);
        assertEquals(1, refused.code(), refused.output());
        assertTrue(refused.output().contains("Only a process that knows cluster-secret"), refused.output());
        assertTrue(refused.output().contains("--cluster-secret-file"), refused.output());
    }

    /// Connections that have logged in survive a change of the secret, but not its removal.
    @Test
    void checkNamesANodeWithAnotherSecret(ClusterUnderTest cluster) throws Exception {
        var replica = cluster.replicasOf(cluster.masters().getFirst()).getFirst();
        try {
            assertEquals("OK", Wire.ask(replica, "CONFIG", "SET", "cluster-secret", ""));
            assertEquals("OK", Wire.ask(replica, "CONFIG", "SET", "cluster-secret", "another"));
            Await.untilNothingMissing(Duration.ofMinutes(1), () -> {
                var output = cluster.cli("check").output();
                boolean isNamed = output.lines()
                        .anyMatch(line -> line.startsWith("[ERR] a failover may be impossible: " + replica.address())
                                && line.contains("cluster-secret"));
                return isNamed ? null : output;
            });
        } finally {
            cluster.kill(replica);
            cluster.restart(replica);
        }
    }
}
