package io.redpoll.node.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class SizeClassTest {
    @Test
    void roundingWastesAtMostEightBytesOrAnEighth() {
        for (long bytes = 1; bytes < 1 << 20; bytes++) {
            long rounded = SizeClass.roundUpToBlockBytes(bytes);
            assertTrue(rounded >= bytes);
            assertTrue(rounded - bytes < Math.max(8, bytes / 8 + 1), () -> rounded + " from less");
        }
    }

    @Test
    void sizeOfEachClassMapsToThatClass() {
        for (int sizeClass = 0; sizeClass < SizeClass.CLASS_COUNT; sizeClass++) {
            assertEquals(sizeClass, SizeClass.forBytes(SizeClass.blockBytes(sizeClass)));
        }
    }
}
