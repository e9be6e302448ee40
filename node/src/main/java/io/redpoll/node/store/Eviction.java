package io.redpoll.node.store;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.SplittableRandom;

/// Evicts keys when memory is short. It samples a few adjacent keys of a table, and evicts the best candidate according
/// to the policy.
///
/// Adjacent keys are a random sample, because their position depends on the hash. Slots that another thread has locked
/// are skipped, so that a caller that already holds a slot lock never waits.
final class Eviction {
    private static final int FAILED_ATTEMPTS_MAX = 1000;

    /// Finding no key at all counts as this many failed attempts. It is repeated, because counts change meanwhile.
    private static final int NO_KEY_FOUND_PENALTY = FAILED_ATTEMPTS_MAX / 4;

    private static final int RANDOM_TRIES_MAX = 16;
    private static final int EVICTIONS_PER_DEADLINE_CHECK = 16;
    private static final long TENACITY_STEP_NS = 50_000;
    private static final long FOREVER_NS = Long.MAX_VALUE / 2;

    /// Near the ceiling, a run ends after this many bytes of keys, so that the journal can apply back-pressure.
    private static final int EVICTED_KEY_BYTES_MAX = 1 << 20;

    private final Databases databases;
    private final EvictionLimit limit;
    private final KeyspaceConfig config;
    private final RecordAccess access;
    private final KeyTable table;
    private final SplittableRandom random = new SplittableRandom();
    private long evictedKeyBytes;

    /// About the number of keys in the largest slot.
    private int keysInLargestSlot;

    /// Whether the current run has met a slot that will soon be free, as all are when a snapshot begins.
    private boolean sawBrieflyLockedSlot;

    /// A slot whose keys the last run could not evict because a slow command has locked it; -1 if it met none.
    private int slotLockedBySlowCommand = -1;

    Eviction(Databases databases, EvictionLimit limit, KeyspaceConfig config, RecordAccess access) {
        this.databases = databases;
        this.limit = limit;
        this.config = config;
        this.access = access;
        this.table = access.table();
    }

    /// Evicts keys until memory is below the limit, or until the time limit for one command is reached.
    ///
    /// @return false if no more keys can be evicted, not even by the next command
    boolean evictUntilBelowLimit() {
        return evictUntilBelowLimit(System.nanoTime() + timeLimitNs());
    }

    /// The time limit for one eviction run, from `maxmemory-eviction-tenacity`. As in Redis (evict.c,
    /// evictionTimeLimitUs), it grows linearly up to half a millisecond, then by 15 per cent for each step. It is
    /// two minutes at 99, and unlimited at 100.
    private long timeLimitNs() {
        int tenacity = config.evictionTenacity();
        if (tenacity == KeyspaceConfig.EVICTION_TENACITY_MAX) {
            return FOREVER_NS;
        }
        return tenacity <= KeyspaceConfig.EVICTION_TENACITY_DEFAULT
                ? tenacity * TENACITY_STEP_NS
                : (long) (KeyspaceConfig.EVICTION_TENACITY_DEFAULT
                        * TENACITY_STEP_NS
                        * Math.pow(1.15, tenacity - KeyspaceConfig.EVICTION_TENACITY_DEFAULT));
    }

    /// Like [#evictUntilBelowLimit()], but without a time limit.
    boolean evictWithoutDeadline() {
        return evictUntilBelowLimit(System.nanoTime() + FOREVER_NS);
    }

    private boolean evictUntilBelowLimit(long deadlineNs) {
        var policy = config.policy();
        int before = access.database();
        int failures = policy == EvictionPolicy.NOEVICTION ? FAILED_ATTEMPTS_MAX : 0;
        int evicted = 0;
        evictedKeyBytes = 0;
        sawBrieflyLockedSlot = false;
        slotLockedBySlowCommand = -1;
        access.beginCommand(chooseDatabase(policy), access.nowMs());
        while (failures < FAILED_ATTEMPTS_MAX && limit.isExceededByExactCount() && !access.needsBackPressure()) {
            int slot =
                    chooseSlot(policy.onlyVolatile() ? table.database().volatileKeyCounts : table.database().keyCounts);
            if (slot >= 0 && evictOne(slot, policy)) {
                failures = 0;
                sawBrieflyLockedSlot = false;
                evicted++;
                if (evictedKeyBytes > EVICTED_KEY_BYTES_MAX && MemoryCeiling.PROCESS.isNearCeiling()) {
                    break;
                }
                boolean mayBeLate =
                        evicted % EVICTIONS_PER_DEADLINE_CHECK == 0 || table.isSnapshotRunning(); // which copies values
                if (mayBeLate && System.nanoTime() - deadlineNs > 0) {
                    break;
                }
            } else {
                failures += slot < 0 ? NO_KEY_FOUND_PENALTY : 1;
                // Choose another database only rarely, because that counts all of them.
                if (failures < FAILED_ATTEMPTS_MAX && (slot < 0 || failures % RANDOM_TRIES_MAX == 1)) {
                    access.beginCommand(chooseDatabase(policy), access.nowMs());
                }
            }
        }
        access.beginCommand(before, access.nowMs());
        return failures < FAILED_ATTEMPTS_MAX || sawBrieflyLockedSlot || !limit.isExceededByExactCount();
    }

    /// Chooses a database at random, in proportion to the number of keys that can be evicted. If only one is in use, it
    /// is chosen without counting.
    private int chooseDatabase(EvictionPolicy policy) {
        int present = 0;
        int chosen = access.database();
        for (int number = 0; number < databases.count(); number++) {
            if (databases.getIfPresent(number) != null) {
                present++;
                chosen = number;
            }
        }
        return present == 1 ? chosen : chooseWeightedDatabase(policy);
    }

