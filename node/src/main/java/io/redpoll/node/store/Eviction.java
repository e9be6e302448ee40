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
    private static final int FAILURES_PER_EMPTY_DATABASE = FAILED_ATTEMPTS_MAX / 4;

    private static final int RANDOM_TRIES_MAX = 16;
    private static final int EVICTIONS_PER_DEADLINE_CHECK = 16;
    private static final long NS_PER_TENACITY_UNIT = 50_000;
    private static final long NO_TIME_LIMIT_NS = Long.MAX_VALUE / 2;

    /// Near the ceiling, a run ends after this many bytes of keys, so that the journal can apply back-pressure.
    private static final int EVICTED_NAME_BYTES_PER_RUN_MAX = 1 << 20;

    private final Databases databases;
    private final EvictionLimit evictionLimit;
    private final KeyspaceConfig config;
    private final RecordAccess access;
    private final KeyTable table;
    private final SplittableRandom random = new SplittableRandom();
    private long evictedKeyNameBytes;

    /// About the number of keys in the largest slot.
    private int keysInLargestSlot;

    /// Whether the current run has met a slot that will soon be free, as all are when a snapshot begins.
    private boolean sawBrieflyLockedSlot;

    /// A slot whose keys the last run could not evict because a slow command has locked it; -1 if it met none.
    private int slotLockedBySlowCommand = -1;

    Eviction(Databases databases, EvictionLimit evictionLimit, KeyspaceConfig config, RecordAccess access) {
        this.databases = databases;
        this.evictionLimit = evictionLimit;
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
            return NO_TIME_LIMIT_NS;
        }
        return tenacity <= KeyspaceConfig.EVICTION_TENACITY_DEFAULT
                ? tenacity * NS_PER_TENACITY_UNIT
                : (long) (KeyspaceConfig.EVICTION_TENACITY_DEFAULT
                        * NS_PER_TENACITY_UNIT
                        * Math.pow(1.15, tenacity - KeyspaceConfig.EVICTION_TENACITY_DEFAULT));
    }

    /// Like [#evictUntilBelowLimit()], but without a time limit.
    boolean evictWithoutDeadline() {
        return evictUntilBelowLimit(System.nanoTime() + NO_TIME_LIMIT_NS);
    }

    private boolean evictUntilBelowLimit(long deadlineNs) {
        var policy = config.policy();
        int originalDatabase = access.database();
        int failedAttempts = policy == EvictionPolicy.NOEVICTION ? FAILED_ATTEMPTS_MAX : 0;
        int evictedCount = 0;
        evictedKeyNameBytes = 0;
        sawBrieflyLockedSlot = false;
        slotLockedBySlowCommand = -1;
        access.beginCommand(chooseDatabase(policy), access.nowMs());
        while (failedAttempts < FAILED_ATTEMPTS_MAX
                && evictionLimit.isExceededByExactCount()
                && !access.needsBackPressure()) {
            int slot = chooseSlot(
                    policy.onlyVolatile()
                            ? table.database().volatileKeyCountsBySlot
                            : table.database().keyCountsBySlot);
            if (slot >= 0 && tryEvictOneKey(slot, policy)) {
                failedAttempts = 0;
                sawBrieflyLockedSlot = false;
                evictedCount++;
                if (evictedKeyNameBytes > EVICTED_NAME_BYTES_PER_RUN_MAX && MemoryCeiling.PROCESS.isNearCeiling()) {
                    break;
                }
                boolean isDeadlineCheckDue = evictedCount % EVICTIONS_PER_DEADLINE_CHECK == 0
                        || table.isSnapshotRunning(); // which copies values
                if (isDeadlineCheckDue && System.nanoTime() - deadlineNs > 0) {
                    break;
                }
            } else {
                failedAttempts += slot < 0 ? FAILURES_PER_EMPTY_DATABASE : 1;
                // Choose another database only rarely, because that counts all of them.
                if (failedAttempts < FAILED_ATTEMPTS_MAX && (slot < 0 || failedAttempts % RANDOM_TRIES_MAX == 1)) {
                    access.beginCommand(chooseDatabase(policy), access.nowMs());
                }
            }
        }
        access.beginCommand(originalDatabase, access.nowMs());
        return failedAttempts < FAILED_ATTEMPTS_MAX || sawBrieflyLockedSlot || !evictionLimit.isExceededByExactCount();
    }

    /// Chooses a database at random, in proportion to the number of keys that can be evicted. If only one is in use, it
    /// is chosen without counting.
    private int chooseDatabase(EvictionPolicy policy) {
        int existingDatabaseCount = 0;
        int chosenDatabase = access.database();
        for (int number = 0; number < databases.count(); number++) {
            if (databases.getIfPresent(number) != null) {
                existingDatabaseCount++;
                chosenDatabase = number;
            }
        }
        return existingDatabaseCount == 1 ? chosenDatabase : chooseWeightedDatabase(policy);
    }

    private int chooseWeightedDatabase(EvictionPolicy policy) {
        long keysSoFar = 0;
        int chosenDatabase = access.database();
        for (int number = 0; number < databases.count(); number++) {
            long evictableCount = evictableKeyCount(number, policy);
            keysSoFar += evictableCount;
            if (evictableCount > 0 && random.nextLong(keysSoFar) < evictableCount) {
                chosenDatabase = number;
            }
        }
        return chosenDatabase;
    }

    private long evictableKeyCount(int databaseNumber, EvictionPolicy policy) {
        var database = databases.getIfPresent(databaseNumber);
        if (database == null) {
            return 0;
        }
        return policy.onlyVolatile() ? database.volatileKeyCount() : database.keyCount();
    }

    private boolean tryEvictOneKey(int slot, EvictionPolicy policy) {
        if (!databases.locks().tryLock(slot)) {
            sawBrieflyLockedSlot |= !databases.locks().isHeldForLong(slot);
            return false;
        }
        try {
            // The search for a slot may have taken long, so the limit is checked again, and last.
            return !databases.isExemptFromRemoval(slot)
                    && evictionLimit.isExceededByExactCount()
                    && evictFromLockedSlot(slot, policy);
        } finally {
            databases.locks().unlock(slot);
        }
    }

    /// Returns a slot with a probability in proportion to its keys, or -1 if no slot has any. If the slots have about
    /// the same number of keys, a few tries find one; otherwise all slots are counted.
    ///
    /// Other threads change the counts meanwhile: keys may be deleted after they were counted.
    int chooseSlot(SlotCounts keyCounts) {
        for (int tries = 0; tries < RANDOM_TRIES_MAX; tries++) {
            int slot = random.nextInt(HashSlot.COUNT);
            keysInLargestSlot = Math.max(keysInLargestSlot, keyCounts.get(slot));
            if (keysInLargestSlot > 0 && random.nextInt(keysInLargestSlot) < keyCounts.get(slot)) {
                return slot;
            }
        }
        long evictableCount = 0;
        keysInLargestSlot = 0;
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            evictableCount += evictableKeysInSlot(keyCounts, slot);
            keysInLargestSlot = Math.max(keysInLargestSlot, keyCounts.get(slot));
        }
        long keysToSkip = evictableCount == 0 ? 0 : random.nextLong(evictableCount);
        int chosenSlot = -1;
        for (int slot = 0; slot < HashSlot.COUNT && keysToSkip >= 0; slot++) {
            int count = evictableKeysInSlot(keyCounts, slot);
            if (count > 0) {
                chosenSlot = slot;
            }
            keysToSkip -= count;
        }
        return chosenSlot;
    }

    /// The keys of a slot, or 0 if none can be evicted soon. Choosing such a slot would only repeat the search.
    private int evictableKeysInSlot(SlotCounts keyCounts, int slot) {
        int count = keyCounts.get(slot);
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
        long segmentWord = chooseSegment(slot, policy.onlyVolatile());
        if (segmentWord == 0) {
            return false;
        }
        int cellCount = Segment.bucketCount(segmentWord) * Segment.ENTRIES_PER_BUCKET;
        int cellIndex = random.nextInt(cellCount);
        int samples = isRandomPolicy(policy) ? 1 : config.samples();
        long victimEntry = 0;
        long victimScore = Long.MIN_VALUE;
        boolean sawVolatileKey = false;
        for (int checked = 0; checked < cellCount && samples > 0; checked++) {
            long entry = Memory.getLong(Segment.bucketAddress(segmentWord, 0) + cellIndex * 8L);
            long record = Segment.record(entry);
            sawVolatileKey |= record != 0 && KeyRecord.expires(record);
            if (record != 0
                    && RecordAccess.hasRoomToRemove(record)
                    && (!policy.onlyVolatile() || KeyRecord.expires(record))) {
                samples--;
                long score = evictionScore(policy, record);
                if (score > victimScore) {
                    victimScore = score;
                    victimEntry = entry;
                }
            }
            cellIndex = cellIndex + 1 == cellCount ? 0 : cellIndex + 1;
        }
        if (victimEntry == 0) {
            Segment.setMayHaveVolatileKeys(segmentWord, sawVolatileKey); // all records were checked
            return false;
        }
        table.locateEntry(slot, segmentWord, victimEntry);
        evictedKeyNameBytes += KeyRecord.keyLength(Segment.record(victimEntry));
        access.reportAndRemove(Segment.record(victimEntry), Removal.EVICTED);
        return true;
    }

    /// From a random position on, the first segment that may have a key to evict; 0 if there is none. In a
    /// large or skewed slot, a random segment may rarely have one.
    private long chooseSegment(int slot, boolean onlyVolatile) {
        long firstSegmentWord = table.segmentAt(slot, random.nextLong());
        long segmentWord = firstSegmentWord;
        while (segmentWord != 0
                && (onlyVolatile ? !Segment.mayHaveVolatileKeys(segmentWord) : Segment.count(segmentWord) == 0)) {
            segmentWord = table.segmentAt(slot, Segment.endPosition(segmentWord));
            if (segmentWord == firstSegmentWord) {
                return 0;
            }
        }
        return segmentWord;
    }

    private static boolean isRandomPolicy(EvictionPolicy policy) {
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
