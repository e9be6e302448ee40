package io.redpoll.node.differential;

import io.redpoll.node.differential.Step.Form;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// A batch of random steps about one subject.
final class RandomSteps {
    private static final int STEPS = 250;

    /// Keys of several types, for commands that pick a key of another type than their own.
    private static final List<Step> OTHER_TYPES = Step.parseAll("""
            SET s1 10
            RPUSH l1 1 2 3
            SADD t1 1 2 a
            HSET h1 a 1 b 2
            XGROUP CREATE x1 ga 0 MKSTREAM
            """);

    private static final List<Step> EQUAL_SCORES = ArgumentValues.NAMES_ONLY.stream()
            .map(key -> Step.parse("ZADD " + key + " 0 a 0 b 0 c 0 d 0 e 0 f 0 g 0 1"))
            .toList();

    private final RandomCommands commands;
    private final List<Excuse> excuses;
    private final Random random;
    private final int protocol;

    private RandomSteps(RandomCommands commands, List<Excuse> excuses, Random random, int protocol) {
        this.commands = commands;
        this.excuses = excuses;
        this.random = random;
        this.protocol = protocol;
    }

    static List<Step> batch(
            Subject subject, List<CommandDocs> documented, List<Excuse> excuses, int protocol, Random random) {
        var groups = subject.groups();
        var values = new ArgumentValues(groups, random, System.currentTimeMillis());
        var generator =
                new RandomSteps(new RandomCommands(documented, subject, values, random), excuses, random, protocol);
        var steps = new ArrayList<>(OTHER_TYPES);
        if (groups.contains("sorted-set")) {
            steps.addAll(EQUAL_SCORES);
        }
        while (steps.size() < STEPS) {
            var step = generator.next();
            if (step.form() != Form.TRANSACTION || !subject.waitsForSeveralKeys()) {
                steps.add(step);
            }
        }
        return steps;
    }

    private Step next() {
        return switch (random.nextInt(20)) {
            case 0 -> transaction();
            case 1 -> script();
            case 2 -> new Step(Form.PCALL, commands.next());
            case 3, 4 ->
                commands.nextBlocking()
                        .map(command -> new Step(Form.BLOCKING, command))
                        .orElseGet(() -> new Step(Form.ALONE, commands.next()));
            default -> new Step(Form.ALONE, random.nextInt(20) == 0 ? askForKeys() : commands.next());
        };
    }

    private Command askForKeys() {
        var words = new ArrayList<>(List.of("COMMAND", "GETKEYS"));
        words.addAll(commands.next().words());
        return new Command(words);
    }

    /// Lua does not keep the order of a map, and over RESP2 a map cannot be told from an array to sort it.
    private Step script() {
        return new Step(protocol == 3 && random.nextBoolean() ? Form.SCRIPT3 : Form.SCRIPT, commands.next());
    }

    private Step transaction() {
        var queued = new ArrayList<Command>();
        do {
            queued.add(commands.next());
        } while (random.nextInt(4) > 0 && !Verdict.mayChangeKeysDifferently(queued.getLast(), excuses));
        return new Step(Form.TRANSACTION, queued);
    }
}
