package io.redpoll.node.server;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;

/// Checks the names of clients and their libraries: they must not break the lines of CLIENT LIST.
final class ClientNames {
    /// The longest name. CLIENT LIST shows the names of all clients.
    private static final int NAME_BYTES_MAX = 1024;

    private ClientNames() {}

    /// @throws CommandException unless the name consists of printable ASCII characters without blanks
    static Slice requireValid(Slice name) {
        return requireValid(name, "Client names");
    }

    /// Like [#requireValid(Slice)], with a description for the error.
    static Slice requireValid(Slice text, String subjectInError) {
        if (text.length() > NAME_BYTES_MAX) {
            throw CommandException.ARGUMENT_TOO_LONG;
        }
        for (int i = 0; i < text.length(); i++) {
            if (text.at(i) < '!' || text.at(i) > '~') {
                throw CommandException.error(
                        subjectInError + " cannot contain spaces, newlines or special characters.");
            }
        }
        return text;
    }
}
