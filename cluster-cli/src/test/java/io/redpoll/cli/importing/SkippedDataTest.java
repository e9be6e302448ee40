package io.redpoll.cli.importing;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class SkippedDataTest {
    @Test
    void bloomCommandsAreSkippedAfterAFilterOfValkey() {
        var skipped = new SkippedData();
        skipped.addModuleData("ReJSON-RL");
        assertFalse(skipped.affects("bf.add"));

        skipped.addModuleData("bloomfltr");

        assertTrue(skipped.affects("bf.add"));
        assertFalse(skipped.affects("set"));
    }
}
