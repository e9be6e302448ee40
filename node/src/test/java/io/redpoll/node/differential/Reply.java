package io.redpoll.node.differential;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// A reply with its RESP types, so that a map is not mistaken for an array. Strings are in Latin-1: one char for each
/// byte.
///
/// @param type the first byte of the reply, or [#NIL]
/// @param text the content of a reply that has no items; for nil, the type that it was sent as
/// @param items the elements of an array or set; for a map, keys and values alternating
record Reply(char type, String text, List<Reply> items) {
    static final char NIL = '_';

    /// Not a RESP type: an integer that [ReplyRules] has recognized as a time or a duration in milliseconds.
    static final char MILLISECONDS = 'm';

    /// Like [#MILLISECONDS], in seconds.
    static final char SECONDS = 's';

    Reply(char type, String text) {
        this(type, text, List.of());
    }

    static Reply read(InputStream in) throws IOException {
        var line = line(in);
        char type = line.charAt(0);
        var rest = line.substring(1);
        return switch (type) {
            case '$', '=', '!' ->
                rest.equals("-1") ? new Reply(NIL, "$") : new Reply(type, string(in, Integer.parseInt(rest)));
            case '*', '~', '>' -> rest.equals("-1") ? new Reply(NIL, "*") : items(in, type, Integer.parseInt(rest));
            case '%' -> items(in, type, 2 * Integer.parseInt(rest));
            default -> new Reply(type, rest);
        };
    }

    private static Reply items(InputStream in, char type, int count) throws IOException {
        var items = new ArrayList<Reply>();
        for (int i = 0; i < count; i++) {
            items.add(read(in));
        }
        return new Reply(type, "", items);
    }

    private static String string(InputStream in, int length) throws IOException {
        var bytes = in.readNBytes(length);
        if (bytes.length < length || in.read() != '\r' || in.read() != '\n') {
            throw new EOFException("a string ends early");
        }
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static String line(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (int next = in.read(); next != '\r'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) next);
        }
        in.skipNBytes(1);
        return line.toString();
    }

    boolean isError() {
        return type == '-' || type == '!';
    }

    boolean isNumber() {
        return type == ':';
    }

    boolean hasItems() {
        return type == '*' || type == '~' || type == '%' || type == '>';
    }

    long number() {
        return Long.parseLong(text);
    }

    Reply withText(String other) {
        return new Reply(type, other, items);
    }

    Reply withItems(List<Reply> others) {
        return new Reply(type, text, others);
    }

    /// Looks up a key in a map, which in RESP2 is sent as an array.
    Reply get(String key) {
        for (int i = 0; i + 1 < items.size(); i += 2) {
            if (items.get(i).text.equals(key)) {
                return items.get(i + 1);
            }
        }
        return new Reply(NIL, "");
    }

    /// Describes the reply without its values, so that replies of the same kind get the same text.
    String shape() {
        return switch (type) {
            case '-', '!' ->
                type
                        + text.replaceAll("'[^']*'", "'…'")
                                .replaceAll("-?\\d+", "N")
                                .replaceAll(" script: .*", " in a script");
            case '+', NIL -> type + text;
            case '*', '~', '%', '>' -> (type == '*' ? "" : type) + (items.isEmpty() ? "[]" : "[…]");
            default -> type + "…";
        };
    }

    @Override
    public String toString() {
        if (hasItems()) {
            return (type == '*' ? "" : type) + "["
                    + String.join(", ", items.stream().map(Reply::toString).toList()) + "]";
        }
        return type + printable(text);
    }

    /// Escapes unprintable bytes as `\xhh`.
    static String printable(String text) {
        var shown = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (next < ' ' || next > '~') {
                shown.append(next == '…' ? "…" : "\\x%02x".formatted((int) next));
            } else {
                shown.append(next);
            }
        }
        return shown.toString();
    }
}
