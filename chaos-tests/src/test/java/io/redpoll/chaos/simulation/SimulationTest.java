package io.redpoll.chaos.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Runs shards in strict mode with all kinds of faults. `-Dsimulation.seed=N` repeats one run and prints its log;
/// `-Dsimulation.seeds=N` sets the number of runs.
class SimulationTest {
    private static final int SEEDS = Integer.getInteger("simulation.seeds", 500);
    private static final long FIRST = Long.getLong("simulation.first", 0);

    /// Kept in a field, because a logger without references loses its level.
    private static final Logger LOG = Logger.getLogger("io.redpoll");

    @BeforeAll
    static void logOnlyIfOneSeedIsChosen() {
        LOG.setLevel(Long.getLong("simulation.seed") == null ? Level.OFF : Level.INFO);
    }

    @Test
    void noAcknowledgedWriteIsLostAndNoReadIsWrong() {
        var chosen = Long.getLong("simulation.seed");
        var seeds = chosen == null ? LongStream.range(FIRST, FIRST + SEEDS) : LongStream.of(chosen);
        var failures = new ArrayList<String>();
        long acknowledged = 0;
        long epochs = 0;
        long powerFailures = 0;
        long powerFailuresInWrites = 0;
        for (long seed : seeds.toArray()) {
            var verdict = Simulation.run(seed, new Interference());
            if (!verdict.violations().isEmpty()) {
                failures.add("-Dsimulation.seed=" + seed + " " + verdict.violations());
            }
            acknowledged += verdict.acknowledged();
            epochs += verdict.epochs();
            powerFailures += verdict.powerFailures();
            powerFailuresInWrites += verdict.powerFailuresInWrites();
        }
        System.out.printf(
                "%d acknowledged appends, %d epochs, %d power failures of all nodes, %d of them during a write%n",
                acknowledged, epochs, powerFailures, powerFailuresInWrites);
        assertEquals(List.of(), failures);
        assertTrue(acknowledged > epochs && epochs > 0, acknowledged + " appends in " + epochs + " epochs");
    }
}
