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
    private static final String ERROR = "(error) ";
    private static final int TIMEOUT_MS = 5_000;

    private Replies() {}

    /// @throws OperatorException if the reply is an error, with its text
    static String require(@Nullable Object reply) {
        if (reply instanceof String text && text.startsWith(ERROR)) {
            throw new OperatorException(text.substring(ERROR.length()));
        }
        return String.valueOf(reply);
    }

    /// Runs a command. Text arguments are sent in ASCII, and each string of the reply is a `byte[]`.
    ///
    /// @throws OperatorException if the node refuses
    static @Nullable Object of(ServerConnection resp, Object... words) {
        var reply = resp.callBytes(TIMEOUT_MS, List.of(Pipeline.words(words)));
        if (reply instanceof String error) {
            require(error);
        }
        return reply;
    }

    /// The elements of a reply; none if it is not a list.
    static List<?> list(@Nullable Object reply) {
        return reply instanceof List<?> elements ? elements : List.of();
    }

    /// The value that follows a name in a list of names and values; null if there is none.
    static @Nullable Object field(@Nullable Object reply, String name) {
        var fields = list(reply);
        for (int i = 0; i + 1 < fields.size(); i += 2) {
            if (shown(fields.get(i)).equals(name)) {
                return fields.get(i + 1);
            }
        }
        return null;
    }

    /// A list of names and values as an object of numbers and texts.
    static ObjectNode fields(List<?> fields) {
        var json = Json.object();
        for (int i = 0; i + 1 < fields.size(); i += 2) {
            if (fields.get(i + 1) instanceof Long number) {
                json.put(shown(fields.get(i)), number);
            } else if (fields.get(i + 1) != null) {
                json.put(shown(fields.get(i)), shown(fields.get(i + 1)));
            }
        }
        return json;
    }

    static String shown(@Nullable Object element) {
        return element instanceof byte[] bytes ? KeyName.shown(bytes) : String.valueOf(element);
    }
}
