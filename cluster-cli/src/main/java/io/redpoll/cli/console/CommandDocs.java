package io.redpoll.cli.console;

import static io.redpoll.cli.console.Replies.asList;
import static io.redpoll.cli.console.Replies.displayText;
import static io.redpoll.cli.console.Replies.fieldValue;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/// The server's table of commands, for completion and help on the command line.
final class CommandDocs {
    private final Credentials consoleCredentials;

    /// @param consoleCredentials those with which the console was started
    CommandDocs(Credentials consoleCredentials) {
        this.consoleCredentials = consoleCredentials;
    }

    /// Runs a subcommand of COMMAND. Many users may not run it, but its replies are the same for everybody and contain
    /// no data. So the console tries its own credentials first.
    @Nullable
    Object runCommandIntrospection(Session session, Object... arguments) {
        var words = Stream.concat(Stream.of("COMMAND"), Stream.of(arguments)).toArray();
        try {
            return callAnyMaster(session, consoleCredentials, words);
        } catch (OperatorException e) {
            if (!ClusterAccess.isAuthError(e)) {
                throw e;
            }
            return callAnyMaster(session, session.credentials, words);
        }
    }

    private static @Nullable Object callAnyMaster(Session session, Credentials credentials, Object[] words) {
        try (var connection =
                new ServerConnection(Nodes.anyReachableMaster(session.clusterMonitor.latestView()), credentials)) {
            return Replies.callOrThrow(connection, words);
        }
    }

    /// All commands and subcommands with their summary and syntax.
    JsonNode allCommandsJson(Session session) {
        var root = Json.newObject();
        addCommands(asList(runCommandIntrospection(session, "DOCS")), root.putArray("commands"));
        return root;
    }

    private static void addCommands(List<?> namesAndDocs, ArrayNode jsonArray) {
        for (int i = 0; i + 1 < namesAndDocs.size(); i += 2) {
            var docs = namesAndDocs.get(i + 1);
            var command = jsonArray
                    .addObject()
                    .put(
                            "name",
                            displayText(namesAndDocs.get(i)).replace('|', ' ').toUpperCase(Locale.ROOT))
                    .put("syntax", argumentsSyntax(fieldValue(docs, "arguments"), " "));
            for (var name : List.of("summary", "complexity")) {
                command.put(name, fieldValue(docs, name) instanceof byte[] text ? displayText(text) : "");
            }
            addCommands(asList(fieldValue(docs, "subcommands")), jsonArray);
        }
    }

    private static String argumentsSyntax(@Nullable Object arguments, String separator) {
        return asList(arguments).stream().map(CommandDocs::argumentSyntax).collect(Collectors.joining(separator));
    }

    /// An argument as in the command reference of Redis, such as `[EX seconds | KEEPTTL]`.
    private static String argumentSyntax(Object argument) {
        var flags = asList(fieldValue(argument, "flags")).stream()
                .map(Replies::displayText)
                .toList();
        boolean isOptional = flags.contains("optional");
        var token = fieldValue(argument, "token") instanceof byte[] word ? displayText(word) + " " : "";
        var value = switch (displayText(fieldValue(argument, "type"))) {
            case "pure-token" -> "";
            case "block" -> argumentsSyntax(fieldValue(argument, "arguments"), " ");
            case "oneof" -> {
                var choices = argumentsSyntax(fieldValue(argument, "arguments"), " | ");
                yield isOptional && token.isEmpty() ? choices : "<" + choices + ">";
            }
            default -> displayText(fieldValue(argument, "name"));
        };
        var text = (token + value).strip();
        if (flags.contains("multiple")) {
            text += " [" + (flags.contains("multiple_token") || value.isEmpty() ? text : value) + " ...]";
        }
        return isOptional ? "[" + text + "]" : text;
    }
}
