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
    private final Set<Session> trackingSessions = new ShrinkingSet<>(ConcurrentHashMap::newKeySet);

    Prefix(byte[] bytes) {
        this.bytes = bytes;
    }

    Set<Session> trackingSessions() {
        return trackingSessions;
    }

    /// Must not be changed.
    byte[] bytes() {
        return bytes;
    }

    /// The number of leading bytes that the key and this prefix have in common.
    ///
    /// @param knownEqualBytes the number of leading bytes that are already known to be equal
    int commonPrefixLength(Slice key, int knownEqualBytes) {
        int comparableLength = Math.min(key.length(), bytes.length);
        if (comparableLength - knownEqualBytes > BYTEWISE_COMPARE_LENGTH_MAX) {
            long mismatchOffset = MemorySegment.mismatch(
                    Memory.segment(key.address(), comparableLength),
                    knownEqualBytes,
                    comparableLength,
                    MemorySegment.ofArray(bytes),
                    knownEqualBytes,
                    comparableLength);
            return mismatchOffset < 0 ? comparableLength : knownEqualBytes + (int) mismatchOffset;
        }
        int equalByteCount = knownEqualBytes;
        while (equalByteCount < comparableLength && key.at(equalByteCount) == bytes[equalByteCount]) {
            equalByteCount++;
        }
        return equalByteCount;
    }

    boolean isPrefixOf(byte[] key) {
        return key.length >= bytes.length && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
    }
}
