package io.redpoll.node.pubsub;

import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Which sessions may have cached which keys. Safe for any thread.
///
/// Each key is one off-heap block, with the sorted ids of its sessions before its bytes; blocks with the same hash
/// are chained. The table is split into parts with a lock each, so that two event loops rarely wait for each other,
/// and no part takes long to grow.
///
/// For a key longer than [#STORED_KEY_BYTES_MAX], only the hash and the length are stored, because a client may read
/// many such keys, even nonexistent ones. If such a key is evicted from the table, its clients must drop all their
/// keys.
///
/// A key's database does not matter, as in Redis: a client that cached `k` of one database is also notified when `k` of
/// another database changes.
///
///     0        8     16           20         24           28   32            32 + 8 × capacity
///     ├────────┼─────┼────────────┼──────────┼────────────┼────┼─────────────┼──────────┤
///     │ next   │hash │ key length │ id count │ id capacity│ –  │ ids         │ key      │
///     └────────┴─────┴────────────┴──────────┴────────────┴────┴─────────────┴──────────┘
final class TrackingTable {
    private static final int STORED_KEY_BYTES_MAX = 512;
    private static final int PART_COUNT = 64;
    private static final int BUCKETS_MIN = 16;
    private static final int HASH_OFFSET = 8;
    private static final int KEY_LENGTH_OFFSET = 16;
    private static final int ID_COUNT_OFFSET = 20;
    private static final int ID_CAPACITY_OFFSET = 24;
    private static final int IDS_OFFSET = 32;

    private final Slab slab;
    private final LongPredicate isConnected;
    private final Part[] parts = new Part[PART_COUNT];
    private final AtomicLong keyCount = new AtomicLong();
    private final AtomicLong keySessionPairCount = new AtomicLong();
    private final AtomicLong allocatedBytes = new AtomicLong();
    private final Object slabCacheLock = new Object();
    private @Nullable SlabCache slabCache;

    /// @param isConnected whether the session with an id is still connected; the ids of disconnected sessions are
    ///     removed when they are found
    TrackingTable(Slab slab, LongPredicate isConnected) {
        this.slab = slab;
        this.isConnected = isConnected;
        for (int i = 0; i < PART_COUNT; i++) {
            parts[i] = new Part();
        }
    }

    /// Ids of sessions that were removed from the table; reused, and grown as needed.
    static final class Ids {
        long[] ids = new long[8];
        int count;

        /// The key that [#removeRandomKey] took out; null if it was so long that it was not kept.
        byte @Nullable [] evictedKey;

        private void copyFrom(long address, int idCount) {
            ids = Arrays.copyOf(ids, Math.max(ids.length, idCount));
            count = idCount;
            for (int i = 0; i < idCount; i++) {
                ids[i] = Memory.getLong(address + 8L * i);
            }
        }
    }

    /// Notes that a session may have cached the key.
    void add(Slice key, long sessionId) {
        partOf(key).add(key, sessionId);
    }

    /// Removes a key and puts the ids of its sessions in `into`. Returns false if no session has the key.
    boolean remove(Slice key, Ids into) {
        return partOf(key).remove(key, into);
    }

    /// Removes a random key; returns false if the table is empty.
    boolean removeRandomKey(Ids into) {
        int first = ThreadLocalRandom.current().nextInt(PART_COUNT);
        for (int i = 0; i < PART_COUNT; i++) {
            if (parts[(first + i) % PART_COUNT].removeRandomKey(into)) {
                return true;
            }
        }
        return false;
    }

    /// Removes all keys. The returned task frees their memory; it may run later, on any thread.
    Runnable clear() {
        var detached = new Heads[PART_COUNT];
        for (int i = 0; i < PART_COUNT; i++) {
            detached[i] = parts[i].detachChains();
        }
        return () -> {
            for (var heads : detached) {
                for (int head = 0; head < heads.length; head++) {
                    freeChain(heads.get(head));
                }
                freeBuckets(heads);
            }
            releaseCachedBlocks();
        };
    }

    /// Moves the blocks out of the regions that are being emptied. Called by the evacuation's thread.
    void defragment(Evacuation evacuation) {
        releaseCachedBlocks();
        for (var part : parts) {
            part.defragment(evacuation);
        }
    }

    private void releaseCachedBlocks() {
        synchronized (slabCacheLock) {
            if (slabCache != null) {
                slabCache.releaseCachedBlocks();
            }
        }
    }

    private long relocateIfDefragmenting(long block, long bytes, Evacuation evacuation) {
        if (!evacuation.shouldMove(block)) {
            return block;
        }
        long moved = allocate(bytes);
        Memory.copy(block, moved, bytes);
        free(block, bytes);
        return moved;
    }

    private void freeChain(long first) {
        long entry = first;
        while (entry != 0) {
            long next = Memory.getLong(entry);
            free(entry);
            entry = next;
        }
    }

    long keyCount() {
        return keyCount.get();
    }

    /// Number of pairs of a key and a session.
    long keySessionPairCount() {
        return keySessionPairCount.get();
    }

