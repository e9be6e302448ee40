package io.redpoll.node.store;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.DefragConfig;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Moved data does not change, and its old memory is returned.
class DefragmenterTest {
    private static final int KEYS = 300_000;
    private static final int MEMBERS = 60_000;

    /// The id of a producer expires soon after the time of its entry.
    private static final long FUTURE_MS = 1L << 60;

    private final Slab slab = new Slab(1L << 32);

    private Defragmenter defragmenter(TestStore store) {
        store.config.setDefragConfig(new DefragConfig(true, 1, 1, 1, 99, 99));
        return new Defragmenter(store.keyspace, slab, store.config, () -> {}, _ -> {});
    }

    /// Runs until further rounds are not worthwhile.
    private static void run(Defragmenter defragmenter) {
        while (defragmenter.runRound()) {
            Thread.onSpinWait();
        }
    }

    private static String key(int number) {
        return "key:" + number;
    }

    private static String value(int number) {
        return "the value of " + number;
    }

    private static String longValue(int number) {
        return value(number) + "x".repeat(90);
    }

    @Test
    void fragmentationCausesEvictionUntilItIsCompacted() {
        try (var store = new TestStore(slab)) {
            var value = "v".repeat(20_000);
            for (int i = 0; i < 10_000; i++) {
                store.set(key(i), value, Strings.NO_EXPIRY);
            }
            for (int i = 0; i < 10_000; i += 3) {
                store.delete(key(i));
            }
            store.access.releaseCachedBlocks();
            store.config.setMaxmemoryBytes(slab.exactUsedBytes() + (4 << 20));
            var defragmenter = defragmenter(store);
            defragmenter.wakeIfDue();
            assertFalse(store.keyspace.isOverEvictionLimit(), "without eviction, writes would fail");

            store.config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU);
            defragmenter.wakeIfDue();
            assertTrue(store.keyspace.isOverEvictionLimit());

            run(defragmenter);
            defragmenter.wakeIfDue();
            assertFalse(store.keyspace.isOverEvictionLimit());
        }
    }

    /// At 1 % of a processor, a second of work would be followed by a pause of 99 s.
    @Test
    @Tag("slow")
    void longWaitDoesNotLengthenTheNextThrottlingPause() {
        try (var store = new TestStore(slab)) {
            for (int i = 0; i < 1000; i++) {
                store.set("{a}" + i, "v".repeat(20_000));
            }
            for (int i = 0; i < 1000; i += 2) {
                store.delete("{a}" + i);
            }
            store.access.releaseCachedBlocks();
            store.config.setDefragConfig(new DefragConfig(true, 1, 1, 1, 1, 1));
            var defragmenter = new Defragmenter(
                    store.keyspace, slab, store.config, () -> {}, _ -> LockSupport.parkNanos(1_000_000_000));

            assertTrue(assertTimeoutPreemptively(Duration.ofSeconds(60), () -> defragmenter.runRound()));
        }
    }

    @Test
    void remainingStringsAreCompacted() {
        try (var store = new TestStore(slab)) {
            for (int i = 0; i < KEYS; i++) {
                store.set(key(i), longValue(i), i % 7 == 0 ? store.nowMs + 1000 + i : Strings.NO_EXPIRY);
            }
            for (int i = 0; i < KEYS; i++) {
                if (i % 5 != 0) {
                    store.delete(key(i));
                }
            }
            store.access.releaseCachedBlocks();
            assertTrue(slab.reservedBytes() > 3 * slab.exactUsedBytes(), "sparse at first: " + slab.reservedBytes());

            run(defragmenter(store));

            long allowed = slab.exactUsedBytes() * 13 / 10 + (2 << 20);
            assertTrue(slab.reservedBytes() < allowed, slab.reservedBytes() + " held for " + slab.exactUsedBytes());
            for (int i = 0; i < KEYS; i += 5) {
                assertEquals(longValue(i), store.get(key(i)));
                assertEquals(i % 7 == 0 ? store.nowMs + 1000 + i : Strings.NO_EXPIRY, store.expiresAt(key(i)));
            }
        }
    }

    @Test
    void endOfALongListIsCompacted() {
        try (var store = new TestStore(slab)) {
            var elements = new ArrayList<String>();
            var wholeChunk = "x".repeat(4_200);
            while (elements.size() < 17_000) {
                push(store, elements, wholeChunk);
            }
            var larger = "y".repeat(20_000);
            for (int i = 0; i < 5_000; i++) {
                store.set(key(i), larger);
                if (i % 50 == 0) {
                    push(store, elements, larger);
                }
            }
            for (int i = 0; i < 5_000; i++) {
                store.delete(key(i));
            }
            store.access.releaseCachedBlocks();
            assertTrue(slab.reservedBytes() > 2 * slab.exactUsedBytes(), "sparse at first: " + slab.reservedBytes());

            run(defragmenter(store));

            long allowed = slab.exactUsedBytes() * 13 / 10;
            assertTrue(slab.reservedBytes() < allowed, slab.reservedBytes() + " held for " + slab.exactUsedBytes());
        }
    }

    @Test
    @Rotates
    void largeCollectionsAreDefragmentedWhileTheyChange() throws Exception {
        var random = new SplittableRandom(Seed.get());
        try (var store = new TestStore(slab)) {
            var scores = new HashMap<String, Double>();
            var fields = new HashMap<String, String>();
            var elements = new ArrayList<String>();
            for (int i = 0; i < MEMBERS; i++) {
                putScore(store, scores, value(i), random.nextInt(1000));
                putField(store, fields, value(i), value(i + 1));
                push(store, elements, "element " + i + " " + "x".repeat(100));
                store.set(key(i), value(i));
            }
            for (int i = 0; i < MEMBERS; i++) {
                if (i % 6 != 0) {
                    remove(store, scores, fields, value(i));
                    store.delete(key(i));
                }
            }
            store.access.releaseCachedBlocks();

            var defragmenter = defragmenter(store);
            var mover = Thread.ofPlatform().start(() -> run(defragmenter));
            int next = MEMBERS;
            while (mover.isAlive()) {
                putScore(store, scores, value(next), random.nextInt(1000));
                putField(store, fields, value(next), value(next + 1));
                push(store, elements, value(next));
                remove(store, scores, fields, value(random.nextInt(next)));
                next++;
            }
            mover.join();

            assertTrue(defragmenter.statistics().blocksMoved() > 0, "something was moved");
            assertEquals(new TreeMap<>(fields), fieldsOf(store, fields));
            assertEquals(elements, elementsOf(store, elements.size()));
            assertEquals(inOrder(scores), membersOf(store));
        }
    }

    @Test
    void regionsAreEmptiedAlthoughAnotherThreadFreesAndAllocates() throws Exception {
        var random = new SplittableRandom(Seed.get());
        try (var store = new TestStore(slab)) {
            fillSparsely(store);
            var defragmenter = defragmenter(store);
            long before = slab.reservedBytes();
            var mover = Thread.ofPlatform().start(() -> run(defragmenter));
            while (mover.isAlive()) {
                int number = random.nextInt(KEYS / 5) * 5;
                store.delete(key(number));
                store.set(key(number), longValue(number));
            }
            assertTrue(slab.reservedBytes() < before / 2, slab.reservedBytes() + " bytes are left of " + before);
        }
    }

    @Test
    @Needs(TIME)
    void snapshotHasEachKeyOnceWhileKeysAreMoved() {
        try (var store = new TestStore(slab)) {
            fillSparsely(store);
            var saved = new ArrayList<String>();
            TestStore.OfStrings sink = (database, key, value, expiresAtMs, mark) -> saved.add(TestStore.text(value));
            var snapshot = store.keyspace.beginSnapshot(sink, () -> {});
            var expected = new ArrayList<String>();
            for (int i = 0; i < KEYS; i += 5) {
                expected.add(longValue(i));
                if (i % 3 == 0) {
                    store.set(key(i), longValue(i + 1));
                }
            }
            store.access.releaseCachedBlocks();
            var defragmenter = defragmenter(store);
            run(defragmenter);

            assertTrue(snapshot.saveRemainingRecords());
            assertTrue(defragmenter.statistics().keysMoved() > 0);
            assertEquals(
                    expected.stream().sorted().toList(), saved.stream().sorted().toList());
        }
    }

    /// Leaves every fifth key.
    private static void fillSparsely(TestStore store) {
        for (int i = 0; i < KEYS; i++) {
            store.set(key(i), longValue(i));
        }
        for (int i = 0; i < KEYS; i++) {
            if (i % 5 != 0) {
                store.delete(key(i));
            }
        }
        store.access.releaseCachedBlocks();
    }

    @Test
    @Rotates
    void streamsMoveWithTheirGroupsAndProducers() {
        try (var store = new TestStore(slab)) {
            int streams = 1000;
            for (int entry = 1; entry <= 200_000; entry++) {
                // The first stream is large enough to be moved in steps.
                addPendingEntry(store, key(entry % 10 == 0 ? 0 : entry / 10 % streams), entry);
            }
            var expected = new HashMap<String, List<String>>();
            for (int i = 0; i < streams; i++) {
                if (i % 10 == 0) {
                    expected.put(key(i), contentOf(store, key(i)));
                } else {
                    store.delete(key(i));
                }
            }
            store.access.releaseCachedBlocks();
            assertTrue(slab.reservedBytes() > 3 * slab.exactUsedBytes(), "sparse at first: " + slab.reservedBytes());

            run(defragmenter(store));

            assertTrue(
                    slab.reservedBytes() < 2 * slab.exactUsedBytes(),
                    slab.reservedBytes() + " for " + slab.exactUsedBytes());
            expected.forEach((name, content) -> assertEquals(content, contentOf(store, name)));
        }
    }

    private static void addPendingEntry(TestStore store, String name, int number) {
        store.test(name, key -> {
            var streams = store.access.streams();
            if (!streams.openForWrite(key)) {
                streams.createEmptyStream();
                streams.groups().create(store.slice("group"), StreamId.MIN, 0);
                streams.producerIds().setRetention(0, 10_000);
            }
            streams.append(new StreamId(number, 0), _ -> store.slice("x".repeat(60)), 0, 1);
            var group = streams.content().group(0);
            var owner = store.slice("consumer " + number % 3);
            var consumer = group.findConsumer(owner);
            consumer = consumer == null ? streams.groups().createConsumer(group, owner, number) : consumer;
            streams.groups().recordDelivery(group, consumer, number, 0, number, 1);
            if (number % 5 == 0) {
                streams.groups().release(group, new StreamId(number, 0), number);
            }
            streams.producerIds().add(owner, store.slice("id " + number), new StreamId(FUTURE_MS + number, 0));
            return true;
        });
    }

    private static List<String> contentOf(TestStore store, String name) {
        var found = new ArrayList<String>();
        store.test(name, key -> {
            var streams = store.access.streams();
            assertTrue(streams.open(key));
            for (var entries = streams.entries(StreamId.MIN, StreamId.MAX); entries.next(); ) {
                found.add("entry " + entries.idMs());
            }
            var group = streams.content().group(0);
            for (int i = -1; i < group.consumerCount(); i++) {
                for (var pending = i < 0
                                ? group.pendingEntries()
                                : group.consumer(i).pendingEntries();
                        pending.next(); ) {
                    found.add(pending.idMs() + " " + pending.deliveredAtMs() + " "
                            + TestStore.text(pending.consumerName()));
                }
            }
            group.forEachReleasedEntry((id, deliveryCount) -> found.add("released " + id + " " + deliveryCount));
            var producers = Objects.requireNonNull(streams.content().producers());
            for (int i = 0; i < producers.producerCount(); i++) {
                producers.forEachId(i, (producer, id, entry) -> {
                    assertEquals(entry, streams.producerIds().findEntryId(producer, id));
                    found.add(TestStore.text(producer) + " " + TestStore.text(id) + " " + entry);
                });
            }
            return true;
        });
        return found;
    }

    private static void putScore(TestStore store, Map<String, Double> scores, String member, double score) {
        store.test("z", key -> {
            store.access.sortedSets().openForWrite(key);
            store.access.sortedSets().put(Slice.of(member), score);
            return true;
        });
        scores.put(member, score);
    }

    private static void putField(TestStore store, Map<String, String> fields, String field, String value) {
        store.test("h", key -> {
            store.access.hashes().openForWrite(key);
            return store.access.hashes().put(Slice.of(field), Slice.of(value));
        });
        fields.put(field, value);
    }

    private static void push(TestStore store, List<String> elements, String element) {
        store.test("l", key -> {
            store.access.lists().openForWrite(key);
            store.access.lists().push(false, Slice.of(element));
            return true;
        });
        elements.add(element);
    }

    private static void remove(TestStore store, Map<String, Double> scores, Map<String, String> fields, String member) {
        store.test("z", key -> {
            store.access.sortedSets().openForWrite(key);
            return store.access.sortedSets().remove(Slice.of(member));
        });
        store.test("h", key -> {
            store.access.hashes().openForWrite(key);
            return store.access.hashes().remove(Slice.of(member));
        });
        scores.remove(member);
        fields.remove(member);
    }

    private static Map<String, String> fieldsOf(TestStore store, Map<String, String> wanted) {
        var found = new TreeMap<String, String>();
        store.test("h", key -> {
            var hashes = store.access.hashes();
            assertTrue(hashes.open(key));
            assertEquals(wanted.size(), hashes.count());
            wanted.keySet()
                    .forEach(field ->
                            found.put(field, TestStore.text(Objects.requireNonNull(hashes.get(Slice.of(field))))));
            return true;
        });
        return found;
    }

    private static List<String> elementsOf(TestStore store, int count) {
        var found = new ArrayList<String>();
        store.test("l", key -> {
            var lists = store.access.lists();
            assertTrue(lists.open(key));
            assertEquals(count, lists.count());
            for (int i = 0; i < count; i++) {
                found.add(TestStore.text(Objects.requireNonNull(lists.get(i))));
            }
            return true;
        });
        return found;
    }

    private static List<String> inOrder(Map<String, Double> scores) {
        return scores.entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(entry -> entry.getValue() + " " + entry.getKey())
                .toList();
    }

    private static List<String> membersOf(TestStore store) {
        var found = new ArrayList<String>();
        store.test("z", key -> {
            var sets = store.access.sortedSets();
            assertTrue(sets.open(key));
            sets.beginIteration(0, false);
            while (sets.next()) {
                found.add(sets.score() + " " + TestStore.text(sets.member()));
                assertEquals(found.size() - 1, sets.rank(Slice.of(TestStore.text(sets.member()))));
            }
            return true;
        });
        return found;
    }
}
