package io.redpoll.chaos.scenario;

import static io.redpoll.chaos.scenario.MigratingShards.WAIT_MAX;
import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Breakpoint;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.chaos.scenario.MigratingShards.Move;
import io.redpoll.chaos.scenario.MigrationStep.Party;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The source, the target or the sentinels' leader is killed or suspended while slots move and clients write.
/// Afterwards each slot has one owner, each key exists once, and no write is lost or doubled.
///
/// All cases of a replication mode use one cluster. CI runs a few cases in one mode, which rotate; the full run has
/// all.
@ParameterizedClass
@MethodSource("replicationModes")
@Needs(CLUSTER)
class InterruptedMigrationsTest {
    private static final int CASES_IN_CI = 3;

    /// A regular expression that selects among the cases with a fault at a [MigrationStep], such as `FROZEN TARGET .*`.
    private static final String ONLY = System.getProperty("migration.only", ".*");

    /// How many cases with a fault at a random time are run.
    private static final int ROUNDS =
            Integer.getInteger("migration.rounds", Tier.current().pick(0, 1, 50));

    private static final int WRITERS = 2;

    /// Enough that the writers use all their lists.
    private static final int WRITES = 40;

    /// About as long as a migration takes.
    private static final int DELAY_MS_MAX = 300;

    enum Fault {
        /// SIGKILL, and a restart at once.
        RESTART,
        /// SIGKILL, and a restart when another process has taken over.
        KILL,
        /// SIGSTOP, and SIGCONT when another process has taken over.
        STOP
    }

    /// A fault at a step, or after a delay if the step is null.
    record Case(@Nullable MigrationStep step, int delayMs, Party victim, Fault fault) {
        @Override
        public String toString() {
            return (step == null ? delayMs + " ms" : step) + " " + victim + " " + fault;
        }
    }

    @SuppressWarnings("NullAway.Init") // in start
    private static LocalProcesses cluster;

    @SuppressWarnings("NullAway.Init") // in start
    private static MigratingShards shards;

    /// In strict mode, no acknowledged write may be lost. Otherwise, no write that WAIT has confirmed.
    private final boolean isStrict;

    InterruptedMigrationsTest(String mode) {
        isStrict = mode.equals("strict");
    }

    static List<String> replicationModes() {
        return Rotation.sample(List.of("async", "strict"), 1);
    }

    @BeforeParameterizedClassInvocation
    static void start(String mode) throws IOException {
        cluster = new LocalProcesses("migrations", 2, mode.equals("strict") ? 2 : 1, "--replication-mode", mode);
        shards = new MigratingShards(cluster);
        cluster.allowBreakpoints();
        cluster.start();
        shards.fill();
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        cluster.close();
    }

    /// Also covers the steps that this run has not chosen.
    @Test
    void everyMigrationStepNamesAnExistingMethod() {
        Stream.of(MigrationStep.values()).forEach(MigrationStep::place);
    }

    static Stream<Case> cases() {
        var random = new Random(Seed.get());
        var matrix = new ArrayList<Case>();
        for (var step : MigrationStep.values()) {
            for (var victim : Party.values()) {
                Stream.of(Fault.values()).forEach(fault -> matrix.add(new Case(step, 0, victim, fault)));
            }
        }
        matrix.removeIf(each -> !each.toString().matches(ONLY));
        var timed = Stream.generate(() ->
                new Case(null, random.nextInt(DELAY_MS_MAX), any(Party.values(), random), any(Fault.values(), random)));
        return Stream.concat(Rotation.sample(matrix, CASES_IN_CI).stream(), timed.limit(ROUNDS));
    }

    private static <T> T any(T[] values, Random random) {
        return values[random.nextInt(values.length)];
    }

