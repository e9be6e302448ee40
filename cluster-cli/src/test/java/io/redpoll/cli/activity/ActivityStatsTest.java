package io.redpoll.cli.activity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.cli.activity.Counters.CommandTime;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ActivityStatsTest {
    private static final long SECOND_NS = 1_000_000_000;

    private static Counters counters(long second, String run, int commands, Map<Long, Long> latencies) {
        return new Counters(
                second * SECOND_NS,
                Map.of("run_id", run, "total_commands_processed", "" + commands, "used_memory", "1000"),
                Map.of("get", new CommandTime(commands, commands * 3L)),
                new TreeMap<>(latencies));
    }

    @Test
    void ratesAreComputedFromTwoReadings() {
        var activity = ActivityStats.between(
                counters(10, "a", 100, Map.of(8L, 100L)), counters(12, "a", 300, Map.of(8L, 298L, 64L, 2L)));
        assertEquals(100, activity.value(Metric.OPERATIONS));
        assertEquals(1000, activity.value(Metric.MEMORY));
        assertEquals(8, activity.value(Metric.P50));
        assertEquals(8, activity.value(Metric.P99));
        assertEquals(64, activity.value(Metric.P999));
        assertEquals(new CommandTime(200, 600), activity.timeByCommand().get("get"));
    }

    @Test
    void monitoringCommandsDoNotCountInPercentiles() {
        var slow = List.of("calls", 5L, "histogram_usec", List.of(4096L, 5L));
        var fast = List.of("calls", 3L, "histogram_usec", List.of(1L, 2L, 8L, 3L));
        assertEquals(
                Map.of(1L, 2L, 8L, 1L),
                Counters.parseLatencyHistogram(List.of("info", slow, "get", fast, "latency|histogram", slow)));
    }

    @Test
    void aRestartedNodeHasNoRates() {
        var activity = ActivityStats.between(counters(10, "a", 100, Map.of()), counters(11, "b", 300, Map.of()));
        assertFalse(activity.isKnown());
    }

    @Test
    void ratesOfNodesAreSummedAndTheHighestLatencyIsUsed() {
        var fast = ActivityStats.between(counters(1, "a", 0, Map.of()), counters(2, "a", 10, Map.of(8L, 10L)));
        var slow = ActivityStats.between(counters(1, "b", 0, Map.of()), counters(2, "b", 10, Map.of(99L, 10L)));
        var both = fast.plus(slow);
        assertEquals(20, both.value(Metric.OPERATIONS));
        assertEquals(99, both.value(Metric.P50));
        assertEquals(new CommandTime(20, 60), both.timeByCommand().get("get"));
    }
}
