package io.redpoll.cli.importing;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class SkippedDataTest {
    @Test
    void bloomCommandsAreSkippedAfterAValkeyBloomFilter() {
        var skipped = new SkippedData();
        skipped.countSkippedModuleData("ReJSON-RL");
        assertFalse(skipped.mustSkipCommand("bf.add"));

        skipped.countSkippedModuleData("bloomfltr");

        assertTrue(skipped.mustSkipCommand("bf.add"));
        assertFalse(skipped.mustSkipCommand("set"));
    }
}
