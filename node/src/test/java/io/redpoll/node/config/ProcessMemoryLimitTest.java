package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessMemoryLimitTest {
    private static final long MIB = 1 << 20;

    @ParameterizedTest
    @CsvSource({"64, 6", "256, 53", "512, 207", "1024, 514", "4096, 2933", "16384, 13378"})
    void maxmemoryIsTheLimitMinusProcessOverhead(long limitMib, long maxmemoryMib) {
        assertEquals(maxmemoryMib, new ProcessMemoryLimit(limitMib * MIB).defaultMaxmemoryBytes() / MIB);
    }

    @Test
    void maxmemoryIsUnlimitedWithoutAProcessLimit() {
        assertEquals(0, new ProcessMemoryLimit(0).defaultMaxmemoryBytes());
        assertTrue(new ProcessMemoryLimit(0).configurationWarning(0).isEmpty());
    }

    @Test
    void limitThatLeavesLittleForDataCausesAWarning() {
        var limit = new ProcessMemoryLimit(128 * MIB);
        assertEquals(
                "Of the 128 MiB that this process may use, only 12 MiB are left for data. Raise its memory limit to at least 256 MiB",
                limit.configurationWarning(limit.defaultMaxmemoryBytes()).orElseThrow());
        var larger = new ProcessMemoryLimit(256 * MIB);
        assertTrue(larger.configurationWarning(larger.defaultMaxmemoryBytes()).isEmpty());
    }

    @Test
    void tooLargeMaxmemoryCausesAWarning() {
        var limit = new ProcessMemoryLimit(512 * MIB);
        assertTrue(limit.configurationWarning(207 * MIB).isEmpty());
        assertTrue(limit.configurationWarning(400 * MIB)
                .orElseThrow()
                .startsWith("maxmemory is 400 MiB, but of the 512 MiB"));
        assertTrue(limit.configurationWarning(0).orElseThrow().startsWith("maxmemory is 0 (no limit)"));
    }
}
