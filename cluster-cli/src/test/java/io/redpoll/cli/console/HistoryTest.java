package io.redpoll.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.cli.activity.ActivityStats;
import io.redpoll.cli.activity.Metric;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private final History history = new History(3);

    private void add(int second, double... operations) {
        var activities = new HashMap<String, ActivityStats>();
        for (int node = 0; node < operations.length; node++) {
            activities.put("n" + node, new ActivityStats(Map.of(Metric.OPERATIONS, operations[node]), Map.of()));
        }
        history.addSample(second * 1000L, activities);
    }

    @Test
    void theOldestSamplesAreReplaced() {
        for (int second = 1; second <= 5; second++) {
            add(second, second * 10);
        }
        var samples = history.samplesSince(0, List.of("n0"));
        assertEquals("[3,4,5]", samples.get("time").toString());
        assertEquals("[30.0,40.0,50.0]", samples.get("operations").toString());
    }

    @Test
    void slowNodeIsShownAsUnknownRatherThanIdle() {
        add(1, 1, 2);
        history.addSample(
                2000, Map.of("n0", new ActivityStats(Map.of(Metric.P99, 5.0), Map.of()), "n1", ActivityStats.UNKNOWN));
        assertEquals(
                "[0.0,null]",
                history.samplesSince(0, List.of("n0", "n1")).get("p99").toString());
        assertEquals(
                "[0.0,5.0]", history.samplesSince(0, List.of("n0")).get("p99").toString());
    }

    @Test
    void historyOfAHundredNodesHasOneValuePerSample() {
        int samples = 24 * 3600 / 20;
        var day = new History(samples);
        var activities = new HashMap<String, ActivityStats>();
        for (int node = 0; node < 100; node++) {
            activities.put("n" + node, new ActivityStats(Map.of(Metric.OPERATIONS, 2.0), Map.of()));
        }
        for (int i = 0; i < samples + 10; i++) {
            day.addSample(i * 20_000L, activities);
        }
        var operations = day.samplesSince(0, activities.keySet()).get("operations");
        assertEquals(samples, operations.size());
        assertEquals(200, operations.get(0).asInt());
    }

    @Test
    void samplesOfSeveralNodesAreAddedUp() {
        add(1, 1, 2);
        add(2, 3); // the second node does not answer
        assertEquals(
                "[3.0,3.0]",
                history.samplesSince(0, List.of("n0", "n1")).get("operations").toString());
        assertEquals("[2]", history.samplesSince(1, List.of("n0")).get("time").toString());
    }
}
