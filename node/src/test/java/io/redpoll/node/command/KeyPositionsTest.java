package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.memory.Allocations;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyPositionsTest {
    private final KeyPositions positions = new KeyPositions();

    @Test
    void positionsOfAMillionKeysTakeNoMemory() {
        long bytes = Allocations.bytesOf(() -> {
            for (int i = 0; i < 1_000_000; i++) {
                positions.add(1 + 2 * i, KeyAccess.TAKES);
            }
        });
        assertTrue(bytes < 100_000, bytes + " bytes");
        assertEquals(1_999_999, positions.positionOf(999_999));
    }

    @Test
    void irregularPositionsAreKept() {
        for (int count : List.of(1000, 1, 500)) {
            positions.clear();
            for (int i = 0; i < count; i++) {
                positions.add(i * i / 50 % 17, access(i));
            }
            assertEquals(count, positions.count());
            for (int i = 0; i < count; i++) {
                assertEquals(i * i / 50 % 17, positions.positionOf(i));
                assertEquals(access(i), positions.accessOf(i));
            }
        }
    }

    private static KeyAccess access(int nth) {
        return nth % 7 == 0 ? KeyAccess.NAMES : KeyAccess.TAKES;
    }
}
