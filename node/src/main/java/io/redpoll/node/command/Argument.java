package io.redpoll.node.command;

import com.google.common.base.Ascii;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One argument of a command's syntax, or a group of arguments.
///
/// @param keyword the keyword before the argument; for a [ArgumentType#PURE_TOKEN], the keyword itself
/// @param nestedArguments the choices of a [ArgumentType#ONEOF], or the arguments of a [ArgumentType#BLOCK] in order;
///     else empty
record Argument(
        String name,
        ArgumentType type,
        @Nullable String keyword,
        boolean isOptional,
        boolean isMultiple,
        boolean repeatsKeyword,
        List<Argument> nestedArguments) {
    static Argument ofNameAndType(String name, ArgumentType type) {
        return new Argument(name, type, null, false, false, false, List.of());
    }

    static Argument pureToken(String token) {
        return ofNameAndType(Ascii.toLowerCase(token), ArgumentType.PURE_TOKEN).withKeyword(token);
    }

    static Argument group(ArgumentType type, List<Argument> parts) {
        var separator = type == ArgumentType.ONEOF ? "-or-" : "-";
        var name = String.join(separator, parts.stream().map(Argument::name).toList());
        return new Argument(name, type, null, false, false, false, parts);
    }

    /// A copy of this argument with `token` as the keyword before it; null for no keyword.
    Argument withKeyword(@Nullable String token) {
        return new Argument(name, type, token, isOptional, isMultiple, repeatsKeyword, nestedArguments);
    }

    Argument asOptional() {
        return new Argument(name, type, keyword, true, isMultiple, repeatsKeyword, nestedArguments);
    }

    /// A copy of this argument that may be repeated.
    ///
    /// @param repeatsToken whether the keyword is repeated before each occurrence
    Argument asMultiple(boolean repeatsToken) {
        return new Argument(name, type, keyword, isOptional, true, repeatsToken, nestedArguments);
    }

    /// The minimum number of words that this argument takes in a call; 0 if it is optional.
    int wordCountMin() {
        return isOptional ? 0 : wordsPerOccurrenceMin();
    }

    /// The minimum number of words in one occurrence of this argument.
    int wordsPerOccurrenceMin() {
        return switch (type) {
            case PURE_TOKEN -> 1;
            case ONEOF ->
                keywordCount()
                        + nestedArguments.stream()
                                .mapToInt(Argument::wordCountMin)
                                .min()
                                .orElse(0);
            case BLOCK ->
                keywordCount()
                        + nestedArguments.stream()
                                .mapToInt(Argument::wordCountMin)
                                .sum();
            default -> keywordCount() + 1;
        };
    }

    private int keywordCount() {
        return keyword == null ? 0 : 1;
    }

    /// Whether it always takes the same number of words.
    boolean hasFixedWordCount() {
        if (isOptional || isMultiple) {
            return false;
        }
        return nestedArguments.stream().allMatch(Argument::hasFixedWordCount)
                && (type != ArgumentType.ONEOF
                        || nestedArguments.stream()
                                        .mapToInt(Argument::wordCountMin)
                                        .distinct()
                                        .count()
                                <= 1);
    }

    boolean containsKey() {
        return type == ArgumentType.KEY || nestedArguments.stream().anyMatch(Argument::containsKey);
    }
}
