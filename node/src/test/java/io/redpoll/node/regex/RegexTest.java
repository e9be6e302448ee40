package io.redpoll.node.regex;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegexTest {
    private static final List<String> ATOMS = List.of("a", "b", "A", ".", "[ab]", "[^a]", "\\d", "\\w");
    private static final List<String> REPETITIONS = List.of("", "", "", "*", "+", "?", "{2}", "{0,2}", "{2,}", "*?");

    private long work;

    @Test
    void randomPatternsMatchAsInJava() throws RegexException {
        var random = new SplittableRandom(Seed.get());
        var texts = Stream.of("", "a", "b", "ab", "aab", "Ab1", "b-a", "abab", "11a")
                .map(Slice::of)
                .toList();
        for (int i = 0; i < 500; i++) {
            var pattern = (random.nextBoolean() ? "^" : "") + randomPattern(random, 2) + (i % 2 == 0 ? "$" : "");
            var regex = compile(pattern);
            for (var text : texts) {
                assertEquals(
                        Pattern.compile(pattern).matcher(text.toString()).find(),
                        regex.occursIn(text),
                        () -> pattern + " in " + text);
            }
        }
    }

    private static String randomPattern(SplittableRandom random, int depth) {
        var pattern = new StringBuilder();
        for (int i = random.nextInt(3); i >= 0; i--) {
            if (depth > 0 && random.nextInt(3) == 0) {
                // The last byte keeps the group from matching nothing, which Java repeats in its own way.
                pattern.append(random.nextBoolean() ? "((" : "(?i:(").append(randomPattern(random, depth - 1));
                pattern.append(").)");
            } else {
                pattern.append(ATOMS.get(random.nextInt(ATOMS.size())));
            }
            pattern.append(REPETITIONS.get(random.nextInt(REPETITIONS.size())));
            pattern.append(i > 0 && random.nextInt(3) == 0 ? "|" : "");
        }
        return pattern.toString();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "[[:upper:]]+\\> xAB ABx",
                "\\<b a-b ab",
                "[]\\] \\ a",
                "\\Qa.\\E a. ab",
                "(?i)ab(?-i)c ABc ABC",
                "\\x61\\x{62} ab b",
                "^a{,1}) a) aa)"
            })
    void syntaxHasTheExtensionsOfRedis(String pattern, String matching, String other) throws RegexException {
        assertTrue(compile(pattern).occursIn(Slice.of(matching)));
        assertFalse(compile(pattern).occursIn(Slice.of(other)));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "a**;Invalid use of repetition operators",
                "a{256};Maximum repetition in {} larger than 255",
                "[z-a];Invalid character range",
                "(a)\\1;backreferences are not supported",
                "((a{255}){255}){255};Out of memory"
            })
    void badPatternIsRefused(String pattern, String reason) {
        var error = assertThrows(RegexException.class, () -> compile(pattern));

        assertTrue(String.valueOf(error.getMessage()).endsWith(reason), error::getMessage);
    }

    @Test
    void workIsLinearInTheText() throws RegexException {
        var nested = compile("(".repeat(600) + "a" + ")+".repeat(600) + "b");

        assertFalse(nested.occursIn(Slice.of("a".repeat(1000))));
        assertTrue(work < 1_000_000, () -> work + " instructions");
    }

    private Regex compile(String pattern) throws RegexException {
        return new Regex(pattern.getBytes(StandardCharsets.ISO_8859_1), false, count -> work += count);
    }
}
