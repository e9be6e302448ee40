package io.redpoll.node.security;

import io.redpoll.proto.bytes.Glob;
import io.redpoll.proto.bytes.Memory;
import io.redpoll.proto.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;

/// A pattern for names of keys or channels. Immutable; its bytes outside the heap are freed together with the object.
final class GlobPattern {
    /// The heap size of a pattern with its arena and cleaner, without the text.
    private static final int OBJECT_BYTES = 320;

    /// The pattern, with one character for each byte.
    final String text;

    private final MemorySegment bytes;

    GlobPattern(String text) {
        this.text = text;
        var latin = text.getBytes(StandardCharsets.ISO_8859_1);
        bytes = Arena.ofAuto().allocate(Math.max(1, latin.length));
        Memory.copy(latin, 0, bytes.address(), latin.length);
    }

    long heapBytes() {
        return OBJECT_BYTES + 2L * text.length(); // with the copy for CONFIG REWRITE
    }

    boolean matches(Slice name) {
        try {
            return Glob.matches(slice(), name);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /// Whether the other pattern has the same bytes.
    boolean isWrittenAs(Slice other) {
        try {
            return slice().sameAs(other);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    private Slice slice() {
        return new Slice().point(bytes.address(), text.length());
    }
}
