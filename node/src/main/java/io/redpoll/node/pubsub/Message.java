package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.session.Mailbox;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;

/// A published message: encoded once, and shared by all subscribers, also by those of patterns.
@SuppressWarnings("EnumOrdinal") // an index of STARTS
final class Message {

    private static final byte[] LINE_END = {'\r', '\n'};

    /// For each kind, the bytes before the names. The first byte is left out, because the two protocols differ in it.
    private static final byte[][] ENCODED_HEADER_BY_KIND = Stream.of(Kind.values())
            .map(kind ->
                    (kind == Kind.PATTERN ? 4 : 3) + "\r\n$" + kind.messageType.length() + "\r\n" + kind.messageType)
            .map(start -> ascii(start + "\r\n"))
            .toArray(byte[][]::new);

    /// The channel's name and the payload's length.
    private final byte[] encodedChannelAndPayloadLength;

    private final byte[] payload;
    private final Mailbox.SharedBytes sharedBytes;

    /// @param payload must not be changed any more
    Message(Name channel, byte[] payload) {
        var out = new ByteArrayOutputStream(channel.bytes().length + 32);
        out.writeBytes(bulkLengthLine(channel.bytes()));
        out.writeBytes(channel.bytes());
        out.writeBytes(LINE_END);
        out.writeBytes(bulkLengthLine(payload));
        this.encodedChannelAndPayloadLength = out.toByteArray();
        this.payload = payload;
        this.sharedBytes = new Mailbox.SharedBytes(2L * encodedChannelAndPayloadLength.length + payload.length);
    }

    private static byte[] bulkLengthLine(byte[] bulk) {
        return ascii("$" + bulk.length + "\r\n");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    Mailbox.SharedBytes sharedBytes() {
        return sharedBytes;
    }

    /// The size in RESP, without a pattern.
    int encodedBytes(Kind kind) {
        return 1
                + ENCODED_HEADER_BY_KIND[kind.ordinal()].length
                + encodedChannelAndPayloadLength.length
                + payload.length
                + LINE_END.length;
    }

    /// @param subscribedPattern the channel or pattern of the subscription
    void writeTo(ByteBuf out, int protocol, Kind kind, Name subscribedPattern) {
        out.writeByte(protocol >= 3 ? '>' : '*').writeBytes(ENCODED_HEADER_BY_KIND[kind.ordinal()]);
        if (kind == Kind.PATTERN) {
            out.writeBytes(bulkLengthLine(subscribedPattern.bytes()))
                    .writeBytes(subscribedPattern.bytes())
                    .writeBytes(LINE_END);
        }
        out.writeBytes(encodedChannelAndPayloadLength).writeBytes(payload).writeBytes(LINE_END);
    }
}
