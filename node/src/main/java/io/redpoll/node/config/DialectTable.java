package io.redpoll.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;

/// The one table of all differences between the dialects: the resource `dialects.txt`.
public final class DialectTable {
    /// What a row changes.
    public enum Kind {
        /// The subject is a [Behavior], and the value describes it.
        BEHAVIOR,

        /// The subject is the text of an error, with its code, and the value replaces it. Each `{}` in the subject
        /// stands for any text, which the value repeats at its `{}` of the same number in order.
        ERROR,

        /// Like [#ERROR], for an error, a line of INFO or another text that names the product.
        /// `extended-redis-compatibility` turns these rows off.
        BRAND,

        /// The subject is the title of a section of INFO, and optionally a colon and some of its fields. The value
        /// is `shown` (only these dialects have it), `hidden`, `on request` (not in INFO without arguments),
        /// `named NAME`, or `always VALUE` (added, because nothing here corresponds to it).
        INFO,

        /// The subject is a field of CLIENT LIST that only these dialects have, and the value describes it.
        CLIENT,

        /// The subject is a property, `of`, and the names of commands. The properties `flags` (`+stale -fast`) and
        /// `arity` change how the commands run. `tips`, `key flags`, `since`, `arguments` (a syntax) and
        /// `deprecation` (a version and the replacement) change only what COMMAND says. `none` is empty.
        COMMAND,
    }

    /// One difference.
    ///
    /// @param dialects their names in lower case
    record Row(Kind kind, List<String> dialects, String subject, String value) {}

    static final List<Row> ROWS = readRows();

    private DialectTable() {}

    private static List<Row> readRows() {
        try (var in = Objects.requireNonNull(DialectTable.class.getResourceAsStream("dialects.txt"))) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(DialectTable::parseRow)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Row parseRow(String line) {
        var columns = Splitter.on(" | ").limit(4).splitToList(line);
        if (columns.size() != 4) {
            throw new IllegalArgumentException("a row of dialects.txt needs four columns: " + line);
        }
        return new Row(
                Kind.valueOf(Ascii.toUpperCase(columns.get(0))),
                Splitter.on(' ').splitToList(columns.get(1)),
                columns.get(2),
                columns.get(3));
    }
}
