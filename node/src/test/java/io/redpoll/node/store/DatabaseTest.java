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
                assertEquals(ExpiryTime.NEVER, new Database(number, alarm).earliest());
            }
        });
        assertTrue(bytes < 10 << 20, bytes + " bytes");
    }

    @Test
    void highDatabaseReleasesItsArraysWhenItIsEmptied() {
        var first = new Database(0, alarm);
        var last = new Database(999, alarm);
        first.earliest.set(HashSlot.COUNT - 1, 5);
        last.take(first);
        assertEquals(ExpiryTime.NEVER, first.earliest());
        assertEquals(5, last.earliest());
        assertFalse(last.earliest.isUnused());
        last.detach();
        assertTrue(last.earliest.isUnused());
        assertEquals(ExpiryTime.NEVER, last.earliest());
    }

    @Test
    void exchangeWritesNoPages() {
        var one = new Database(998, alarm);
        var other = new Database(999, alarm);
        one.earliest.set(0, 5);

        one.exchange(other);

        assertEquals(5, other.earliest());
        assertTrue(one.earliest.isUnused());
    }

    @Test
    void databaseOutsideTheHeapIsSwappedAndFlushed() throws IOException {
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
