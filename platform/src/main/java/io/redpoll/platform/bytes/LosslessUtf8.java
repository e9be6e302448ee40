package io.redpoll.platform.bytes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/// Converts any bytes to a text and back. A byte that is not UTF-8 becomes a lone surrogate, as in PEP 383.
public final class LosslessUtf8 {
    private static final int ESCAPED_BYTE_SURROGATE_BASE = 0xdc00;

    private LosslessUtf8() {}

    public static String decode(byte[] bytes) {
        if (ByteBufUtil.isText(Unpooled.wrappedBuffer(bytes), UTF_8)) {
            return new String(bytes, UTF_8); // needs no buffer of characters
        }
        var in = ByteBuffer.wrap(bytes);
        var out = CharBuffer.allocate(bytes.length);
        var decoder = UTF_8.newDecoder();
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (ESCAPED_BYTE_SURROGATE_BASE + Byte.toUnsignedInt(in.get())));
        }
        return out.flip().toString();
    }

    public static byte[] encode(String text) {
        var out = new ByteArrayOutputStream(text.length());
        int unwrittenIndex = 0;
        for (int at = 0; at < text.length(); at++) {
            if (isEscapedByte(text, at)) {
                out.writeBytes(text.substring(unwrittenIndex, at).getBytes(UTF_8));
                out.write(text.charAt(at));
                unwrittenIndex = at + 1;
            }
        }
        out.writeBytes(text.substring(unwrittenIndex).getBytes(UTF_8));
        return out.toByteArray();
    }

    /// Whether the character at this index stands for the byte in its low eight bits.
    public static boolean isEscapedByte(String text, int index) {
        return (text.charAt(index) & 0xff00) == ESCAPED_BYTE_SURROGATE_BASE
                && (index == 0 || !Character.isHighSurrogate(text.charAt(index - 1)));
    }
}
