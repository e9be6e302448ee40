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
    private static final int BYTEWISE_COMPARE_LENGTH_MAX = 64;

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
    /// @param knownEqualBytes the number of leading bytes that are already known to be equal
    int commonPrefixLength(Slice key, int knownEqualBytes) {
        int most = Math.min(key.length(), bytes.length);
        if (most - knownEqualBytes > BYTEWISE_COMPARE_LENGTH_MAX) {
            long at = MemorySegment.mismatch(
                    Memory.segment(key.address(), most),
                    knownEqualBytes,
                    most,
                    MemorySegment.ofArray(bytes),
                    knownEqualBytes,
                    most);
            return at < 0 ? most : knownEqualBytes + (int) at;
        }
        int same = knownEqualBytes;
        while (same < most && key.at(same) == bytes[same]) {
            same++;
        }
        return same;
    }

    boolean isPrefixOf(byte[] key) {
        return key.length >= bytes.length && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
    }
}
