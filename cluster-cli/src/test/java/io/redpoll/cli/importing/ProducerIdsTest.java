package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ProducerIdsTest {
    @Test
    void onlyTheIdempotencyOptionIsRemoved() {
        assertRemoved("XADD k 1-1 f v", "XADD k IDMP producer id 1-1 f v");
        assertRemoved("XADD k 1-1 f v", "XADD k idmpauto producer 1-1 f v");
        assertRemoved("XADD k MAXLEN ~ 10 LIMIT 5 1-1 f v", "XADD k MAXLEN ~ 10 LIMIT 5 IDMP producer id 1-1 f v");
        assertRemoved("XADD k MINID 3 KEEPREF 1-1 f v", "XADD k IDMPAUTO IDMP MINID 3 KEEPREF 1-1 f v");
    }

    @Test
    void duplicateEntriesAreSkipped() {
        assertRemoved("", "XADD k IDMP producer id * f v");
        assertRemoved("", "XADD k IDMPAUTO producer MAXLEN ~ 5 * f v");
        assertRemoved("XADD k * f v", "XADD k * f v");
    }

    @Test
    void entryFieldsAreNotChanged() {
        assertRemoved("XADD IDMP 1-1 IDMP IDMP a b", "XADD IDMP 1-1 IDMP IDMP a b");
        assertRemoved("XADD k MAXLEN", "XADD k MAXLEN");
        assertRemoved("XADD k", "XADD k IDMP producer");
    }

    private static void assertRemoved(String expected, String command) {
        var words = Arrays.stream(command.split(" ", -1))
                .map(word -> word.getBytes(US_ASCII))
                .toArray(byte[][]::new);
        var left = Arrays.stream(ProducerIds.removeIdmpOption(words))
                .map(word -> new String(word, US_ASCII))
                .collect(Collectors.joining(" "));
        assertEquals(expected, left);
    }
}
