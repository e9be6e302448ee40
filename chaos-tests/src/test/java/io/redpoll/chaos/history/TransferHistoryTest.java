package io.redpoll.chaos.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class TransferHistoryTest {
    private final TransferHistory history = new TransferHistory();

    private void read(Long... balances) {
        history.answered(history.read(), List.of(balances));
    }

    private void assertViolations(String... expected) {
        assertEquals(List.of(expected), history.violations());
    }

    @Test
    void validHistoryIsAccepted() {
        read(0L, 0L, 0L);
        history.transfer().answered(1);
        read(1L, -6L, 5L);
        assertViolations();
    }

    @Test
    void partiallyAppliedTransactionIsFound() {
        history.transfer();
        read(0L, -6L, 5L);
        assertViolations("not atomic: the sum of the balances [0, -6, 5] is -1");
    }

    @Test
    void aLostTransactionIsFound() {
        history.transfer().answered(1);
        read(0L, 0L, 0L);
        assertViolations("lost or stale: a read returned 0 instead of at least 1");
    }

    @Test
    void aTransactionThatRanTwiceIsFound() {
        history.transfer().answered(1);
        read(2L, -12L, 10L);
        assertViolations("duplicated: a read returned 2 after only 1 increments");
    }
}
