package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.memory.Allocations;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Seed;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrackingTableTest {
    private static final Slab SLAB = new Slab(1L << 30);

    private final Set<Long> connected = new HashSet<>();
    private final TrackingTable table = new TrackingTable(SLAB, connected::contains);
    private final TrackingTable.Ids ids = new TrackingTable.Ids();
    private final Map<String, Slice> slices = new HashMap<>();

    private Slice slice(String key) {
        return slices.computeIfAbsent(key, Slice::of);
    }

    private Set<Long> taken() {
        return Arrays.stream(ids.sessionIds, 0, ids.count).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void tableBehavesLikeAMapAndLeaksNothing(long round) {
        long before = SLAB.exactUsedBytes();
        var random = new SplittableRandom(Seed.of(round));
        for (long id = 0; id < 20; id++) {
            connected.add(id);
        }
        var model = new HashMap<String, Set<Long>>();
        for (int i = 0; i < 50_000; i++) {
            var key = "key" + "x".repeat(random.nextInt(3) * 20) + random.nextInt(3000);
            if (random.nextInt(3) > 0) {
                long id = random.nextInt(20);
                table.add(slice(key), id);
                model.computeIfAbsent(key, none -> new TreeSet<>()).add(id);
            } else {
                var expected = model.remove(key);
                assertEquals(expected != null, table.remove(slice(key), ids), () -> "round " + round + ", " + key);
                if (expected != null) {
                    assertEquals(expected, taken());
                }
            }
            assertEquals(model.size(), table.keyCount());
        }
        assertEquals(model.values().stream().mapToInt(Set::size).sum(), table.keySessionPairCount());
        while (model.size() > 1000) {
            assertTrue(table.removeRandomKey(ids));
            assertNotNull(ids.evictedKey);
            assertEquals(model.remove(new String(ids.evictedKey, StandardCharsets.UTF_8)), taken());
        }
        table.clearAndReturnFreeTask().run();
        assertEquals(0, table.keyCount());
        assertEquals(0, table.keySessionPairCount());
        assertFalse(table.removeRandomKey(ids));
        assertEquals(before, SLAB.exactUsedBytes());
    }

    /// A client may ask for many long names of keys that do not exist.
    @Test
    void longKeyIsStoredAsItsHash() {
        long before = SLAB.exactUsedBytes();
        connected.add(1L);
        table.add(slice("x".repeat(1 << 20)), 1);
        table.add(slice("y".repeat(1 << 20)), 1);
        assertTrue(SLAB.exactUsedBytes() - before < 1000);
        assertTrue(table.remove(slice("x".repeat(1 << 20)), ids));
        assertTrue(table.removeRandomKey(ids));
        assertEquals(Set.of(1L), taken());
        assertNull(ids.evictedKey);
        assertEquals(before, SLAB.exactUsedBytes());
    }

    @Test
    void entriesOfDisconnectedClientsAreReused() {
        long before = SLAB.exactUsedBytes();
        for (long id = 0; id < 100_000; id++) {
            connected.clear();
            connected.add(id);
            table.add(slice("k"), id);
        }
        assertTrue(table.keySessionPairCount() <= 2, () -> table.keySessionPairCount() + " items");
        assertTrue(table.remove(slice("k"), ids));
        assertTrue(taken().contains(99_999L));
        assertEquals(before, SLAB.exactUsedBytes());
    }

    @Test
    void keysTakeNoHeap() {
        var keys = IntStream.range(0, 50_000).mapToObj(i -> slice("key" + i)).toList();
        Runnable fill = () -> keys.forEach(key -> table.add(key, 1));
        fill.run(); // the allocator and the memory checker grow only the first time
        table.clearAndReturnFreeTask().run();
        long bytes = Allocations.bytesOf(fill);
        table.clearAndReturnFreeTask().run();
        assertTrue(bytes < 400_000, bytes + " bytes");
        assertEquals(0, table.memoryBytes());
    }

    @Test
    void fewRemainingKeysDoNotPinTheirMemoryRegions() {
        var slab = new Slab(1L << 30);
        var sparse = new TrackingTable(slab, _ -> true);
        var keys = IntStream.range(0, 40_000)
                .mapToObj(i -> slice("x".repeat(400) + i))
                .toList();
        keys.forEach(key -> sparse.add(key, 7));
        IntStream.range(0, keys.size()).filter(i -> i % 100 != 0).forEach(i -> sparse.remove(keys.get(i), ids));
        long reservedBytes = slab.reservedBytes();

        var evacuation = Objects.requireNonNull(slab.beginEvacuation(0.5, Long.MAX_VALUE));
        sparse.defragment(evacuation);

        assertEquals(evacuation.regionCount(), evacuation.endAndCountEmptiedRegions());
        slab.returnEmptyRegionsToOs();
        assertTrue(slab.reservedBytes() < reservedBytes);
        for (int i = 0; i < keys.size(); i += 100) {
            assertTrue(sparse.remove(keys.get(i), ids));
            assertEquals(Set.of(7L), taken());
        }
        assertEquals(0, sparse.memoryBytes());
    }
}
