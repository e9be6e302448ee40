package io.redpoll.node.metrics;

import java.util.Locale;
import java.util.function.Consumer;

/// The lines of INFO, `name:value` each.
public final class InfoLines {
    private static final String[] BYTE_UNITS = {"B", "K", "M", "G", "T", "P"};

    private final Consumer<String> lineConsumer;
    private boolean hasWrittenSection;

    /// @param lineConsumer gets each line without its line ending
    public InfoLines(Consumer<String> lineConsumer) {
        this.lineConsumer = lineConsumer;
    }

    /// Begins a section.
    public InfoLines beginSection(String title) {
        if (hasWrittenSection) {
            lineConsumer.accept("");
        }
        hasWrittenSection = true;
        lineConsumer.accept("# " + title);
        return this;
    }

    public InfoLines addField(String name, long value) {
        return addField(name, Long.toString(value));
    }

    /// Line breaks become spaces, because a value may come from a client.
    public InfoLines addField(String name, String value) {
        lineConsumer.accept((name + ':' + value).replace('\r', ' ').replace('\n', ' '));
        return this;
    }

    public InfoLines addField(String name, boolean value) {
        return addField(name, value ? 1 : 0);
    }

    /// A number with a fixed number of decimal places.
    public InfoLines addField(String name, double value, int decimalPlaces) {
        return addField(name, String.format(Locale.ROOT, "%." + decimalPlaces + "f", value));
    }

    /// A percentage with two decimal places.
    public InfoLines addPercentField(String name, long part, long whole) {
        return addField(name, String.format(Locale.ROOT, "%.2f%%", whole == 0 ? 0 : part * 100.0 / whole));
    }

    /// A number of bytes, followed by the same in a readable form: `name` and `name_human`.
    public InfoLines addBytesAndHumanFields(String name, long value) {
        return addField(name, value).addField(name + "_human", formatHumanBytes(value));
    }

    private static String formatHumanBytes(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        int unitIndex = Math.min(BYTE_UNITS.length - 1, (63 - Long.numberOfLeadingZeros(bytes)) / 10);
        return String.format(Locale.ROOT, "%.2f%s", bytes / (double) (1L << (unitIndex * 10)), BYTE_UNITS[unitIndex]);
    }
}
