package io.redpoll.node.rdb;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.proto.bytes.Memory;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.lang.foreign.Arena;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Rotates
class ValueSizeTest {
    /// The key and the root of the value.
    private static final int FIXED_BYTES = 8 << 10;

    /// The ids are far from each other, and the long texts just miss a size class.
    @ParameterizedTest
    @ValueSource(strings = {"XADD k #000000000000000-9000000000000000000 a b", "XADD k * LONG# b", "SADD k LONG#"})
    void estimateCoversTheStoredValue(String write) throws Exception {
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
            try (var reader = new RdbReader(address, payload.length - RdbFile.PAYLOAD_FOOTER_BYTES)) {
                assertTrue(reader.value(size));
            }

            long used = Long.parseLong(client.ask("MEMORY USAGE k SAMPLES 0").substring(1));
            assertTrue(used <= size.bytes() + FIXED_BYTES, used + " bytes for an estimate of " + size.bytes());
        }
    }
}
