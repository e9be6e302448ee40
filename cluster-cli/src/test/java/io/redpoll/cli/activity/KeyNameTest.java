package io.redpoll.cli.activity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class KeyNameTest {
    private static String shown(String text) {
        return KeyName.displayText(text.getBytes(UTF_8));
    }

    @Test
    void textIsShownAsItIs() {
        assertEquals("user:1 <b>Zoë</b> 'x'", shown("user:1 <b>Zoë</b> 'x'"));
    }

    @Test
    void binaryNamesAreEscaped() {
        assertEquals("\"\\x00\\xff\\\"a\\\\\"", KeyName.displayText(new byte[] {0, -1, '"', 'a', '\\'}));
    }

    @Test
    void charactersThatHideTextAreEscaped() {
        assertEquals("\"a\\xe2\\x80\\xaeb\"", shown("a\u202eb"));
    }

    @Test
    void keyRoundTripsThroughItsId() {
        var key = new byte[] {0, -1, '?', '/', 62};
        assertArrayEquals(key, KeyName.decodeBase64UrlKey(KeyName.of(key).base64UrlKey()));
    }
}
