package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import org.junit.jupiter.api.Test;

class CommandLogTest {
    private static final int ARGUMENTS = 32;
    private static final int ARGUMENT_BYTES = 128;

    private final CommandLog log = new CommandLog();

    /// `slowlog-max-len` has no upper limit, as in Redis.
    @Test
    void memoryIsLimitedEvenWithoutAnEntryLimit() {
        for (int i = 0; i < 10_000; i++) {
            log.add(0, 0, Collections.nCopies(ARGUMENTS, new byte[ARGUMENT_BYTES]), "client", "", Long.MAX_VALUE);
        }
        assertTrue(
                (long) log.size() * ARGUMENTS * ARGUMENT_BYTES < RecentEntries.HEAP_BYTES_MAX,
                () -> log.size() + " entries");
        assertEquals(9999, log.latestEntries(1).getFirst().id());
        log.clear();
        log.add(0, 0, Collections.nCopies(1, new byte[1]), "client", "", 10);
        assertEquals(1, log.size());
    }
}
