package io.redpoll.testing;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;

/// Reads replies of RESP for tests, with their types or as text.
///
/// As text, `+OK`, `-ERR …` and `:1` are unchanged; strings become `$text`, nil `$nil`, arrays `[$a, :1]`. Types
/// of RESP3 are shown like the replies of RESP2, so that tests can use the same text for both: a map as a flat
/// array, a boolean as 1 or 0.
public final class ReplyReader {
    private final InputStream in;
    private final Charset charset;

    /// @param charset the charset for decoding strings
    public ReplyReader(InputStream in, Charset charset) {
        this.in = in;
        this.charset = charset;
    }

    /// Reads the next reply or message as text.
    public String readAsText() throws IOException {
        return toText(read());
    }

    /// Reads the next reply or message.
    public Reply read() throws IOException {
        var line = readLine();
        char type = line.charAt(0);
        var rest = line.substring(1);
        return switch (type) {
            case '+', '-', ':', '(', ',', '#', '_' -> new Reply(type, rest);
            case '$', '=', '!' ->
                rest.equals("-1") ? new Reply(Reply.NIL, "$") : new Reply(type, readString(Integer.parseInt(rest)));
            case '*', '~', '>' ->
                rest.equals("-1") ? new Reply(Reply.NIL, "*") : readItems(type, Integer.parseInt(rest));
            case '%' -> readItems(type, 2 * Integer.parseInt(rest));
            default -> throw new IOException("no reply begins with " + type + ": " + line);
        };
    }

    private static String toText(Reply reply) {
        var text = reply.text();
        return switch (reply.type()) {
            case '(' -> ":" + text;
            case ',' -> "$" + text;
            case '#' -> text.equals("t") ? ":1" : ":0";
            case Reply.NIL -> "$nil";
            case '$' -> "$" + escapeLineBreaks(text);
            case '=' -> "$" + escapeLineBreaks(text).substring(4);
            case '*', '~', '>', '%' ->
                reply.items().stream().map(ReplyReader::toText).toList().toString();
            default -> reply.type() + text;
        };
    }

    private static String escapeLineBreaks(String text) {
        return text.replace("\r", "\\r").replace("\n", "\\n");
    }

    /// Reads a reply of any size without storing it.
    ///
    /// @return total length of the strings in it
    public static long skipReply(InputStream in) throws IOException {
        long bytes = 0;
        for (long left = 1; left > 0; left--) {
            int type = in.read();
            long number = readNumber(in);
            switch (type) {
                case '$', '=', '!' -> {
                    in.skipNBytes(number < 0 ? 0 : number + 2);
                    bytes += Math.max(number, 0);
                }
                case '*', '~', '>' -> left += Math.max(number, 0);
                case '%' -> left += 2 * number;
                case '|' -> left += 2 * number + 1;
                default -> {}
            }
        }
        return bytes;
    }

    /// Reads the rest of the line as a number; the result is undefined if it is not a number.
    private static long readNumber(InputStream in) throws IOException {
        long number = 0;
        boolean isNegative = false;
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            isNegative |= next == '-';
            if (next >= '0' && next <= '9') {
                number = number * 10 + next - '0';
            }
        }
        return isNegative ? -number : number;
    }

    private Reply readItems(char type, int count) throws IOException {
        var items = new ArrayList<Reply>();
        for (int i = 0; i < count; i++) {
            items.add(read());
        }
        return new Reply(type, "", items);
    }

    private String readString(int length) throws IOException {
        var bytes = in.readNBytes(length);
        if (bytes.length < length || in.read() != '\r' || in.read() != '\n') {
            throw new EOFException("the server closed the connection");
        }
        return new String(bytes, charset);
    }

    /// Reads the next line, without its end.
    String readLine() throws IOException {
        var line = new ByteArrayOutputStream();
        for (int next = in.read(); next != '\r'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.write(next);
        }
        if (in.read() != '\n') {
            throw new IOException("a line ends in CR alone");
        }
        return line.toString(charset);
    }
}
