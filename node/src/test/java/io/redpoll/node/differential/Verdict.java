package io.redpoll.node.differential;

import io.redpoll.node.differential.Excuse.Scope;
import io.redpoll.node.differential.Outcome.Answer;
import io.redpoll.node.differential.Outcome.Event;
import io.redpoll.node.differential.Outcome.KeyState;
import io.redpoll.testing.Reply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Compares what two servers did in one step, given that they had the same data before it.
final class Verdict {
    /// @param kind the same for differences that probably have the same cause
    record Difference(String kind, Object theirs, Object ours) {}

    private static final Reply MISSING = new Reply(Reply.NIL, "");

    private final List<Excuse> excuses;
    private final Tolerance tolerance;
    private final List<Command> commands;

    /// The commands whose keys may differ.
    private final List<Command> excused = new ArrayList<>();

    private final List<Difference> differences = new ArrayList<>();
    private final Set<KeyState> keysToDelete = new HashSet<>();

    Verdict(List<Excuse> excuses, Tolerance tolerance, Outcome theirs, Outcome ours) {
        this.excuses = excuses;
        this.tolerance = tolerance;
        commands = theirs.answers().stream().map(Answer::command).toList();
        compareAnswers(theirs.answers(), ours.answers());
        for (var key : differingKeys(theirs.data(), ours.data(), tolerance)) {
            compareKey(
                    key, theirs.data().getOrDefault(key, MISSING), ours.data().getOrDefault(key, MISSING));
        }
        compareEvents(theirs.events(), ours.events());
    }

    /// Whether the keys of a command may differ after it without failing the comparison. In a transaction, such a
    /// command must be the last one, because the replies of later commands could not be compared.
    static boolean mayChangeKeysDifferently(Command command, List<Excuse> excuses) {
        return command.name().equals("spop")
                || command.name().endsWith("incrbyfloat")
                || (command.name().equals("increx") && command.toString().contains("BYFLOAT"))
                || command.name().startsWith("geo")
                || excuses.stream().anyMatch(excuse -> excuse.coversKeys() && excuse.isFor(command));
    }

    /// The differences that nothing excuses.
    List<Difference> differences() {
        return differences;
    }

    /// The keys that differ for an accepted reason. Once they are deleted, both servers have the same data again.
    Set<KeyState> keysToDelete() {
        return keysToDelete;
    }

    private void compareAnswers(List<Answer> theirs, List<Answer> ours) {
        if (theirs.size() != ours.size()) {
            differences.add(new Difference("number of replies", theirs, ours));
            return;
        }
        for (int i = 0; i < theirs.size(); i++) {
            compareAnswer(theirs.get(i), ours.get(i));
        }
    }

    private void compareAnswer(Answer theirs, Answer ours) {
        var command = theirs.command();
        var their = ReplyRules.of(command, theirs.reply());
        var our = ReplyRules.of(command, ours.reply());
        if ((ReplyRules.computesDecimals(command) ? tolerance.withRounding() : tolerance).accepts(their, our)) {
            if (!theirs.luaType().equals(ours.luaType())) {
                differences.add(new Difference("Lua type of " + command.name(), theirs.luaType(), ours.luaType()));
            }
        } else if (isExcused(Scope.REPLY_AND_KEYS, command, their, our)) {
            excused.add(command);
        } else if (!isExcused(Scope.REPLY, command, their, our) && !areFieldsExcused(command, "", their, our)) {
            differences.add(new Difference(
                    "reply to " + command.name() + ": " + shape(their) + " / " + shape(our), their, our));
        }
    }

    private boolean isExcused(Scope scope, Command command, Reply theirs, Reply ours) {
        return excuses.stream()
                .anyMatch(excuse ->
                        excuse.scope() == scope && excuse.matches(command, theirs.toString(), ours.toString()));
    }

