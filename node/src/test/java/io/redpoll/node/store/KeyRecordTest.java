package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.foreign.Arena;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyRecordTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 511, 512, 65_535, 65_536})
    void keysWhoseLengthsDifferBy65536AreDistinct(int length) {
        try (var arena = Arena.ofConfined()) {
            long record = arena.allocate(200_000).address();
            long zeros = arena.allocate(200_000).address();
            KeyRecord.writeMetadata(record, 0, KeyRecord.layoutFlagsFor(length, 0, false, false), length, 0, 0, 0, 0);

            assertTrue(KeyRecord.keyEquals(record, zeros, length));
            assertFalse(KeyRecord.keyEquals(record, zeros, length + 512));
            assertFalse(KeyRecord.keyEquals(record, zeros, length + 65_536));
        }
    }
}
