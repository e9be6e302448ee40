package io.redpoll.platform.bytes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/// Converts any bytes to a text and back. A byte that is not UTF-8 becomes a lone surrogate, as in PEP 383.
public final class LosslessUtf8 {
    private static final int RAW_BYTE_BASE = 0xdc00;

    private LosslessUtf8() {}

    public static String decode(byte[] bytes) {
        if (ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8)) {
            return new String(bytes, UTF_8); // needs no buffer of characters
        }
        var in = ByteBuffer.wrap(bytes);
        var out = CharBuffer.allocate(bytes.length);
        var decoder = UTF_8.newDecoder();
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (RAW_BYTE_BASE + Byte.toUnsignedInt(in.get())));
        }
        return out.flip().toString();
    }

    public static byte[] encode(String text) {
        var out = new ByteArrayOutputStream(text.length());
        int from = 0;
        for (int at = 0; at < text.length(); at++) {
            if (isRawByte(text, at)) {
                out.writeBytes(text.substring(from, at).getBytes(UTF_8));
                out.write(text.charAt(at));
                from = at + 1;
            }
        }
        out.writeBytes(text.substring(from).getBytes(UTF_8));
        return out.toByteArray();
    }

    /// Whether the character at this index stands for the byte in its low eight bits.
    public static boolean isRawByte(String text, int at) {
        return (text.charAt(at) & 0xff00) == RAW_BYTE_BASE
                && (at == 0 || !Character.isHighSurrogate(text.charAt(at - 1)));
    }
}
