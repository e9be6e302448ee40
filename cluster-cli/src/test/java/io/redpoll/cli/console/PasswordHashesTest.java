package io.redpoll.cli.console;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class PasswordHashesTest {
    private static final String HASH = "0a".repeat(32);

    private static String shown(String command, String text) {
        return ReplyText.formatReply(PasswordHashes.redact(command, List.of(List.of(text.getBytes(US_ASCII)))));
    }

    @Test
    void hashesAreHiddenOnlyInTheRepliesOfAcl() {
        assertEquals(
                "1) 1) \"user a on #(hidden) ~#ab #(hidden)\"", shown("acl|list", "user a on #" + HASH + " ~#ab #0a0"));
        assertEquals("1) 1) \"(hidden)\"", shown("acl|getuser", HASH));
        assertEquals("1) 1) \"" + HASH + "\"", shown("get", HASH));
    }
}
