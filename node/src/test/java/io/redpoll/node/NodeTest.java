package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeTest {
    /// WAIT with a timeout of an hour usually ends after a millisecond.
    @Test
    void timeoutsThatWereCancelledTakeNoMemory() {
        try (var timer = PeriodicParts.newTimer("timer")) {
            for (int i = 0; i < 1_000; i++) {
                timer.schedule(() -> {}, 1, TimeUnit.HOURS).cancel(false);
            }
            assertEquals(0, timer.getQueue().size());
        }
    }
}
