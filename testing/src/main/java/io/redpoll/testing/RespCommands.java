package io.redpoll.testing;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Commands in RESP, as a client sends them and as an append-only file holds them.
public final class RespCommands {
    private RespCommands() {}

    /// Returns the commands as arrays of bulk strings.
    ///
    /// @param commands each with single spaces between its arguments, without quoting, and one character for each
    ///     byte
    public static byte[] encode(String... commands) {
        return Stream.of(commands)
                .map(command -> encodeAsText(List.of(command.split(" ", -1))))
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /// One command as an array of bulk strings. Each character is one byte.
    public static String encodeAsText(List<String> words) {
        var text = new StringBuilder("*" + words.size() + "\r\n");
        for (var word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    /// The bytes of one command.
    public static byte[] encodeWords(List<byte[]> words) {
        var texts = words.stream().map(word -> new String(word, StandardCharsets.ISO_8859_1));
        return encodeAsText(texts.toList()).getBytes(StandardCharsets.ISO_8859_1);
    }
}
