package io.redpoll.node.differential;

import io.redpoll.testing.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// A command as the server's COMMAND DOCS describes it.
///
/// @param name in lower case, `object|encoding` for a subcommand
/// @param group as in the command reference, such as `sorted-set`
record CommandDocs(String name, String group, List<Argument> arguments) {
    /// @param type as in COMMAND DOCS: `key`, `integer`, `oneof`, `block`…
    /// @param token the keyword that precedes the argument, or that is the whole argument; empty if there is none
    /// @param repeatsToken whether the keyword precedes each repetition
    record Argument(
            String name,
            String type,
            String token,
            boolean isOptional,
            boolean isMultiple,
            boolean repeatsToken,
            List<Argument> arguments) {
        private static List<Argument> all(Reply list) {
            return list.items().stream().map(Argument::of).toList();
        }

        private static Argument of(Reply map) {
            var flags = map.get("flags").items().stream().map(Reply::text).toList();
            return new Argument(
                    map.get("name").text(),
                    map.get("type").text(),
                    map.get("token").type() == Reply.NIL ? "" : map.get("token").text(),
                    flags.contains("optional"),
                    flags.contains("multiple"),
                    flags.contains("multiple_token"),
                    all(map.get("arguments")));
        }
    }

    /// Fetches all commands and subcommands of a server. Uses a separate connection, because Redis 8.6 sends more data
    /// than the reply announces.
    static List<CommandDocs> of(int port) throws IOException {
        try (var server = ObservedServer.connect(port)) {
            server.askReply("HELLO", "3");
            var found = new ArrayList<CommandDocs>();
            collect(server.askReply("COMMAND", "DOCS"), found);
            found.sort(Comparator.comparing(CommandDocs::name)); // each server has an order of its own
            return found;
        }
    }

    private static void collect(Reply docs, List<CommandDocs> into) {
        for (int i = 0; i < docs.items().size(); i += 2) {
            var about = docs.items().get(i + 1);
            var children = about.get("subcommands");
            if (children.items().isEmpty()) {
                into.add(new CommandDocs(
                        docs.items().get(i).text(), about.get("group").text(), Argument.all(about.get("arguments"))));
            } else {
                collect(children, into);
            }
        }
    }

    List<String> words() {
        return List.of(name.split("\\|", -1));
    }
}
