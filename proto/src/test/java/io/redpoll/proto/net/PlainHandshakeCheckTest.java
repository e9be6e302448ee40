package io.redpoll.proto.net;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlainHandshakeCheckTest {
    private static final String ELEMENTS = "30800000".repeat(IndefiniteLengths.COUNT_MAX + 1);

    private static ByteBuffer records(String type, String content, int recordBytes) {
        var records = content.replaceAll(".{" + 2 * recordBytes + "}", "%s0303%04x$0".formatted(type, recordBytes));
        return ByteBuffer.wrap(HexFormat.of().parseHex(records));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 132})
    void elementsAreFoundInRecordsOfAnySize(int recordBytes) {
        var channel = new EmbeddedChannel(new HandshakeLimit(10_000, _ -> true));

        assertThrows(
                SSLHandshakeException.class,
                () -> channel.writeInbound(Unpooled.wrappedBuffer(records("16", ELEMENTS, recordBytes))));

        assertFalse(channel.isOpen());
    }

    @Test
    void paddingAndKeysAndEncryptedRecordsPass() {
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("16", "00".repeat(500), 500)));
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("16", "3080".repeat(250), 500)));
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("17", ELEMENTS, 132)));
    }
}
