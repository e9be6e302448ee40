package io.redpoll.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class KeyBrowserTest {
    @Test
    void searchIsAPatternOnlyIfItContainsAStar() {
        assertEquals("user:*", KeyBrowser.toScanPattern("user:"));
        assertEquals("user\\[1\\]*", KeyBrowser.toScanPattern("user[1]"));
        assertEquals("why\\?\\\\*", KeyBrowser.toScanPattern("why?\\"));
        assertEquals("*:[12]", KeyBrowser.toScanPattern("*:[12]"));
    }
}
