package io.redpoll.node.server;

import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.SizeHistogram;
import java.util.StringJoiner;

/// INFO keysizes: for each database and type, how many keys have a size from one power of two up to the next.
public final class KeySizesSection implements InfoSection {
    private static final String[] UNITS = {"", "K", "M", "G"};

    private final Keyspace keyspace;
    private final KeyspaceConfig config;

    public KeySizesSection(Keyspace keyspace, KeyspaceConfig config) {
        this.keyspace = keyspace;
        this.config = config;
    }

    @Override
    public String title() {
        return "Keysizes";
    }

    @Override
    public boolean isShownByDefault() {
        return config.dialect().has(Behavior.INFO_SHOWS_KEY_SIZES);
    }

    @Override
    public void writeFields(InfoLines to) {
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            if (keyspace.isInUse(db)) {
                writeDatabase(db, to);
            }
        }
    }

    private void writeDatabase(int db, InfoLines to) {
        for (var histogram : SizeHistogram.values()) {
            var buckets = formatBuckets(keyspace.sizeCounts(db, histogram));
            if (!buckets.isEmpty() && (!histogram.isMemory() || config.countsKeyMemory())) {
                to.addField("db" + db + "_distrib_" + fieldName(histogram), buckets);
            }
        }
    }

    private static String fieldName(SizeHistogram histogram) {
        return switch (histogram) {
            case STRING_BYTES -> "strings_sizes";
            case LIST_ELEMENTS -> "lists_items";
            case SET_MEMBERS -> "sets_items";
            case SORTED_SET_MEMBERS -> "zsets_items";
            case HASH_FIELDS -> "hashes_items";
            case LIST_MEMORY -> "lists_sizes";
            case SET_MEMORY -> "sets_sizes";
            case SORTED_SET_MEMORY -> "zsets_sizes";
            case HASH_MEMORY -> "hashes_sizes";
        };
    }

    /// Such as `0=1,512=7,2K=3`.
    private static String formatBuckets(int[] counts) {
        var text = new StringJoiner(",");
        for (int bucket = 0; bucket < counts.length; bucket++) {
            if (counts[bucket] > 0) {
                text.add((bucket == 0 ? "0" : formatPowerOfTwo(bucket - 1)) + "=" + counts[bucket]);
            }
        }
        return text.toString();
    }

    private static String formatPowerOfTwo(int exponent) {
        return (1 << (exponent % 10)) + UNITS[exponent / 10];
    }
}
