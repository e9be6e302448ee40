package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.resp.ReplyReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ReplyTextTest {
    private static ReplyReader reader(String lines) {
        return new ReplyReader(
                new ByteArrayInputStream(lines.replace("|", "\r\n").getBytes(UTF_8)));
    }

    @Test
    void replyFormatMatchesRedisCli() throws IOException {
        var reader = reader("*4|$2|ä|*2|:1|$-1|*0|-ERR no|");
        assertEquals("""
                1) "ä"
                2) 1) (integer) 1
                   2) (nil)
                3) (empty array)
                4) (error) ERR no""", ReplyText.formatReply(reader.readReplyTruncatedTo(1000)));
        assertFalse(reader.isTruncated());
    }

    @Test
    void declaredLengthsInAReplyAreNotTrusted() throws IOException {
        for (var reply : new String[] {
            "$4000000000|" + "x".repeat(1000), "*4000000000|" + "$0||".repeat(1000), "*1|".repeat(1000)
        }) {
            var reader = reader(reply);
            assertTrue(ReplyText.formatReply(reader.readReplyTruncatedTo(900)).length() <= 900);
            assertTrue(reader.isTruncated());
        }
    }

    @Test
    void lineAfterATruncatedLineIsReadCompletely() throws IOException {
        var reader = reader("+" + "x".repeat(100) + "|+next|");
        assertEquals("x".repeat(9), ReplyText.formatReply(reader.readReplyTruncatedTo(10)));
        assertTrue(reader.isTruncated());
        assertEquals("next", ReplyText.formatReply(reader.readReplyTruncatedTo(10)));
    }
}
