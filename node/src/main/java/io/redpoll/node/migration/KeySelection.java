package io.redpoll.node.migration;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Selects the keys that a migration copies while it locks their slot once.
///
/// Nothing can be sent during that time. To limit the memory and the time, only the names of large values are kept, and
/// of all keys once the buffer is full. The caller copies these keys later.
final class KeySelection implements SnapshotSink {

    /// A key with a longer name is never omitted, because the names are kept in the heap.
    private static final int POSTPONED_KEY_BYTES_MAX = 1 << 10;

    private static final int SMALL_VALUE_BYTES_MAX = 1 << 20;

    private final long resumeAtKeyHash;
    private final MigrationBuffer buffer;
    private final List<byte[]> postponedKeys = new ArrayList<>();
    private final List<byte[]> largeKeys = new ArrayList<>();

    /// @param resumeAtKeyHash keys with a lower hash, unsigned, are skipped, because they were selected before
    KeySelection(long resumeAtKeyHash, MigrationBuffer buffer) {
        this.resumeAtKeyHash = resumeAtKeyHash;
        this.buffer = buffer;
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int accessMark) {
        if (isNotYetSelected(key) && !postponeIfLargeOrBufferFull(key, value.length() > SMALL_VALUE_BYTES_MAX)) {
            buffer.onString(database, key, value, expiresAtMs, accessMark);
        }
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int accessMark) {
        if (isNotYetSelected(key) && !postponeIfLargeOrBufferFull(key, value.isLargerThan(SMALL_VALUE_BYTES_MAX))) {
            buffer.onCollection(database, key, value, expiresAtMs, accessMark);
        }
    }

    private boolean isNotYetSelected(Slice key) {
        return resumeAtKeyHash == 0 || Long.compareUnsigned(key.hash(), resumeAtKeyHash) >= 0;
    }

    private boolean postponeIfLargeOrBufferFull(Slice key, boolean isLarge) {
        boolean isPostponed = (isLarge || buffer.shouldEndBatch()) && key.length() <= POSTPONED_KEY_BYTES_MAX;
        if (isPostponed) {
            (isLarge ? largeKeys : postponedKeys).add(key.toBytes());
        }
        return isPostponed;
    }

    @Override
    public boolean shouldEndBatch() {
        return buffer.shouldEndBatch() || !largeKeys.isEmpty();
    }

    /// The keys with small values for which the buffer had no room.
    List<byte[]> postponedKeys() {
        return postponedKeys;
    }

    /// The keys whose values should be copied in parts.
    List<byte[]> largeKeys() {
        return largeKeys;
    }

    /// All keys that were not added to the buffer.
    List<byte[]> keysNotYetBuffered() {
        return Stream.concat(postponedKeys.stream(), largeKeys.stream()).toList();
    }
}
