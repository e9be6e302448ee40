package io.redpoll.node.security;

import io.redpoll.node.config.ConfigWords;
import java.nio.charset.StandardCharsets;

/// A pattern for names of keys or channels. Immutable. [PatternMatcher] compares it with names.
final class GlobPattern {
    /// An upper estimate of the heap size of a pattern and its rule, without the text.
    private static final int OBJECT_OVERHEAD_BYTES = 320;

    /// The pattern, with one character for each byte.
    final String text;

    final byte[] bytes;

    /// With the copies for CONFIG REWRITE.
    private final long heapBytes;

    GlobPattern(String text) {
        this.text = text;
        this.bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        this.heapBytes = OBJECT_OVERHEAD_BYTES + 3L * text.length() + 2 * ConfigWords.escapeOverheadCharsMax(text);
    }

    long heapBytes() {
        return heapBytes;
    }
}
