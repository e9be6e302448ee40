package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.KeyHash;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SetsTest {
    private final TestStore store = new TestStore();
    private final Sets sets = store.access.sets();

    @AfterEach
    void nothingLeaks() {
        store.close();
    }

    private boolean add(String key, String member) {
        return store.test(key, slice -> {
            sets.openForWrite(slice);
            boolean isNew = sets.add(Slice.of(member));
            sets.finishChanges(Event.SADD);
            return isNew;
        });
    }

    private boolean remove(String key, String member) {
        return store.test(key, slice -> {
            sets.openForWrite(slice);
            boolean removed = sets.remove(Slice.of(member));
            sets.finishChanges(Event.SREM);
            return removed;
        });
    }

    /// Reads the set by iteration, and checks that lookups, a scan and random members agree.
    private Set<String> content(String key) {
        return store.with(key, slice -> {
            var content = new TreeSet<String>();
            if (!sets.open(slice)) {
                return content;
            }
            var all = sets.elements();
            assertEquals(sets.count(), all.count());
            while (all.next()) {
                assertTrue(content.add(TestStore.text(all.elementName())));
            }
            var scanned = new TreeSet<String>();
            long cursor = 0;
            do {
                cursor = sets.scan(cursor, 5, member -> scanned.add(TestStore.text(member)));
            } while (cursor != 0);
            assertEquals(content, scanned);
            content.forEach(member -> assertTrue(sets.has(Slice.of(member)), member));
            assertTrue(content.contains(TestStore.text(sets.randomMember())));
            assertEquals(sets.count(), content.size());
            return content;
        });
    }

    @Test
    void integersStaySortedWhenTheirEncodingWidens() {
        for (var number : new long[] {5, -7, 40_000, 5, Long.MIN_VALUE, 70_000, Long.MAX_VALUE, 0}) {
            add("s", Long.toString(number));
        }
        var inOrder = new StringBuilder();
        store.with("s", slice -> {
            sets.open(slice);
            for (var all = sets.elements(); all.next(); ) {
                inOrder.append(all.elementName()).append(' ');
            }
            return 0;
        });
        assertEquals("-9223372036854775808 -7 0 5 40000 70000 9223372036854775807 ", inOrder.toString());
    }

    @Test
    void setBuilderStoresSetsOfAnySize() {
        for (int size : new int[] {0, 1, 100, 1000, 5000}) {
            store.set("d", "a string");
            store.with("d", slice -> {
                try (var built = store.access.setBuilder().startEmpty()) {
                    for (int i = 0; i < size; i++) {
                        assertTrue(built.add(Slice.of("m" + i)));
                        assertFalse(built.add(Slice.of("m" + i)));
                    }
                    built.storeAt(slice, Event.SUNIONSTORE);
                }
                return 0;
            });
            assertEquals(size, content("d").size());
            store.delete("d");
        }
    }

    /// A client can find such members by the order of SSCAN.
    @Test
    void hashDirectoryGrownByCollisionsIsCountedAndFreed() {
        int sharedBits = 12;
        var text = Slice.of("8 digits");
        var members = IntStream.iterate(10_000_000, i -> i + 1)
                .filter(i -> KeyHash.of(text.address(), Numbers.write(text.address(), i)) >>> -sharedBits == 0)
                .limit(1_002)
                .mapToObj(Integer::toString)
                .toList();
        long emptyBytes = store.slab.exactUsedBytes();

        members.forEach(member -> add("s", member));

        long shownBytes = store.with("s", key -> store.access.keys().memoryUsageBytes(key, Long.MAX_VALUE));
        assertTrue(shownBytes > 0.9 * (store.slab.exactUsedBytes() - emptyBytes), shownBytes + " bytes");

        members.subList(1, members.size()).forEach(member -> remove("s", member));

        long bytes = store.slab.exactUsedBytes() - emptyBytes;
        assertTrue(bytes < 1_000, bytes + " bytes");
    }

    /// Iterations would otherwise still visit all former segments.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Rotates
    void shrunkSetFreesItsSegments(boolean isInOrderOfScan) {
        long emptyBytes = store.slab.exactUsedBytes();
        var members = IntStream.range(0, 200_000).mapToObj(i -> "m" + i).collect(Collectors.toList());
        members.forEach(member -> add("s", member));
        if (isInOrderOfScan) {
            members.sort(Comparator.comparing(member -> Slice.of(member).hash(), Long::compareUnsigned));
        }
        int keptFrom = members.size() - 10;

        members.subList(0, keptFrom).forEach(member -> remove("s", member));

        assertEquals(Set.copyOf(members.subList(keptFrom, members.size())), content("s"));
        long bytes = store.slab.exactUsedBytes() - emptyBytes;
        assertTrue(bytes < 10_000, bytes + " bytes");
    }

    @RepeatedTest(40)
    void setsBehaveLikeJavaSets(RepetitionInfo repetition) {
        var random = new SplittableRandom(Seed.of(repetition.getCurrentRepetition()));
        store.limits(
                "set-max-intset-entries", random.nextInt(40),
                "set-max-listpack-entries", random.nextInt(40),
                "set-max-listpack-value", random.nextInt(60));
        var model = new HashMap<String, TreeSet<String>>();
        int members = 1 + random.nextInt(80);
        boolean onlyNumbers = random.nextInt(3) == 0;
        for (int i = 0; i < 3000; i++) {
            var key = "k" + random.nextInt(4);
            var member = member(random, members, onlyNumbers);
            var set = model.computeIfAbsent(key, none -> new TreeSet<>());
            if (random.nextInt(3) == 0) {
                assertEquals(set.remove(member), remove(key, member));
            } else {
                assertEquals(set.add(member), add(key, member));
            }
            if (random.nextInt(300) == 0) {
                set.clear();
                store.delete(key);
            }
        }
        model.forEach((key, expected) -> assertEquals(expected, content(key)));
    }

    private static String member(SplittableRandom random, int members, boolean onlyNumbers) {
        int number = random.nextInt(members);
        return onlyNumbers || number % 5 == 0
                ? Long.toString((long) number << (number % 60))
                : "member".repeat(number % 12) + number;
    }

    /// Members whose hashes begin alike make the directory as deep as that of 30 million members.
    @Test
    void randomPickFindsTheLastMemberOfAFormerlyHugeSet() {
        store.with("s", key -> {
            var name = Slice.of("8 bytes.");
            sets.openForWrite(key);
            for (long i = 0; sets.count() <= Segment.capacity(Segment.BUCKETS_MAX); i++) {
                Memory.putLong(name.address(), i);
                if (name.point(name.address(), Long.BYTES).hash() >>> 50 == 0) {
                    sets.add(name);
                }
            }
            while (sets.count() > 1) {
                assertTrue(sets.remove(sets.randomMember()));
            }
            for (int i = 0; i < 1000; i++) {
                assertTrue(sets.has(sets.randomMember()));
            }
            return 0;
        });
    }

    @Test
    void commandKeepsTheEncodingLimitsFromItsStart() {
        assertEquals("listpack", store.with("set", key -> {
            store.limits("set-max-listpack-entries", 0);
            sets.openForWrite(key);
            sets.add(Slice.of("member"));
            return store.access.keys().encodingName(key);
        }));
    }
}
