package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.junit.jupiter.api.Test;

class CountersTest {
    private final Counters counters = new Counters();

    private long errorsOf(String code) {
        var count = counters.errorCountsByCode().get(code);
        return count == null ? 0 : count.sum();
    }

    /// A script can invent any number of error codes.
    @Test
    void numberOfErrorCodesIsLimited() {
        for (int i = 1; i <= 1000; i++) {
            counters.countErrorReply("E" + i);
        }
        counters.countErrorReply("E1");
        assertEquals(128, counters.errorCountsByCode().size());
        assertEquals(2, errorsOf("E1"));
        assertEquals(1, errorsOf("E127"));
        assertEquals(0, errorsOf("E128"));
        assertEquals(1000 - 127, errorsOf("ERRORSTATS_OVERFLOW"));
        assertEquals(1001, counters.totalErrorCount());
    }

    @Test
    void longErrorCodeIsTruncated() {
        counters.countErrorReply("E".repeat(1_000_000));
        counters.countErrorReply("E".repeat(1_000_001));
        assertEquals(2, errorsOf("E".repeat(64)));
    }

    @Test
    void errorCodeIsNotTruncatedInsideACharacter() {
        var start = "E".repeat(63) + Character.toString(0x1F600);
        counters.countErrorReply(start + "more");
        assertEquals(1, errorsOf(start));
    }

    @Test
    void threadsShareMostHistogramsAndLoseNoCall() {
        int commands = 100;
        var loops = List.of(counters.newLoopCounters(), counters.newLoopCounters());
        for (var loop : loops) {
            loop.commandCounters.resize(commands);
            for (int call = 0; call < 5_000 * commands; call++) {
                loop.commandCounters.recordCall(call % commands, 1_000, true);
            }
            assertNull(loop.commandCounters.histogramOf(commands - 1));
        }

        assertEquals(10_000, trackedCalls(0));
        assertEquals(10_000, trackedCalls(commands - 1));
        counters.reset();
        assertEquals(0, trackedCalls(0));
    }

    private long trackedCalls(int command) {
        var sum = new LatencyHistogram();
        counters.collectLatencies(command, sum);
        return sum.totalCount();
    }
}
