package io.redpoll.cli.importing;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/// Counts the data that an import has skipped, by kind. Any thread may add to it.
final class SkippedData {
    /// The limit for the number of kinds, because they contain names from the source.
    private static final int CATEGORIES_MAX = 100;

    private static final int CATEGORY_LENGTH_MAX = 120;

    /// Valkey's filters, and Redis's in another version.
    private static final Set<String> BLOOM_MODULE_TYPES = Set.of("bloomfltr", "MBbloom--");

    private final Map<String, LongAdder> skippedCountByCategory = new ConcurrentSkipListMap<>();
    private volatile boolean hasSkippedBloomFilters;

    /// @param category what was skipped and why, as a plural noun phrase
    void countSkipped(String category) {
        var truncatedCategory =
                category.length() > CATEGORY_LENGTH_MAX ? category.substring(0, CATEGORY_LENGTH_MAX) + "…" : category;
        boolean hasTooManyCategories = !skippedCountByCategory.containsKey(truncatedCategory)
                && skippedCountByCategory.size() >= CATEGORIES_MAX;
        skippedCountByCategory
                .computeIfAbsent(hasTooManyCategories ? "others" : truncatedCategory, key -> new LongAdder())
                .increment();
    }

    /// Counts a key of a module type.
    void countSkippedModuleData(String moduleTypeName) {
        countSkipped("keys of the module type " + moduleTypeName);
        if (BLOOM_MODULE_TYPES.contains(moduleTypeName)) {
            hasSkippedBloomFilters = true;
        }
    }

    /// Whether later commands with this name must be skipped, too. BF.ADD would create a filter that lacks the items of
    /// the skipped one. A source has only one format of filters, so none was copied.
    boolean mustSkipCommand(String commandName) {
        return hasSkippedBloomFilters && commandName.startsWith("bf.");
    }

    boolean isEmpty() {
        return skippedCountByCategory.isEmpty();
    }

    /// Number of entries that were left out, by kind.
    Map<String, LongAdder> skippedCountByCategory() {
        return skippedCountByCategory;
    }
}
