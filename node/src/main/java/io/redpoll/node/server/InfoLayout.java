package io.redpoll.node.server;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.DialectTable.Kind;
import io.redpoll.node.metrics.InfoSection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/// The sections and fields of INFO in one dialect: the rows of the kind [Kind#INFO], applied to what the sections
/// write. Immutable.
final class InfoLayout {
    private static final Map<Dialect, InfoLayout> BY_DIALECT = Maps.toMap(List.of(Dialect.values()), InfoLayout::new);

    /// The titles of sections, and the names of fields.
    private final Set<String> hiddenNames = new HashSet<>();
    private final Set<String> sectionsOnRequest = new HashSet<>();
    private final Map<String, String> newFieldNames = new HashMap<>();
    private final Map<String, List<String>> addedLinesBySection = new HashMap<>();

    private InfoLayout(Dialect dialect) {
        for (var other : Dialect.values()) {
            other.rows(Kind.INFO).forEach((subject, value) -> {
                if (value.equals("shown")) {
                    hiddenNames.addAll(namesIn(subject));
                }
            });
        }
        dialect.rows(Kind.INFO).forEach(this::applyRow);
    }

    static InfoLayout of(Dialect dialect) {
        return Objects.requireNonNull(BY_DIALECT.get(dialect));
    }

    private void applyRow(String subject, String value) {
        var words = value.split(" ", 2);
        for (var name : namesIn(subject)) {
            switch (words[0]) {
                case "shown" -> hiddenNames.remove(name);
                case "hidden" -> hiddenNames.add(name);
                case "on" -> sectionsOnRequest.add(name);
                case "named" -> newFieldNames.put(name, words[1]);
                case "always" ->
                    addedLinesBySection
                            .computeIfAbsent(subject.substring(0, subject.indexOf(':')), _ -> new ArrayList<>())
                            .add(name + ":" + words[1]);
                default -> throw new IllegalArgumentException("unknown value for " + subject + ": " + value);
            }
        }
    }

    /// The fields in a row's subject, or the title of its section if it has none.
    private static List<String> namesIn(String subject) {
        int colon = subject.indexOf(": ");
        return colon < 0 ? List.of(subject) : Splitter.on(' ').splitToList(subject.substring(colon + 2));
    }

    boolean has(InfoSection section) {
        return !hiddenNames.contains(section.title());
    }

    boolean showsByDefault(InfoSection section) {
        return section.isShownByDefault() && !sectionsOnRequest.contains(section.title());
    }

    /// Passes a line on with the dialect's name for its field, unless the dialect does not have the field.
    void writeLine(String line, Consumer<String> output) {
        var name = line.substring(0, Math.max(0, line.indexOf(':')));
        if (!hiddenNames.contains(name)) {
            var newName = newFieldNames.get(name);
            output.accept(newName == null ? line : newName + line.substring(name.length()));
        }
    }

    /// The lines that the dialect adds at the end of a section.
    List<String> addedLines(InfoSection section) {
        return addedLinesBySection.getOrDefault(section.title(), List.of());
    }
}
