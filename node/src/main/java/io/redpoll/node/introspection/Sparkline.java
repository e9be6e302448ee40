package io.redpoll.node.introspection;

import io.redpoll.node.metrics.LatencyEvents.Sample;
import java.util.List;

/// A graph of samples made of characters: a column for each, four lines high, and below it the sample's age.
final class Sparkline {
    private static final int ROWS = 4;
    private static final int COLUMNS = 80;

    /// The characters for the top of a column, from low to high within its line.
    private static final String COLUMN_TOP_CHARS = "_o#";

    private Sparkline() {}

    /// @param nowSeconds the current time, in seconds since 1970
    static void draw(List<Sample> samples, long nowSeconds, StringBuilder to) {
        for (int from = 0; from < samples.size(); from += COLUMNS) {
            if (from > 0) {
                to.append('\n');
            }
            drawSampleRange(samples, from, Math.min(samples.size(), from + COLUMNS), nowSeconds, to);
        }
    }

    private static void drawSampleRange(List<Sample> samples, int from, int end, long nowSeconds, StringBuilder to) {
        long low = samples.stream().mapToLong(Sample::durationMs).min().orElse(0);
        long high = samples.stream().mapToLong(Sample::durationMs).max().orElse(0);
        int steps = ROWS * COLUMN_TOP_CHARS.length();
        for (int row = ROWS - 1; row >= 0; row--) {
            for (int i = from; i < end; i++) {
                long above = samples.get(i).durationMs() - low;
                int step = (int) Math.min(steps - 1, above * steps / Math.max(1, high - low));
                int inRow = step - row * COLUMN_TOP_CHARS.length();
                to.append(inRow < 0 ? ' ' : inRow >= COLUMN_TOP_CHARS.length() ? '|' : COLUMN_TOP_CHARS.charAt(inRow));
            }
            to.append('\n');
        }
        var labels = samples.subList(from, end).stream()
                .map(sample -> formatAge(nowSeconds - sample.timestampSeconds()))
                .toList();
        int height = labels.stream().mapToInt(String::length).max().orElse(0);
        to.append('\n');
        for (int line = 0; line < height; line++) {
            for (var label : labels) {
                to.append(line < label.length() ? label.charAt(line) : ' ');
            }
            to.append('\n');
        }
    }

    private static String formatAge(long seconds) {
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3600) {
            return seconds / 60 + "m";
        }
        return seconds < 24 * 3600 ? seconds / 3600 + "h" : seconds / (24 * 3600) + "d";
    }
}
