package io.redpoll.node.differential;

import static java.util.stream.Collectors.joining;

import io.redpoll.testing.Reply;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A command with its arguments. As text, words are separated by spaces; `""` is the empty word, and `\xhh` any byte.
record Command(List<String> words) {
    private static final Pattern ESCAPE = Pattern.compile("\\\\x([0-9a-f]{2})");
    private static final Set<String> WITH_SUBCOMMANDS = Set.of("object", "xgroup", "xinfo", "command", "client");

    static Command of(String... words) {
        return new Command(List.of(words));
    }

    static Command parse(String text) {
        return new Command(Arrays.stream(text.strip().split(" +", -1))
                .map(Command::unescape)
                .toList());
    }

    private static String unescape(String word) {
        return word.equals("\"\"")
                ? ""
                : ESCAPE.matcher(word)
                        .replaceAll(escape ->
                                Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1), 16))));
    }

    /// In lower case, `object|encoding` for a subcommand.
    String name() {
        var name = words.getFirst().toLowerCase(Locale.ROOT);
        return WITH_SUBCOMMANDS.contains(name) && words.size() > 1
                ? name + "|" + words.get(1).toLowerCase(Locale.ROOT)
                : name;
    }

    /// Whether the command names a key. No other argument of a generated command looks like a key.
    boolean hasKey(String key) {
        return words.subList(1, words.size()).contains(key);
    }

    @Override
    public String toString() {
        return words.stream()
                .map(word ->
                        word.isEmpty() ? "\"\"" : Reply.escapeUnprintable(word).replace(" ", "\\x20"))
                .collect(joining(" "));
    }
}
