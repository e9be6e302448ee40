package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Hides password hashes from the users of a read-only console, who could guess a password offline and then write.
final class PasswordHashes {
    /// A hash in a line of ACL LIST, or an element of the reply to ACL GETUSER. The reply may be cut within a hash.
    private static final Pattern HASH_PATTERN = Pattern.compile("(?<= #)[0-9a-f]+|^[0-9a-f]{8,}$");

    private PasswordHashes() {}

    /// @param commandName as in COMMAND INFO, such as `acl|list`
    /// @param reply as [ReplyReader] reads it
    static @Nullable Object redact(String commandName, @Nullable Object reply) {
        if (!commandName.equals("acl|list") && !commandName.equals("acl|getuser")) {
            return reply;
        }
        return switch (reply) {
            case null -> null;
            case byte[] text ->
                HASH_PATTERN
                        .matcher(new String(text, ISO_8859_1))
                        .replaceAll("(hidden)")
                        .getBytes(ISO_8859_1);
            case List<?> elements ->
                elements.stream().map(element -> redact(commandName, element)).toList();
            default -> reply;
        };
    }
}
