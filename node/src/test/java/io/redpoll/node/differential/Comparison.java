package io.redpoll.node.differential;

import io.redpoll.node.differential.Outcome.KeyState;
import io.redpoll.node.differential.Verdict.Difference;
import io.redpoll.testing.Await;
import io.redpoll.testing.Reply;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Sends the same steps to a real server and to a node that has a replica.
///
/// After every step it compares the replies, the blocked clients, the keyspace events and all data, and then the
/// replica with its master. So both servers begin each step with the same data, and a difference is always caused by
/// the step that shows it. Keys that differ for an accepted reason are deleted on both servers, and the run continues.
final class Comparison implements AutoCloseable {
    /// @param kind the same for failures that probably have the same cause
    record Failure(String kind, String description) {}

    /// Allows for clocks that are cached or rounded.
    private static final long CLOCK_ERROR_MS = 20;

    private static final int SHOWN_CHARS_MAX = 4000;

    private final ObservedServer theirs;
    private final ObservedServer ours;
    private final ObservedServer replica;

    private Map<KeyState, Reply> ourData = Map.of();
    private long longestStepMs;

    Comparison(int theirPort, int ourPort, int replicaPort) throws IOException {
        theirs = new ObservedServer(theirPort);
        ours = new ObservedServer(ourPort);
        replica = new ObservedServer(replicaPort);
        Await.until(
                "the replica follows its master",
                () -> replica.require("INFO", "replication").text().contains("master_link_status:up"));
    }

    /// Runs steps on empty servers, up to the end or to the first difference that is not excused.
    ///
    /// @param protocol 2 or 3
    /// @param events the value of `notify-keyspace-events`
    Optional<Failure> run(List<Step> steps, List<Excuse> excuses, int protocol, String events) throws IOException {
        theirs.reset(protocol, events);
        ours.reset(protocol, events);
        replica.require("HELLO", Integer.toString(protocol));
        ourData = Map.of();
        longestStepMs = 0;
        for (var step : steps) {
            boolean needsClient =
                    step.form() == Step.Form.BLOCKING && theirs.blockedCount() == ObservedServer.BLOCKED_MAX;
            var failure = needsClient ? run(Step.UNBLOCK, excuses) : Optional.<Failure>empty();
            if (failure.isEmpty()) {
                failure = run(step, excuses);
            }
            if (failure.isPresent()) {
                return failure;
            }
        }
        return Optional.empty();
    }

    private Optional<Failure> run(Step step, List<Excuse> excuses) throws IOException {
        try {
            return compare(step, excuses);
        } catch (IOException e) {
            throw new IOException("no reply in the step " + step, e);
        }
    }

    private Optional<Failure> compare(Step step, List<Excuse> excuses) throws IOException {
        long beganNs = System.nanoTime();
        theirs.send(step);
        ours.send(step);
        var their = theirs.receive(step, List.of());
        var our = ours.receive(step, their.answers());
        longestStepMs = Math.max(longestStepMs, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));

        // A time to live depends on two steps: the one that set it, and the one that reads it.
        var verdict = new Verdict(excuses, new Tolerance(2 * longestStepMs + CLOCK_ERROR_MS, false), their, our);
        var differences = verdict.differences();
        if (differences.isEmpty() && !our.data().equals(ourData)) {
            ours.awaitReplica();
            differences = Verdict.ofReplica(our.data(), replica.data());
        }
        if (!differences.isEmpty()) {
            return Optional.of(failure(step, their, differences.getFirst()));
        }
        ourData = our.data();
        if (!verdict.keysToDelete().isEmpty() || theirs.blockedCount() != ours.blockedCount()) {
            theirs.delete(verdict.keysToDelete());
            ours.delete(verdict.keysToDelete());
            ourData = ours.data();
        }
        return Optional.empty();
    }

    private Failure failure(Step step, Outcome their, Difference difference) {
        var text = new StringBuilder(difference.kind());
        line(text, "step", step);
        line(text, "expected", difference.theirs());
        line(text, "found", difference.ours());
        var commands = their.answers().stream().map(Outcome.Answer::command).toList();
        commands.stream()
                .filter(command ->
                        step.form() != Step.Form.TRANSACTION && !step.commands().contains(command))
                .forEach(command -> line(text, "blocked", command));
        ourData.forEach((key, value) -> {
            if (commands.stream().anyMatch(command -> command.hasKey(key.name()))) {
                line(text, key + " was", value);
            }
        });
        var cause = step.commands().isEmpty() ? "" : step.commands().getLast().name();
        var kind = difference.kind().replaceAll(" of .*@.*", "");
        return new Failure(kind.startsWith("reply") ? kind : kind + " after " + cause, text.toString());
    }

    private static void line(StringBuilder text, String label, Object value) {
        var shown = value.toString();
        text.append("\n    %-9s %s".formatted(label, shown.substring(0, Math.min(shown.length(), SHOWN_CHARS_MAX))));
    }

    @Override
    public void close() throws IOException {
        theirs.close();
        ours.close();
        replica.close();
    }
}