    /// The off-heap memory of the table, including keys that [#clear()] has not freed yet.
    long memoryBytes() {
        return allocatedBytes.get();
    }

    private long allocate(long bytes) {
        allocatedBytes.addAndGet(bytes);
        synchronized (slabCacheLock) {
            var cache = slabCache;
            if (cache == null) {
                cache = slab.openThreadCache();
                slabCache = cache;
            }
            return cache.allocate(bytes);
        }
    }

    private void free(long entry) {
        free(entry, entryBytesOf(entry));
    }

    private void free(long block, long bytes) {
        allocatedBytes.addAndGet(-bytes);
        synchronized (slabCacheLock) {
            Objects.requireNonNull(slabCache).free(block, bytes);
        }
    }

    private Heads allocateBuckets(int length) {
        long address = allocate(8L * length);
        Memory.fill(address, 8L * length, (byte) 0);
        return new Heads(address, length);
    }

    private void freeBuckets(Heads heads) {
        if (heads.length > 0) {
            free(heads.address, 8L * heads.length);
        }
    }

    private Part partOf(Slice key) {
        return parts[(int) (key.hash() >>> 58)];
    }

    private static long entryBytesFor(int capacity, int keyLength) {
        return IDS_OFFSET + 8L * capacity + storedKeyBytes(keyLength);
    }

    private static int storedKeyBytes(int keyLength) {
        return keyLength > STORED_KEY_BYTES_MAX ? 0 : keyLength;
    }

    private static long entryBytesOf(long entry) {
        return entryBytesFor(Memory.getInt(entry + ID_CAPACITY_OFFSET), Memory.getInt(entry + KEY_LENGTH_OFFSET));
    }

    private static long keyAddressOf(long entry) {
        return entry + IDS_OFFSET + 8L * Memory.getInt(entry + ID_CAPACITY_OFFSET);
    }

    private static boolean entryMatchesKey(long entry, Slice key) {
        return Memory.getLong(entry + HASH_OFFSET) == key.hash()
                && Memory.getInt(entry + KEY_LENGTH_OFFSET) == key.length()
                && Memory.equal(keyAddressOf(entry), key.address(), storedKeyBytes(key.length()));
    }

    /// An off-heap array with the first entry of each chain.
    private record Heads(long address, int length) {
        /// An empty part takes no memory.
        static final Heads NONE = new Heads(0, 0);

        long get(int head) {
            return Memory.getLong(address + 8L * head);
        }

        void set(int head, long entry) {
            Memory.putLong(address + 8L * head, entry);
        }
    }

    /// A part of the table, guarded by its own monitor.
    private final class Part {
        private Heads buckets = Heads.NONE;
        private int entryCount;
        private int sessionIdCount;

        private int bucketOf(long hash) {
            return (int) (hash >>> 20) & (buckets.length - 1);
        }

        synchronized void add(Slice key, long sessionId) {
            if (entryCount == 0) {
                buckets = allocateBuckets(BUCKETS_MIN);
            }
            int head = bucketOf(key.hash());
            long before = 0;
            for (long entry = buckets.get(head); entry != 0; entry = Memory.getLong(entry)) {
                if (entryMatchesKey(entry, key)) {
                    addSessionToEntry(entry, before, head, sessionId);
                    return;
                }
                before = entry;
            }
            if (entryCount == buckets.length) {
                doubleBucketCount();
                head = bucketOf(key.hash());
            }
            long entry = allocate(entryBytesFor(1, key.length()));
            Memory.putLong(entry, buckets.get(head));
            Memory.putLong(entry + HASH_OFFSET, key.hash());
            Memory.putInt(entry + KEY_LENGTH_OFFSET, key.length());
            Memory.putInt(entry + ID_COUNT_OFFSET, 1);
            Memory.putInt(entry + ID_CAPACITY_OFFSET, 1);
            Memory.putLong(entry + IDS_OFFSET, sessionId);
            Memory.copy(key.address(), keyAddressOf(entry), storedKeyBytes(key.length()));
            buckets.set(head, entry);
            entryCount++;
            keyCount.incrementAndGet();
            addToPairCount(1);
        }

        private void addSessionToEntry(long entry, long previousEntry, int bucket, long sessionId) {
            int sessions = Memory.getInt(entry + ID_COUNT_OFFSET);
            int place = insertionIndex(entry, sessions, sessionId);
            if (place < sessions && Memory.getLong(entry + IDS_OFFSET + 8L * place) == sessionId) {
                return;
            }
            long target = entry;
            if (sessions == Memory.getInt(entry + ID_CAPACITY_OFFSET)) {
                sessions = removeDisconnected(entry, sessions);
                place = insertionIndex(entry, sessions, sessionId);
                if (sessions == Memory.getInt(entry + ID_CAPACITY_OFFSET)) {
                    target = growEntry(entry, sessions * 2);
                    if (previousEntry == 0) {
                        buckets.set(bucket, target);
                    } else {
                        Memory.putLong(previousEntry, target);
                    }
                }
            }
            long at = target + IDS_OFFSET + 8L * place;
            Memory.move(at, at + 8, 8L * (sessions - place));
            Memory.putLong(at, sessionId);
            Memory.putInt(target + ID_COUNT_OFFSET, sessions + 1);
            addToPairCount(1);
        }

