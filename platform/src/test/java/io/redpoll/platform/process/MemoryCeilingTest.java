package io.redpoll.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import org.junit.jupiter.api.Test;

class MemoryCeilingTest {
    private static final long MIB = 1 << 20;

    private long usedBytes;
    private long nowNs;
    private long freedBytes;
    private int trimCount;
    private final MemoryCeiling ceiling =
            new MemoryCeiling(256 * MIB, () -> usedBytes + freedBytes, this::trim, () -> nowNs);

    @Test
    void reservedMemoryIsNotGrantedTwice() {
        usedBytes = ceiling.bytes() - 50 * MIB;

        assertTrue(ceiling.tryReserve(30 * MIB));
        assertFalse(ceiling.tryReserve(30 * MIB));
        ceiling.release(30 * MIB);
        assertTrue(ceiling.tryReserve(30 * MIB));
    }

    @Test
    void lowMemoryWakesTheHeapCleaner() throws InterruptedException {
        assertTrue(ceiling.tryReserve(MIB));
        assertFalse(ceiling.awaitHeapDeficit(0));

        usedBytes = ceiling.bytes();

        assertFalse(ceiling.hasRoom(MIB));
        assertTrue(ceiling.awaitHeapDeficit(0));
    }

    @Test
    void reservationsLeaveRoomForTheJvm() {
        usedBytes = ceiling.bytes() - 80 * MIB;

        assertTrue(ceiling.tryReserve(70 * MIB));
        assertFalse(ceiling.tryReserve(MIB));
    }

    @Test
    void reservedMemoryIsNotAvailableForCaches() {
        usedBytes = ceiling.bytes() - 50 * MIB;
        assertTrue(ceiling.tryReserve(35 * MIB));
        assertEquals(10 * MIB, ceiling.availableBytes());

        usedBytes += 35 * MIB;
        nowNs += 1_000_000_000;

        assertEquals(0, ceiling.availableBytes());
    }

    @Test
    void growthIntoReservedMemoryIsNoticedSoon() {
        usedBytes = ceiling.bytes() - 160 * MIB;
        assertTrue(ceiling.tryReserve(140 * MIB));
        assertFalse(ceiling.isOvercommitted());

        usedBytes += 10 * MIB;
        nowNs += 500_000;

        assertTrue(ceiling.isOvercommitted());
    }

    @Test
    void forcedReservationWaitsForRoomAndThenHoldsIt() throws InterruptedException {
        usedBytes = ceiling.bytes() - 80 * MIB;
        assertTrue(ceiling.tryReserve(60 * MIB));

        try (var forced = new ForcedReservation(ceiling)) {
            var write = Thread.ofPlatform().daemon().start(() -> forced.growToAndAwaitRoom(60 * MIB));
            Await.until("the write waits", () -> write.getState() == Thread.State.TIMED_WAITING);
            ceiling.release(60 * MIB);
            write.join();

            assertFalse(ceiling.tryReserve(60 * MIB));
        }
        assertTrue(ceiling.tryReserve(60 * MIB));
    }

    @Test
    void promisedMemoryCountsAsUsed() {
        usedBytes = ceiling.bytes() - 50 * MIB;

        ceiling.addPromisedBytes(50 * MIB);
        assertFalse(ceiling.hasRoom(1));
        ceiling.addPromisedBytes(-50 * MIB);
        assertTrue(ceiling.hasRoom(50 * MIB));
    }

    @Test
    void growthIsNoticedBeforeItExceedsTheCeiling() {
        while (!ceiling.isNearCeiling()) {
            usedBytes += MIB;
            nowNs += 500_000;
        }

        assertEquals(ceiling.bytes() - usedBytes, ceiling.roomBytes());
        assertTrue(ceiling.hasRoom(MIB));
    }

    @Test
    void withoutALimitEverythingFits() {
        var unlimited = new MemoryCeiling(0, () -> Long.MAX_VALUE, () -> nowNs);

        assertTrue(unlimited.tryReserve(1L << 50));
        assertFalse(unlimited.isNearCeiling());
    }

    @Test
    void freedMemoryIsReturnedAtTheCeiling() {
        usedBytes = ceiling.bytes() - 10 * MIB;

        for (int i = 0; i < 100; i++) {
            freedBytes += MIB;
            assertTrue(ceiling.tryReserve(0));
        }

        assertEquals(9, trimCount);
    }

    @Test
    void processThatDoesNotGrowIsTrimmedOnce() {
        usedBytes = ceiling.bytes() + MIB;

        assertFalse(ceiling.tryReserve(1));
        assertFalse(ceiling.tryReserve(1));

        assertEquals(1, trimCount);
    }

    private boolean trim() {
        freedBytes = 0;
        trimCount++;
        return true;
    }
}
