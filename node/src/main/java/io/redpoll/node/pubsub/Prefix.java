package io.redpoll.node.pubsub;

import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// A prefix of keys, with the sessions that want to be notified of all keys that begin with it.
final class Prefix {
    /// More bytes are compared in bulk, which may allocate.
    private static final int SINGLE_BYTES_MAX = 64;

    private final byte[] bytes;
    private final Set<Session> sessions = new ShrinkingSet<>(ConcurrentHashMap::newKeySet);

    Prefix(byte[] bytes) {
        this.bytes = bytes;
    }

    Set<Session> sessions() {
        return sessions;
    }

    /// Must not be changed.
    byte[] bytes() {
        return bytes;
    }

    /// The number of leading bytes that the key and this prefix have in common.
    ///
    /// @param known the number of leading bytes that are already known to be equal
    int commonLength(Slice key, int known) {
        int most = Math.min(key.length(), bytes.length);
        if (most - known > SINGLE_BYTES_MAX) {
            long at = MemorySegment.mismatch(
                    Memory.segment(key.address(), most), known, most, MemorySegment.ofArray(bytes), known, most);
            return at < 0 ? most : known + (int) at;
        }
        int same = known;
        while (same < most && key.at(same) == bytes[same]) {
            same++;
        }
        return same;
    }

    boolean isPrefixOf(byte[] key) {
        return key.length >= bytes.length && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
    }
}
