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
    private static final byte[][] STARTS = Stream.of(Kind.values())
            .map(kind -> (kind == Kind.PATTERN ? 4 : 3) + "\r\n$" + kind.message.length() + "\r\n" + kind.message)
            .map(start -> ascii(start + "\r\n"))
            .toArray(byte[][]::new);

    /// The channel's name and the payload's length.
    private final byte[] head;

    private final byte[] payload;
    private final Mailbox.SharedBytes shared;

    /// @param payload must not be changed any more
    Message(Name channel, byte[] payload) {
        var out = new ByteArrayOutputStream(channel.bytes().length + 32);
        out.writeBytes(length(channel.bytes()));
        out.writeBytes(channel.bytes());
        out.writeBytes(LINE_END);
        out.writeBytes(length(payload));
        this.head = out.toByteArray();
        this.payload = payload;
        this.shared = new Mailbox.SharedBytes(2L * head.length + payload.length);
    }

    private static byte[] length(byte[] bulk) {
        return ascii("$" + bulk.length + "\r\n");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    Mailbox.SharedBytes shared() {
        return shared;
    }

    /// The size in RESP, without a pattern.
    int bytes(Kind kind) {
        return 1 + STARTS[kind.ordinal()].length + head.length + payload.length + LINE_END.length;
    }

    /// @param subscribed the channel or pattern of the subscription
    void writeTo(ByteBuf out, int protocol, Kind kind, Name subscribed) {
        out.writeByte(protocol >= 3 ? '>' : '*').writeBytes(STARTS[kind.ordinal()]);
        if (kind == Kind.PATTERN) {
            out.writeBytes(length(subscribed.bytes()))
                    .writeBytes(subscribed.bytes())
                    .writeBytes(LINE_END);
        }
        out.writeBytes(head).writeBytes(payload).writeBytes(LINE_END);
    }
}
