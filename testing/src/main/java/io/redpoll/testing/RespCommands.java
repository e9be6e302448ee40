package io.redpoll.testing;

import java.nio.charset.StandardCharsets;

/// Commands in RESP, as a client sends them and as an append-only file holds them.
public final class RespCommands {
    private RespCommands() {}

    /// Returns the commands as arrays of bulk strings.
    ///
    /// @param commands each with single spaces between its arguments, without quoting, and one character for each
    ///     byte
    public static byte[] encode(String... commands) {
        var text = new StringBuilder();
        for (var command : commands) {
            var words = command.split(" ", -1);
            text.append('*').append(words.length).append("\r\n");
            for (var word : words) {
                text.append('$')
                        .append(word.length())
                        .append("\r\n")
                        .append(word)
                        .append("\r\n");
            }
        }
        return text.toString().getBytes(StandardCharsets.ISO_8859_1);
    }
}
