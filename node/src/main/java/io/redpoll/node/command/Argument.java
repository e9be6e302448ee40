package io.redpoll.node.command;

import com.google.common.base.Ascii;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One argument of a command's syntax, or a group of arguments.
///
/// @param token the keyword before the argument; for a [ArgumentType#PURE_TOKEN], the keyword itself
/// @param parts the choices of a [ArgumentType#ONEOF], or the arguments of a [ArgumentType#BLOCK] in order; else empty
record Argument(
        String name,
        ArgumentType type,
        @Nullable String token,
        boolean isOptional,
        boolean isMultiple,
        boolean repeatsToken,
        List<Argument> parts) {
    static Argument plain(String name, ArgumentType type) {
        return new Argument(name, type, null, false, false, false, List.of());
    }

    static Argument pureToken(String token) {
        return plain(Ascii.toLowerCase(token), ArgumentType.PURE_TOKEN).withKeyword(token);
    }

    static Argument group(ArgumentType type, List<Argument> parts) {
        var separator = type == ArgumentType.ONEOF ? "-or-" : "-";
        var name = String.join(separator, parts.stream().map(Argument::name).toList());
        return new Argument(name, type, null, false, false, false, parts);
    }

    /// A copy of this argument with `token` as the keyword before it; null for no keyword.
    Argument withKeyword(@Nullable String token) {
        return new Argument(name, type, token, isOptional, isMultiple, repeatsToken, parts);
    }

    Argument asOptional() {
        return new Argument(name, type, token, true, isMultiple, repeatsToken, parts);
    }

    /// A copy of this argument that may be repeated.
    ///
    /// @param repeatsToken whether the keyword is repeated before each occurrence
    Argument asMultiple(boolean repeatsToken) {
        return new Argument(name, type, token, isOptional, true, repeatsToken, parts);
    }

    /// The minimum number of words that this argument takes in a call; 0 if it is optional.
    int wordsMin() {
        return isOptional ? 0 : wordsPerOccurrence();
    }

    /// The minimum number of words in one occurrence of this argument.
    int wordsPerOccurrence() {
        return switch (type) {
            case PURE_TOKEN -> 1;
            case ONEOF ->
                keywordCount()
                        + parts.stream().mapToInt(Argument::wordsMin).min().orElse(0);
            case BLOCK ->
                keywordCount() + parts.stream().mapToInt(Argument::wordsMin).sum();
            default -> keywordCount() + 1;
        };
    }

    private int keywordCount() {
        return token == null ? 0 : 1;
    }

    /// Whether it always takes the same number of words.
    boolean hasFixedWordCount() {
        if (isOptional || isMultiple) {
            return false;
        }
        return parts.stream().allMatch(Argument::hasFixedWordCount)
                && (type != ArgumentType.ONEOF
                        || parts.stream()
                                        .mapToInt(Argument::wordsMin)
                                        .distinct()
                                        .count()
                                <= 1);
    }

    boolean containsKey() {
        return type == ArgumentType.KEY || parts.stream().anyMatch(Argument::containsKey);
    }
}
