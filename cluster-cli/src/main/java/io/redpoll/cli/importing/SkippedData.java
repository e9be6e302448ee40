package io.redpoll.cli.importing;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/// Counts the data that an import has skipped, by kind. Any thread may add to it.
final class SkippedData {
    /// The limit for the number of kinds, because they contain names from the source.
    private static final int KINDS_MAX = 100;

    private static final int KIND_LENGTH_MAX = 120;

    /// Valkey's filters, and Redis's in another version.
    private static final Set<String> BLOOM_TYPES = Set.of("bloomfltr", "MBbloom--");

    private final Map<String, LongAdder> countsByKind = new ConcurrentSkipListMap<>();
    private volatile boolean hasBloomFilters;

    /// @param kind what was skipped and why, as a plural noun phrase
    void add(String kind) {
        var name = kind.length() > KIND_LENGTH_MAX ? kind.substring(0, KIND_LENGTH_MAX) + "…" : kind;
        boolean exceedsKindsMax = !countsByKind.containsKey(name) && countsByKind.size() >= KINDS_MAX;
        countsByKind
                .computeIfAbsent(exceedsKindsMax ? "others" : name, key -> new LongAdder())
                .increment();
    }

    /// Counts a value or the settings of a module type.
    void addModuleData(String type) {
        add("keys or settings of the module type " + type);
        if (BLOOM_TYPES.contains(type)) {
            hasBloomFilters = true;
        }
    }

    /// Whether later commands with this name must be skipped, too. BF.ADD would create a filter that lacks the items of
    /// the skipped one. A source has only one format of filters, so none was copied.
    boolean mustSkipCommand(String command) {
        return hasBloomFilters && command.startsWith("bf.");
    }

    boolean isEmpty() {
        return countsByKind.isEmpty();
    }

    /// Number of entries that were left out, by kind.
    Map<String, LongAdder> countsByKind() {
        return countsByKind;
    }
}
