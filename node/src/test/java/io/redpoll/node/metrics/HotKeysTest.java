package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.metrics.HotKeys.Cost;
import io.redpoll.node.metrics.HotKeys.Search;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HotKeysTest {
    private static final Search BY_BOTH = new Search(true, true, 10, 0, 1, null);

    private static Slice key(int number) {
        return Slice.of("key:" + number);
    }

    private static List<String> ranked(List<HotKeys.Ranked> ranking) {
        return ranking.stream()
                .map(each -> new String(each.key, StandardCharsets.UTF_8) + " " + each.totalNsOrBytes)
                .toList();
    }

    @Test
    void fewKeysAreCountedExactly() {
        var search = new HotKeys(BY_BOTH, 5);
        for (int i = 1; i <= 5; i++) {
            search.recordCommand(1000L * i, 60 - i);
            search.recordKeyCommand(1000L * i, 60 - i, List.of(key(i))::get, 1);
        }
        var found = search.results();
        assertEquals(
                List.of("key:5 5000", "key:4 4000", "key:3 3000", "key:2 2000", "key:1 1000"),
                ranked(found.topKeysByTime()));
        assertEquals(
                List.of("key:1 59", "key:2 58", "key:3 57", "key:4 56", "key:5 55"), ranked(found.topKeysByBytes()));
        assertEquals(new Cost(15_000, 285), found.totalCost());
        assertEquals(new Cost(15_000, 285), found.sampledCommandsCost());
        assertEquals(5, found.startedAtMs());
    }

    @Test
    void hotKeysAreFoundAmongAMillion() {
        var search = new HotKeys(BY_BOTH, 0);
        var random = new Random(1);
        var cold = new Slice[] {new Slice()};
        var hot = IntStream.range(0, 10)
                .mapToObj(i -> new Slice[] {Slice.of("hot:" + i)})
                .toList();
        var block = Slice.of("c".repeat(2000));
        for (int i = 0; i < 1_000_000; i++) {
            // Represents one of a million keys, which are distinguished only by their hashes.
            search.recordKeyCommand(
                    100, 100, List.of(cold[0].point(block.address(), 1 + i % 2000, random.nextLong(), 0))::get, 1);
            if (i % 100 == 0) {
                search.recordKeyCommand(100, 100, List.of(hot.get(i / 100 % 10))::get, 1);
            }
        }
        var found = ranked(search.results().topKeysByTime()).stream().sorted().toList();
        for (int i = 0; i < 10; i++) {
            var entry = found.get(i).split(" ", -1);
            assertEquals("hot:" + i, entry[0]);
            long cost = Long.parseLong(entry[1]);
            assertTrue(cost >= 100_000 && cost <= 200_000, "a thousand commands of 100 ns cost " + cost);
        }
    }

    @Test
    void keysShareTheCostOfTheirCommand() {
        var search = new HotKeys(BY_BOTH, 0);
        search.recordKeyCommand(900, 300, List.of(key(1), key(2), key(1), key(9))::get, 3);
        assertEquals(List.of("key:1 600", "key:2 300"), ranked(search.results().topKeysByTime()));
        assertEquals(List.of("key:1 200", "key:2 100"), ranked(search.results().topKeysByBytes()));
    }

    @Test
    void keysOfOtherSlotsAreLeftOut() {
        var slots = new BitSet();
        slots.set(key(1).slot());
        var search = new HotKeys(new Search(true, false, 10, 0, 1, slots), 0);
        for (int i = 1; i <= 3; i++) {
            search.recordKeyCommand(100, 10, List.of(key(i))::get, 1);
        }
        assertEquals(List.of("key:1 100"), ranked(search.results().topKeysByTime()));
        assertEquals(List.of(), search.results().topKeysByBytes());
        assertEquals(new Cost(100, 10), search.results().selectedSlotsCost());
    }

    @Test
    void commandsAreSampledAtTheGivenRatio() {
        var search = new HotKeys(new Search(true, false, 10, 0, 10, null), 0);
        for (int i = 0; i < 10_000; i++) {
            search.recordKeyCommand(1, 0, List.of(key(1))::get, 1);
        }
        var found = search.results();
        assertEquals(10_000, found.selectedSlotsCost().durationNs());
        assertTrue(
                found.sampledCommandsCost().durationNs() > 700
                        && found.sampledCommandsCost().durationNs() < 1300,
                found.sampledCommandsCost().toString());
        assertEquals(List.of("key:1 " + found.sampledCommandsCost().durationNs()), ranked(found.topKeysByTime()));
    }

    @Test
    void trackingStopsAfterItsDuration() {
        var search = new HotKeys(new Search(true, false, 10, 2, 1, null), 0);
        long now = System.nanoTime();
        assertTrue(search.isRunning(now));
        assertFalse(search.isRunning(now + TimeUnit.SECONDS.toNanos(2)));
        search.recordKeyCommand(1, 1, List.of(key(1))::get, 1);
        assertTrue(search.results().hasEnded());
        assertEquals(2000, search.results().durationMs());
        assertEquals(List.of(), search.results().topKeysByTime());
    }
}
