package io.redpoll.node.metrics;

import java.util.Locale;
import java.util.function.Consumer;

/// The lines of INFO, `name:value` each.
public final class InfoLines {
    private static final String[] BYTE_UNITS = {"B", "K", "M", "G", "T", "P"};

    private final Consumer<String> output;
    private boolean hasWrittenSection;

    /// @param output gets each line without its line ending
    public InfoLines(Consumer<String> output) {
        this.output = output;
    }

    /// Begins a section.
    public InfoLines beginSection(String title) {
        if (hasWrittenSection) {
            output.accept("");
        }
        hasWrittenSection = true;
        output.accept("# " + title);
        return this;
    }

    public InfoLines line(String name, long value) {
        return line(name, Long.toString(value));
    }

    /// Line breaks become spaces, because a value may come from a client.
    public InfoLines line(String name, String value) {
        output.accept((name + ':' + value).replace('\r', ' ').replace('\n', ' '));
        return this;
    }

    public InfoLines line(String name, boolean value) {
        return line(name, value ? 1 : 0);
    }

    /// A number with a fixed number of decimal places.
    public InfoLines line(String name, double value, int places) {
        return line(name, String.format(Locale.ROOT, "%." + places + "f", value));
    }

    /// A percentage with two decimal places.
    public InfoLines percentLine(String name, long part, long whole) {
        return line(name, String.format(Locale.ROOT, "%.2f%%", whole == 0 ? 0 : part * 100.0 / whole));
    }

    /// A number of bytes, followed by the same in a readable form: `name` and `name_human`.
    public InfoLines bytesAndHumanLines(String name, long value) {
        return line(name, value).line(name + "_human", formatHumanBytes(value));
    }

    private static String formatHumanBytes(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        int unit = Math.min(BYTE_UNITS.length - 1, (63 - Long.numberOfLeadingZeros(bytes)) / 10);
        return String.format(Locale.ROOT, "%.2f%s", bytes / (double) (1L << (unit * 10)), BYTE_UNITS[unit]);
    }
}
