package io.redpoll.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.testing.Seed;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigWordsTest {
    @Test
    void whitespaceSeparatesWords() {
        assertEquals(List.of("save", "900", "1"), ConfigWords.split("  save\t900   1 "));
        assertEquals(List.of(), ConfigWords.split(" "));
    }

    @Test
    void quotedWordMayContainSpacesAndEscapes() {
        assertEquals(List.of("a", "b c", ""), ConfigWords.split("a \"b c\" \"\""));
        assertEquals(
                List.of("\n\r\t\b\u0007\u00e9\"\\x"), ConfigWords.split("\"\\n\\r\\t\\b\\a\\xc3\\xa9\\\"\\\\\\x\""));
        assertEquals(List.of("it's \\n"), ConfigWords.split("'it\\'s \\n'"));
    }

    @Test
    void aQuoteWithinAWordBelongsToIt() {
        assertEquals(List.of("prefixquoted"), ConfigWords.split("prefix\"quoted\""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"open", "'open", "\"closed\"more", "'closed'more", "\"ends with\\"})
    void unclosedQuoteIsRefused(String line) {
        assertNull(ConfigWords.split(line));
    }

    @Test
    void quotedWordSurvivesARoundTrip() {
        for (long round = 1; round <= 1000; round++) {
            String word = text(round, 0xff);
            String message = "with round " + round;
            assertEquals(List.of(word), ConfigWords.split(ConfigWords.quote(word)), message);
            assertEquals(List.of(word), ConfigWords.split(ConfigWords.quoteIfNeeded(word)), message);
        }
    }

    @Test
    void anyBytesRoundTripThroughAUtf8File() {
        for (long round = 1; round <= 1000; round++) {
            var bytes = text(round, 0xff).getBytes(ISO_8859_1);
            var file = ConfigWords.quote(LosslessUtf8.decode(bytes)).getBytes(UTF_8);
            var words = Objects.requireNonNull(ConfigWords.splitBytes(new String(file, UTF_8)));
            assertArrayEquals(bytes, words.getFirst(), "with round " + round);
        }
    }

    @Test
    void splitNeverThrowsOnRandomLines() {
        for (long round = 1; round <= 1000; round++) {
            String line = text(round, 0x7f);
            assertDoesNotThrow(() -> ConfigWords.split(line), "with round " + round);
        }
    }

    /// The first seeds create edge cases: an empty text, and single letters.
    private static String text(long round, int letterMax) {
        if (round <= letterMax + 2L) {
            return round == 1 ? "" : String.valueOf((char) (round - 2));
        }
        var random = new SplittableRandom(Seed.of(round));
        return random.ints(random.nextInt(256), 0, letterMax + 1)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }
}
