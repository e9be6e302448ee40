package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Changes the secret of a running cluster as described in `docs/security.md`: each process is restarted three times.
@Needs(CLUSTER)
@Rotates
class ChangedSecretTest {
    private static final String NEXT = "another secret";
    private static final String REFUSAL = "Only a process that knows cluster-secret";
    private static final Duration WAIT_MAX = Duration.ofMinutes(3);

    @Test
    void noProcessRefusesAnotherWhileTheSecretIsChanged() throws Exception {
        try (var cluster = new LocalProcesses("changed-secret", 1)) {
            cluster.start();
            cluster.secrets(ClusterUnderTest.SECRET, NEXT);
            restartInTurn(cluster);
            cluster.secrets(NEXT, ClusterUnderTest.SECRET);
            restartInTurn(cluster);
            cluster.secrets(NEXT);
            restartInTurn(cluster);
            for (var member : members(cluster)) {
                assertFalse(cluster.log(member).contains(REFUSAL), () -> "the log of " + member);
            }
            var withOldSecret = cluster.cli("info");
            assertTrue(withOldSecret.output().contains(REFUSAL), withOldSecret.output());
        }
    }

    private static List<ClusterServer> members(ClusterUnderTest cluster) {
        return Stream.concat(cluster.sentinels().stream(), cluster.nodes().stream())
                .toList();
    }

    private static void restartInTurn(ClusterUnderTest cluster) throws Exception {
        for (var member : members(cluster)) {
            assertEquals(0, cluster.terminate(member, WAIT_MAX), member::toString);
            cluster.restart(member);
            cluster.awaitHealth(WAIT_MAX);
        }
    }
}
