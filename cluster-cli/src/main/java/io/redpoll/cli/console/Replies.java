package io.redpoll.cli.console;

import io.redpoll.cli.activity.KeyName;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/// Checks replies of nodes, and converts them for display.
final class Replies {
    private static final String ERROR_PREFIX = "(error) ";
    private static final int TIMEOUT_MS = 5_000;

    private Replies() {}

    /// @throws OperatorException if the reply is an error, with its text
    static String requireNoError(@Nullable Object reply) {
        if (reply instanceof String text && text.startsWith(ERROR_PREFIX)) {
            throw new OperatorException(text.substring(ERROR_PREFIX.length()));
        }
        return String.valueOf(reply);
    }

    /// Runs a command. Text arguments are sent in ASCII, and each string of the reply is a `byte[]`.
    ///
    /// @throws OperatorException if the node refuses
    static @Nullable Object callOrThrow(ServerConnection connection, Object... words) {
        var reply = connection.callForBinaryReply(TIMEOUT_MS, List.of(Pipeline.toArguments(words)));
        if (reply instanceof String error) {
            requireNoError(error);
        }
        return reply;
    }

    /// The elements of a reply; none if it is not a list.
    static List<?> asList(@Nullable Object reply) {
        return reply instanceof List<?> elements ? elements : List.of();
    }

    /// The value that follows a name in a list of names and values; null if there is none.
    static @Nullable Object fieldValue(@Nullable Object reply, String name) {
        var fields = asList(reply);
        for (int i = 0; i + 1 < fields.size(); i += 2) {
            if (displayText(fields.get(i)).equals(name)) {
                return fields.get(i + 1);
            }
        }
        return null;
    }

    /// A list of names and values as an object of numbers and texts.
    static ObjectNode fieldsToJson(List<?> fields) {
        var json = Json.newObject();
        for (int i = 0; i + 1 < fields.size(); i += 2) {
            if (fields.get(i + 1) instanceof Long number) {
                json.put(displayText(fields.get(i)), number);
            } else if (fields.get(i + 1) != null) {
                json.put(displayText(fields.get(i)), displayText(fields.get(i + 1)));
            }
        }
        return json;
    }

    static String displayText(@Nullable Object element) {
        return element instanceof byte[] bytes ? KeyName.displayText(bytes) : String.valueOf(element);
    }
}
