package io.redpoll.node.store;

import static io.redpoll.node.Transcript.transcriptWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.memory.Allocations;
import io.redpoll.platform.bytes.HashSlot;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DatabaseTest {
    private final ExpiryAlarm alarm = new ExpiryAlarm();

    @Test
    void manyDatabasesTakeLittleHeap() {
        long bytes = Allocations.bytesOf(() -> {
            for (int number = 0; number < 1000; number++) {
                assertEquals(ExpiryTime.NEVER, new Database(number, alarm).earliestExpiryMs());
            }
        });
        assertTrue(bytes < 10 << 20, bytes + " bytes");
    }

    @Test
    void highNumberedDatabaseReleasesItsArraysWhenEmptied() {
        var first = new Database(0, alarm);
        var last = new Database(999, alarm);
        first.earliest.set(HashSlot.COUNT - 1, 5);
        last.takeContentFrom(first);
        assertEquals(ExpiryTime.NEVER, first.earliestExpiryMs());
        assertEquals(5, last.earliestExpiryMs());
        assertFalse(last.earliest.hasOnlyInitialValues());
        last.detachTables();
        assertTrue(last.earliest.hasOnlyInitialValues());
        assertEquals(ExpiryTime.NEVER, last.earliestExpiryMs());
    }

    @Test
    void swappingDatabasesWritesNoPages() {
        var one = new Database(998, alarm);
        var other = new Database(999, alarm);
        one.earliest.set(0, 5);

        one.swapContentWith(other);

        assertEquals(5, other.earliestExpiryMs());
        assertTrue(one.earliest.hasOnlyInitialValues());
    }

    @Test
    void offHeapDatabaseSupportsSwapdbAndFlush() throws IOException {
        try (var node = TestServers.start("--databases", "1000")) {
            transcriptWith(node, """
                    > MSET a 1 b 2
                    < +OK
                    > SELECT 999
                    < +OK
                    > SET c 3 EX 1000
                    < +OK
                    > SWAPDB 0 999
                    < +OK
                    > DBSIZE
                    < :2
                    > EXISTS a b c
                    < :2
                    > FLUSHDB
                    < +OK
                    > EXISTS a b c
                    < :0
                    > SWAPDB 0 999
                    < +OK
                    > KEYS *
                    < [$c]
                    """);
        }
    }
}
