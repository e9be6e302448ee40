package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// `cluster-auto-rebalance`: sentinels move slots to a new shard.
@ExtendWith(ServersOfATest.class)
@Needs(CLUSTER)
@Rotates
class AutoRebalanceTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(5);
    private static final long KEYS = 2_000;

    @Test
    void sentinelsSuggestMovesAndThenMoveSlotsToANewShard(LocalServers servers) throws Exception {
        var options = List.of("--cluster-enabled", "yes", "--cluster-auto-rebalance", "advise");
        var first = servers.addNode(options);
        var second = servers.addNode(options);
        servers.start();
        Await.until("it has all slots", WAIT_MAX, () -> {
            Wire.ask(first, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            return slots(first, first) == HashSlot.COUNT;
        });
        try (var wire = new Wire(first)) {
            Await.until("it serves", WAIT_MAX, () -> "OK".equals(wire.ask("SET", "key:0", "value")));
            for (int i = 1; i < KEYS; i++) {
                assertEquals("OK", wire.ask("SET", "key:" + i, "value"));
            }
        }
        Await.until(
                "they form a cluster",
                WAIT_MAX,
                () -> "OK".equals(Wire.ask(first, "CLUSTER", "MEET", second.host(), Integer.toString(second.port()))));

        Await.until(
                "they advise",
                WAIT_MAX,
                () -> Programs.cli(WAIT_MAX, "check", first.address())
                        .output()
                        .contains("the load of the shards differs"));
        assertEquals(0, slots(first, second));

        for (var node : List.of(first, second)) {
            assertEquals("OK", Wire.ask(node, "CONFIG", "SET", "cluster-auto-rebalance", "on"));
        }
        Await.until("the new shard gets slots", WAIT_MAX, () -> slots(first, second) > 0);
        assertEquals("OK", Wire.ask(first, "CONFIG", "SET", "cluster-auto-rebalance", "off"));
        // Copies on the former owner are deleted in the background.
        Await.until("each key is there once", WAIT_MAX, () -> keys(first) + keys(second) == KEYS);
    }

    private static long keys(ClusterServer node) throws IOException {
        return Long.parseLong(String.valueOf(Wire.ask(node, "DBSIZE")));
    }

    private static int slots(ClusterServer asked, ClusterServer of) throws IOException {
        var nodes = Topology.parse(String.valueOf(Wire.ask(asked, "CLUSTER", "NODES")));
        return new Topology(nodes.entries().stream()
                        .filter(entry -> entry.address().equals(of.address()))
                        .toList())
                .servedSlots()
                .cardinality();
    }
}
