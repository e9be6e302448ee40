package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JournalTest {
    private static final JournalConfig CONFIG =
            JournalConfigs.in("none").backlog(0).build();

    private final Journal journal = new Journal(CONFIG, 1024);

    @AfterEach
    void closeAndCheckMemoryIsFreed() {
        journal.close();
        assertEquals(0, journal.memoryBytes());
    }

    private long append(String text) {
        var slice = Slice.of(text);
        return journal.append(3, 77, 0, slice.address(), slice.length());
    }

    private static List<String> drain(Reader reader) {
        var texts = new ArrayList<String>();
        while (reader.pollFrames(256)) {
            for (long at = 0; at < reader.polledBytes(); at += Frame.totalBytes(reader.polledAddress() + at)) {
                long frame = reader.polledAddress() + at;
                texts.add(new Slice()
                        .point(Frame.payloadAddress(frame), Frame.payloadLength(frame))
                        .toString());
            }
        }
        return texts;
    }

    @Test
    void positionIsTheTotalSizeOfEarlierFrames() {
        assertEquals(16, append("x"));
        assertEquals(32, append("12345678"));
        assertEquals(56, append("123456789"));
        assertEquals(56, journal.end());
        assertEquals(56, journal.publishedEndPosition());
    }

    @Test
    void readerSeesRecordsInOrderAcrossChunks() {
        try (var reader = opened(journal.openReader(0))) {
            var expected = new ArrayList<String>();
            var random = new Random(Seed.get());
            for (int i = 0; i < 2000; i++) {
                var text = i + "x".repeat(random.nextInt(i % 50 == 0 ? 5000 : 60));
                expected.add(text);
                append(text);
            }
            assertEquals(expected, drain(reader));
            assertEquals(journal.end(), reader.position());
            assertFalse(reader.pollFrames(100));
        }
    }

    @Test
    void readerOpensWhileAnAppenderIsAboutToAddAChunk() {
        var full = journal.currentChunk();
        long start = full.reserveAndGetOffset(full.capacityBytes + 8);
        CompletableFuture.runAsync(() -> opened(journal.openReader(0)).close())
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
        journal.sealAndAddChunk(full, start, 8);
    }

    @Test
    void frameKeepsItsHeaderFields() {
        try (var reader = opened(journal.openReader(0))) {
            append("hello");
            assertTrue(reader.pollFrames(100));
            assertEquals(3, Frame.db(reader.polledAddress()));
            assertEquals(77, Frame.slot(reader.polledAddress()));
            assertEquals(0, Frame.flags(reader.polledAddress()));
            assertEquals(5, Frame.payloadLength(reader.polledAddress()));
        }
    }

    @Test
    void memoryIsBoundedWhileTheReaderKeepsUp() {
        try (var reader = opened(journal.openReader(0))) {
            for (int i = 0; i < 100_000; i++) {
                append("a record of some length");
                if (i % 10 == 0) {
                    drain(reader);
                }
            }
            assertTrue(journal.memoryBytes() <= 8 * 1024, () -> "held: " + journal.memoryBytes());
        }
    }

    @Test
    void memoryIsBoundedWithoutAReader() {
        for (int i = 0; i < 100_000; i++) {
            append("a record of some length");
        }
        assertTrue(journal.memoryBytes() <= 8 * 1024, () -> "held: " + journal.memoryBytes());
    }

    @Test
    void backlogIsKeptForLaterReaders() {
        journal.configure(JournalConfigs.like(CONFIG).backlog(10_000).build());
        long middle = 0;
        for (int i = 0; i < 1000; i++) {
            long end = append("record " + i);
            if (i == 800) {
                middle = end;
            }
        }
        assertNull(journal.openReader(0));
        assertNull(journal.openReader(middle + 8), "not a frame's boundary");
        assertNull(journal.openReader(journal.end() + 8), "not written yet");
        assertTrue(journal.end() - journal.backlogStartPosition() >= 10_000);
        try (var reader = opened(journal.openReader(middle))) {
            assertEquals("record 801", drain(reader).getFirst());
        }
    }

    @Test
    void laggingReplicaIsDroppedAndItsChunksAreFreed() {
        try (var reader = opened(journal.openReader(0))) {
            journal.configure(
                    JournalConfigs.in("none").backlog(0).replicaLag(4096).build());
            append("first");
            assertTrue(reader.pollFrames(100));
            for (int i = 0; i < 1000; i++) {
                append("record " + i);
            }
            assertTrue(reader.hasLostPosition());
            assertEquals(5, Frame.payloadLength(reader.polledAddress()), "what it had polled is still there");
            assertFalse(reader.pollFrames(100));
        }
        append("more");
        assertTrue(journal.memoryBytes() <= 12 * 1024, () -> "held: " + journal.memoryBytes());
    }

    @Test
    void replicaMayReceiveARecordLargerThanItsLagLimit() {
        try (var reader = opened(journal.openReader(0))) {
            journal.configure(
                    JournalConfigs.in("none").backlog(0).replicaLag(4096).build());
            append("first");
            append("y".repeat(10_000));
            append("x".repeat(2000));
            append("x".repeat(2000));
            assertEquals(4, drain(reader).size());
        }
    }

    @Test
    void replicaJournalMatchesMasterByteForByte() {
        try (var replica = new Journal(CONFIG, 2048);
                var reader = opened(journal.openReader(0))) {
            journal.beginEpoch(7, "someone");
            for (int i = 0; i < 500; i++) {
                append("x".repeat(1 + i * 7 % 300));
            }
            append("y".repeat(10_000));
            try (var copy = opened(replica.openReader(0))) {
                while (reader.pollFrames(700)) {
                    assertEquals(
                            reader.endPosition(),
                            replica.appendFrames(reader.position(), reader.polledAddress(), reader.polledBytes()));
                    assertThrows(
                            IllegalArgumentException.class,
                            () -> replica.appendFrames(
                                    reader.position(), reader.polledAddress(), reader.polledBytes()));
                }
                assertEquals(501 + 1, drain(copy).size());
            }
            assertEquals(journal.end(), replica.end());
            assertEquals(journal.epochHistory(), replica.epochHistory());
            assertEquals(7, replica.epochHistory().epoch());
        }
    }

    @Test
    void resetContinuesAtANewPositionAndDropsAllReaders() {
        append("old");
        try (var reader = opened(journal.openReader(0))) {
            journal.resetTo(1_000_000, EpochTable.EMPTY.withEpoch(3, 500, "a"));
            assertTrue(reader.hasLostPosition());
            assertFalse(reader.pollFrames(100));
        }
        assertEquals(1_000_000, journal.end());
        assertEquals(1_000_016, append("new"));
        try (var reader = opened(journal.openReader(1_000_000))) {
            assertEquals(List.of("new"), drain(reader));
        }
        assertEquals(3, journal.epochHistory().epoch());
    }

    private static Reader opened(@Nullable Reader reader) {
        return Objects.requireNonNull(reader);
    }

    @Test
    void onlyTheFirstAppendWakesASleepingReader() {
        try (var reader = opened(journal.openReader(0))) {
            var wakeUps = new AtomicInteger();
            assertTrue(reader.runOnNextAppend(wakeUps::incrementAndGet));
            append("a");
            append("b");
            assertEquals(1, wakeUps.get());

            assertFalse(reader.runOnNextAppend(wakeUps::incrementAndGet), "it has unread frames");
            assertEquals(List.of("a", "b"), drain(reader));
            append("c");
            assertEquals(1, wakeUps.get());
        }
    }
}
