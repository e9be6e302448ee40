package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotComparisonTest {
    /// The slot of `b`.
    private static final int SLOT = 3300;

    @TempDir
    Path directory;

    private Path file(String name, String entries) throws IOException {
        var text = "REDIS0010\u00fe\0" + entries + "\u00ff\0\0\0\0\0\0\0\0";
        return Files.write(directory.resolve(name), text.getBytes(ISO_8859_1));
    }

    /// A master of the source may have old copies of keys that another one has now.
    @Test
    void keysOfOtherMastersAreIgnored() throws IOException {
        var slots = new BitSet();
        slots.set(SLOT);
        var comparison = new SnapshotComparison(
                List.of(file("source", "\0\u0001a\u0003old\0\u0001b\u0003two")),
                List.of(slots),
                List.of(file("target", "\0\u0001b\u0003two")),
                true,
                false,
                0);
        comparison.compareAll();
        assertEquals(List.of(), comparison.differenceLines());
        assertEquals(1, comparison.comparedKeyCount());
    }
}
