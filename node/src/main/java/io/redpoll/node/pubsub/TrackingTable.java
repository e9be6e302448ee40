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
    private static final int LOCK_STRIPE_COUNT = 64;
    private static final int BUCKETS_MIN = 16;
    private static final int HASH_OFFSET = 8;
    private static final int KEY_LENGTH_OFFSET = 16;
    private static final int SESSION_COUNT_OFFSET = 20;
    private static final int SESSION_CAPACITY_OFFSET = 24;
    private static final int SESSION_IDS_OFFSET = 32;

    private final Slab slab;
    private final LongPredicate isSessionConnected;
    private final Part[] lockStripes = new Part[LOCK_STRIPE_COUNT];
    private final AtomicLong keyCount = new AtomicLong();
    private final AtomicLong keySessionPairCount = new AtomicLong();
    private final AtomicLong allocatedBytes = new AtomicLong();
    private final Object slabCacheLock = new Object();
    private @Nullable SlabCache slabCache;

    /// @param isSessionConnected whether the session with an id is still connected; the ids of disconnected
    ///     sessions are removed when they are found
    TrackingTable(Slab slab, LongPredicate isSessionConnected) {
        this.slab = slab;
        this.isSessionConnected = isSessionConnected;
        for (int i = 0; i < LOCK_STRIPE_COUNT; i++) {
            lockStripes[i] = new Part();
        }
    }

    /// Ids of sessions that were removed from the table; reused, and grown as needed.
    static final class Ids {
        long[] sessionIds = new long[8];
        int count;

        /// The key that [#removeRandomKey] took out; null if it was so long that it was not kept.
        byte @Nullable [] evictedKey;

        private void copyFrom(long address, int idCount) {
            sessionIds = Arrays.copyOf(sessionIds, Math.max(sessionIds.length, idCount));
            count = idCount;
            for (int i = 0; i < idCount; i++) {
                sessionIds[i] = Memory.getLong(address + 8L * i);
            }
        }
    }

    /// Notes that a session may have cached the key.
    void add(Slice key, long sessionId) {
        lockStripeOf(key).add(key, sessionId);
    }

    /// Removes a key and puts the ids of its sessions in `trackingSessions`. Returns false if no session has the
    /// key.
    boolean remove(Slice key, Ids trackingSessions) {
        return lockStripeOf(key).remove(key, trackingSessions);
    }

    /// Removes a random key; returns false if the table is empty.
    boolean removeRandomKey(Ids trackingSessions) {
        int firstStripeIndex = ThreadLocalRandom.current().nextInt(LOCK_STRIPE_COUNT);
        for (int i = 0; i < LOCK_STRIPE_COUNT; i++) {
            if (lockStripes[(firstStripeIndex + i) % LOCK_STRIPE_COUNT].removeRandomKey(trackingSessions)) {
                return true;
            }
        }
        return false;
    }

    /// Removes all keys. The returned task frees their memory; it may run later, on any thread.
    Runnable clearAndReturnFreeTask() {
        var detachedBuckets = new Heads[LOCK_STRIPE_COUNT];
        for (int i = 0; i < LOCK_STRIPE_COUNT; i++) {
            detachedBuckets[i] = lockStripes[i].detachAllBuckets();
        }
        return () -> {
            for (var heads : detachedBuckets) {
                for (int bucketIndex = 0; bucketIndex < heads.length; bucketIndex++) {
                    freeChain(heads.get(bucketIndex));
                }
                freeBuckets(heads);
            }
            releaseCachedBlocks();
        };
    }

    /// Moves the blocks out of the regions that are being emptied. Called by the evacuation's thread.
    void defragment(Evacuation evacuation) {
        releaseCachedBlocks();
        for (var part : lockStripes) {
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

    private long relocateIfDefragmenting(long blockAddress, long bytes, Evacuation evacuation) {
        if (!evacuation.shouldMove(blockAddress)) {
            return blockAddress;
        }
        long newAddress = allocate(bytes);
        Memory.copy(blockAddress, newAddress, bytes);
        free(blockAddress, bytes);
        return newAddress;
    }

    private void freeChain(long firstEntryAddress) {
        long entryAddress = firstEntryAddress;
        while (entryAddress != 0) {
            long nextEntryAddress = Memory.getLong(entryAddress);
            free(entryAddress);
            entryAddress = nextEntryAddress;
        }
    }

    long keyCount() {
        return keyCount.get();
    }

    /// Number of pairs of a key and a session.
    long keySessionPairCount() {
        return keySessionPairCount.get();
    }

    /// The off-heap memory of the table, including keys that [#clearAndReturnFreeTask()] has not freed yet.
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

    private void free(long entryAddress) {
        free(entryAddress, entryBytesOf(entryAddress));
    }

    private void free(long blockAddress, long bytes) {
        allocatedBytes.addAndGet(-bytes);
        synchronized (slabCacheLock) {
            Objects.requireNonNull(slabCache).free(blockAddress, bytes);
        }
    }

    private Heads allocateBuckets(int bucketCount) {
        long address = allocate(8L * bucketCount);
        Memory.fill(address, 8L * bucketCount, (byte) 0);
        return new Heads(address, bucketCount);
    }

    private void freeBuckets(Heads heads) {
        if (heads.length > 0) {
            free(heads.address, 8L * heads.length);
        }
    }

    private Part lockStripeOf(Slice key) {
        return lockStripes[(int) (key.hash() >>> 58)];
    }

    private static long entryBytesFor(int sessionCapacity, int keyLength) {
        return SESSION_IDS_OFFSET + 8L * sessionCapacity + storedKeyBytes(keyLength);
    }

    private static int storedKeyBytes(int keyLength) {
        return keyLength > STORED_KEY_BYTES_MAX ? 0 : keyLength;
    }

    private static long entryBytesOf(long entryAddress) {
        return entryBytesFor(
                Memory.getInt(entryAddress + SESSION_CAPACITY_OFFSET), Memory.getInt(entryAddress + KEY_LENGTH_OFFSET));
    }

    private static long keyAddressOf(long entryAddress) {
        return entryAddress + SESSION_IDS_OFFSET + 8L * Memory.getInt(entryAddress + SESSION_CAPACITY_OFFSET);
    }

    private static boolean entryMatchesKey(long entryAddress, Slice key) {
        return Memory.getLong(entryAddress + HASH_OFFSET) == key.hash()
                && Memory.getInt(entryAddress + KEY_LENGTH_OFFSET) == key.length()
                && Memory.equal(keyAddressOf(entryAddress), key.address(), storedKeyBytes(key.length()));
    }

    /// An off-heap array with the first entry of each chain.
    private record Heads(long address, int length) {
        /// An empty part takes no memory.
        static final Heads NONE = new Heads(0, 0);

        long get(int bucketIndex) {
            return Memory.getLong(address + 8L * bucketIndex);
        }

        void set(int bucketIndex, long entryAddress) {
            Memory.putLong(address + 8L * bucketIndex, entryAddress);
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
            int bucketIndex = bucketOf(key.hash());
            long previousEntryAddress = 0;
            for (long entryAddress = buckets.get(bucketIndex);
                    entryAddress != 0;
                    entryAddress = Memory.getLong(entryAddress)) {
                if (entryMatchesKey(entryAddress, key)) {
                    addSessionToEntry(entryAddress, previousEntryAddress, bucketIndex, sessionId);
                    return;
                }
                previousEntryAddress = entryAddress;
            }
            if (entryCount == buckets.length) {
                doubleBucketCount();
                bucketIndex = bucketOf(key.hash());
            }
            long entryAddress = allocate(entryBytesFor(1, key.length()));
            Memory.putLong(entryAddress, buckets.get(bucketIndex));
            Memory.putLong(entryAddress + HASH_OFFSET, key.hash());
            Memory.putInt(entryAddress + KEY_LENGTH_OFFSET, key.length());
            Memory.putInt(entryAddress + SESSION_COUNT_OFFSET, 1);
            Memory.putInt(entryAddress + SESSION_CAPACITY_OFFSET, 1);
            Memory.putLong(entryAddress + SESSION_IDS_OFFSET, sessionId);
            Memory.copy(key.address(), keyAddressOf(entryAddress), storedKeyBytes(key.length()));
            buckets.set(bucketIndex, entryAddress);
            entryCount++;
            keyCount.incrementAndGet();
            addToPairCount(1);
        }

        private void addSessionToEntry(long entryAddress, long previousEntryAddress, int bucket, long sessionId) {
            int sessionCount = Memory.getInt(entryAddress + SESSION_COUNT_OFFSET);
            int insertionIndex = insertionIndex(entryAddress, sessionCount, sessionId);
            if (insertionIndex < sessionCount
                    && Memory.getLong(entryAddress + SESSION_IDS_OFFSET + 8L * insertionIndex) == sessionId) {
                return;
            }
            long finalEntryAddress = entryAddress;
            if (sessionCount == Memory.getInt(entryAddress + SESSION_CAPACITY_OFFSET)) {
                sessionCount = removeDisconnectedSessions(entryAddress, sessionCount);
                insertionIndex = insertionIndex(entryAddress, sessionCount, sessionId);
                if (sessionCount == Memory.getInt(entryAddress + SESSION_CAPACITY_OFFSET)) {
                    finalEntryAddress = growEntry(entryAddress, sessionCount * 2);
                    if (previousEntryAddress == 0) {
                        buckets.set(bucket, finalEntryAddress);
                    } else {
                        Memory.putLong(previousEntryAddress, finalEntryAddress);
                    }
                }
            }
            long sessionIdAddress = finalEntryAddress + SESSION_IDS_OFFSET + 8L * insertionIndex;
            Memory.move(sessionIdAddress, sessionIdAddress + 8, 8L * (sessionCount - insertionIndex));
            Memory.putLong(sessionIdAddress, sessionId);
            Memory.putInt(finalEntryAddress + SESSION_COUNT_OFFSET, sessionCount + 1);
            addToPairCount(1);
        }

        /// The index of the first id of an entry that is not lower than this one.
        private static int insertionIndex(long entryAddress, int idCount, long sessionId) {
            int low = 0;
            for (int high = idCount; low < high; ) {
                int middle = (low + high) >>> 1;
                if (Memory.getLong(entryAddress + SESSION_IDS_OFFSET + 8L * middle) < sessionId) {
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
        private int removeDisconnectedSessions(long entryAddress, int sessionCount) {
            int keptCount = 0;
            for (int i = 0; i < sessionCount; i++) {
                long id = Memory.getLong(entryAddress + SESSION_IDS_OFFSET + 8L * i);
                if (isSessionConnected.test(id)) {
                    Memory.putLong(entryAddress + SESSION_IDS_OFFSET + 8L * keptCount++, id);
                }
            }
            addToPairCount(keptCount - sessionCount);
            return keptCount;
        }

        private long growEntry(long entryAddress, int sessionCapacity) {
            int keyLength = Memory.getInt(entryAddress + KEY_LENGTH_OFFSET);
            long grownEntryAddress = allocate(entryBytesFor(sessionCapacity, keyLength));
            Memory.copy(
                    entryAddress,
                    grownEntryAddress,
                    SESSION_IDS_OFFSET + 8L * Memory.getInt(entryAddress + SESSION_CAPACITY_OFFSET));
            Memory.putInt(grownEntryAddress + SESSION_CAPACITY_OFFSET, sessionCapacity);
            Memory.copy(keyAddressOf(entryAddress), keyAddressOf(grownEntryAddress), storedKeyBytes(keyLength));
            free(entryAddress);
            return grownEntryAddress;
        }

        private void doubleBucketCount() {
            var oldBuckets = buckets;
            buckets = allocateBuckets(oldBuckets.length * 2);
            for (int i = 0; i < oldBuckets.length; i++) {
                long entryAddress = oldBuckets.get(i);
                while (entryAddress != 0) {
                    long nextEntryAddress = Memory.getLong(entryAddress);
                    int bucketIndex = bucketOf(Memory.getLong(entryAddress + HASH_OFFSET));
                    Memory.putLong(entryAddress, buckets.get(bucketIndex));
                    buckets.set(bucketIndex, entryAddress);
                    entryAddress = nextEntryAddress;
                }
            }
            freeBuckets(oldBuckets);
        }

        synchronized boolean remove(Slice key, Ids trackingSessions) {
            if (entryCount == 0) {
                return false;
            }
            int bucketIndex = bucketOf(key.hash());
            long previousEntryAddress = 0;
            for (long entryAddress = buckets.get(bucketIndex);
                    entryAddress != 0;
                    entryAddress = Memory.getLong(entryAddress)) {
                if (entryMatchesKey(entryAddress, key)) {
                    long nextEntryAddress = Memory.getLong(entryAddress);
                    if (previousEntryAddress == 0) {
                        buckets.set(bucketIndex, nextEntryAddress);
                    } else {
                        Memory.putLong(previousEntryAddress, nextEntryAddress);
                    }
                    copyIdsAndFreeEntry(entryAddress, trackingSessions);
                    return true;
                }
                previousEntryAddress = entryAddress;
            }
            return false;
        }

        synchronized boolean removeRandomKey(Ids trackingSessions) {
            if (entryCount == 0) {
                return false;
            }
            int bucketIndex = ThreadLocalRandom.current().nextInt(buckets.length);
            while (buckets.get(bucketIndex) == 0) {
                bucketIndex = (bucketIndex + 1) & (buckets.length - 1);
            }
            long entryAddress = buckets.get(bucketIndex);
            buckets.set(bucketIndex, Memory.getLong(entryAddress));
            int length = Memory.getInt(entryAddress + KEY_LENGTH_OFFSET);
            var key = new byte[storedKeyBytes(length)];
            Memory.copy(keyAddressOf(entryAddress), key, 0, key.length);
            trackingSessions.evictedKey = key.length == length ? key : null;
            copyIdsAndFreeEntry(entryAddress, trackingSessions);
            return true;
        }

        private void copyIdsAndFreeEntry(long entryAddress, Ids trackingSessions) {
            int sessionCount = Memory.getInt(entryAddress + SESSION_COUNT_OFFSET);
            trackingSessions.copyFrom(entryAddress + SESSION_IDS_OFFSET, sessionCount);
            free(entryAddress);
            entryCount--;
            if (entryCount == 0) {
                freeBuckets(buckets);
                buckets = Heads.NONE;
            }
            keyCount.decrementAndGet();
            addToPairCount(-sessionCount);
        }

        synchronized void defragment(Evacuation evacuation) {
            if (entryCount == 0) {
                return;
            }
            buckets = new Heads(
                    relocateIfDefragmenting(buckets.address, 8L * buckets.length, evacuation), buckets.length);
            for (int bucketIndex = 0; bucketIndex < buckets.length; bucketIndex++) {
                long pointerAddress = buckets.address + 8L * bucketIndex;
                for (long entryAddress = Memory.getLong(pointerAddress);
                        entryAddress != 0;
                        entryAddress = Memory.getLong(pointerAddress)) {
                    long newAddress = relocateIfDefragmenting(entryAddress, entryBytesOf(entryAddress), evacuation);
                    Memory.putLong(pointerAddress, newAddress);
                    pointerAddress = newAddress;
                }
            }
        }

        /// Removes the chains and returns them; the caller frees them.
        synchronized Heads detachAllBuckets() {
            var oldBuckets = buckets;
            keyCount.addAndGet(-entryCount);
            addToPairCount(-sessionIdCount);
            buckets = Heads.NONE;
            entryCount = 0;
            return oldBuckets;
        }
    }
}
