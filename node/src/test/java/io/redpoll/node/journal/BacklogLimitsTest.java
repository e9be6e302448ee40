package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfigs;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// A journal whose settings allow more memory than the process has.
class BacklogLimitsTest {
    private static final int MIB = 1 << 20;

    private long otherBytes;
    private long nowNs;
    private final MemoryCeiling ceiling = new MemoryCeiling(128 * MIB, this::usedBytes, () -> nowNs += 1_000_000_000);
    private final Journal journal = new Journal(
            JournalConfigs.in("none").backlog(10L << 30).replicaLag(0).build(), MIB, ceiling);

    private long usedBytes() {
        return otherBytes + journal.memoryBytes();
    }

    @AfterEach
    void close() {
        journal.close();
        assertEquals(0, journal.memoryBytes());
    }

    private void append(int count, int bytes) {
        var payload = Slice.of("x".repeat(bytes));
        for (int i = 0; i < count; i++) {
            journal.append(0, 0, 0, payload.address(), payload.length());
            assertTrue(ceiling.hasRoom(0));
        }
    }

    @Test
    void backlogTakesOnlyFreeMemory() {
        append(1_500, 100_000);
        assertFalse(ceiling.isNearCeiling());
        assertTrue(journal.end() - journal.backlogStartPosition() > 80 * MIB);
        otherBytes = 80 * MIB;
        journal.trimMemory(0);
        assertFalse(ceiling.isNearCeiling());
    }

    @Test
    void spareChunksAreFreedWhenTheWritesEnd() {
        journal.configure(JournalConfigs.in("none").backlog(0).replicaLag(0).build());
        try (var _ = journal.openReader(0)) {
            append(80, 100_000);
        }
        journal.trimMemory(0);
        assertTrue(journal.memoryBytes() > 4 * MIB);

        journal.trimMemory(TimeUnit.SECONDS.toNanos(3));

        assertEquals(MIB, journal.memoryBytes());
    }

    @Test
    void stalledReaderIsDroppedNearTheMemoryCeiling() {
        try (var reader = Objects.requireNonNull(journal.openReader(0))) {
            append(900, 100_000);
            assertFalse(reader.hasLostPosition());
            append(600, 100_000);
            assertTrue(reader.hasLostPosition());
        }
    }

    @Test
    void lastLargeRecordIsFreedWithoutAnotherAppend() {
        try (var file = Objects.requireNonNull(journal.openReader(0, false))) {
            try (var stalled = Objects.requireNonNull(journal.openReader(0))) {
                append(1, 20 * MIB);
                otherBytes = ceiling.roomBytes();
                journal.trimMemory(0);
                assertFalse(stalled.hasLostPosition());
                journal.trimMemory(TimeUnit.SECONDS.toNanos(2));
                assertTrue(stalled.hasLostPosition());
            }
            assertTrue(file.pollFrames(MIB));
            assertFalse(file.pollFrames(MIB));
            assertTrue(journal.memoryBytes() <= 2 * MIB);
            append(1, 10);
            assertTrue(file.pollFrames(MIB));
            assertEquals(journal.end(), file.endPosition());
        }
    }

    @Test
    void maxLagFitsBetweenTheMemoryCeilingAndTheProcessLimit() {
        long limitBytes = 16L << 30;
        var full = new MemoryCeiling(limitBytes, () -> limitBytes, () -> 0);

        assertTrue(new BacklogLimits(full).lagBytesMax() < limitBytes - full.bytes());
    }

    @Test
    void aofBackPressureStartsSoonerAboveTheMemoryCeiling() {
        var file = journal.file();
        file.markWrittenTo(0, file.journalResetCount());
        file.onChunkAdded(10 * MIB);
        assertFalse(file.isLaggingTooFar());

        otherBytes = ceiling.bytes() + 10 * MIB;
        file.onChunkAdded(11 * MIB);

        assertTrue(file.isLaggingTooFar());
    }
}
