package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class BoundedReplyTest {
    private static BoundedReply reader(String lines, int bytesMax) {
        return new BoundedReply(
                new ByteArrayInputStream(lines.replace("|", "\r\n").getBytes(UTF_8)), bytesMax);
    }

    @Test
    void aReplyLooksAsInRedisCli() throws IOException {
        var reader = reader("*4|$2|ä|*2|:1|$-1|*0|-ERR no|", 1000);
        assertEquals("""
                1) "ä"
                2) 1) (integer) 1
                   2) (nil)
                3) (empty array)
                4) (error) ERR no""", BoundedReply.text(reader.read()));
        assertFalse(reader.isCut());
    }

    @Test
    void lengthsInAReplyDoNotDecideHowMuchIsRead() throws IOException {
        for (var reply : new String[] {
            "$4000000000|" + "x".repeat(1000), "*4000000000|" + "$0||".repeat(1000), "*1|".repeat(1000)
        }) {
            var reader = reader(reply, 900);
            assertTrue(BoundedReply.text(reader.read()).length() <= 900);
            assertTrue(reader.isCut());
        }
    }

    @Test
    void theLineAfterALongOneIsComplete() throws IOException {
        var reader = reader("+" + "x".repeat(100) + "|+next|", 10);
        assertEquals("x".repeat(9), BoundedReply.text(reader.read()));
        assertTrue(reader.isCut());
        assertEquals("next", BoundedReply.text(reader.read()));
    }
}
