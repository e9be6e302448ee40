package io.redpoll.chaos.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.simulation.Simulation.Verdict;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ToLongFunction;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Runs shards in strict mode with all kinds of faults, on all cores. `-Dseed=N` repeats one run and prints its log.
/// `-Dsimulation.seeds=N` sets the number of runs, and `-Dsimulation.first=N` the first seed.
class SimulationTest {
    private static final int SEEDS =
            Integer.getInteger("simulation.seeds", Tier.current().pick(500, 500, 20_000));
    private static final long FIRST = Long.getLong("simulation.first", 0);

    /// Kept in a field, because a logger without references loses its level.
    private static final Logger LOG = Logger.getLogger("io.redpoll");

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final Queue<Verdict> verdicts = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void logOnlyIfOneSeedIsChosen() {
        LOG.setLevel(Seed.isGiven() ? Level.INFO : Level.OFF);
    }

    @Test
    void noAcknowledgedWriteIsLostAndNoReadIsWrong() {
        if (Seed.isGiven()) {
            assertEquals(
                    List.of(), Simulation.run(Seed.get(), new Interference()).violations());
            return;
        }
        LongStream.range(FIRST, FIRST + SEEDS).parallel().forEach(this::run);
        long acknowledged = sum(Verdict::acknowledged);
        long epochs = sum(Verdict::epochs);
        var changes = verdicts.stream().map(Verdict::changes).reduce(VoterChanges.NONE, VoterChanges::plus);
        System.out.printf(
                "Seeds %d to %d: %d acknowledged appends, %d epochs, %d power failures of all nodes, %d of them during a write, %s%n",
                FIRST,
                FIRST + SEEDS - 1,
                acknowledged,
                epochs,
                sum(Verdict::powerFailures),
                sum(Verdict::powerFailuresInWrites),
                changes);
        assertEquals(List.of(), List.copyOf(failures));
        assertTrue(acknowledged > epochs && epochs > 0, acknowledged + " appends in " + epochs + " epochs");
        assertTrue(
                changes.added() > 0
                        && changes.removed() > 0
                        && changes.electionsDuringChanges() > 0
                        && changes.replicaCounts() > 0,
                changes.toString());
    }

    private void run(long seed) {
        try {
            var verdict = Simulation.run(seed, new Interference());
            verdicts.add(verdict);
            if (!verdict.violations().isEmpty()) {
                fail(seed, verdict.violations());
            }
        } catch (RuntimeException | AssertionError crash) {
            fail(seed, crash);
        }
    }

    /// Prints a failure at once, because a long run may not be awaited.
    private void fail(long seed, Object reason) {
        System.out.println("-Dseed=" + seed + " " + reason);
        failures.add("-Dseed=" + seed);
    }

    private long sum(ToLongFunction<Verdict> figure) {
        return verdicts.stream().mapToLong(figure).sum();
    }
}
