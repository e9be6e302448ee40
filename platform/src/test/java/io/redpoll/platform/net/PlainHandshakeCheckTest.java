package io.redpoll.platform.net;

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
    private static final String ELEMENTS = "30800000".repeat(IndefiniteLengths.INDEFINITE_LENGTHS_MAX + 1);

    private static ByteBuffer records(String type, String content, int recordBytes) {
        var records = content.replaceAll(".{" + 2 * recordBytes + "}", "%s0303%04x$0".formatted(type, recordBytes));
        return ByteBuffer.wrap(HexFormat.of().parseHex(records));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 132})
    void indefiniteLengthsAreFoundInRecordsOfAnySize(int recordBytes) {
        var channel = new EmbeddedChannel(new HandshakeLimit(10_000, _ -> true));

        assertThrows(
                SSLHandshakeException.class,
                () -> channel.writeInbound(Unpooled.wrappedBuffer(records("16", ELEMENTS, recordBytes))));

        assertFalse(channel.isOpen());
    }

    @Test
    void helloInTheFormatOfSsl2IsRefused() {
        var hello = ByteBuffer.wrap(HexFormat.of().parseHex("802e010303"));

        assertThrows(SSLHandshakeException.class, () -> new PlainHandshakeCheck().check(hello));
    }

    @Test
    void paddingAndKeysAndEncryptedRecordsAreAccepted() {
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("16", "00".repeat(500), 500)));
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("16", "3080".repeat(250), 500)));
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(records("17", ELEMENTS, 132)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"01", "02"})
    void onlyOneRepeatedHelloIsAccepted(String type) throws SSLHandshakeException {
        var check = new PlainHandshakeCheck();
        var hello = message(type, "ab".repeat(40));
        check.check(records("16", hello + hello, 1));

        assertThrows(SSLHandshakeException.class, () -> check.check(records("16", hello, 1)));
    }

    @Test
    void clientHelloMayHaveManySuitesOrBeLargeButNotBoth() {
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(clientHello(500, 2_000)));
        assertDoesNotThrow(() -> new PlainHandshakeCheck().check(clientHello(60, 30_000)));
        assertThrows(SSLHandshakeException.class, () -> new PlainHandshakeCheck().check(clientHello(500, 30_000)));
    }

    @Test
    void encryptedMessageThatLooksLikeAHugeClientHelloPasses() throws SSLHandshakeException {
        var check = new PlainHandshakeCheck();
        check.check(clientHello(30, 200));

        assertDoesNotThrow(() -> check.check(records("16", "01ffffff" + "00".repeat(35) + "ff".repeat(60), 1)));
    }

    private static ByteBuffer clientHello(int suites, int extensionBytes) {
        var sessionId = "20" + "ff".repeat(32);
        var body = "0303" + "ff".repeat(32) + sessionId + "%04x".formatted(2 * suites) + "c02f".repeat(suites);
        return records("16", message("01", body + "ff".repeat(extensionBytes)), 1);
    }

    private static String message(String type, String body) {
        return "%s%06x%s".formatted(type, body.length() / 2, body);
    }
}