    private int chooseWeightedDatabase(EvictionPolicy policy) {
        long seen = 0;
        int chosen = access.database();
        for (int number = 0; number < databases.count(); number++) {
            long size = evictableKeys(number, policy);
            seen += size;
            if (size > 0 && random.nextLong(seen) < size) {
                chosen = number;
            }
        }
        return chosen;
    }

    private long evictableKeys(int number, EvictionPolicy policy) {
        var database = databases.getIfPresent(number);
        if (database == null) {
            return 0;
        }
        return policy.onlyVolatile() ? database.volatileKeyCount() : database.keyCount();
    }

    private boolean evictOne(int slot, EvictionPolicy policy) {
        if (!databases.locks().tryLock(slot)) {
            sawBrieflyLockedSlot |= !databases.locks().isHeldForLong(slot);
            return false;
        }
        try {
            // The search for a slot may have taken long, so the limit is checked again, and last.
            return !databases.isExemptFromRemoval(slot)
                    && limit.isExceededByExactCount()
                    && evictFromLockedSlot(slot, policy);
        } finally {
            databases.locks().unlock(slot);
        }
    }

    /// Returns a slot with a probability in proportion to its keys, or -1 if no slot has any. If the slots have about
    /// the same number of keys, a few tries find one; otherwise all slots are counted.
    ///
    /// Other threads change the counts meanwhile: keys may be deleted after they were counted.
    int chooseSlot(SlotCounts counts) {
        for (int tries = 0; tries < RANDOM_TRIES_MAX; tries++) {
            int slot = random.nextInt(HashSlot.COUNT);
            keysInLargestSlot = Math.max(keysInLargestSlot, counts.get(slot));
            if (keysInLargestSlot > 0 && random.nextInt(keysInLargestSlot) < counts.get(slot)) {
                return slot;
            }
        }
        long size = 0;
        keysInLargestSlot = 0;
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            size += evictableKeysInSlot(counts, slot);
            keysInLargestSlot = Math.max(keysInLargestSlot, counts.get(slot));
        }
        long left = size == 0 ? 0 : random.nextLong(size);
        int chosen = -1;
        for (int slot = 0; slot < HashSlot.COUNT && left >= 0; slot++) {
            int count = evictableKeysInSlot(counts, slot);
            if (count > 0) {
                chosen = slot;
            }
            left -= count;
        }
        return chosen;
    }

    /// The keys of a slot, or 0 if none can be evicted soon. Choosing such a slot would only repeat the search.
    private int evictableKeysInSlot(SlotCounts counts, int slot) {
        int count = counts.get(slot);
        if (count == 0 || databases.isExemptFromRemoval(slot)) {
            return 0;
        }
        if (databases.locks().isHeldForLong(slot)) {
            slotLockedBySlowCommand = slot;
            return 0;
        }
        return count;
    }

    int slotLockedBySlowCommand() {
        return slotLockedBySlowCommand;
    }

    private boolean evictFromLockedSlot(int slot, EvictionPolicy policy) {
        long word = chooseSegment(slot, policy.onlyVolatile());
        if (word == 0) {
            return false;
        }
        int cells = Segment.bucketCount(word) * Segment.ENTRIES_PER_BUCKET;
        int cell = random.nextInt(cells);
        int samples = isRandom(policy) ? 1 : config.samples();
        long worst = 0;
        long worstScore = Long.MIN_VALUE;
        boolean hasExpiry = false;
        for (int checked = 0; checked < cells && samples > 0; checked++) {
            long entry = Memory.getLong(Segment.bucketAddress(word, 0) + cell * 8L);
            long record = Segment.record(entry);
            hasExpiry |= record != 0 && KeyRecord.expires(record);
            if (record != 0
                    && RecordAccess.hasRoomToRemove(record)
                    && (!policy.onlyVolatile() || KeyRecord.expires(record))) {
                samples--;
                long score = evictionScore(policy, record);
                if (score > worstScore) {
                    worstScore = score;
                    worst = entry;
                }
            }
            cell = cell + 1 == cells ? 0 : cell + 1;
        }
        if (worst == 0) {
            Segment.setMayHaveVolatileKeys(word, hasExpiry); // all records were checked
            return false;
        }
        table.locateEntry(slot, word, worst);
        evictedKeyBytes += KeyRecord.keyLength(Segment.record(worst));
        access.reportAndRemove(Segment.record(worst), Removal.EVICTED);
        return true;
    }

    /// From a random position on, the first segment that may have a key to evict; 0 if there is none. In a
    /// large or skewed slot, a random segment may rarely have one.
    private long chooseSegment(int slot, boolean onlyVolatile) {
        long first = table.segmentAt(slot, random.nextLong());
        long word = first;
        while (word != 0 && (onlyVolatile ? !Segment.mayHaveVolatileKeys(word) : Segment.count(word) == 0)) {
            word = table.segmentAt(slot, Segment.endPosition(word));
            if (word == first) {
                return 0;
            }
        }
        return word;
    }

    private static boolean isRandom(EvictionPolicy policy) {
        return policy == EvictionPolicy.ALLKEYS_RANDOM || policy == EvictionPolicy.VOLATILE_RANDOM;
    }

    /// The key with the highest score is evicted first.
    private long evictionScore(EvictionPolicy policy, long record) {
        if (policy.tracksFrequency()) {
            return -access.lfuCounter(record);
        }
        return policy == EvictionPolicy.VOLATILE_TTL
                ? -KeyRecord.expiresAt(record)
                : KeyRecord.idleSeconds(record, access.usageMark());
    }
}
