package io.redpoll.testing;

import java.util.List;

/// A reply with its RESP types, so that a map is not mistaken for an array.
///
/// @param type the first byte of the reply, or [#NIL]
/// @param text the content of a reply that has no items; for nil, the type that it was sent as
/// @param items the elements of an array or set; for a map, keys and values alternating
public record Reply(char type, String text, List<Reply> items) {
    public static final char NIL = '_';

    public Reply(char type, String text) {
        this(type, text, List.of());
    }

    public boolean isError() {
        return type == '-' || type == '!';
    }

    public boolean isNumber() {
        return type == ':';
    }

    public boolean hasItems() {
        return type == '*' || type == '~' || type == '%' || type == '>';
    }

    public long number() {
        return Long.parseLong(text);
    }

    public Reply withText(String other) {
        return new Reply(type, other, items);
    }

    public Reply withItems(List<Reply> others) {
        return new Reply(type, text, others);
    }

    /// Looks up a key in a map, which in RESP2 is sent as an array.
    public Reply get(String key) {
        for (int i = 0; i + 1 < items.size(); i += 2) {
            if (items.get(i).text.equals(key)) {
                return items.get(i + 1);
            }
        }
        return new Reply(NIL, "");
    }

    @Override
    public String toString() {
        if (hasItems()) {
            return (type == '*' ? "" : type) + "["
                    + String.join(", ", items.stream().map(Reply::toString).toList()) + "]";
        }
        return type + escapeUnprintable(text);
    }

    /// Escapes unprintable bytes as `\xhh`.
    public static String escapeUnprintable(String text) {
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
