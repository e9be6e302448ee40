package io.redpoll.node.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.store.StreamId;
import org.junit.jupiter.api.Test;

class PendingTableTest {
    @Test
    void eachEntryIsTakenOnceInGroupsOfAnySize() {
        try (var table = new PendingTable()) {
            for (int count : new int[] {3, 200_000, 0, 70_000}) {
                table.open(count);
                for (int i = 1; i <= count; i++) {
                    assertTrue(table.add(new StreamId(i, 0), 2L * i, i));
                }
                for (int i = count; i > 0; i--) {
                    assertTrue(table.take(new StreamId(i, 0)));
                    assertEquals(2L * i, table.deliveredMs());
                    assertEquals(i, table.deliveries());
                }
                assertFalse(table.take(new StreamId(1, 0)));
                assertTrue(table.isAllTaken());
            }
        }
    }
}
