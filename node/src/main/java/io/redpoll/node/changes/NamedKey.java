package io.redpoll.node.changes;

import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The database and name of a key that clients watch or wait for, used as a key in on-heap maps.
///
/// It is comparable because clients choose key names, and can choose thousands with the same hash code. The JDK's hash
/// maps then search a tree. Without an order they would compare each name with all others.
public final class NamedKey implements Comparable<NamedKey> {
    public final int db;

    /// Must not be modified.
    public final byte[] keyBytes;

    private final int cachedHashCode;

    /// @param keyBytes the name of the key; the caller must not modify the array afterwards
    public NamedKey(int db, byte[] keyBytes) {
        this.db = db;
        this.keyBytes = keyBytes;
        this.cachedHashCode = 31 * db + Arrays.hashCode(keyBytes);
    }

    public static NamedKey of(int db, Slice key) {
        return new NamedKey(db, key.toBytes());
    }

    @Override
    public int compareTo(NamedKey other) {
        return db != other.db ? Integer.compare(db, other.db) : Arrays.compare(keyBytes, other.keyBytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NamedKey key && db == key.db && Arrays.equals(keyBytes, key.keyBytes);
    }

    @Override
    public int hashCode() {
        return cachedHashCode;
    }
}
