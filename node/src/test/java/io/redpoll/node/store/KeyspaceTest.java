package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class KeyspaceTest {
    private final TestStore store = new TestStore();

    @AfterEach
    void nothingLeaks() {
        store.close();
    }

    @Test
    void flushEmptiesOneDatabase() {
        store.set("a", "1", 2_000_000);
        store.database = 1;
        store.set("b", "1");
        assertEquals(
                1,
                store.keyspace.flush(0, () -> assertTrue(store.keyspace.locks().isLocked(0))));
        assertEquals(0, store.keyspace.keyCount(0));
        assertEquals(0, store.keyspace.volatileKeyCount(0));
        assertEquals("1", store.get("b"));
        assertEquals(1, store.keyspace.flush(Keyspace.ALL_DATABASES, () -> {}));
        assertEquals(Map.of(), store.content());
    }

    @Test
    void swapTakesOverTheDataOfTheOtherKeyspace() {
        store.set("old", "1");
        var other = new Keyspace(new KeyspaceConfig(), store.slab, () -> store.nowMs);
        var access = other.openAccess();
        access.beginCommand(2, store.nowMs);
        access.strings().set(Slice.of("new"), Slice.of("2"), 2_000_000);
        store.keyspace.replaceContentFrom(other, () -> {});
        access.close();
        store.database = 2;
        assertEquals("2", store.get("new"));
        assertEquals(1, store.keyspace.volatileKeyCount(2));
        assertEquals(0, store.keyspace.keyCount(0));
        assertEquals(0, other.keyCount(2));
        other.close();
    }

    @Test
    void keyThatExpiresEarlierWakesTheExpiryThread() {
        var calls = new AtomicInteger();
        assertEquals(Long.MAX_VALUE, store.keyspace.armAlarmForNextExpiry(calls::incrementAndGet));
        store.set("forever", "1");
        assertEquals(0, calls.get());
        store.set("a", "1", 2_000_000);
        assertEquals(1, calls.get());
        assertEquals(2_000_000, store.keyspace.armAlarmForNextExpiry(calls::incrementAndGet));
        store.set("b", "1", 3_000_000);
        assertEquals(1, calls.get());
        store.set("c", "1", 1_500_000);
        assertEquals(2, calls.get());
    }

    @Test
    void swappingInAnotherKeyspaceWakesTheExpiryThread() {
        var calls = new AtomicInteger();
        store.keyspace.armAlarmForNextExpiry(calls::incrementAndGet);
        var other = new Keyspace(new KeyspaceConfig(), store.slab, () -> store.nowMs);
        store.keyspace.replaceContentFrom(other, () -> {});
        assertEquals(1, calls.get());
        other.close();
    }

    @Test
    void snapshotAfterContentReplacementSeesTheNewContent() {
        var other = new Keyspace(new KeyspaceConfig(), store.slab, () -> store.nowMs);
        var access = other.openAccess();
        other.beginSnapshot((TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> {}, () -> {})
                .saveRemainingRecords();
        access.beginCommand(0, store.nowMs);
        access.strings().set(Slice.of("new"), Slice.of("2"), Strings.NO_EXPIRY);
        store.keyspace.replaceContentFrom(other, () -> {});
        var received = new ArrayList<String>();
        var snapshot = store.keyspace.beginSnapshot(
                (TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> received.add(TestStore.text(key)),
                () -> {});
        assertTrue(snapshot.saveRemainingRecords());
        assertEquals(List.of("new"), received);
        other.close();
    }

    @Test
    void onlyOneSnapshotRunsAtATime() {
        store.set("a", "1");
        var snapshot = store.keyspace.beginSnapshot(
                (TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> {}, () -> {});
        assertThrows(
                IllegalStateException.class,
                () -> store.keyspace.beginSnapshot(
                        (TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> {}, () -> {}));
        assertTrue(snapshot.saveRemainingRecords());
        assertTrue(store.keyspace
                .beginSnapshot((TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> {}, () -> {})
                .saveRemainingRecords());
    }

    @Test
    void flushOfAllDatabasesCancelsASnapshot() {
        store.set("a", "1");
        var received = new AtomicInteger();
        var snapshot = store.keyspace.beginSnapshot(
                (TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> received.incrementAndGet(),
                () -> {});
        store.keyspace.flush(Keyspace.ALL_DATABASES, () -> {});
        store.set("a", "2");
        assertFalse(snapshot.saveRemainingRecords());
        assertEquals(0, received.get());
        store.delete("a");
    }

    @Test
    void flushOfALargeDatabaseCancelsASnapshot() {
        for (int i = 0; i < 1_000; i++) {
            store.set("k" + i, "x".repeat(10_000));
        }
        var snapshot = store.keyspace.beginSnapshot(
                (TestStore.OfStrings) (database, key, value, expiresAtMs, mark) -> {}, () -> {});

        store.keyspace.flush(0, () -> {});

        assertFalse(snapshot.saveRemainingRecords());
    }

    @Test
    void expiryIsAtMostOneCycleLate() {
        var removed = new ArrayList<String>();
        store.access.setListener(new KeyChangeListener() {
            @Override
            public void onChanged(int database, Slice key, Event event) {}

            @Override
            public void onAdditionalEvent(int database, Slice key, Event event) {}

            @Override
            public void beforeRemoval(int database, Slice key, Removal why) {
                assertEquals(Removal.EXPIRED, why);
                removed.add(database + TestStore.text(key));
            }

            @Override
            public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {}
        });
        for (int i = 0; i < 3000; i++) {
            store.database = i % 2;
            store.set("{t}" + i, "v", store.nowMs + 1 + i % 10);
            store.set("k" + i, "v", store.nowMs + 1 + i % 10);
        }
        store.database = 0;
        store.set("stays", "v");
        for (int tick = 1; tick <= 10; tick++) {
            store.nowMs++;
            assertEquals(600, store.keyspace.runExpireCycle(store.access, store.nowMs));
        }
        assertEquals(0, store.keyspace.runExpireCycle(store.access, store.nowMs + 1000));
        assertEquals(6000, removed.size());
        assertEquals(Map.of("stays", "v"), store.content());
    }

    /// The slot has several segments, and each key expires at a different time.
    @Test
    void everyKeyOfALargeSlotExpiresOnTime() {
        int keys = 3000;
        for (int i = 1; i <= keys; i++) {
            store.set("{t}" + i, "v", store.nowMs + i);
        }
        for (int i = 1; i <= keys; i++) {
            store.nowMs++;
            assertEquals(1, store.keyspace.runExpireCycle(store.access, store.nowMs), "after " + i + " ms");
        }
    }

    @Test
    void twoThreadsWorkOnDifferentSlots() throws Exception {
        var threads = new ArrayList<Thread>();
        var failures = new AtomicInteger();
        for (int t = 0; t < 2; t++) {
            var tag = "{" + t + "}";
            threads.add(Thread.ofPlatform().start(() -> {
                var access = store.keyspace.openAccess();
                int slot = Slice.of(tag).slot();
                var slices = new ArrayList<Slice>();
                for (int i = 0; i < 2000; i++) {
                    slices.add(Slice.of(tag + i));
                }
                for (int round = 0; round < 20; round++) {
                    for (var key : slices) {
                        access.beginCommand(0, 1_000_000);
                        store.keyspace.locks().lock(slot);
                        access.strings().set(key, key, Strings.NO_EXPIRY);
                        store.keyspace.locks().unlock(slot);
                    }
                    access.prefetch(slices.toArray(Slice[]::new), slices.size());
                    for (var key : slices) {
                        store.keyspace.locks().lock(slot);
                        if (!key.equals(access.strings().get(key))
                                || !access.keys().delete(key)) {
                            failures.incrementAndGet();
                        }
                        store.keyspace.locks().unlock(slot);
                    }
                }
                access.close();
            }));
        }
        for (var thread : threads) {
            thread.join();
        }
        assertEquals(0, failures.get());
        assertEquals(0, store.keyspace.keyCount(0));
    }

    /// The memory of five million keys of 16 bytes with values of 16 bytes, computed from every 64th slot.
    @Test
    void smallKeyValuePairsTake51BytesEach() {
        long before = store.slab.exactUsedBytes();
        var key = Slice.of("key:000000000000");
        int keys = 0;
        for (int number = 0; number < 5_000_000; number++) {
            int rest = number;
            for (int digit = 15; rest > 0; digit--) {
                Memory.putByte(key.address() + digit, (byte) ('0' + rest % 10));
                rest /= 10;
            }
            key.point(key.address(), 16);
            if (key.slot() % 64 == 0) {
                store.access.strings().set(key, key, Strings.NO_EXPIRY);
                keys++;
            }
        }
        double bytes = (store.slab.exactUsedBytes() - before) / (double) keys;
        assertTrue(bytes <= 51, bytes + " bytes for each of " + keys + " keys");
    }

    /// One thread prefetches without a lock, while another one grows, splits, flushes and fills the same tables.
    @Test
    void prefetchIsHarmlessWhileKeysChange() throws Exception {
        var slices = new ArrayList<Slice>();
        for (int i = 0; i < 4000; i++) {
            slices.add(Slice.of((i % 2 == 0 ? "{t}" : "k") + i));
        }
        var running = new AtomicInteger(1);
        var toucher = Thread.ofPlatform().start(() -> {
            var access = store.keyspace.openAccess();
            var keys = slices.toArray(Slice[]::new);
            while (running.get() == 1) {
                access.prefetch(keys, keys.length);
            }
            access.close();
        });
        for (int round = 0; round < 20; round++) {
            for (var key : slices) {
                store.set(key.toString(), "\uffff".repeat(round * 7));
            }
            store.keyspace.flush(0, () -> {});
        }
        running.set(0);
        toucher.join();
    }

    @Test
    void callerFreesMemoryItselfIfTheReclaimerQueueIsFull() {
        var end = new CompletableFuture<Boolean>();
        var reclaimer = store.keyspace.reclaimer();
        reclaimer.runInBackground(1, _ -> end.join());
        try {
            for (int i = 0; i < 100; i++) {
                store.set("key", "value");
                store.keyspace.flush(0, () -> {});
            }
            assertEquals(101, reclaimer.pendingValueCount());
            var heap = HeapBudget.COMMANDS.openAccount();
            heap.forceCharge(heap.bytesMax());
            try {
                store.set("key", "value");
                store.keyspace.flush(0, () -> {});
            } finally {
                heap.release(heap.bytesMax());
            }
            assertEquals(101, reclaimer.pendingValueCount());
        } finally {
            end.complete(true);
        }
    }
}
