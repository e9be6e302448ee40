package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A replay does not know the chunks of the original stream. Its size stays within a small factor of the original's.
class StreamGrowthTest {
    private static final double GROWTH_MAX = 8;
    private static final int RUNS = 7;
    private static final int LEADING_RUNS = 3;
    private static final int CYCLES = 12;
    private static final int RANDOM_INPUTS = 20;
    private static final Slice TEXT = Slice.of("n".repeat(256 << 10));

    private final TestStore store = new TestStore();
    private final Streams streams = store.access.streams();
    private final EncodingConfig ownChunk = limits(0, 1);

    /// Equal entries with one field.
    ///
    /// @param beginsChunk whether the original stream begins a chunk here, as it does after a change of its limits
    /// @param deletedAfter how many further runs are added before these entries are deleted; -1 keeps them
    private record Run(int entries, int nameBytes, int valueBytes, boolean beginsChunk, int deletedAfter) {}

    @AfterEach
    void nothingLeaks() {
        store.close();
    }

    @Test
    void shorterFieldNamesAreSharedAfterALongOneIsDeleted() {
        var runs = List.of(
                new Run(98, 1, 1, false, 2), new Run(2, 255_000, 1, false, 1), new Run(99, 2_500, 1, false, -1));

        double growth = growth(runs, limits(0, 100));

        assertTrue(growth < 2, "growth " + growth);
    }

    @Test
    void shortFieldNamesDoNotPreventSharingALongOne() {
        var longName = new Run(1, 1_000, 1, false, -1);
        var runs = List.of(
                new Run(1, 1, 1_100, false, -1),
                new Run(1, 1, 1, false, -1),
                new Run(1, 1_000, 1, true, -1),
                new Run(2, 10, 1, false, -1),
                longName,
                new Run(2, 11, 1, false, -1),
                longName);

        double growth = growth(withCycles(runs), limits(4_096, 100));

        assertTrue(growth < 2, "growth " + growth);
    }

    @ParameterizedTest
    @CsvSource({"4096, 100", "0, 100", "0, 0"})
    void randomStreamsKeepTheirEntriesAndGrowLittle(int bytesMax, int entriesMax) {
        var random = new SplittableRandom(Seed.get());
        var limits = limits(bytesMax, entriesMax);
        for (int i = 0; i < RANDOM_INPUTS; i++) {
            var runs = Stream.generate(() -> randomRun(random)).limit(RUNS).toList();

            double growth = growth(withCycles(runs), limits);

            assertTrue(growth < GROWTH_MAX, () -> "growth " + growth + " for " + runs);
        }
    }

    private static List<Run> withCycles(List<Run> runs) {
        var all = new ArrayList<>(runs);
        for (int i = 1; i < CYCLES; i++) {
            all.addAll(runs.subList(LEADING_RUNS, runs.size()));
        }
        return all;
    }

    private static Run randomRun(SplittableRandom random) {
        return new Run(
                randomSize(random, 6),
                randomSize(random, 14),
                randomSize(random, 10),
                random.nextBoolean(),
                Math.max(-1, random.nextInt(-RUNS, RUNS)));
    }

    private static int randomSize(SplittableRandom random, int bitsMax) {
        return (int) Math.pow(2, random.nextDouble(bitsMax));
    }

    private EncodingConfig limits(int bytesMax, int entriesMax) {
        store.limits("stream-node-max-bytes", bytesMax, "stream-node-max-entries", entriesMax);
        return store.config.encodingLimits();
    }

    private double growth(List<Run> runs, EncodingConfig limits) {
        store.nowMs = 1;
        long original = write("original", runs, limits, ownChunk);
        store.nowMs = Access.BEFORE_ANY_EXPIRY;
        long replayed = write("replayed", runs, limits, limits);
        assertEquals(takeEntries("original"), takeEntries("replayed"));
        return (double) replayed / original;
    }

    /// Returns the size of the stream.
    private long write(String key, List<Run> runs, EncodingConfig limits, EncodingConfig limitsAtBeginning) {
        for (int at = 0; at < runs.size(); at++) {
            var run = runs.get(at);
            for (int i = 1; i <= run.entries; i++) {
                store.config.setEncodingLimits(i == 1 && run.beginsChunk ? limitsAtBeginning : limits);
                append(key, new StreamId(at, i), run);
            }
            for (int earlier = 0; earlier <= at; earlier++) {
                for (int i = 1; earlier + runs.get(earlier).deletedAfter == at && i <= runs.get(earlier).entries; i++) {
                    var id = new StreamId(earlier, i);
                    assertTrue(store.test(key, slice -> streams.openForWrite(slice) && streams.deleteEntry(id)));
                }
            }
        }
        return store.with(key, slice -> store.access.keys().memoryUsageBytes(slice, Long.MAX_VALUE));
    }

    private void append(String key, StreamId id, Run run) {
        store.test(key, slice -> {
            if (!streams.openForWrite(slice)) {
                streams.createEmptyStream();
            }
            streams.append(id, i -> new Slice().point(TEXT.address(), i == 0 ? run.nameBytes : run.valueBytes), 0, 1);
            return true;
        });
    }

    /// Returns the ids with the sizes of names and values, and deletes the key.
    private List<String> takeEntries(String key) {
        var shown = new ArrayList<String>();
        store.test(key, slice -> {
            assertTrue(streams.open(slice));
            for (var entries = streams.content().entries(); entries.next() && entries.nextField(); ) {
                shown.add(entries.id() + " " + entries.fieldName().length() + " "
                        + entries.fieldValue().length());
            }
            return store.access.keys().delete(slice);
        });
        return shown;
    }
}
