package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.net.ProtocolException;
import org.junit.jupiter.api.Test;

class ReplyReaderTest {
    private static ReplyReader reader(String lines) {
        return new ReplyReader(
                new ByteArrayInputStream(lines.replace("|", "\r\n").getBytes(UTF_8)));
    }

    @Test
    void readWholeNeverReturnsATruncatedReply() {
        assertThrows(EOFException.class, reader("$5|abc")::readWholeReply);
        assertThrows(ProtocolException.class, reader("*1|".repeat(2_000))::readWholeReply);
    }

    @Test
    void readTextsRejectsTooManyElementsAndLongLines() {
        assertThrows(ProtocolException.class, () -> reader("*3|:1|:2|:3|").readReplyAsStrings(2, 10));
        assertThrows(ProtocolException.class, () -> reader("+1234567890|").readReplyAsStrings(2, 10));
    }

    @Test
    void firstErrorAmongRepliesIsFound() {
        var replies = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        assertEquals("", ReplyReader.firstError(replies));
        replies.ok();
        replies.bulk("-1\r\n-2");
        replies.nil();
        replies.array(2);
        replies.integer(-5);
        replies.bulk("");
        assertEquals("", ReplyReader.firstError(replies));
        replies.error("OOM command not allowed");
        replies.error("ERR another");
        assertEquals("OOM command not allowed", ReplyReader.firstError(replies));
    }
}
