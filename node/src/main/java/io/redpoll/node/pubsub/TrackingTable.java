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
/// For a key longer than [#KEY_BYTES_MAX], only the hash and the length are stored, because a client may read many such
/// keys, even nonexistent ones. If such a key is evicted from the table, its clients must drop all their keys.
///
/// A key's database does not matter, as in Redis: a client that cached `k` of one database is also notified when `k` of
/// another database changes.
///
///     0        8     16           20         24           28   32            32 + 8 × capacity
///     ├────────┼─────┼────────────┼──────────┼────────────┼────┼─────────────┼──────────┤
///     │ next   │hash │ key length │ id count │ id capacity│ –  │ ids         │ key      │
///     └────────┴─────┴────────────┴──────────┴────────────┴────┴─────────────┴──────────┘
final class TrackingTable {
    private static final int KEY_BYTES_MAX = 512;
    private static final int PARTS = 64;
    private static final int HEADS_MIN = 16;
    private static final int HASH = 8;
    private static final int KEY_LENGTH = 16;
    private static final int COUNT = 20;
    private static final int CAPACITY = 24;
    private static final int IDS = 32;

    private final Slab slab;
    private final LongPredicate isConnected;
    private final Part[] parts = new Part[PARTS];
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong items = new AtomicLong();
    private final AtomicLong blockBytes = new AtomicLong();
    private final Object memoryLock = new Object();
    private @Nullable SlabCache memory;

    /// @param isConnected whether the session with an id is still connected; the ids of disconnected sessions are
    ///     removed when they are found
    TrackingTable(Slab slab, LongPredicate isConnected) {
        this.slab = slab;
        this.isConnected = isConnected;
        for (int i = 0; i < PARTS; i++) {
            parts[i] = new Part();
        }
    }

    /// Ids of sessions that were removed from the table; reused, and grown as needed.
    static final class Ids {
        long[] ids = new long[8];
        int count;

        /// The key that [#removeAny] took out; null if it was so long that it was not kept.
        byte @Nullable [] key;

        private void add(long address, int many) {
            ids = Arrays.copyOf(ids, Math.max(ids.length, many));
            count = many;
            for (int i = 0; i < many; i++) {
                ids[i] = Memory.getLong(address + 8L * i);
            }
        }
    }

    /// Notes that a session may have cached the key.
    void add(Slice key, long session) {
        partOf(key).add(key, session);
    }

    /// Removes a key and puts the ids of its sessions in `into`. Returns false if no session has the key.
    boolean remove(Slice key, Ids into) {
        return partOf(key).remove(key, into);
    }

    /// Removes a random key; returns false if the table is empty.
    boolean removeAny(Ids into) {
        int first = ThreadLocalRandom.current().nextInt(PARTS);
        for (int i = 0; i < PARTS; i++) {
            if (parts[(first + i) % PARTS].removeAny(into)) {
                return true;
            }
        }
        return false;
    }

