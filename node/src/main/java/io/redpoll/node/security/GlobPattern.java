package io.redpoll.node.security;

import java.nio.charset.StandardCharsets;

/// A pattern for names of keys or channels. Immutable. [PatternMatcher] compares it with names.
final class GlobPattern {
    /// An upper estimate of the heap size of a pattern and its rule, without the text.
    private static final int OBJECT_BYTES = 320;

    /// The pattern, with one character for each byte.
    final String text;

    final byte[] bytes;

    GlobPattern(String text) {
        this.text = text;
        this.bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    }

    long heapBytes() {
        return OBJECT_BYTES + 3L * text.length(); // with the copy for CONFIG REWRITE
    }
}