        /// The index of the first id of an entry that is not lower than this one.
        private static int insertionIndex(long entry, int idCount, long sessionId) {
            int low = 0;
            for (int high = idCount; low < high; ) {
                int middle = (low + high) >>> 1;
                if (Memory.getLong(entry + IDS_OFFSET + 8L * middle) < sessionId) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        private void addToPairCount(int delta) {
            sessionIdCount += delta;
            keySessionPairCount.addAndGet(delta);
        }

        /// Removes sessions that have disconnected; returns how many remain.
        private int removeDisconnected(long entry, int sessions) {
            int kept = 0;
            for (int i = 0; i < sessions; i++) {
                long id = Memory.getLong(entry + IDS_OFFSET + 8L * i);
                if (isConnected.test(id)) {
                    Memory.putLong(entry + IDS_OFFSET + 8L * kept++, id);
                }
            }
            addToPairCount(kept - sessions);
            return kept;
        }

        private long growEntry(long entry, int capacity) {
            int keyLength = Memory.getInt(entry + KEY_LENGTH_OFFSET);
            long wide = allocate(entryBytesFor(capacity, keyLength));
            Memory.copy(entry, wide, IDS_OFFSET + 8L * Memory.getInt(entry + ID_CAPACITY_OFFSET));
            Memory.putInt(wide + ID_CAPACITY_OFFSET, capacity);
            Memory.copy(keyAddressOf(entry), keyAddressOf(wide), storedKeyBytes(keyLength));
            free(entry);
            return wide;
        }

        private void doubleBucketCount() {
            var old = buckets;
            buckets = allocateBuckets(old.length * 2);
            for (int i = 0; i < old.length; i++) {
                long entry = old.get(i);
                while (entry != 0) {
                    long next = Memory.getLong(entry);
                    int head = bucketOf(Memory.getLong(entry + HASH_OFFSET));
                    Memory.putLong(entry, buckets.get(head));
                    buckets.set(head, entry);
                    entry = next;
                }
            }
            freeBuckets(old);
        }

        synchronized boolean remove(Slice key, Ids into) {
            if (entryCount == 0) {
                return false;
            }
            int head = bucketOf(key.hash());
            long before = 0;
            for (long entry = buckets.get(head); entry != 0; entry = Memory.getLong(entry)) {
                if (entryMatchesKey(entry, key)) {
                    long next = Memory.getLong(entry);
                    if (before == 0) {
                        buckets.set(head, next);
                    } else {
                        Memory.putLong(before, next);
                    }
                    copyIdsAndFreeEntry(entry, into);
                    return true;
                }
                before = entry;
            }
            return false;
        }

        synchronized boolean removeRandomKey(Ids into) {
            if (entryCount == 0) {
                return false;
            }
            int head = ThreadLocalRandom.current().nextInt(buckets.length);
            while (buckets.get(head) == 0) {
                head = (head + 1) & (buckets.length - 1);
            }
            long entry = buckets.get(head);
            buckets.set(head, Memory.getLong(entry));
            int length = Memory.getInt(entry + KEY_LENGTH_OFFSET);
            var key = new byte[storedKeyBytes(length)];
            Memory.copy(keyAddressOf(entry), key, 0, key.length);
            into.evictedKey = key.length == length ? key : null;
            copyIdsAndFreeEntry(entry, into);
            return true;
        }

        private void copyIdsAndFreeEntry(long entry, Ids into) {
            int sessions = Memory.getInt(entry + ID_COUNT_OFFSET);
            into.copyFrom(entry + IDS_OFFSET, sessions);
            free(entry);
            entryCount--;
            if (entryCount == 0) {
                freeBuckets(buckets);
                buckets = Heads.NONE;
            }
            keyCount.decrementAndGet();
            addToPairCount(-sessions);
        }

        synchronized void defragment(Evacuation evacuation) {
            if (entryCount == 0) {
                return;
            }
            buckets = new Heads(
                    relocateIfDefragmenting(buckets.address, 8L * buckets.length, evacuation), buckets.length);
            for (int head = 0; head < buckets.length; head++) {
                long link = buckets.address + 8L * head;
                for (long entry = Memory.getLong(link); entry != 0; entry = Memory.getLong(link)) {
                    long moved = relocateIfDefragmenting(entry, entryBytesOf(entry), evacuation);
                    Memory.putLong(link, moved);
                    link = moved;
                }
            }
        }

        /// Removes the chains and returns them; the caller frees them.
        synchronized Heads detachChains() {
            var old = buckets;
            keyCount.addAndGet(-entryCount);
            addToPairCount(-sessionIdCount);
            buckets = Heads.NONE;
            entryCount = 0;
            return old;
        }
    }
}
