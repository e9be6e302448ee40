package io.redpoll.chaos.acceptance;

import static io.redpoll.chaos.acceptance.CountingClients.ALL_KEYS;
import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A cluster grows and shrinks while clients write and read. For redis-cli, see [ClusterToolTest].
@Needs({CLUSTER, OTHER_PROGRAMS})
@Rotates
class ReshardingTest {
    private static final Duration STEP = Duration.ofMinutes(4);

    /// Whole slots are moved at once.
    @Test
    void clientsKeepWorkingWhileClusterCliChangesTheCluster() throws Exception {
        try (var cluster = new LocalProcesses("resharding", 2)) {
            cluster.tolerateStalls();
            cluster.start();
            var entrance = cluster.nodes().getFirst();
            int written;
            try (var counters = new CountingClients(entrance);
                    var libraries = new DefaultClients(entrance)) {
                libraries.start();
                growAndShrink(cluster, entrance);
                libraries.stop();
                counters.stop();
                written = ALL_KEYS + libraries.keys();
            }
            Await.untilNothingMissing(STEP, () -> {
                long keys = 0;
                for (var master : cluster.masters()) {
                    keys += assertInstanceOf(Long.class, Wire.ask(master, "DBSIZE"));
                }
                // Copies on the former owners are deleted in the background.
                return keys == written ? null : keys + " keys instead of " + written;
            });
        }
    }

    private static void growAndShrink(LocalProcesses cluster, ClusterServer entrance) throws Exception {
        var library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";
        for (var former : cluster.masters()) {
            assertEquals("one", Wire.ask(former, "FUNCTION", "LOAD", library));
        }
        var master = cluster.startNewNode();
        succeed(cluster.cli("add", master.address()));
        Await.until(
                master + " is a master",
                STEP,
                () -> Wire.ask(master, "ROLE") instanceof List<?> role && "master".equals(role.getFirst()));
        assertEquals(1L, Wire.ask(master, "FCALL", "one", "0"));
        succeed(cluster.cli("rebalance", "--yes"));
        Await.until(
                master + " has a third of the slots",
                STEP,
                () -> Math.abs(Topology.of(entrance).slotsOf(master).cardinality() - 5461) <= 1);
        succeed(cluster.cli("remove", master.address(), "--yes"));
        assertEquals(0L, Wire.ask(master, "DBSIZE"));
        Await.until(
                master + " is forgotten",
                STEP,
                () -> Topology.of(entrance).entries().size() == 4);
    }

    private static void succeed(Programs.Outcome outcome) {
        assertEquals(0, outcome.code(), outcome.output());
    }
}
