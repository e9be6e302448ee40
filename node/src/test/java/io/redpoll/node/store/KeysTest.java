package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class KeysTest {
    private final TestStore store = new TestStore();
    private final Keys keys = store.access.keys();

    @AfterEach
    void nothingLeaks() {
        store.close();
    }

    @Test
    void deleteReturnsWhetherTheKeyExisted() {
        assertFalse(store.delete("k"));
        store.set("k", "v");
        assertTrue(store.test("k", keys::exists));
        assertTrue(store.delete("k"));
        assertEquals(1, store.access.changeCount());
        assertFalse(store.test("k", keys::exists));
        assertEquals(0, store.keyspace.keyCount(0));
    }

    @Test
    void typeDistinguishesStringFromMissingKey() {
        store.set("k", "v");
        assertEquals(Type.STRING, (int) store.with("k", keys::type));
        assertEquals(Type.NONE, (int) store.with("l", keys::type));
    }

    @Test
    void expiryCanBeSetAndRemoved() {
        assertEquals(-2, store.expiresAt("k"));
        assertFalse(store.test("k", key -> keys.expireAt(key, 2_000_000)));
        store.set("k", "v");
        assertEquals(-1, store.expiresAt("k"));
        assertFalse(store.test("k", keys::persist));
        assertTrue(store.test("k", key -> keys.expireAt(key, 2_000_000)));
        assertEquals(1, store.keyspace.volatileKeyCount(0));
        assertTrue(store.test("k", key -> keys.expireAt(key, 3_000_000)));
        assertEquals(3_000_000, store.expiresAt("k"));
        assertTrue(store.test("k", keys::persist));
        assertEquals("v", store.get("k"));
        assertEquals(0, store.keyspace.volatileKeyCount(0));
        assertTrue(store.test("k", key -> keys.expireAt(key, -5)));
        assertNull(store.get("k"));
    }

    @Test
    void renameMovesValueAndExpiry() {
        store.set("a", "1", 2_000_000);
        store.set("b", "2");
        assertTrue(store.rename("a", "b"));
        assertNull(store.get("a"));
        assertEquals("1", store.get("b"));
        assertEquals(2_000_000, store.expiresAt("b"));
        assertEquals(1, store.keyspace.keyCount(0));
        assertEquals(1, store.keyspace.volatileKeyCount(0));
        assertFalse(store.rename("a", "b"));
        assertTrue(store.rename("b", "b"));
        assertEquals(0, store.access.changeCount());
    }

    @Test
    void renameWorksWithinABusySlot() {
        for (int i = 0; i < 3000; i++) {
            store.set("{t}" + i, "" + i);
        }
        for (int i = 0; i < 3000; i++) {
            assertTrue(store.rename("{t}" + i, "{t}" + (i + 1500)));
            assertEquals("" + i % 1500, store.get("{t}" + (i + 1500)));
        }
        assertEquals(1500, store.keyspace.keyCount(0));
    }

    @Test
    void idleTimeCountsFromTheLastUse() {
        store.set("k", "v");
        store.nowMs += 5000;
        assertEquals(5, (long) store.with("k", keys::idleSeconds));
        store.access.setMarksKeysUsed(false);
        store.get("k");
        assertEquals(5, (long) store.with("k", keys::idleSeconds));
        assertTrue(store.test("k", keys::touch));
        assertEquals(0, (long) store.with("k", keys::idleSeconds));
        store.access.setMarksKeysUsed(true);
        store.nowMs += 3000;
        store.get("k");
        assertEquals(0, (long) store.with("k", keys::idleSeconds));
        assertEquals(-1, (long) store.with("l", keys::idleSeconds));
    }

    @Test
    void aKeyThatIsInUseDoesNotCountAsIdleIfTheClockIsSetBack() {
        store.set("k", "v");
        store.nowMs -= 3_600_000;
        assertEquals(0, (long) store.with("k", keys::idleSeconds));
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LFU);
        store.set("l", "v");
        store.nowMs -= 3_600_000;
        assertEquals(5, (long) store.with("l", keys::lfuCounter));
    }

    @Test
    void readsDoNotTouchKeysIfThePolicyCountsOnlyWrites() {
        store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRM);
        store.set("k", "v");
        store.nowMs += 5000;
        store.access.setReadCommand(true);
        store.access.setMarksKeysUsed(true);
        store.get("k");
        assertEquals(5, (long) store.with("k", keys::idleSeconds));
        store.access.setReadCommand(false);
        store.access.setMarksKeysUsed(true);
        store.set("k", "w");
        assertEquals(0, (long) store.with("k", keys::idleSeconds));
    }

    @Test
    void databasesAreIndependent() {
        store.set("k", "0");
        store.database = 3;
        assertNull(store.get("k"));
        store.set("k", "3");
        store.database = 0;
        assertEquals("0", store.get("k"));
        assertEquals(1, store.keyspace.keyCount(3));
        assertEquals(0, store.keyspace.keyCount(1));
    }

    @Test
    void removalIsReportedBeforeTheChange() {
        var heard = new ArrayList<String>();
        store.access.setListener(new KeyChangeListener() {
            @Override
            public void onChanged(int database, Slice key, Event event) {
                heard.add(event.wireName + " " + key);
            }

            @Override
            public void onAdditionalEvent(int database, Slice key, Event event) {
                heard.add("(" + event.wireName + " " + key + ")");
            }

            @Override
            public void beforeRemoval(int database, Slice key, Removal why) {
                heard.add(why + " " + key);
            }

            @Override
            public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {}
        });
        store.set("k", "1", store.nowMs + 1);
        store.access.setReportsChanges(true);
        store.nowMs += 1;
        store.set("k", "2");
        assertFalse(store.delete("missing"));
        assertEquals(List.of("EXPIRED k", "(new k)", "set k"), heard);
    }

    @Test
    void deletingAnExpiredKeyIsNotCountedAsAChange() {
        store.set("k", "1", store.nowMs + 1);
        store.nowMs += 1;
        assertFalse(store.delete("k"));
        assertEquals(0, store.access.changeCount());
        assertEquals(0, store.keyspace.keyCount(0));
    }

    @Test
    void randomKeyCanReturnEveryLiveKey() {
        assertFalse(keys.visitRandomKey((key, type) -> {}));
        for (int i = 0; i < 20; i++) {
            store.set("k" + i, "v");
        }
        store.set("gone", "v", store.nowMs + 1);
        store.nowMs += 1;
        store.access.beginCommand(0, store.nowMs);
        var drawn = new HashMap<String, Integer>();
        for (int i = 0; i < 2000; i++) {
            assertTrue(keys.visitRandomKey((key, type) -> drawn.merge(TestStore.text(key), 1, Integer::sum)));
        }
        assertEquals(20, drawn.size());
        drawn.values().forEach(times -> assertTrue(times > 30, () -> "drawn " + times));
    }

    @Test
    void keysOfASlotAreListed() {
        Set<String> expected = new HashSet<>();
        for (int i = 0; i < 5000; i++) {
            store.set("{t}" + i, "v");
            expected.add("{t}" + i);
        }
        int slot = Slice.of("t").slot();
        Set<String> seen = new HashSet<>();
        keys.visitKeysInSlot(slot, 6000, (key, type) -> assertTrue(seen.add(TestStore.text(key))));
        assertEquals(expected, seen);
        assertEquals(5000, keys.countInSlot(slot));
        assertEquals(5000, store.keyspace.keyCount(0, slot));
        var some = new ArrayList<String>();
        assertEquals(7, keys.visitKeysInSlot(slot, 7, (key, type) -> some.add(TestStore.text(key))));
        assertEquals(7, some.size());
        assertEquals(0, keys.visitKeysInSlot(slot + 1, 7, (key, type) -> {}));
    }
}
