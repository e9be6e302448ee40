package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.activity.KeyName;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the beginning of a RESP2 reply of any size. Jedis would keep all of it in memory, and one GET can return
/// 512 MB. If the reply [was cut][#isCut()], the connection must be closed.
final class BoundedReply {
    private static final int DEPTH_MAX = 16;

    /// What an element counts besides its bytes, so that the number of empty elements is limited too.
    private static final int ELEMENT_BYTES = 32;

    /// A simple string or an error.
    record Status(String text, boolean isError) {}

    private final InputStream in;
    private final int bytesMax;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private long bytesLeft;
    private boolean isCut;

    BoundedReply(InputStream in, int bytesMax) {
        this.in = new BufferedInputStream(in);
        this.bytesMax = bytesMax;
    }

    /// The next reply: a [Status], a `Long`, a `byte[]`, a list of replies, or null. A [Status] may be read again after
    /// a timeout, and is always read to its end.
    @Nullable
    Object read() throws IOException {
        bytesLeft = bytesMax;
        isCut = false;
        return read(0);
    }

    /// Whether a part of the last reply is missing.
    boolean isCut() {
        return isCut;
    }

    private @Nullable Object read(int depth) throws IOException {
        var first = line();
        var rest = Arrays.copyOfRange(first, 1, first.length);
        bytesLeft -= ELEMENT_BYTES + rest.length;
        return switch (first[0]) {
            case '+', '-' -> new Status(KeyName.shown(rest), first[0] == '-');
            case ':' -> number(rest);
            case '$' -> string(number(rest));
            case '*' -> list(number(rest), depth);
            default -> throw new IOException("the reply is not RESP2");
        };
    }

    private byte @Nullable [] string(long length) throws IOException {
        if (length < 0) {
            return null;
        }
        int wanted = Math.clamp(bytesLeft, 0, (int) Math.min(length, bytesMax));
        var bytes = in.readNBytes(wanted);
        bytesLeft -= wanted;
        if (wanted < length) {
            isCut = true;
        } else {
            in.skipNBytes(2);
        }
        return bytes;
    }

    private @Nullable List<@Nullable Object> list(long count, int depth) throws IOException {
        if (count < 0) {
            return null;
        }
        var elements = new ArrayList<@Nullable Object>();
        while (elements.size() < count && !isCut) {
            if (bytesLeft <= 0 || depth == DEPTH_MAX) {
                isCut = true;
            } else {
                elements.add(read(depth + 1));
            }
        }
        return elements;
    }

    private byte[] line() throws IOException {
        for (int next = in.read(); next != '\n' || line.size() == 0; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the node has closed the connection");
            }
            if (next != '\r' && line.size() < bytesMax) {
                line.write(next);
            } else if (next != '\r') {
                isCut = true;
            }
        }
        var bytes = line.toByteArray();
        line.reset();
        return bytes;
    }

    private static long number(byte[] digits) {
        return Long.parseLong(new String(digits, US_ASCII));
    }

    /// A reply as redis-cli shows it. Text with several lines, such as that of INFO, is shown without quotes.
    static String text(@Nullable Object reply) {
        if (reply instanceof byte[] bytes) {
            var lines = new String(bytes, US_ASCII);
            if (lines.contains("\n") && lines.chars().allMatch(c -> c == '\r' || c == '\n' || (c >= ' ' && c < 0x7f))) {
                return lines.replace("\r\n", "\n").stripTrailing();
            }
        }
        return text(reply, "");
    }

    private static String text(@Nullable Object reply, String indent) {
        return switch (reply) {
            case null -> "(nil)";
            case Status status -> (status.isError ? "(error) " : "") + status.text;
            case byte[] bytes -> quoted(bytes);
            case List<?> elements when elements.isEmpty() -> "(empty array)";
            case List<?> elements -> {
                int width = Integer.toString(elements.size()).length();
                var lines = new ArrayList<String>();
                for (var element : elements) {
                    var number = Integer.toString(lines.size() + 1);
                    lines.add(" ".repeat(width - number.length()) + number + ") "
                            + text(element, indent + " ".repeat(width + 2)));
                }
                yield String.join("\n" + indent, lines);
            }
            default -> "(integer) " + reply;
        };
    }

    /// Unlike redis-cli, this keeps letters that are not ASCII.
    private static String quoted(byte[] bytes) {
        var shown = KeyName.shown(bytes);
        return shown.contains("\"") || shown.contains("\\") ? KeyName.quoted(bytes) : "\"" + shown + "\"";
    }
}
