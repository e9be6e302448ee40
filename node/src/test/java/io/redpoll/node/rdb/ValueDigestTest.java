package io.redpoll.node.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/// Redis does not replicate every change, and `cluster-cli import --compare` must not report those.
class ValueDigestTest {
    private static final String SPARSE_HEADER = "HYLL\1\0\0\0";

    @Test
    void cachedCountOfAHyperLogLogIsIgnored() {
        long counted = ofString(SPARSE_HEADER + "00000001" + "ab");

        assertEquals(counted, ofString(SPARSE_HEADER + "00000002" + "ab"));
        assertNotEquals(counted, ofString(SPARSE_HEADER + "00000001" + "ac"));
        assertNotEquals(counted, ofString("ab"));
        assertNotEquals(ofString("no sketch 000001"), ofString("no sketch 000002"));
    }

    @Test
    void consumerAffectsTheDigestOnlyIfItHasPendingEntries() {
        assertEquals(ofGroup("owner"), ofGroup("owner", "idle"));
        assertNotEquals(ofGroup("owner"), ofGroup("other"));
    }

    private static long ofString(String value) {
        var digest = new ValueDigest();
        digest.onString(Slice.of(value.getBytes(StandardCharsets.US_ASCII)));
        return digest.value();
    }

    private static long ofGroup(String owner, String... idleConsumers) {
        var digest = new ValueDigest();
        var id = new StreamId(1, 0);
        digest.onConsumerGroup(Slice.of("group"), id, 1);
        digest.onConsumer(Slice.of(owner), 0, 0);
        digest.onPendingEntry(id, 0, 1);
        for (var name : idleConsumers) {
            digest.onConsumer(Slice.of(name), 0, 0);
        }
        return digest.value();
    }
}
