package io.redpoll.testing;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class SkippedTestsTest {
    private static final List<String> LINES =
            List.of("needs root\tDiskTest", "needs Docker\tImageTest", "needs root\tCutTest", "needs root\tDiskTest");

    @Test
    void eachTestIsListedOnceBelowItsReason() {
        assertEquals("""
                Skipped (needs Docker):
                    ImageTest
                Skipped (needs root):
                    CutTest
                    DiskTest
                """, SkippedTests.formatReport(LINES));
    }

    @Test
    void onlyTheDefaultTierMaySkipTests() {
        assertDoesNotThrow(() -> SkippedTests.requireSkipsAllowed(Tier.DEFAULT));
        assertThrows(IllegalStateException.class, () -> SkippedTests.requireSkipsAllowed(Tier.CI));
        assertThrows(IllegalStateException.class, () -> SkippedTests.requireSkipsAllowed(Tier.FULL));
    }
}
