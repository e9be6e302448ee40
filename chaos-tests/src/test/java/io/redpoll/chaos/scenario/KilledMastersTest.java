package io.redpoll.chaos.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.MasterWatch;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.testing.Await;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Clients continue writing while one master after the other is killed and restarted.
@ExtendWith(SharedCluster.class)
@Tag("slow")
class KilledMastersTest {
    private static final int ROUNDS = Tier.current().pick(2, 2, 30);
    private static final int MASTERS = 3;
    private static final int WRITERS = 4;
    private static final int WRITES_PER_ROUND = 300;
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    @Test
    void noReplicatedWriteIsLostAndNoEpochHasTwoMasters(ClusterUnderTest cluster) throws Exception {
        var random = new Random(Seed.get());
        var history = new AppendHistory();
        try (var watch = new MasterWatch(cluster.nodes());
                var writers = new AppendingWriters(cluster.nodes().getFirst(), WRITERS, history)) {
            for (int round = 0; round < ROUNDS; round++) {
                awaitEpochs(watch, MASTERS + round);
                writers.awaitWrites(WRITES_PER_ROUND, "before the kill");
                var masters = cluster.masters();
                killAndBringBack(cluster, masters.get(random.nextInt(masters.size())), writers);
            }
            awaitEpochs(watch, MASTERS + ROUNDS);
            writers.stop();
            var verdict = AppendChecker.check(history, writers.found());
            System.out.printf(
                    "%d rounds: %d writes replicated, %d only acknowledged (%d of them lost), %d unknown, %d reigns%n",
                    ROUNDS,
                    history.count(Outcome.REPLICATED),
                    history.count(Outcome.ACKNOWLEDGED),
                    verdict.missing(),
                    history.count(Outcome.UNKNOWN),
                    watch.seen().count());
            assertEquals(List.of(), verdict.violations());
            assertEquals(Map.of(), watch.seen().split());
        }
    }

    /// The watch only samples, so it would miss the epoch of a master that is killed before it has answered once.
    private static void awaitEpochs(MasterWatch watch, int count) {
        Await.until(
                "the watch has seen " + count + " epochs",
                WAIT_MAX,
                () -> watch.seen().count() >= count);
    }

    private static void killAndBringBack(ClusterUnderTest cluster, ClusterServer victim, AppendingWriters writers)
            throws Exception {
        var survivor = cluster.replicasOf(victim).getFirst();
        cluster.kill(victim);
        Await.until(survivor + " to replace " + victim, WAIT_MAX, () -> isMaster(survivor));
        writers.awaitWrites(WRITES_PER_ROUND, "after the kill of " + victim);
        cluster.restart(victim);
        cluster.awaitHealth(WAIT_MAX);
    }

    static boolean isMaster(ClusterServer node) throws IOException {
        return Wire.ask(node, "CLUSTER", "NODES") instanceof String nodes
                && Topology.parse(nodes).masters().stream()
                        .anyMatch(entry -> entry.address().equals(node.address()));
    }
}
