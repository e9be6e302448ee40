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

    @Test
    void arrayHasTheSameDigestInEachEncodingOfItsValues() throws RdbException {
        long asText = ofArrayWith("\0\00212");

        assertEquals(asText, ofArrayWith("\1\14\0\0\0\0\0\0\0"));
        assertEquals(asText, ofArrayWith("\3\00212"));
        assertNotEquals(asText, ofArrayWith("\0\00213"));
    }

    /// @param element the tag and the value of the only element
    private static long ofArrayWith(String element) throws RdbException {
        var saved = Slice.of("\34\1\0\5" + element);
        var digest = new ValueDigest();
        try (var reader = new RdbReader(saved.address(), saved.length())) {
            reader.readValue(digest);
        }
        return digest.value();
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
