package io.redpoll.platform.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GlobTest {
    @ParameterizedTest
    @CsvSource({
        "*, '', true",
        "*, anything, true",
        "'', '', true",
        "'', a, false",
        "abc, abc, true",
        "abc, abd, false",
        "a?c, abc, true",
        "a?c, ac, false",
        "a*c, abbbc, true",
        "a*c, abbb, false",
        "*b*, abc, true",
        "a[bc]d, acd, true",
        "a[bc]d, add, false",
        "a[^bc]d, add, true",
        "a[^bc]d, abd, false",
        "a[b-d], ac, true",
        "a[d-b], ac, true",
        "a[b-d], ae, false",
        "a[b, ab, true",
        "a\\*c, a*c, true",
        "a\\*c, abc, false",
        "a[\\]]c, a]c, true",
        "a\\, a\\, true",
        "ABC, abc, false"
    })
    void patternsMatchAsInRedis(String pattern, String text, boolean expected) {
        assertEquals(expected, Glob.matches(Slice.of(pattern), Slice.of(text)));
    }

    @Test
    void caseCanBeIgnored() {
        assertTrue(Glob.matches(Slice.of("MAX*[A-Z]"), Slice.of("maxmemory"), true));
        assertFalse(Glob.matches(Slice.of("min*"), Slice.of("maxmemory"), true));
    }

    @Test
    @Timeout(5)
    void manyStarsTakeNoExponentialTime() {
        assertFalse(Glob.matches(Slice.of("a*".repeat(50) + "b"), Slice.of("a".repeat(10_000))));
    }

    /// A client controls both the pattern and the text, and could choose them so that matching takes hours.
    @Test
    void aPatternThatNeedsTooManyComparisonsDoesNotMatch() {
        assertTrue(Glob.matches(Slice.of("*" + "a".repeat(100) + "b*"), Slice.of("a".repeat(2_000) + "b")));
        assertFalse(Glob.matches(Slice.of("*" + "a".repeat(1_000) + "b*"), Slice.of("a".repeat(10_000) + "b")));
    }

    @Test
    @Timeout(5)
    void longCharacterClassesAndManyStarsAreNotSlow() {
        var text = Slice.of("a".repeat(60_000));
        var longClass = Slice.of("*[" + "x".repeat(1_000_000) + "]");
        var stars = Slice.of("*".repeat(1_000_000) + "b");
        for (int i = 0; i < 100; i++) {
            assertFalse(Glob.matches(longClass, text));
            assertFalse(Glob.matches(stars, text));
        }
    }

    @Test
    void characterClassesMatchInLongTexts() {
        assertTrue(Glob.matches(Slice.of("*[0-9a-f][^x]z"), Slice.of("g".repeat(20_000) + "7yz")));
    }
}
