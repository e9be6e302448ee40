package io.redpoll.chaos.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class CounterHistoryTest {
    private final CounterHistory history = new CounterHistory();

    private void assertViolations(String... expected) {
        assertEquals(List.of(expected), history.violations());
    }

    @Test
    void overlappingOperationsMayEndInAnyOrder() {
        var read = history.read();
        var first = history.increment();
        history.increment().answered(2);
        first.answered(1);
        read.answered(0);
        history.read().answered(2);
        assertViolations();
    }

    @Test
    void anIncrementWithoutAnAnswerMayTakeEffectLaterOrNever() {
        history.increment();
        history.increment();
        history.read().answered(0);
        history.increment().answered(2);
        assertViolations();
    }

    @Test
    void aLostIncrementIsFound() {
        history.increment().answered(1);
        history.increment().answered(1);
        assertViolations("lost or stale: an increment returned 1 instead of at least 2");
    }

    @Test
    void sameReplyFromTwoMastersIsDetected() {
        var first = history.increment();
        history.increment().answered(1);
        first.answered(1);
        assertViolations("lost: an increment returned 1, as another one did");
    }

    @Test
    void valueThatVanishesAfterAReadIsDetected() {
        history.increment();
        history.read().answered(1);
        history.read().answered(0);
        assertViolations("lost or stale: a read returned 0 instead of at least 1");
    }

    @Test
    void aDuplicatedIncrementIsFound() {
        history.increment().answered(2);
        assertViolations("duplicated: an increment returned 2 after only 1 increments");
    }

    @Test
    void aRefusedIncrementThatTookEffectIsFound() {
        history.increment().refused();
        history.read().answered(1);
        assertViolations("duplicated: a read returned 1 after only 0 increments");
    }
}
