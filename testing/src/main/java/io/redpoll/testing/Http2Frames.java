package io.redpoll.testing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/// Writes the bytes of HTTP/2 (RFC 9113), without checking them.
public final class Http2Frames {
    public static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    public static final int DATA = 0;
    public static final int HEADERS = 1;
    public static final int RST_STREAM = 3;
    public static final int SETTINGS = 4;
    public static final int GOAWAY = 7;
    public static final int WINDOW_UPDATE = 8;
    public static final int ACK = 1;
    public static final int END_STREAM = 1;
    public static final int END_HEADERS = 4;

    private Http2Frames() {}

    /// Encodes `name=value` pairs without compression (RFC 7541, section 6.2.2).
    public static byte[] literalHeaders(String block) {
        var encoded = new ByteArrayOutputStream();
        for (var header : block.split(" ", -1)) {
            encoded.write(0);
            for (var text : header.split("=", -1)) {
                encoded.write(text.length());
                encoded.writeBytes(text.getBytes(US_ASCII));
            }
        }
        return encoded.toByteArray();
    }

    public static byte[] frame(int type, int flags, int streamId, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt((payload.length << 8) | type)
                .put((byte) flags)
                .putInt(streamId)
                .put(payload)
                .array();
    }
}
