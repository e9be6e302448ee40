package io.redpoll.node.command;

import com.google.common.base.Splitter;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.DialectTable.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// The rows of the kind [Kind#COMMAND] of one dialect, which change the declarations of commands.
final class DialectAdjustments {
    private record Adjustment(String property, String value) {}

    private final Map<String, List<Adjustment>> byCommandName = new HashMap<>();

    DialectAdjustments(Dialect dialect) {
        dialect.rows(Kind.COMMAND).forEach((subject, value) -> {
            var parts = subject.split(" of ", 2);
            var adjustment = new Adjustment(parts[0], value.equals("none") ? "" : value);
            for (var name : words(parts[1])) {
                byCommandName.computeIfAbsent(name, _ -> new ArrayList<>()).add(adjustment);
            }
        });
    }

    /// The command as the dialect has it. The given one must not be used any more.
    Command applyTo(Command command) {
        var adjustments = byCommandName.get(command.name);
        if (adjustments == null) {
            return command;
        }
        var declaration = command.declaration();
        adjustments.forEach(adjustment -> apply(adjustment.property, adjustment.value, declaration));
        return declaration.by(command.handler);
    }

    private static void apply(String property, String value, Declaration to) {
        switch (property) {
            case "flags" -> words(value).forEach(change -> changeFlag(change, to.flags));
            case "arity" -> to.arity(Integer.parseInt(value));
            case "tips" -> to.clientTips = words(value);
            case "key flags" -> to.documentedKeyFlags = words(value);
            case "since" -> to.sinceVersion = value;
            case "arguments" -> to.documentedSyntax = new Syntax(to.syntax.commandName() + " " + value);
            case "deprecation" -> {
                var parts = value.split(" ", 2);
                to.deprecation = new Declaration.Deprecation(parts[0], parts[1]);
            }
            default -> throw new IllegalArgumentException("a command has no property " + property);
        }
    }

    private static void changeFlag(String change, Set<Flag> flags) {
        var flag = Stream.of(Flag.values())
                .filter(known -> known.protocolName().equals(change.substring(1)))
                .findFirst()
                .orElseThrow();
        if (change.startsWith("+")) {
            flags.add(flag);
        } else {
            flags.remove(flag);
        }
    }

    private static List<String> words(String text) {
        return Splitter.on(' ').omitEmptyStrings().splitToList(text);
    }
}
