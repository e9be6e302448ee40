package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The ACL users of a cluster are the same on all nodes.
@ExtendWith(SharedCluster.class)
@Tag("slow")
class ClusterUsersTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private static boolean canLogIn(ClusterServer node) throws IOException {
        return "OK".equals(Wire.ask(node, "AUTH", "app", "secret"));
    }

    private static void awaitLogin(ClusterServer node) {
        Await.until("the login on " + node, WAIT_MAX, () -> canLogIn(node));
    }

    @Test
    void userExistsOnAllNodes(ClusterUnderTest cluster) throws Exception {
        var nodes = cluster.nodes();
        assertEquals("OK", Wire.ask(nodes.getFirst(), "ACL", "SETUSER", "app", "on", ">secret", "~*", "+get"));
        assertTrue(canLogIn(nodes.getFirst()), "the node that was asked has the user when it replies");
        nodes.forEach(ClusterUsersTest::awaitLogin);
        assertEquals(1L, Wire.ask(nodes.getLast(), "ACL", "DELUSER", "app"));
        for (var node : nodes) {
            Await.until("the end of the user on " + node, WAIT_MAX, () -> !canLogIn(node));
        }
    }

    @Test
    @Needs(CLUSTER)
    @Rotates
    void usersCannotChangeWithoutSentinels(ClusterUnderTest cluster) throws Exception {
        var node = cluster.masters().getFirst();
        var replica = cluster.replicasOf(node).getFirst();
        assertEquals("OK", Wire.ask(node, "ACL", "SETUSER", "app", "on", ">secret", "~*", "+get"));
        awaitLogin(replica);
        for (var sentinel : cluster.sentinels()) {
            cluster.kill(sentinel);
        }
        var refusal = String.valueOf(Wire.ask(node, "ACL", "SETUSER", "app", "off"));
        assertTrue(refusal.contains("the sentinels do not answer"), refusal);
        assertTrue(canLogIn(node));
        cluster.kill(replica);
        cluster.restart(replica);
        awaitLogin(replica);
        for (var sentinel : cluster.sentinels()) {
            cluster.restart(sentinel);
        }
        cluster.awaitHealth(WAIT_MAX);
        Await.until("a change", WAIT_MAX, () -> Long.valueOf(1).equals(Wire.ask(node, "ACL", "DELUSER", "app")));
    }
}
