package io.redpoll.node.command;

import io.redpoll.node.command.KeySpec.Counted;
import io.redpoll.node.command.KeySpec.Range;
import io.redpoll.node.command.KeySpec.Unknown;
import java.util.ArrayList;
import java.util.List;

/// The key specifications that follow from a syntax, and their short form: first, last and step.
///
/// @param firstKey position of the first key, or 0 if no position is fixed
/// @param lastKey position of the last key; negative counts from the end
/// @param hasMovableKeys whether the short form does not describe all keys
record KeyLayout(List<KeySpec> specs, int firstKey, int lastKey, int keyStep, boolean hasMovableKeys) {
    static KeyLayout of(List<Argument> arguments, int nameWordCount) {
        var specs = new ArrayList<KeySpec>();
        int position = nameWordCount;
        boolean isFixed = true;
        for (int i = 0; i < arguments.size(); i++) {
            var argument = arguments.get(i);
            if (argument.containsKey()) {
                specs.add(isFixed ? specOfArgument(arguments, i, position) : new Unknown());
            }
            isFixed &= argument.hasFixedWordCount();
            position += argument.wordsMin();
        }
        return of(specs);
    }

    static KeyLayout of(List<KeySpec> specs) {
        var brief = legacyKeyRange(specs);
        boolean isMovable = specs.stream().anyMatch(spec -> !(spec instanceof Range));
        return new KeyLayout(List.copyOf(specs), brief.first(), brief.last(), brief.step(), isMovable);
    }

    private static KeySpec specOfArgument(List<Argument> arguments, int index, int position) {
        var argument = arguments.get(index);
        if (argument.type() == ArgumentType.KEY && argument.token() == null && argument.isMultiple()) {
            if (followsNumkeys(arguments, index)) {
                return new Counted(position - 1);
            }
            return specOfRepeatedKeys(arguments, index, position, 1);
        }
        if (argument.type() == ArgumentType.KEY && argument.hasFixedWordCount()) {
            return new Range(position + (argument.token() == null ? 0 : 1), 0, 1);
        }
        if (argument.type() == ArgumentType.BLOCK && argument.isMultiple() && argument.token() == null) {
            var parts = argument.parts();
            if (parts.getFirst().type() == ArgumentType.KEY
                    && parts.stream().allMatch(Argument::hasFixedWordCount)
                    && parts.stream().filter(Argument::containsKey).count() == 1) {
                return followsNumkeys(arguments, index)
                        ? new Counted(position - 1, argument.wordsPerOccurrence())
                        : specOfRepeatedKeys(arguments, index, position, argument.wordsPerOccurrence());
            }
        }
        return new Unknown();
    }

    private static boolean followsNumkeys(List<Argument> arguments, int index) {
        return index > 0 && arguments.get(index - 1).name().equals("numkeys");
    }

    private static KeySpec specOfRepeatedKeys(List<Argument> arguments, int index, int position, int step) {
        var rest = arguments.subList(index + 1, arguments.size());
        if (!rest.stream().allMatch(Argument::hasFixedWordCount)) {
            return new Unknown();
        }
        return new Range(
                position, -1 - rest.stream().mapToInt(Argument::wordsMin).sum(), step);
    }

    /// Computes the first key, last key and step. As in Redis, several ranges are merged only if they are adjacent.
    private static Range legacyKeyRange(List<KeySpec> specs) {
        var none = new Range(0, 0, 0);
        if (specs.size() == 1 && specs.getFirst() instanceof Range range) {
            return withAbsoluteLastKey(range);
        }
        int first = 0;
        int last = 0;
        for (var spec : specs) {
            if (!(spec instanceof Range range)) {
                continue;
            }
            var here = withAbsoluteLastKey(range);
            if (here.step() != 1 || (first > 0 && here.first() != last + 1)) {
                return none;
            }
            first = first == 0 ? here.first() : first;
            last = here.last();
        }
        return first == 0 ? none : new Range(first, last, 1);
    }

    private static Range withAbsoluteLastKey(Range range) {
        return new Range(range.first(), range.last() < 0 ? range.last() : range.first() + range.last(), range.step());
    }
}
