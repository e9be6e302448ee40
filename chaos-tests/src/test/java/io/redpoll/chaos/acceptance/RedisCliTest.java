package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// redis-cli against a cluster.
@ExtendWith(SharedCluster.class)
@Needs(REAL_SERVER)
class RedisCliTest {
    private static final Duration WITHIN = Duration.ofSeconds(20);

    private static Programs.Outcome redisCli(ClusterServer node, String... words) {
        var command = new ArrayList<>(List.of("redis-cli", "-p", "" + node.port()));
        command.addAll(List.of(words));
        return Programs.run(WITHIN, command.toArray(String[]::new));
    }

    @Test
    void redisCliSetsAndGetsKeysAcrossSlots(ClusterUnderTest cluster) {
        var node = cluster.nodes().getFirst();
        for (int i = 0; i < 6; i++) {
            var key = "cli:" + i;
            assertEquals("OK\n", redisCli(node, "-c", "set", key, "value " + i).output());
            var other = cluster.nodes().get(i % cluster.nodes().size());
            assertEquals("value " + i + "\n", redisCli(other, "-c", "get", key).output());
        }
    }

    @Test
    void redisCliReadsFromAReplica(ClusterUnderTest cluster) {
        var master = cluster.masterOf(12182); // the slot of `foo`
        assertEquals("OK\n", redisCli(master, "set", "foo", "from a replica").output());
        assertEquals("1\n", waited(master));
        var replica = cluster.replicasOf(master).getFirst();
        assertTrue(redisCli(replica, "get", "foo").output().startsWith("MOVED 12182 " + master.address()));
        var read = Programs.run(WITHIN, "sh", "-c", "printf 'READONLY\\nGET foo\\n' | redis-cli -p " + replica.port());
        assertEquals("OK\nfrom a replica\n", read.output());
    }

    /// The reply of WAIT after a write on the same connection.
    private static String waited(ClusterServer master) {
        var output = Programs.run(
                        WITHIN,
                        "sh",
                        "-c",
                        "printf 'SET foo \"from a replica\"\\nWAIT 1 5000\\n' | redis-cli -p " + master.port())
                .output();
        return output.substring(output.indexOf('\n') + 1);
    }
}
