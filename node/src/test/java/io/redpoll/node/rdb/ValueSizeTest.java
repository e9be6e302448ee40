package io.redpoll.node.rdb;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.lang.foreign.Arena;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Rotates
class ValueSizeTest {
    /// The key and the root of the value.
    private static final int FIXED_BYTES = 8 << 10;

    @Test
    void stringsOfOneCommandCountTogether() {
        var longest = new Slice().point(0, Slice.VALUE_BYTES_MAX);
        List<Consumer<ValueSize>> elements = List.of(
                size -> size.onHashField(longest, longest, Strings.NO_EXPIRY),
                size -> size.onStreamEntry(StreamId.MAX, _ -> longest, 1),
                size -> {
                    size.onConsumerGroup(longest, StreamId.MIN, 0);
                    size.onConsumer(longest, 0, 0);
                },
                size -> {
                    size.onProducer(longest);
                    size.onIdempotencyId(longest, StreamId.MAX);
                });

        for (var element : elements) {
            var size = new ValueSize(EncodingConfig.DEFAULT);
            element.accept(size);
            assertTrue(size.largestElementBytes() >= 2L * longest.length());
        }
    }

    /// The ids are far from each other, and the long texts just miss a size class.
    @ParameterizedTest
    @ValueSource(strings = {"XADD k #000000000000000-9000000000000000000 a b", "XADD k * LONG# b", "SADD k LONG#"})
    void estimateIsAtLeastTheStoredSize(String write) throws Exception {
        try (var node = TestServers.start();
                var client = new RespClient(node.port());
                var arena = Arena.ofConfined()) {
            for (int i = 1; i <= 2000; i++) {
                client.ask(write.replace("#", Integer.toString(i)).replace("LONG", "x".repeat(4100)));
            }
            var payload = client.askBytes("DUMP k");
            long address = arena.allocate(payload.length).address();
            Memory.copy(payload, 0, address, payload.length);
            var size = new ValueSize(EncodingConfig.DEFAULT);
            try (var reader = new RdbReader(address, payload.length - RdbFile.DUMP_FOOTER_BYTES)) {
                assertTrue(reader.readValue(size));
            }

            long used = Long.parseLong(client.ask("MEMORY USAGE k SAMPLES 0").substring(1));
            assertTrue(
                    used <= size.estimatedBytes() + FIXED_BYTES,
                    used + " bytes for an estimate of " + size.estimatedBytes());
        }
    }
}