    @ParameterizedTest
    @MethodSource("cases")
    void eachSlotHasOneOwnerAndEachKeyExistsOnce(Case chosen) throws Exception {
        System.out.println(chosen);
        long beganNs = System.nanoTime();
        var history = new AppendHistory();
        cluster.awaitHealth(WAIT_MAX);
        long keysBefore = shards.keys();
        try (var writers = new AppendingWriters(cluster.nodes().getFirst(), WRITERS, history)) {
            writers.awaitWrites(WRITES, "before the migration");
            var move = shards.nextMove();
            interrupt(move, chosen, writers);
            awaitEnd(move);
            writers.awaitWrites(WRITES, "after the migration");
            writers.stop();

            var found = writers.found();
            var verdict =
                    isStrict ? AppendChecker.check(history, found, _ -> false) : AppendChecker.check(history, found);
            assertEquals(List.of(), verdict.violations());
            shards.awaitKeys(keysBefore
                    + found.values().stream().filter(list -> !list.isEmpty()).count());
            shards.checkOwners();
            System.out.printf(
                    "%d appends acknowledged, %d of them confirmed by WAIT, %d others lost, %d ms%n",
                    history.answered(),
                    history.count(Outcome.REPLICATED),
                    verdict.missing(),
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
        }
    }

    /// Begins the migration, injects the fault, and brings the victim back.
    private void interrupt(Move move, Case chosen, AppendingWriters writers) throws Exception {
        var leader = sentinelLeader();
        var victim = server(chosen.victim, move, leader);
        var replicas = cluster.replicasOf(victim);
        var step = chosen.step;
        var held = step == null ? null : server(step.party, move, leader);
        try (var breakpoint = step == null || held == null ? null : cluster.breakpoint(held, step.place())) {
            move.begin();
            if (breakpoint == null) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(chosen.delayMs));
            } else {
                awaitStep(breakpoint, move, chosen);
            }
            if (chosen.fault == Fault.STOP) {
                cluster.pause(victim);
            } else {
                cluster.kill(victim);
            }
            try {
                if (breakpoint != null && !victim.equals(held)) {
                    breakpoint.remove();
                }
                if (chosen.fault != Fault.RESTART) {
                    awaitTakeover(victim, replicas, move);
                    writers.awaitWrites(WRITES, "without " + victim);
                }
            } finally {
                if (chosen.fault == Fault.STOP) {
                    cluster.resume(victim);
                } else {
                    cluster.restart(victim);
                }
            }
        }
    }

    /// On an overloaded machine, a failover may end the migration before the step. The fault then follows at once.
    private void awaitStep(Breakpoint breakpoint, Move move, Case chosen) throws Exception {
        Await.until(chosen + " reaches its step", WAIT_MAX, () -> breakpoint.isReached() || hasFailedOver(move));
        if (!breakpoint.isReached()) {
            System.out.println(chosen + ": a failover came before the step");
        }
    }

    private boolean hasFailedOver(Move move) {
        return !cluster.masters().containsAll(List.of(move.source(), move.target()));
    }

    private static ClusterServer server(Party party, Move move, ClusterServer leader) {
        return switch (party) {
            case SOURCE -> move.source();
            case TARGET -> move.target();
            case SENTINEL_LEADER -> leader;
        };
    }

    /// The Raft leader, once all sentinels name the same one.
    private ClusterServer sentinelLeader() {
        return Await.resultOf("the sentinels to agree on their leader", () -> {
            var named = new HashSet<String>();
            for (var sentinel : cluster.sentinels()) {
                var peers = Wire.ask(sentinel, "SENTINEL", "PEERS");
                named.add(String.valueOf(peers instanceof List<?> list ? list.getFirst() : peers));
            }
            return cluster.sentinels().stream()
                    .filter(sentinel -> named.size() == 1 && named.contains(sentinel.address()))
                    .findFirst()
                    .orElseThrow();
        });
    }

    /// Waits until a replica has replaced a master, or until the remaining sentinels have finished the migration.
    private static void awaitTakeover(ClusterServer victim, List<ClusterServer> replicas, Move move) {
        Await.until("another process takes over from " + victim, WAIT_MAX, () -> {
            for (var replica : replicas) {
                if (KilledMastersTest.isMaster(replica)) {
                    return true;
                }
            }
            return victim.kind() == ClusterServer.Kind.SENTINEL && move.isOver();
        });
    }

    private void awaitEnd(Move move) throws IOException {
        cluster.awaitHealth(WAIT_MAX);
        if (hasFailedOver(move)) {
            // The source would try in vain for another ten seconds.
            Wire.ask(move.source(), "CLUSTER", "CANCELSLOTMIGRATIONS");
        }
        Await.until("the migration is over", WAIT_MAX, move::isOver);
        cluster.awaitHealth(WAIT_MAX);
    }
}
