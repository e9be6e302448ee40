package io.redpoll.node.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.differential.Outcome.Answer;
import io.redpoll.node.differential.Outcome.Event;
import io.redpoll.node.differential.Outcome.KeyState;
import io.redpoll.testing.Reply;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// The rules of the comparison, without a server.
class VerdictTest {
    private static final KeyState S1 = new KeyState("0", "s1");
    private static final KeyState S2 = new KeyState("0", "s2");
    private static final String EXCUSE = """
            reason: a test
            servers: redis
            covers: %s
            command: getset .*
            theirs: .a
            ours: .b
            """;

    @Test
    void knownDifferenceCoversOnlyTheKeysOfItsCommand() {
        var verdict = verdict(
                "reply and keys",
                outcome("GETSET s1 x", "a", Map.of(S1, string("1", -1), S2, string("1", -1))),
                outcome("GETSET s1 x", "b", Map.of(S1, string("2", -1), S2, string("2", -1))));
        assertEquals(List.of("data of s2@0"), kinds(verdict));
        assertEquals(Set.of(S1), verdict.keysToDelete());
    }

    @Test
    void knownReplyDifferenceDoesNotCoverData() {
        var verdict = verdict(
                "reply",
                outcome("GETSET s1 x", "a", Map.of(S1, string("1", -1))),
                outcome("GETSET s1 x", "b", Map.of()));
        assertEquals(List.of("data of s1@0"), kinds(verdict));
    }

    @Test
    void knownDifferenceThatMatchesNoReplyCoversNoKeys() {
        var verdict = verdict(
                "reply and keys",
                outcome("GETSET s1 x", "a", Map.of(S1, string("1", -1))),
                outcome("GETSET s1 x", "a", Map.of()));
        assertEquals(List.of("data of s1@0"), kinds(verdict));
    }

    @Test
    void decimalsMayDifferOnlyInTheirLastDigits() {
        assertTrue(acceptsReplies("INCRBYFLOAT s1 1", "17179869184.10000000055879354", "17179869184.1"));
        assertFalse(acceptsReplies("INCRBYFLOAT s1 1", "42.000001", "42"));
        assertFalse(acceptsReplies("ZSCORE z1 a", "3663832751688490", "3663832751688491"));
        assertFalse(acceptsReplies("GET s1", "1.0", "1"));
    }

    @Test
    void expiryTimesArePartOfTheData() {
        assertTrue(acceptsExpiries(5000, 5050));
        assertFalse(acceptsExpiries(5000, 6000));
        assertFalse(acceptsExpiries(5000, -1));
    }

    @Test
    void replicaMustHaveTheSameExpiryTimeToTheMillisecond() {
        assertEquals(
                1,
                Verdict.ofReplica(Map.of(S1, string("a", 5000)), Map.of(S1, string("a", 5001)))
                        .size());
    }

    @Test
    void orderOfEventsIsCompared() {
        var events = List.of(new Event("set", S1), new Event("expire", S1));
        var verdict = verdict(
                "events",
                new Outcome(List.of(), events, Map.of()),
                new Outcome(List.of(), events.reversed(), Map.of()));
        assertEquals(List.of("events"), kinds(verdict));
    }

    @Test
    void everyKnownDifferenceNeedsAnExample() {
        assertThrows(IllegalArgumentException.class, () -> Excuse.parseAll(EXCUSE.formatted("reply")));
        for (var server : RealServer.values()) {
            assertFalse(Excuse.of(server).isEmpty());
        }
    }

    private static boolean acceptsReplies(String command, String theirs, String ours) {
        return kinds(verdict("reply", outcome(command, theirs, Map.of()), outcome(command, ours, Map.of())))
                .isEmpty();
    }

    private static boolean acceptsExpiries(long theirsMs, long oursMs) {
        var theirs = outcome("SETEX s1 5 a", "OK", Map.of(S1, string("a", theirsMs)));
        var ours = outcome("SETEX s1 5 a", "OK", Map.of(S1, string("a", oursMs)));
        return kinds(verdict("reply", theirs, ours)).isEmpty();
    }

    private static Verdict verdict(String scope, Outcome theirs, Outcome ours) {
        var excuses = Excuse.parseAll(EXCUSE.formatted(scope) + "example: GETSET s1 x");
        return new Verdict(excuses, new Tolerance(100, false), theirs, ours);
    }

    private static List<String> kinds(Verdict verdict) {
        return verdict.differences().stream().map(Verdict.Difference::kind).toList();
    }

    private static Outcome outcome(String command, String reply, Map<KeyState, Reply> data) {
        return new Outcome(List.of(new Answer(Command.parse(command), new Reply('$', reply))), List.of(), data);
    }

    private static Reply string(String value, long expiryMs) {
        var parts = List.of(new Reply('$', "string"), new Reply(':', Long.toString(expiryMs)), new Reply('$', value));
        return ReplyRules.ofData(new Reply('*', "", parts));
    }
}
