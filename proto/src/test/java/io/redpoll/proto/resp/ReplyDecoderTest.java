package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplyDecoderTest {
    private static final int REQUESTS = 200;

    private final ReplyDecoder decoder = new ReplyDecoder(() -> 20);
    private final EmbeddedChannel channel = new EmbeddedChannel(decoder);

    @BeforeEach
    void request() {
        for (int i = 0; i < REQUESTS; i++) {
            decoder.expectReply();
        }
    }

    @Test
    void replyWithoutARequestBreaksTheConnection() {
        assertThrows(CorruptedFrameException.class, () -> receive("\n".repeat(10 * REQUESTS)));
        assertEquals(REQUESTS, replies().size());
    }

    @Test
    void repliesMayArriveByteByByte() {
        "+PONG\r\n$4\r\na\r\nb\r\n$0\r\n\r\n$-1\r\n-ERR\r\n".chars().forEach(next -> receive(Character.toString(next)));
        assertEquals(List.of("+PONG", "a\r\nb", "", "$-1", "-ERR"), replies());
    }

    /// Half a line could name a wrong port.
    @Test
    void longReplyIsTruncatedAfterTheLastLineThatFits() {
        receive("$24\r\nrole:master\r\nport:6379\r\n\r\n-" + "x".repeat(100) + "\r\n+PONG\r\n");
        assertEquals(List.of("role:master\r\n", "-" + "x".repeat(19), "+PONG"), replies());
    }

    /// The buffer of a burst can have megabytes.
    @Test
    void incompleteReplyDoesNotKeepTheReadBuffer() {
        assertEquals(0, receive("+PONG\r\n".repeat(100) + "+PO").refCnt());
        assertEquals(0, receive("NG\r\n$100\r\nxxx").refCnt());
    }

    @Test
    void endlessLineBreaksTheConnection() {
        receive("x".repeat(40_000));
        assertThrows(CorruptedFrameException.class, () -> receive("x".repeat(40_000)));
    }

    private ByteBuf receive(String text) {
        var bytes = Unpooled.copiedBuffer(text, US_ASCII);
        channel.writeInbound(bytes);
        return bytes;
    }

    private List<Object> replies() {
        return List.copyOf(channel.inboundMessages());
    }
}
