package io.redpoll.node.cluster;

import io.redpoll.platform.bytes.Slice;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/// The writes that clients make on a replica with `replica-read-only no`. They are not in the journal, so the data
/// no longer follows from its position. Thread-safe.
public final class LocalWrites {
    private static final int KEY_FILTER_BITS = 1 << 23;

    private volatile boolean isAllowed;
    private volatile boolean wasEverAllowed;
    private volatile Runnable firstWriteListener = () -> {};

    /// A Bloom filter of the written keys, so that its size is bounded; null while the data has no local writes.
    private volatile @Nullable AtomicLongArray keyFilter;

    /// Whether the configuration allows local writes: see [ServingState#acceptsLocalWrites()].
    public boolean isAllowed() {
        return isAllowed;
    }

    public void setAllowed(boolean allowed) {
        if (allowed) {
            wasEverAllowed = true;
        }
        isAllowed = allowed;
    }

    /// If false, no local write can be in progress.
    public boolean wasEverAllowed() {
        return wasEverAllowed;
    }

    public void setFirstWriteListener(Runnable listener) {
        firstWriteListener = listener;
    }

    /// Whether the data may have a local write.
    public boolean hasAny() {
        return keyFilter != null;
    }

    /// Notes a local write, before its locks are released.
    public void noteWrite() {
        if (keyFilter == null) {
            createKeyFilter();
        }
    }

    private synchronized void createKeyFilter() {
        if (keyFilter == null) {
            keyFilter = new AtomicLongArray(KEY_FILTER_BITS / Long.SIZE);
            firstWriteListener.run();
        }
    }

    /// Like [#noteWrite()], for a key that then expires locally.
    public void noteWrittenKey(Slice key) {
        noteWrite();
        var filter = keyFilter;
        if (filter != null) {
            int bit = bitOf(key);
            filter.getAndAccumulate(bit / Long.SIZE, 1L << bit, (word, mask) -> word | mask);
        }
    }

    /// Whether a key with this name was written locally, in any database. Rarely also true for another key.
    public boolean mayHaveWritten(Slice key) {
        var filter = keyFilter;
        int bit = bitOf(key);
        return filter != null && (filter.get(bit / Long.SIZE) & 1L << bit) != 0;
    }

    private static int bitOf(Slice key) {
        return (int) key.hash() & (KEY_FILTER_BITS - 1);
    }

    /// Called when the data is replaced, or becomes that of the shard.
    public synchronized void clear() {
        keyFilter = null;
    }
}
