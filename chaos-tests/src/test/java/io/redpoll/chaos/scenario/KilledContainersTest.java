package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.container.ContainerCluster;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.AppendHistory.Append;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Containers are killed while clients write: a single node, a whole shard, or all nodes. They restart with the data on
/// their disks.
@Needs(DOCKER)
@Rotates
class KilledContainersTest {
    private static final int ROUNDS =
            Integer.getInteger("container.rounds", Tier.current().pick(0, 3, 30));
    private static final int WRITERS = 4;
    private static final int WRITES_PER_ROUND = 300;
    private static final long LAST_NS = TimeUnit.SECONDS.toNanos(1);
    private static final Duration RECOVERY = Duration.ofMinutes(2);

    /// An outage of containers that were killed at the same time.
    ///
    /// @param isWhole whether whole shards were killed, so that no other node could take over
    private record Outage(long fromNs, long toNs, boolean isWhole) {
        /// Whether a write was acknowledged so shortly before this outage that it may be missing.
        ///
        /// @param isSynced whether the write was on disk when it was acknowledged
        boolean mayHaveLost(Append append, boolean isSynced) {
            boolean isLate = append.knownNs() > fromNs - LAST_NS && append.knownNs() < toNs;
            return isLate && (isWhole ? !isSynced : append.outcome() == Outcome.ACKNOWLEDGED);
        }
    }

    static List<String> fsyncPolicies() {
        return Rotation.sample(List.of("always", "everysec"), 1);
    }

    /// With `everysec`, the last second may be missing. When a replica takes over, the writes that it had not received
    /// yet may be missing, too.
    @ParameterizedTest
    @MethodSource("fsyncPolicies")
    void writesOnDiskSurviveAKill(String appendfsync) throws Exception {
        try (var cluster = new ContainerCluster("--appendfsync", appendfsync)) {
            cluster.start();
            killAndCheck(cluster, appendfsync);
        }
    }

    private static void killAndCheck(ContainerCluster cluster, String appendfsync) throws Exception {
        var random = new Random(Seed.get());
        var history = new AppendHistory();
        var outages = new ArrayList<Outage>();
        try (var writers = new AppendingWriters(cluster.nodes().getFirst(), WRITERS, history)) {
            for (int round = 0; round < ROUNDS; round++) {
                writers.awaitWrites(WRITES_PER_ROUND, "in round " + round);
                var victims = victims(cluster, round, random);
                long beganNs = 0;
                for (var together : victims) {
                    beganNs = System.nanoTime();
                    cluster.kill(together);
                }
                outages.add(new Outage(beganNs, System.nanoTime(), victims.size() > 1));
                cluster.startAll();
                cluster.awaitHealth(RECOVERY);
            }
            writers.stop();
            boolean isSynced = appendfsync.equals("always");
            var verdict = AppendChecker.check(
                    history,
                    writers.found(),
                    append -> outages.stream().anyMatch(outage -> outage.mayHaveLost(append, isSynced)));
            System.out.printf(
                    "appendfsync %s, %d rounds: %d writes acknowledged, %d of them missing, %d unknown%n",
                    appendfsync, ROUNDS, history.answered(), verdict.missing(), history.count(Outcome.UNKNOWN));
            assertEquals(List.of(), verdict.violations());
        }
    }

    /// The containers to kill in a round: by turns one node, one shard, and all nodes. Replicas are killed before their
    /// masters; otherwise a replica might take over.
    private static List<List<ClusterServer>> victims(ContainerCluster cluster, int round, Random random) {
        var masters = cluster.masters();
        return switch (round % 3) {
            case 0 ->
                List.of(List.of(
                        cluster.nodes().get(random.nextInt(cluster.nodes().size()))));
            case 1 -> {
                var master = masters.get(random.nextInt(masters.size()));
                yield List.of(cluster.replicasOf(master), List.of(master));
            }
            default -> {
                var replicas = new ArrayList<>(cluster.nodes());
                replicas.removeAll(masters);
                yield List.of(replicas, masters);
            }
        };
    }
}
