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
    static void draw(List<Sample> samples, long nowSeconds, StringBuilder output) {
        for (int firstSampleIndex = 0; firstSampleIndex < samples.size(); firstSampleIndex += COLUMNS) {
            if (firstSampleIndex > 0) {
                output.append('\n');
            }
            drawSampleRange(
                    samples,
                    firstSampleIndex,
                    Math.min(samples.size(), firstSampleIndex + COLUMNS),
                    nowSeconds,
                    output);
        }
    }

    private static void drawSampleRange(
            List<Sample> samples, int firstSampleIndex, int endSampleIndex, long nowSeconds, StringBuilder output) {
        long minMs = samples.stream().mapToLong(Sample::durationMs).min().orElse(0);
        long maxMs = samples.stream().mapToLong(Sample::durationMs).max().orElse(0);
        int heightLevelCount = ROWS * COLUMN_TOP_CHARS.length();
        for (int row = ROWS - 1; row >= 0; row--) {
            for (int i = firstSampleIndex; i < endSampleIndex; i++) {
                long msAboveMin = samples.get(i).durationMs() - minMs;
                int heightLevel = (int)
                        Math.min(heightLevelCount - 1, msAboveMin * heightLevelCount / Math.max(1, maxMs - minMs));
                int levelWithinRow = heightLevel - row * COLUMN_TOP_CHARS.length();
                output.append(
                        levelWithinRow < 0
                                ? ' '
                                : levelWithinRow >= COLUMN_TOP_CHARS.length()
                                        ? '|'
                                        : COLUMN_TOP_CHARS.charAt(levelWithinRow));
            }
            output.append('\n');
        }
        var ageLabels = samples.subList(firstSampleIndex, endSampleIndex).stream()
                .map(sample -> formatAge(nowSeconds - sample.timestampSeconds()))
                .toList();
        int longestLabelLength =
                ageLabels.stream().mapToInt(String::length).max().orElse(0);
        output.append('\n');
        for (int line = 0; line < longestLabelLength; line++) {
            for (var label : ageLabels) {
                output.append(line < label.length() ? label.charAt(line) : ' ');
            }
            output.append('\n');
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
