package io.redpoll.node.command;

import io.redpoll.node.command.KeySpec.Counted;
import io.redpoll.node.command.KeySpec.Range;
import io.redpoll.node.command.KeySpec.Unknown;
import java.util.ArrayList;
import java.util.List;

/// The key specifications that follow from a syntax, and their short form: first, last and step.
///
/// @param firstKeyIndex position of the first key, or 0 if no position is fixed
/// @param lastKeyIndex position of the last key; negative counts from the end
/// @param hasMovableKeys whether the short form does not describe all keys
record KeyLayout(List<KeySpec> specs, int firstKeyIndex, int lastKeyIndex, int keyStep, boolean hasMovableKeys) {
    static KeyLayout of(List<Argument> arguments, int nameWordCount) {
        var specs = new ArrayList<KeySpec>();
        int wordPosition = nameWordCount;
        boolean isPositionFixed = true;
        for (int i = 0; i < arguments.size(); i++) {
            var argument = arguments.get(i);
            if (argument.containsKey()) {
                specs.add(isPositionFixed ? specOfArgument(arguments, i, wordPosition) : new Unknown());
            }
            isPositionFixed &= argument.hasFixedWordCount();
            wordPosition += argument.wordCountMin();
        }
        return of(specs);
    }

    static KeyLayout of(List<KeySpec> specs) {
        var legacyRange = legacyKeyRange(specs);
        boolean isMovable = specs.stream().anyMatch(spec -> !(spec instanceof Range));
        return new KeyLayout(
                List.copyOf(specs),
                legacyRange.firstKeyIndex(),
                legacyRange.lastKeyOffset(),
                legacyRange.keyStep(),
                isMovable);
    }

    private static KeySpec specOfArgument(List<Argument> arguments, int argumentIndex, int wordPosition) {
        var argument = arguments.get(argumentIndex);
        if (argument.type() == ArgumentType.KEY && argument.keyword() == null && argument.isMultiple()) {
            if (followsNumkeys(arguments, argumentIndex)) {
                return new Counted(wordPosition - 1);
            }
            return specOfRepeatedKeys(arguments, argumentIndex, wordPosition, 1);
        }
        if (argument.type() == ArgumentType.KEY && argument.hasFixedWordCount()) {
            return new Range(wordPosition + (argument.keyword() == null ? 0 : 1), 0, 1);
        }
        if (argument.type() == ArgumentType.BLOCK && argument.isMultiple() && argument.keyword() == null) {
            var parts = argument.nestedArguments();
            if (parts.getFirst().type() == ArgumentType.KEY
                    && parts.stream().allMatch(Argument::hasFixedWordCount)
                    && parts.stream().filter(Argument::containsKey).count() == 1) {
                return followsNumkeys(arguments, argumentIndex)
                        ? new Counted(wordPosition - 1, argument.wordsPerOccurrenceMin())
                        : specOfRepeatedKeys(arguments, argumentIndex, wordPosition, argument.wordsPerOccurrenceMin());
            }
        }
        return new Unknown();
    }

    private static boolean followsNumkeys(List<Argument> arguments, int argumentIndex) {
        return argumentIndex > 0 && arguments.get(argumentIndex - 1).name().equals("numkeys");
    }

    private static KeySpec specOfRepeatedKeys(List<Argument> arguments, int argumentIndex, int wordPosition, int step) {
        var followingArguments = arguments.subList(argumentIndex + 1, arguments.size());
        if (!followingArguments.stream().allMatch(Argument::hasFixedWordCount)) {
            return new Unknown();
        }
        return new Range(
                wordPosition,
                -1
                        - followingArguments.stream()
                                .mapToInt(Argument::wordCountMin)
                                .sum(),
                step);
    }

    /// Computes the first key, last key and step. As in Redis, several ranges are merged only if they are adjacent.
    private static Range legacyKeyRange(List<KeySpec> specs) {
        var noKeys = new Range(0, 0, 0);
        if (specs.size() == 1 && specs.getFirst() instanceof Range range) {
            return withAbsoluteLastKey(range);
        }
        int firstKeyIndex = 0;
        int lastKeyIndex = 0;
        for (var spec : specs) {
            if (!(spec instanceof Range range)) {
                continue;
            }
            var absoluteRange = withAbsoluteLastKey(range);
            if (absoluteRange.keyStep() != 1
                    || (firstKeyIndex > 0 && absoluteRange.firstKeyIndex() != lastKeyIndex + 1)) {
                return noKeys;
            }
            firstKeyIndex = firstKeyIndex == 0 ? absoluteRange.firstKeyIndex() : firstKeyIndex;
            lastKeyIndex = absoluteRange.lastKeyOffset();
        }
        return firstKeyIndex == 0 ? noKeys : new Range(firstKeyIndex, lastKeyIndex, 1);
    }

    private static Range withAbsoluteLastKey(Range range) {
        return new Range(
                range.firstKeyIndex(),
                range.lastKeyOffset() < 0 ? range.lastKeyOffset() : range.firstKeyIndex() + range.lastKeyOffset(),
                range.keyStep());
    }
}
