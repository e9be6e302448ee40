package io.redpoll.proto.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;

/// Writes the bytes of HTTP/2 (RFC 9113), without checking them.
final class Http2Frames {
    static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int SETTINGS = 4;
    static final int GOAWAY = 7;
    static final int END_STREAM = 1;
    static final int END_HEADERS = 4;

    private Http2Frames() {}

    /// Encodes `name=value` pairs without compression (RFC 7541, section 6.2.2).
    static byte[] literals(String block) {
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

    static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBufUtil.getBytes(Unpooled.buffer()
                .writeMedium(payload.length)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream)
                .writeBytes(payload));
    }
}
