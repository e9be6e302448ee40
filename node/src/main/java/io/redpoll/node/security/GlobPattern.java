package io.redpoll.node.security;

import io.redpoll.proto.bytes.Glob;
import io.redpoll.proto.bytes.Memory;
import io.redpoll.proto.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/// A pattern for names of keys or channels. Immutable.
///
/// Matching works outside the heap, so the bytes are copied for each match. A lasting copy would be freed only by
/// the garbage collector, so ACL SETUSER could pile them up.
final class GlobPattern {
    /// An upper estimate of the heap size of a pattern and its rule, without the text.
    private static final int OBJECT_BYTES = 320;

    private static final ThreadLocal<Scratch> SCRATCH = ThreadLocal.withInitial(Scratch::new);

    /// The pattern, with one character for each byte.
    final String text;

    private final byte[] bytes;

    GlobPattern(String text) {
        this.text = text;
        this.bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    }

    long heapBytes() {
        return OBJECT_BYTES + 3L * text.length(); // with the copy for CONFIG REWRITE
    }

    boolean matches(Slice name) {
        return Glob.matches(SCRATCH.get().copyOf(bytes), name);
    }

    /// Whether the other pattern has the same bytes.
    boolean isWrittenAs(Slice other) {
        return SCRATCH.get().copyOf(bytes).sameAs(other);
    }

    /// One thread's memory for the pattern that it matches.
    private static final class Scratch {
        private final Slice view = new Slice();
        private MemorySegment memory = Arena.ofAuto().allocate(256);

        Slice copyOf(byte[] bytes) {
            if (bytes.length > memory.byteSize()) {
                memory = Arena.ofAuto().allocate(2L * bytes.length);
            }
            Memory.copy(bytes, 0, memory.address(), bytes.length);
            return view.point(memory.address(), bytes.length);
        }
    }
}
