package io.redpoll.node.differential;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// A known difference from a real server. `differential.txt` lists them, and describes their format.
///
/// @param servers the dialects of the servers that differ
/// @param examples each fails without this excuse, on each of the servers
record Excuse(
        String reason,
        List<String> servers,
        Scope scope,
        Pattern command,
        Pattern theirs,
        Pattern ours,
        List<String> examples) {
    /// What an excuse covers.
    enum Scope {
        /// One reply. Data and events must still be equal.
        REPLY,
        /// One reply, and the data and events of the keys of that command.
        REPLY_AND_KEYS,
        /// The data of the keys of one command, and their events.
        KEYS,
        /// Single named values, such as the `lag` of a group, in one reply and in the keys of that command.
        FIELDS,
        /// Single events for the keys of one command. The other events must be equal, and in the same order.
        EVENTS
    }

    /// The excuses of `differential.txt` for one server.
    static List<Excuse> of(RealServer server) {
        try (var in = Excuse.class.getResourceAsStream("/differential.txt")) {
            return parseAll(new String(in.readAllBytes(), StandardCharsets.UTF_8)).stream()
                    .filter(excuse -> excuse.servers.contains(server.dialect()))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static List<Excuse> parseAll(String text) {
        return Arrays.stream(text.split("\n\n", -1))
                .map(block ->
                        block.lines().filter(line -> !line.startsWith("#")).toList())
                .filter(lines -> !lines.isEmpty())
                .map(Excuse::parse)
                .toList();
    }

    private static Excuse parse(List<String> lines) {
        var servers = List.of(one(lines, "servers").split(" ", -1));
        servers.forEach(server -> RealServer.valueOf(server.toUpperCase(Locale.ROOT)));
        return new Excuse(
                one(lines, "reason"),
                servers,
                Scope.valueOf(one(lines, "covers").replace(' ', '_').toUpperCase(Locale.ROOT)),
                Pattern.compile(one(lines, "command"), Pattern.CASE_INSENSITIVE),
                Pattern.compile(one(lines, "theirs")),
                Pattern.compile(one(lines, "ours")),
                all(lines, "example"));
    }

    private static String one(List<String> lines, String field) {
        var values = all(lines, field);
        if (values.size() > 1) {
            throw new IllegalArgumentException("an excuse has more than one " + field + ": " + lines);
        }
        return values.getFirst();
    }

    private static List<String> all(List<String> lines, String field) {
        var values = new ArrayList<String>();
        for (var line : lines) {
            if (line.startsWith(field + ":")) {
                values.add(line.substring(field.length() + 1).strip());
            }
        }
        if (values.isEmpty()) {
            throw new IllegalArgumentException("an excuse has no " + field + ": " + lines);
        }
        return values;
    }

    boolean isFor(Command sent) {
        return command.matcher(sent.toString()).matches();
    }

    boolean matches(Command sent, String theirText, String ourText) {
        return isFor(sent)
                && theirs.matcher(theirText).matches()
                && ours.matcher(ourText).matches();
    }

    /// Whether an event has one of the two names. It is ignored on both servers, whichever of them sent it.
    boolean matchesEvent(Command sent, String name) {
        return isFor(sent)
                && (theirs.matcher(name).matches() || ours.matcher(name).matches());
    }

    boolean coversKeys() {
        return scope == Scope.REPLY_AND_KEYS || scope == Scope.KEYS;
    }
}
