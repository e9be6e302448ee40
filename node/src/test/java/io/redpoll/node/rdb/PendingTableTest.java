package io.redpoll.node.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.store.stream.StreamId;
import java.lang.foreign.Arena;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PendingTableTest {
    private static final byte LENGTH_OF_32_BITS = (byte) 0x80;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 15, 16, 17, 32, 10_000})
    void eachEntryIsAssignedOnlyOnce(int count) throws RdbException {
        try (var arena = Arena.ofConfined()) {
            var memory = arena.allocate(5 + 29L * count);
            var file = memory.asByteBuffer().put(LENGTH_OF_32_BITS).putInt(count);
            for (int i = 1; i <= count; i++) {
                file.putLong(2L * i).putLong(0).putLong(Long.reverseBytes(3L * i));
                file.put(LENGTH_OF_32_BITS).putInt(i);
            }
            try (var reader = new RdbReader(memory.address(), memory.byteSize());
                    var table = new PendingTable(reader)) {
                assertTrue(table.tryIndexPendingEntries());
                for (int i = count; i > 0; i--) {
                    assertFalse(table.isEveryEntryAssigned());
                    assertFalse(table.tryAssign(new StreamId(2L * i + 1, 0)));
                    assertTrue(table.tryAssign(new StreamId(2L * i, 0)));
                    assertEquals(3L * i, table.deliveredAtMs());
                    assertEquals(i, table.deliveryCount());
                    assertFalse(table.tryAssign(new StreamId(2L * i, 0)));
                }
                assertFalse(table.tryAssign(new StreamId(1, 0)));
                assertTrue(table.isEveryEntryAssigned());
                assertTrue(reader.isAtEnd());
            }
        }
    }
}