    /// Whether two replies differ only in excused fields.
    ///
    /// @param name the item before the replies in their array
    private boolean areFieldsExcused(Command command, String name, Reply theirs, Reply ours) {
        if (!theirs.hasItems()
                || theirs.type() != ours.type()
                || theirs.items().size() != ours.items().size()) {
            return tolerance.accepts(theirs, ours)
                    || excuses.stream()
                            .anyMatch(excuse -> excuse.scope() == Scope.FIELDS
                                    && excuse.matches(command, name + " " + theirs, name + " " + ours));
        }
        var previous = "";
        for (int i = 0; i < theirs.items().size(); i++) {
            if (!areFieldsExcused(
                    command, previous, theirs.items().get(i), ours.items().get(i))) {
                return false;
            }
            previous = theirs.items().get(i).text();
        }
        return true;
    }

    private static List<KeyState> differingKeys(
            Map<KeyState, Reply> theirs, Map<KeyState, Reply> ours, Tolerance tolerance) {
        var keys = new HashSet<>(theirs.keySet());
        keys.addAll(ours.keySet());
        return keys.stream()
                .filter(key -> !tolerance.accepts(theirs.getOrDefault(key, MISSING), ours.getOrDefault(key, MISSING)))
                .toList();
    }

    private void compareKey(KeyState key, Reply theirs, Reply ours) {
        for (var command : commands) {
            if (!command.hasKey(key.name())) {
                continue;
            }
            if (isExcused(Scope.KEYS, command, theirs, ours)) {
                excused.add(command);
            }
            if (excused.contains(command)
                    || isEquivalent(command, theirs, ours)
                    || areFieldsExcused(command, "", theirs, ours)) {
                keysToDelete.add(key);
                return;
            }
        }
        differences.add(new Difference("data of " + key, theirs, ours));
    }

    /// Whether two different values are both correct results of a command.
    private boolean isEquivalent(Command command, Reply theirs, Reply ours) {
        if (command.name().equals("spop")) {
            return theirs.hasItems()
                    && ours.hasItems()
                    && tolerance.accepts(theirs.items().get(1), ours.items().get(1))
                    && theirs.items().get(2).items().size()
                            == ours.items().get(2).items().size();
        }
        return ReplyRules.computesDecimals(command) && tolerance.withRounding().accepts(theirs, ours);
    }

    private void compareEvents(List<Event> theirs, List<Event> ours) {
        if (!theirs.equals(ours) && !unexcused(theirs).equals(unexcused(ours))) {
            differences.add(new Difference("events", theirs, ours));
        }
    }

    private List<Event> unexcused(List<Event> events) {
        return events.stream()
                .filter(event -> commands.stream()
                        .noneMatch(command -> command.hasKey(event.key().name()) && isExcused(command, event)))
                .toList();
    }

    private boolean isExcused(Command command, Event event) {
        return excused.contains(command)
                || excuses.stream()
                        .anyMatch(
                                excuse -> excuse.scope() == Scope.EVENTS && excuse.matchesEvent(command, event.name()));
    }

    /// Compares a replica with its master. There is no excuse here, and times must be equal to the millisecond.
    static List<Difference> ofReplica(Map<KeyState, Reply> master, Map<KeyState, Reply> replica) {
        var differences = new ArrayList<Difference>();
        for (var key : differingKeys(master, replica, Tolerance.NONE)) {
            var expected = master.containsKey(key) ? ReplyRules.replicatedPart(master.get(key)) : MISSING;
            var found = replica.containsKey(key) ? ReplyRules.replicatedPart(replica.get(key)) : MISSING;
            if (!expected.equals(found)) {
                differences.add(new Difference("replica's data of " + key, expected, found));
            }
        }
        return differences;
    }

    /// Describes the reply without its values, so that replies of the same kind get the same text.
    private static String shape(Reply reply) {
        char type = reply.type();
        var text = reply.text();
        return switch (type) {
            case '-', '!' ->
                type
                        + text.replaceAll("'[^']*'", "'…'")
                                .replaceAll("-?\\d+", "N")
                                .replaceAll(" script: .*", " in a script");
            case '+', Reply.NIL -> type + text;
            case '*', '~', '%', '>' ->
                (type == '*' ? "" : type) + (reply.items().isEmpty() ? "[]" : "[…]");
            default -> type + "…";
        };
    }
}
