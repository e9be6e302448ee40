package io.redpoll.node.store;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class EvictionTest {
    private static final int KEYS = 20_000;
    private static final int ROUNDS = 20_000;
    private static final int FULL_SLOT = 12_000;

    private final TestStore store = new TestStore(new Slab(1L << 32));
    private int generation;

    @AfterEach
    void assertNothingLeaks() {
        store.close();
    }

    /// Fills the store. The upper half of the keys has an expiry time; the lower half was used most recently.
    private void fill() {
        generation++;
        for (int i = 0; i < KEYS; i++) {
            store.set(key(i), "v".repeat(100), i < KEYS / 2 ? Strings.NO_EXPIRY : 2_000_000 + i);
        }
        store.nowMs += 60_000;
        for (int i = 0; i < KEYS / 2; i++) {
            store.get(key(i));
        }
        store.access.beginCommand(0, store.nowMs);
        store.config.setMaxmemoryBytes(store.slab.exactUsedBytes() * 7 / 8);
    }

    /// Each [#fill()] has other keys. The same keys would have the same neighbours in the table, because the seed of
    /// the hash is chosen once for each process.
    private String key(int index) {
        return "{" + index % 50 + "}" + (generation * KEYS + index);
    }

    @Test
    void writeIsNotRefusedWhileASnapshotBegins() {
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU);
        fill();

        store.keyspace.locks().lockAll();
        try {
            assertTrue(store.keyspace.evict(store.access));
        } finally {
            store.keyspace.locks().unlockAll();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {2_000_000, Long.MAX_VALUE})
    @Rotates
    void onlyVolatileKeyOfALargeSlotIsFound(long expiresAtMs) {
        store.config.setEvictionPolicy(EvictionPolicy.VOLATILE_LRU);
        for (int i = 0; i < 500_000; i++) {
            store.set("{t}" + i, "", Strings.NO_EXPIRY);
        }
        store.config.setMaxmemoryBytes(1);

        for (int i = 0; i < 100; i++) {
            store.set("{t}volatile" + i, "", expiresAtMs);
            assertFalse(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
            assertEquals(0, store.keyspace.volatileKeyCount(0));
        }
    }

    @Test
    void failureNamesTheSlotThatASlowCommandHolds() {
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU);
        store.set("k", "v".repeat(100_000), Strings.NO_EXPIRY);
        store.config.setMaxmemoryBytes(1);
        int slot = Slice.of("k").slot();
        store.keyspace.locks().forLongCommands().lock(slot);
        try {
            assertFalse(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
            assertEquals(slot, store.access.slotBlockingEviction());
        } finally {
            store.keyspace.locks().unlock(slot);
        }
    }

    @Test
    void slotUnlockedAfterMaxmemoryIsLiftedKeepsItsKeys() {
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_RANDOM);
        fill();
        store.keyspace.exemptSlotsFromRemoval(slot -> {
            store.config.setMaxmemoryBytes(0);
            return false;
        });

        assertTrue(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
        assertEquals(KEYS, store.keyspace.keyCount(0));
    }

    private int lower() {
        int left = 0;
        for (int i = 0; i < KEYS / 2; i++) {
            left += store.get(key(i)) == null ? 0 : 1;
        }
        return left;
    }

    @Test
    void nothingIsEvictedWithoutALimit() {
        fill();
        store.config.setMaxmemoryBytes(0).setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU);
        assertTrue(store.keyspace.evict(store.access));
        assertEquals(KEYS, store.keyspace.keyCount(0));
    }

    /// Each search took 0.3 s when it counted all databases a thousand times.
    @Test
    @Timeout(30)
    @Rotates
    void searchEndsSoonIfNoKeyHasAnExpiry() {
        for (int database = 0; database < 16; database++) {
            store.database = database;
            store.set("key", "expires", 2_000_000);
            store.set("key", "stays", Strings.NO_EXPIRY);
        }
        store.config.setMaxmemoryBytes(1).setEvictionPolicy(EvictionPolicy.VOLATILE_LRU);

        for (int i = 0; i < 500; i++) {
            assertFalse(store.keyspace.evict(store.access));
        }
    }

    @Test
    void noEvictionPolicyRefusesWrites() {
        fill();
        assertTrue(store.keyspace.isOverEvictionLimit());
        assertFalse(store.keyspace.evict(store.access));
        assertEquals(KEYS, store.keyspace.keyCount(0));
    }

    @ParameterizedTest
    @EnumSource(value = EvictionPolicy.class, mode = EnumSource.Mode.EXCLUDE, names = "NOEVICTION")
    void memoryComesBelowTheLimit(EvictionPolicy policy) {
        fill();
        store.config.setEvictionPolicy(policy);
        assertTrue(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
        assertFalse(store.keyspace.evictionLimit().isExceededByExactCount());
        long left = store.keyspace.keyCount(0);
        assertTrue(left > KEYS * 8 / 10 && left < KEYS, "left " + left);
        if (policy.onlyVolatile()) {
            assertEquals(KEYS / 2, lower());
        }
    }

    @Test
    void evictionForOneCommandHasATimeLimit() {
        fill();
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU).setEvictionTenacity(0);
        int commands = 0;
        while (store.keyspace.evictionLimit().isExceededByExactCount()) {
            long before = store.keyspace.keyCount(0);
            assertTrue(store.keyspace.evict(store.access));
            assertTrue(
                    before - store.keyspace.keyCount(0) <= 16, "of " + before + " left " + store.keyspace.keyCount(0));
            commands++;
        }
        assertTrue(commands > 10, "done after " + commands);
    }

    /// As eviction proceeds, the sample of five keys contains fewer idle ones, so about 9 % of the evicted keys are not
    /// idle; with random eviction it would be half. The result of one round may vary by half a percent, so several
    /// rounds are added up.
    @Test
    @Rotates
    void leastRecentlyUsedKeysAreEvictedFirst() {
        long gone = 0;
        long inUse = 0;
        for (int round = 0; round < 9; round++) {
            fill();
            store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU);
            assertTrue(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
            gone += KEYS - store.keyspace.keyCount(0);
            inUse += KEYS / 2 - lower();
            for (int i = 0; i < KEYS; i++) {
                store.delete(key(i));
            }
        }
        assertTrue(inUse < gone / 10, "of " + gone + " gone, " + inUse + " were in use");
    }

    @Test
    @Needs(TIME)
    void lastKeyMayBeDeletedWhileASlotIsChosen() {
        var counts = new SlotCounts(/* isInHeap= */ true);
        var round = new AtomicInteger();
        var remover = Thread.ofPlatform().daemon().start(() -> {
            for (int next = 1; next <= ROUNDS; next++) {
                while (round.get() < next) {
                    Thread.onSpinWait();
                }
                for (int i = 0; i < next % 5_000; i++) {
                    Thread.onSpinWait();
                }
                counts.set(FULL_SLOT, 0);
            }
        });
        assertTimeoutPreemptively(Duration.ofSeconds(60), () -> {
            var eviction = store.access.eviction();
            for (int i = 0; i < ROUNDS; i++) {
                counts.set(FULL_SLOT, 1);
                round.incrementAndGet();
                int chosen = eviction.chooseSlot(counts);
                assertTrue(chosen == FULL_SLOT || chosen == -1, "chosen " + chosen);
            }
            remover.join();
        });
    }

    @Test
    void keysThatExpireSoonestAreEvictedFirst() {
        fill();
        store.config.setEvictionPolicy(EvictionPolicy.VOLATILE_TTL);
        assertTrue(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
        long last = 0;
        for (int i = KEYS - 1000; i < KEYS; i++) {
            last += store.get(key(i)) == null ? 0 : 1;
        }
        assertTrue(last > 980, "of the last 1000, left " + last);
    }

    @Test
    void volatilePolicyGivesUpWithoutVolatileKeys() {
        store.set("a", "1");
        store.set("b", "1", 2_000_000);
        store.config.setMaxmemoryBytes(1).setEvictionPolicy(EvictionPolicy.VOLATILE_LRU);
        long before = store.slab.exactUsedBytes();
        store.access.beginCommand(0, store.nowMs);
        while (store.slab.usedBytes() == 0) {
            store.set("c" + before++, "1");
        }
        assertFalse(store.keyspace.evictUntilStrictlyWithinLimit(store.access));
        assertNotNull(store.get("a"));
        assertEquals(0, store.keyspace.volatileKeyCount(0));
    }

    @Test
    void limitHoldsWhileMemoryIsFreedInTheBackground() throws InterruptedException {
        fill();
        var end = new CountDownLatch(1);
        store.keyspace.reclaimer().runInBackground(1, _ -> {
            try {
                end.await();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        assertTrue(store.keyspace.isOverEvictionLimit());
        end.countDown();
    }
}
