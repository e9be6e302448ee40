package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.activity.KeyName;
import io.redpoll.proto.resp.ReplyReader.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Shows the replies of a [ReplyReader] to a user.
final class ReplyText {
    private ReplyText() {}

    /// A simple string or an error, with escapes for bytes that are not printable.
    static String displayText(Status status) {
        return KeyName.displayText(status.bytes());
    }

    /// A reply as redis-cli shows it. Text with several lines, such as that of INFO, is shown without quotes.
    static String formatReply(@Nullable Object reply) {
        if (reply instanceof byte[] bytes) {
            var text = new String(bytes, US_ASCII);
            if (text.contains("\n") && text.chars().allMatch(c -> c == '\r' || c == '\n' || (c >= ' ' && c < 0x7f))) {
                return text.replace("\r\n", "\n").stripTrailing();
            }
        }
        return formatReply(reply, "");
    }

    private static String formatReply(@Nullable Object reply, String indent) {
        return switch (reply) {
            case null -> "(nil)";
            case Status status -> (status.isError() ? "(error) " : "") + displayText(status);
            case byte[] bytes -> quoted(bytes);
            case List<?> elements when elements.isEmpty() -> "(empty array)";
            case List<?> elements -> {
                int numberWidth = Integer.toString(elements.size()).length();
                var lines = new ArrayList<String>();
                for (var element : elements) {
                    var number = Integer.toString(lines.size() + 1);
                    lines.add(" ".repeat(numberWidth - number.length()) + number + ") "
                            + formatReply(element, indent + " ".repeat(numberWidth + 2)));
                }
                yield String.join("\n" + indent, lines);
            }
            default -> "(integer) " + reply;
        };
    }

    /// Unlike redis-cli, this keeps letters that are not ASCII.
    private static String quoted(byte[] bytes) {
        var displayText = KeyName.displayText(bytes);
        return displayText.contains("\"") || displayText.contains("\\")
                ? KeyName.quoted(bytes)
                : "\"" + displayText + "\"";
    }
}
