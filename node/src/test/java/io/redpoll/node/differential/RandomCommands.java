package io.redpoll.node.differential;

import io.redpoll.node.differential.CommandDocs.Argument;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/// Random commands that mostly make sense, with all options that the documentation of a server names.
final class RandomCommands {
    /// Commands for any type of key, besides the group `generic`.
    private static final Set<String> GENERIC = Set.of("echo", "ping", "publish", "dbsize");

    /// Commands that depend on more than the data, or have their own tests.
    private static final Set<String> NOT_COMPARED = Set.of(
            "dump",
            "restore",
            "migrate",
            "wait",
            "waitaof",
            "pfdebug",
            "pfselftest",
            "object|freq",
            "object|refcount",
            "restore-asking",
            "xidmprecord");

    /// Commands that build up data are sent more often, so that the others have something to work on.
    private static final Map<String, Integer> WEIGHTS = Map.of(
            "xadd",
            8,
            "xreadgroup",
            6,
            "xgroup|create",
            2,
            "xclaim",
            2,
            "zadd",
            4,
            "sadd",
            3,
            "hset",
            3,
            "arset",
            3,
            "geoadd",
            3);

    private static final Set<String> BLOCKING = Set.of(
            "blpop",
            "brpop",
            "blmove",
            "brpoplpush",
            "blmpop",
            "bzpopmin",
            "bzpopmax",
            "bzmpop",
            "xread",
            "xreadgroup");

    private static final Set<String> MOVING = Set.of("blmove", "brpoplpush");

    private final List<CommandDocs> ofSubject = new ArrayList<>();
    private final List<CommandDocs> generic = new ArrayList<>();
    private final List<CommandDocs> blocking;
    private final Subject subject;
    private final ArgumentValues values;
    private final Random random;

    /// How many keys, fields or elements the current command has. Some arguments occur once for each of them.
    private int counted;

    /// Whether the current command waits without a timeout.
    private boolean waitsForever;

    RandomCommands(List<CommandDocs> documented, Subject subject, ArgumentValues values, Random random) {
        for (var command : documented) {
            var name = command.name();
            if (NOT_COMPARED.contains(name) || name.endsWith("|help")) {
                continue;
            }
            if (subject.groups().contains(command.group())) {
                ofSubject.addAll(Collections.nCopies(WEIGHTS.getOrDefault(name, 1), command));
            } else if (command.group().equals("generic") || GENERIC.contains(name)) {
                generic.add(command);
            }
        }
        this.blocking = ofSubject.stream()
                .filter(command -> BLOCKING.contains(command.name()))
                .filter(command -> !(subject.waitsForSeveralKeys() && MOVING.contains(command.name())))
                .toList();
        this.subject = subject;
        this.values = values;
        this.random = random;
    }

    /// A command that replies within a few milliseconds. A few have an argument too many or too few.
    Command next() {
        waitsForever = false;
        var words = words(!subject.waitsForSeveralKeys() && random.nextInt(6) == 0 ? generic : ofSubject);
        if (random.nextInt(100) == 0 && words.size() > 1) {
            words.removeLast();
        } else if (random.nextInt(100) == 0) {
            words.add("x");
        }
        return new Command(words);
    }

    /// A command that blocks until it is served; none if the groups have no such command.
    Optional<Command> nextBlocking() {
        waitsForever = true;
        return blocking.isEmpty() ? Optional.empty() : Optional.of(new Command(words(blocking)));
    }

    private List<String> words(List<CommandDocs> choices) {
        var command = choices.get(random.nextInt(choices.size()));
        var words = new ArrayList<>(command.words());
        counted = 0;
        values.beginCommand();
        addAll(command, command.arguments(), words);
        if ((command.name().contains("lex") && command.group().equals("sorted-set"))
                || words.stream().anyMatch(word -> word.equalsIgnoreCase("BYLEX"))) {
            words.set(command.name().equals("zrangestore") ? 2 : 1, ArgumentValues.NAMES_ONLY.get(random.nextInt(3)));
        }
        return words;
    }

    private void addAll(CommandDocs command, List<Argument> arguments, List<String> into) {
        for (int i = 0; i < arguments.size(); i++) {
            var argument = arguments.get(i);
            if (isCountOfNext(arguments, i)) {
                var counted = new ArrayList<String>();
                add(command, arguments.get(++i), counted);
                if (!argument.token().isEmpty()) {
                    into.add(argument.token());
                }
                into.add(random.nextInt(30) == 0 ? values.value(command, argument) : Integer.toString(this.counted));
                into.addAll(counted);
            } else {
                add(command, argument, into);
            }
        }
    }

    private static boolean isCountOfNext(List<Argument> arguments, int i) {
        return arguments.get(i).name().startsWith("num")
                && i + 1 < arguments.size()
                && arguments.get(i + 1).isMultiple();
    }

    private void add(CommandDocs command, Argument argument, List<String> into) {
        if (waitsForever
                && (argument.name().equals("timeout") || argument.token().equals("BLOCK"))) {
            into.addAll(argument.token().isEmpty() ? List.of("0") : List.of("BLOCK", "0"));
            return;
        }
        // XGROUP DELCONSUMER never names this consumer: a node would create it again at once, a server only later.
        if (waitsForever && argument.name().equals("consumer")) {
            into.add("blocked");
            return;
        }
        // Each server divides a scan into other steps, so a large COUNT makes it a single step.
        boolean isScanCount =
                command.name().endsWith("scan") && argument.token().equals("COUNT");
        // An idempotent XADD needs the id `*`.
        if (argument.name().equals("idmp") || (argument.isOptional() && !isScanCount && random.nextInt(3) > 0)) {
            return;
        }
        int times = argument.isMultiple() ? times(command, argument) : 1;
        for (int i = 0; i < times; i++) {
            if (!argument.token().isEmpty() && (i == 0 || argument.repeatsToken())) {
                into.add(random.nextInt(10) == 0 ? argument.token().toLowerCase(Locale.ROOT) : argument.token());
            }
            switch (argument.type()) {
                case "pure-token" -> {}
                case "oneof" -> add(command, choice(argument), into);
                case "block" -> addAll(command, argument.arguments(), into);
                default -> into.add(values.value(command, argument));
            }
        }
    }

    /// Picks one of the alternatives, but never the stream id `*`, which each server generates from its own clock.
    private Argument choice(Argument argument) {
        var choices = argument.arguments().stream()
                .filter(choice -> !choice.token().equals("*"))
                .toList();
        return choices.get(random.nextInt(choices.size()));
    }

    /// How often to repeat an argument. Weights and the ids of XREAD occur once for each key.
    private int times(CommandDocs command, Argument argument) {
        boolean waitsForOneKey = waitsForever
                && (!subject.waitsForSeveralKeys() || command.name().equals("xreadgroup"));
        // Redis 8.6 crashes if HSETEX names a field twice.
        if (waitsForOneKey || command.name().equals("hsetex")) {
            counted = 1;
            return counted;
        }
        if (counted > 0
                && (argument.name().equals("weight") || argument.name().equalsIgnoreCase("id"))
                && random.nextInt(10) > 0) {
            return counted;
        }
        counted = random.nextInt(20) == 0 ? 12 : 1 + random.nextInt(3);
        return counted;
    }
}
