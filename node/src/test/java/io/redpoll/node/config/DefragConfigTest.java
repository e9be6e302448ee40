package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class DefragConfigTest {
    @Test
    void effortGrowsWithFragmentation() {
        assertEquals(1, DefragConfig.DEFAULT.cpuEffortPercent(1000, 1100, 0));
        assertEquals(13, DefragConfig.DEFAULT.cpuEffortPercent(1000, 1550, 0));
        assertEquals(25, DefragConfig.DEFAULT.cpuEffortPercent(1000, 5000, 0));
    }

    @Test
    void defaultEffortRisesWhenMemoryFarExceedsMaxmemory() {
        assertEquals(1, DefragConfig.DEFAULT.cpuEffortPercent(1000, 1100, 1000));
        assertEquals(80, DefragConfig.DEFAULT.cpuEffortPercent(1000, 1101, 1000));
    }

    @Test
    void configuredMaxEffortAppliesWhenMemoryFarExceedsMaxmemory() {
        var config = new DefragConfig(true, 1, 10, 100, 1, 5);

        assertEquals(5, config.cpuEffortPercent(1000, 1101, 1000));
    }
}
