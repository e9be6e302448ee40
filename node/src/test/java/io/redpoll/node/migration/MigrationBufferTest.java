package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Test;

class MigrationBufferTest {
    @Test
    void onlySmallValuesAreBufferedAtTheMemoryCeiling() {
        var key = Slice.of("key");
        var small = Slice.of("x".repeat(300_000));
        var large = Slice.of("x".repeat(5_000_000));
        try (var buffer = new MigrationBuffer(new MemoryCeiling(256 << 20, () -> 256 << 20, () -> 0))) {
            buffer.onString(0, key, small, Strings.NO_EXPIRY, 0);
            assertThrows(UncheckedIOException.class, () -> buffer.onString(0, key, large, Strings.NO_EXPIRY, 0));
            assertThrows(UncheckedIOException.class, () -> {
                for (int i = 0; i < 20; i++) {
                    buffer.onString(0, key, small, Strings.NO_EXPIRY, 0);
                }
            });
        }
    }
}
