package io.redpoll.node.differential;

import static java.util.stream.Collectors.joining;

import io.redpoll.testing.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// What is sent between two comparisons of the data.
///
/// As text, it is the command, after the form in lower case unless that is [Form#ALONE]: `script GET s1`. The commands
/// of a transaction are separated by ` & `.
///
/// @param commands several only in a transaction
record Step(Form form, List<Command> commands) {
    enum Form {
        ALONE,
        TRANSACTION,
        SCRIPT,
        /// In a script that gets its replies in RESP3.
        SCRIPT3,
        /// In a script that catches errors, and also returns the Lua type of the reply.
        PCALL,
        /// On a separate connection, which may stay blocked during the next steps.
        BLOCKING,
        /// Not a command for the server: ends the wait of the client that blocked first, with CLIENT UNBLOCK.
        UNBLOCK
    }

    static final Step UNBLOCK = new Step(Form.UNBLOCK, List.of());

    private static final String CALL = "return redis.call(unpack(ARGV))";
    private static final String CALL_3 = "redis.setresp(3); return redis.call(unpack(ARGV))";
    private static final String PCALL = "local r = redis.pcall(unpack(ARGV)); return {type(r), r}";

    Step(Form form, Command command) {
        this(form, List.of(command));
    }

    /// Parses steps that are separated by ` ; ` or by line breaks.
    static List<Step> parseAll(String text) {
        return Arrays.stream(text.strip().split(" ; |\n", -1)).map(Step::parse).toList();
    }

    static Step parse(String text) {
        var form = Arrays.stream(Form.values())
                .filter(each -> each != Form.ALONE && text.startsWith(prefix(each)))
                .findFirst()
                .orElse(Form.ALONE);
        return new Step(
                form,
                Arrays.stream(text.substring(prefix(form).length()).split(" & ", -1))
                        .map(Command::parse)
                        .toList());
    }

    private static String prefix(Form form) {
        return form == Form.ALONE ? "" : form.name().toLowerCase(Locale.ROOT) + " ";
    }

    /// The requests for the main connection.
    List<Command> requests() {
        return switch (form) {
            case ALONE -> commands;
            case TRANSACTION ->
                Stream.of(List.of(Command.of("MULTI")), commands, List.of(Command.of("EXEC")))
                        .flatMap(List::stream)
                        .toList();
            case SCRIPT -> calledBy(CALL);
            case SCRIPT3 -> calledBy(CALL_3);
            case PCALL -> calledBy(PCALL);
            case BLOCKING, UNBLOCK -> List.of();
        };
    }

    private List<Command> calledBy(String script) {
        var words = new ArrayList<>(List.of("EVAL", script, "0"));
        words.addAll(commands.getFirst().words());
        return List.of(new Command(words));
    }

    /// Assigns the replies to the [#requests()] to the commands that produced them.
    List<Outcome.Answer> answers(List<Reply> replies) {
        var requests = requests();
        var answers = new ArrayList<Outcome.Answer>();
        for (int i = 0; i < replies.size(); i++) {
            var reply = replies.get(i);
            if (form == Form.TRANSACTION
                    && i == replies.size() - 1
                    && reply.items().size() == commands.size()) {
                for (int c = 0; c < commands.size(); c++) {
                    answers.add(
                            new Outcome.Answer(commands.get(c), reply.items().get(c)));
                }
            } else if (form == Form.PCALL && reply.items().size() == 2) {
                answers.add(new Outcome.Answer(
                        commands.getFirst(),
                        reply.items().getLast(),
                        reply.items().getFirst().text()));
            } else {
                answers.add(
                        new Outcome.Answer(form == Form.TRANSACTION ? requests.get(i) : commands.getFirst(), reply));
            }
        }
        return answers;
    }

    @Override
    public String toString() {
        return prefix(form) + commands.stream().map(Command::toString).collect(joining(" & "));
    }
}
