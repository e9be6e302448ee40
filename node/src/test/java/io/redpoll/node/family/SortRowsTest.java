package io.redpoll.node.family;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SortRowsTest {
    /// An expected row.
    private record Row(
            String element, double score, @Nullable String text) {}

    private final NativeBytes bytes = new NativeBytes();
    private final NativeBytes otherBytes = new NativeBytes();

    private Slice slice(String text) {
        return bytes.copyOf(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static String random(Random random, int lengthMax) {
        var text = new StringBuilder();
        for (int i = random.nextInt(lengthMax + 1); i > 0; i--) {
            text.append((char) (random.nextInt(3) * 127));
        }
        return text.toString();
    }

    private static List<String> elements(SortRows rows) {
        return IntStream.range(0, rows.rowCount())
                .mapToObj(i -> new String(rows.element(i).toBytes(Integer.MAX_VALUE), StandardCharsets.ISO_8859_1))
                .toList();
    }

    private void holds(Random random, int count, boolean byText, boolean descending, boolean byThemselves) {
        var expected = new ArrayList<Row>();
        try (var rows = new SortRows(byText, descending, (_, _) -> {})) {
            for (int i = 0; i < count; i++) {
                var element = random(random, 12);
                boolean isMissing = !byThemselves && random.nextInt(10) == 0;
                var text = byThemselves ? element : isMissing ? null : random(random, 12);
                double score = byThemselves ? 0 : random.nextInt(20) - 10;
                expected.add(new Row(element, score, text));
                rows.add(slice(element));
            }
            for (int i = 0; i < count && !byThemselves; i++) {
                var row = expected.get(i);
                if (byText) {
                    rows.setSortText(
                            i,
                            row.text == null
                                    ? null
                                    : otherBytes.copyOf(row.text.getBytes(StandardCharsets.ISO_8859_1)));
                } else {
                    rows.setSortScore(i, row.score);
                }
            }
            rows.sort();
            // Latin-1 strings sort in the same order as their bytes.
            Comparator<Row> order = byText
                    ? Comparator.comparing(Row::text, Comparator.nullsFirst(Comparator.naturalOrder()))
                    : Comparator.comparingDouble(Row::score).thenComparing(Row::element);
            expected.sort(descending ? order.reversed() : order);
            assertEquals(expected.stream().map(Row::element).toList(), elements(rows));
        }
    }

    @Test
    void rowsAreSortedByTextOrScore() {
        var random = new Random(Seed.get());
        for (int round = 0; round < 400; round++) {
            int count = random.nextInt(round % 20 == 0 ? 3000 : 40);
            holds(random, count, random.nextBoolean(), random.nextBoolean(), random.nextBoolean());
        }
    }

    @Test
    void elementsLargerThanAChunkAreKept() {
        try (var rows = new SortRows(true, false, (_, _) -> {})) {
            var large = "b".repeat(3_000_000);
            rows.add(slice(large));
            rows.add(slice("a"));
            rows.add(slice(""));
            rows.sort();
            assertEquals(List.of("", "a", large), elements(rows));
        }
    }

    @Test
    void memoryIsCheckedOnceAllocationsAddUpToALargeSize() {
        var totals = new ArrayList<Long>();
        var element = slice("x".repeat(1_000_000));
        try (var rows = new SortRows(true, false, (_, total) -> totals.add(total))) {
            rows.add(element);
            assertEquals(0, totals.size());

            rows.add(element);
            assertEquals(1, totals.size());
        }
    }
}
