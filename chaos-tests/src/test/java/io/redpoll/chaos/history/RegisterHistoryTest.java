package io.redpoll.chaos.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RegisterHistoryTest {
    private final RegisterHistory history = new RegisterHistory();

    private void write(String value) {
        history.write("k", value).acknowledged();
    }

    private void read(@Nullable String value) {
        history.read("k").answered(value);
    }

    private void assertViolations(int count) {
        assertEquals(count, history.violations().size(), () -> String.join("\n", history.violations()));
    }

    @Test
    void validHistoryIsAccepted() {
        read(null);
        write("1");
        read("1");
        write("2");
        read("2");
        assertViolations(0);
    }

    @Test
    void aLostWriteIsFound() {
        write("1");
        write("2");
        read("1");
        assertViolations(1);
    }

    @Test
    void valueThatVanishesAfterAReadIsDetected() {
        write("1");
        var unknown = history.write("k", "2");
        read("2");
        read("1");
        unknown.acknowledged();
        assertViolations(1);
    }

    @Test
    void aWriteWithoutAnAnswerMayTakeEffectLaterOrNever() {
        write("1");
        history.write("k", "2");
        history.write("k", "3");
        read("1");
        read("3");
        assertViolations(0);
        read("1");
        assertViolations(1);
    }

    @Test
    void refusedOperationsAreIgnored() {
        write("1");
        history.write("k", "2").withdrawn();
        read("1");
        assertViolations(0);
    }
}
