package io.redpoll.node.store;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HyperLogLogsTest {
    private final TestStore store = new TestStore();
    private final HyperLogLogs sketches = store.access.hyperLogLogs();

    @AfterEach
    void nothingLeaks() {
        store.close();
    }

    private boolean add(String key, String... elements) {
        return store.test(key, slice -> {
            sketches.openForAdding(slice);
            for (var element : elements) {
                sketches.add(Slice.of(element));
            }
            return sketches.finishAdding(slice);
        });
    }

    private void sparseBytesMax(long bytes) {
        store.limits("hll-sparse-max-bytes", bytes);
    }

    private long count(String key) {
        return store.with(key, sketches::countAndCache);
    }

    @Test
    void creatingAnEmptySketchIsAChange() {
        assertTrue(add("k"));
        assertEquals(1, store.access.changeCount());
        assertEquals(0, count("k"));
        assertEquals(0, store.access.changeCount());
        assertEquals(0, count("missing"));
    }

    @Test
    void addingAKnownElementChangesNothing() {
        assertTrue(add("k", "a", "b", "c"));
        assertFalse(add("k", "a", "b", "c"));
        assertEquals(0, store.access.changeCount());
        assertEquals(3, count("k"));
    }

    @Test
    void sketchBecomesDenseAtItsLimitAndKeepsTheExpiry() {
        sparseBytesMax(100);
        add("k");
        store.test("k", key -> store.access.keys().expireAt(key, 2_000_000));
        int added = 0;
        while (!store.test("k", sketches::isDense)) {
            add("k", "element " + added++);
        }
        assertTrue(added > 20, "dense after " + added);
        assertEquals(added, count("k"));
        assertEquals(2_000_000, store.expiresAt("k"));
        assertFalse(store.test("k", sketches::convertToDense));
    }

    /// Both encodings have the same registers, whatever was added.
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    @Rotates
    void sparseAndDenseEncodingsGiveTheSameCount(long seed) {
        var random = new SplittableRandom(Seed.of(seed));
        sparseBytesMax(1 << 20);
        add("dense");
        assertTrue(store.test("dense", sketches::convertToDense));
        add("sparse");
        for (int i = 0; i < 6000; i++) {
            var element = Long.toString(random.nextLong());
            assertEquals(add("dense", element), add("sparse", element));
            if (i % 100 == 0) {
                assertEquals(count("dense"), count("sparse"));
            }
        }
        assertFalse(store.test("sparse", sketches::isDense));
        assertEquals(6000, (double) count("dense"), 6000 * 0.05);
        store.test("sparse", sketches::convertToDense);
        for (int i = 0; i < HyperLogLogSketch.REGISTER_COUNT; i++) {
            int index = i;
            assertEquals(
                    store.<Integer>with("dense", key -> sketches.denseRegister(key, index)),
                    store.<Integer>with("sparse", key -> sketches.denseRegister(key, index)));
        }
    }

    /// A sketch with randomly changed bytes is either refused or treated as a different valid sketch. If it is refused,
    /// nothing was changed.
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Needs(TIME)
    void damagedSketchesAreReadOrRefused(long seed) {
        var random = new SplittableRandom(Seed.of(seed));
        for (int round = 0; round < 300; round++) {
            store.delete("k");
            add("k");
            for (int i = random.nextInt(300); i > 0; i--) {
                add("k", Long.toString(random.nextLong()));
            }
            int length = String.valueOf(store.get("k")).length();
            for (int i = random.nextInt(4); i >= 0; i--) {
                var part = Slice.of(new byte[] {(byte) random.nextInt(256)});
                int at = random.nextInt(length + 2);
                store.with("k", key -> store.access.strings().setRange(key, at, part));
            }
            var before = store.get("k");
            try {
                add("k", "x", "y", "z");
                before = store.get("k");
                count("k");
            } catch (InvalidHyperLogLogException e) {
                assertEquals(0, store.access.changeCount());
                assertEquals(before, store.get("k"));
            }
        }
    }

    @Test
    void stringThatIsNotASketchIsRefused() {
        store.set("k", "not a sketch at all");
        var refused = assertThrows(InvalidHyperLogLogException.class, () -> add("k", "a"));
        assertEquals(InvalidHyperLogLogException.NOT_A_HYPERLOGLOG, refused);
        assertEquals("not a sketch at all", store.get("k"));
        assertEquals(
                InvalidHyperLogLogException.NOT_A_HYPERLOGLOG,
                assertThrows(InvalidHyperLogLogException.class, () -> count("k")));
    }

    @Test
    void selfTestPasses() {
        assertNull(sketches.selfTest());
    }
}
