package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.Slice;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OverwrittenRecordsTest {
    private final OverwrittenRecords<Part> records = new OverwrittenRecords<>(_ -> new Part(), part -> part.bytes);

    /// While it receives the key `large`, another thread adds a small value.
    private final class Part implements SnapshotSink {
        long bytes;

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            if (key.is("large")) {
                CompletableFuture.runAsync(() -> add(records.smallValueSink(), "small"))
                        .orTimeout(20, TimeUnit.SECONDS)
                        .join();
            }
            bytes += value.length();
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {}
    }

    private static void add(SnapshotSink sink, String key) {
        sink.onString(0, Slice.of(key), Slice.of("value"), 0, 0);
    }

    @Test
    void aSmallValueDoesNotWaitForALargeOne() {
        add(records.largeValueSink(), "large");

        assertEquals(10, records.totalPendingBytes());
    }
}