    /// Removes all keys. The returned task frees their memory; it may run later, on any thread.
    Runnable clear() {
        var detached = new Heads[PARTS];
        for (int i = 0; i < PARTS; i++) {
            detached[i] = parts[i].detach();
        }
        return () -> {
            for (var heads : detached) {
                for (int head = 0; head < heads.length; head++) {
                    freeChain(heads.get(head));
                }
                freeHeads(heads);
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
        synchronized (memoryLock) {
            if (memory != null) {
                memory.releaseCachedBlocks();
            }
        }
    }

    private long moveIfEvacuated(long block, long bytes, Evacuation evacuation) {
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

    long keys() {
        return keys.get();
    }

    /// Number of pairs of a key and a session.
    long items() {
        return items.get();
    }

    /// The off-heap memory of the table, including keys that [#clear()] has not freed yet.
    long bytes() {
        return blockBytes.get();
    }

    private long allocate(long bytes) {
        blockBytes.addAndGet(bytes);
        synchronized (memoryLock) {
            var stock = memory;
            if (stock == null) {
                stock = slab.openCache();
                memory = stock;
            }
            return stock.allocate(bytes);
        }
    }

    private void free(long entry) {
        free(entry, bytesOf(entry));
    }

    private void free(long block, long bytes) {
        blockBytes.addAndGet(-bytes);
        synchronized (memoryLock) {
            Objects.requireNonNull(memory).free(block, bytes);
        }
    }

    private Heads allocateHeads(int length) {
        long address = allocate(8L * length);
        Memory.fill(address, 8L * length, (byte) 0);
        return new Heads(address, length);
    }

    private void freeHeads(Heads heads) {
        if (heads.length > 0) {
            free(heads.address, 8L * heads.length);
        }
    }

    private Part partOf(Slice key) {
        return parts[(int) (key.hash() >>> 58)];
    }

    private static long bytes(int capacity, int keyLength) {
        return IDS + 8L * capacity + keptBytes(keyLength);
    }

    private static int keptBytes(int keyLength) {
        return keyLength > KEY_BYTES_MAX ? 0 : keyLength;
    }

    private static long bytesOf(long entry) {
        return bytes(Memory.getInt(entry + CAPACITY), Memory.getInt(entry + KEY_LENGTH));
    }

    private static long keyOf(long entry) {
        return entry + IDS + 8L * Memory.getInt(entry + CAPACITY);
    }

    private static boolean hasKey(long entry, Slice key) {
        return Memory.getLong(entry + HASH) == key.hash()
                && Memory.getInt(entry + KEY_LENGTH) == key.length()
                && Memory.equal(keyOf(entry), key.address(), keptBytes(key.length()));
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
        private Heads heads = Heads.NONE;
        private int count;
        private int sessionCount;

        private int headOf(long hash) {
            return (int) (hash >>> 20) & (heads.length - 1);
        }

        synchronized void add(Slice key, long session) {
            if (count == 0) {
                heads = allocateHeads(HEADS_MIN);
            }
            int head = headOf(key.hash());
            long before = 0;
            for (long entry = heads.get(head); entry != 0; entry = Memory.getLong(entry)) {
                if (hasKey(entry, key)) {
                    addTo(entry, before, head, session);
                    return;
                }
                before = entry;
            }
            if (count == heads.length) {
                grow();
                head = headOf(key.hash());
            }
            long entry = allocate(bytes(1, key.length()));
            Memory.putLong(entry, heads.get(head));
            Memory.putLong(entry + HASH, key.hash());
            Memory.putInt(entry + KEY_LENGTH, key.length());
            Memory.putInt(entry + COUNT, 1);
            Memory.putInt(entry + CAPACITY, 1);
            Memory.putLong(entry + IDS, session);
            Memory.copy(key.address(), keyOf(entry), keptBytes(key.length()));
            heads.set(head, entry);
            count++;
            keys.incrementAndGet();
            countSessions(1);
        }

        private void addTo(long entry, long before, int head, long session) {
            int sessions = Memory.getInt(entry + COUNT);
            int place = placeOf(entry, sessions, session);
            if (place < sessions && Memory.getLong(entry + IDS + 8L * place) == session) {
                return;
            }
            long target = entry;
            if (sessions == Memory.getInt(entry + CAPACITY)) {
                sessions = removeDisconnected(entry, sessions);
                place = placeOf(entry, sessions, session);
                if (sessions == Memory.getInt(entry + CAPACITY)) {
                    target = growEntry(entry, sessions * 2);
                    if (before == 0) {
                        heads.set(head, target);
                    } else {
                        Memory.putLong(before, target);
                    }
                }
            }
            long at = target + IDS + 8L * place;
            Memory.move(at, at + 8, 8L * (sessions - place));
            Memory.putLong(at, session);
            Memory.putInt(target + COUNT, sessions + 1);
            countSessions(1);
        }

        /// The index of the first id of an entry that is not lower than this one.
        private static int placeOf(long entry, int sessions, long session) {
            int low = 0;
            for (int high = sessions; low < high; ) {
                int middle = (low + high) >>> 1;
                if (Memory.getLong(entry + IDS + 8L * middle) < session) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        private void countSessions(int more) {
            sessionCount += more;
            items.addAndGet(more);
        }

        /// Removes sessions that have disconnected; returns how many remain.
        private int removeDisconnected(long entry, int sessions) {
            int kept = 0;
            for (int i = 0; i < sessions; i++) {
                long id = Memory.getLong(entry + IDS + 8L * i);
                if (isConnected.test(id)) {
                    Memory.putLong(entry + IDS + 8L * kept++, id);
                }
            }
            countSessions(kept - sessions);
            return kept;
        }

        private long growEntry(long entry, int capacity) {
            int keyLength = Memory.getInt(entry + KEY_LENGTH);
            long wide = allocate(bytes(capacity, keyLength));
            Memory.copy(entry, wide, IDS + 8L * Memory.getInt(entry + CAPACITY));
            Memory.putInt(wide + CAPACITY, capacity);
            Memory.copy(keyOf(entry), keyOf(wide), keptBytes(keyLength));
            free(entry);
            return wide;
        }

        private void grow() {
            var old = heads;
            heads = allocateHeads(old.length * 2);
            for (int i = 0; i < old.length; i++) {
                long entry = old.get(i);
                while (entry != 0) {
                    long next = Memory.getLong(entry);
                    int head = headOf(Memory.getLong(entry + HASH));
                    Memory.putLong(entry, heads.get(head));
                    heads.set(head, entry);
                    entry = next;
                }
            }
            freeHeads(old);
        }

        synchronized boolean remove(Slice key, Ids into) {
            if (count == 0) {
                return false;
            }
            int head = headOf(key.hash());
            long before = 0;
            for (long entry = heads.get(head); entry != 0; entry = Memory.getLong(entry)) {
                if (hasKey(entry, key)) {
                    long next = Memory.getLong(entry);
                    if (before == 0) {
                        heads.set(head, next);
                    } else {
                        Memory.putLong(before, next);
                    }
                    take(entry, into);
                    return true;
                }
                before = entry;
            }
            return false;
        }

        synchronized boolean removeAny(Ids into) {
            if (count == 0) {
                return false;
            }
            int head = ThreadLocalRandom.current().nextInt(heads.length);
            while (heads.get(head) == 0) {
                head = (head + 1) & (heads.length - 1);
            }
            long entry = heads.get(head);
            heads.set(head, Memory.getLong(entry));
            int length = Memory.getInt(entry + KEY_LENGTH);
            var key = new byte[keptBytes(length)];
            Memory.copy(keyOf(entry), key, 0, key.length);
            into.key = key.length == length ? key : null;
            take(entry, into);
            return true;
        }

        private void take(long entry, Ids into) {
            int sessions = Memory.getInt(entry + COUNT);
            into.add(entry + IDS, sessions);
            free(entry);
            count--;
            if (count == 0) {
                freeHeads(heads);
                heads = Heads.NONE;
            }
            keys.decrementAndGet();
            countSessions(-sessions);
        }

        synchronized void defragment(Evacuation evacuation) {
            if (count == 0) {
                return;
            }
            heads = new Heads(moveIfEvacuated(heads.address, 8L * heads.length, evacuation), heads.length);
            for (int head = 0; head < heads.length; head++) {
                long link = heads.address + 8L * head;
                for (long entry = Memory.getLong(link); entry != 0; entry = Memory.getLong(link)) {
                    long moved = moveIfEvacuated(entry, bytesOf(entry), evacuation);
                    Memory.putLong(link, moved);
                    link = moved;
                }
            }
        }

        /// Removes the chains and returns them; the caller frees them.
        synchronized Heads detach() {
            var old = heads;
            keys.addAndGet(-count);
            countSessions(-sessionCount);
            heads = Heads.NONE;
            count = 0;
            return old;
        }
    }
}
