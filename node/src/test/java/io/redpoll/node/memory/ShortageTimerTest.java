package io.redpoll.node.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ShortageTimerTest {
    private final ShortageTimer timer = new ShortageTimer();

    @Test
    void shortageLastsUntilThereIsEnoughMemory() {
        assertEquals(0, timer.updateAndGetShortageMs(true, 5_000));
        assertEquals(900, timer.updateAndGetShortageMs(true, 5_900));
        assertEquals(1_800, timer.updateAndGetShortageMs(true, 6_800));
        assertEquals(0, timer.updateAndGetShortageMs(false, 6_900));
        assertEquals(0, timer.updateAndGetShortageMs(true, 7_000));
    }

    @Test
    void separateBurstsCountAsSeparateShortages() {
        timer.updateAndGetShortageMs(true, 5_000);

        assertEquals(0, timer.updateAndGetShortageMs(true, 5_000 + ShortageTimer.UPDATE_GAP_MS_MAX));
    }

    @Test
    void durationIsNotNegativeIfTheClockIsSetBack() {
        timer.updateAndGetShortageMs(true, 5_000);

        assertEquals(0, timer.updateAndGetShortageMs(true, 4_990));
        assertEquals(0, timer.updateAndGetShortageMs(true, 1_000));
        assertEquals(10, timer.updateAndGetShortageMs(true, 1_010));
    }
}
