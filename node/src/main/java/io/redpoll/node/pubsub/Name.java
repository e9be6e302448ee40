package io.redpoll.node.pubsub;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The name of a channel, or a pattern of names: bytes that can be the key of a map. Immutable.
///
/// Names are comparable to defend against hash flooding: clients can choose thousands of names with the same hash code.
/// The JDK's maps search such names in a tree if they are comparable, and linearly otherwise.
final class Name implements Comparable<Name> {
    private final byte[] bytes;
    private final int hash;

    private Name(byte[] bytes) {
        this.bytes = bytes;
        this.hash = Arrays.hashCode(bytes);
    }

    static Name of(Slice bytes) {
        return new Name(bytes.toBytes());
    }

    /// @param bytes must not be changed any more
    static Name of(byte[] bytes) {
        return new Name(bytes);
    }

    int slot() {
        return HashSlot.of(bytes);
    }

    /// Must not be changed.
    byte[] bytes() {
        return bytes;
    }

    @Override
    public int compareTo(Name other) {
        return Arrays.compare(bytes, other.bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Name name && Arrays.equals(bytes, name.bytes);
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
