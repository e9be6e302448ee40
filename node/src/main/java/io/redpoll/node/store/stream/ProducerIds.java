package io.redpoll.node.store.stream;

import static io.redpoll.node.store.stream.StreamProducers.BY_ENTRY;
import static io.redpoll.node.store.stream.StreamProducers.BY_NAME;
import static io.redpoll.node.store.stream.StreamProducers.LIST;
import static io.redpoll.node.store.stream.StreamProducers.NEXT;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// Finds and changes the ids of idempotent producers of the stream that a [StreamEditor] has opened.
///
/// An id is kept until it expires, or until its producer has too many. Adding an id also removes the expired ids of two
/// other producers, so that producers which never come back are forgotten.
public final class ProducerIds {
    private static final int CLEANED_PER_ADD = 2;

    private final StreamEditor stream;
    private final SlabCache cache;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private long opened;

    ProducerIds(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// The entry that the producer has added with this id; null if there was none, or if the id was forgotten.
    public @Nullable StreamId find(Slice producer, Slice id) {
        long block = StreamRoot.producers(stream.root());
        long producerBlock = block == 0 ? 0 : NamedBlocks.find(Memory.getLong(block + LIST), producer);
        long found = producerBlock == 0 ? 0 : NamedBlocks.find(StreamProducers.byName(producerBlock), id);
        if (found == 0) {
            return null;
        }
        var entry = StreamProducers.entry(found);
        return isExpired(block, entry.ms()) ? null : entry;
    }

    /// Counts an entry that was sent again.
    public void countDuplicate() {
        long at = StreamRoot.producers(stream.root()) + StreamProducers.DUPLICATES;
        Memory.putLong(at, Memory.getLong(at) + 1);
    }

    /// @param entryMs unsigned, so that the expired ids of a producer are always its first ones
    private boolean isExpired(long block, long entryMs) {
        return entryMs >= 0 && entryMs <= stream.nowMs() - 1000L * Memory.getInt(block + StreamProducers.SECONDS);
    }

    /// Records the producer's id for an entry. The producer must not have this id yet, unless it has expired.
    public void add(Slice producer, Slice id, StreamId entry) {
        open(producer);
        add(id, entry);
        close();
    }

    /// Like [#add(Slice, Slice, StreamId)], for the [opened][#open(Slice)] producer.
    public void add(Slice id, StreamId entry) {
        long block = block();
        Memory.putLong(block + StreamProducers.ADDED, Memory.getLong(block + StreamProducers.ADDED) + 1);
        stream.countChange();
        removeOld(block, opened, Memory.getInt(block + StreamProducers.IDS_MAX) - 1);
        removeEqual(opened, id, entry);
        long added = NamedBlocks.create(cache, StreamProducers.ID_BYTES, id);
        Memory.putLong(added + StreamProducers.ENTRY, entry.ms());
        Memory.putLong(added + StreamProducers.ENTRY + 8, entry.seq());
        Memory.putLong(opened + BY_ENTRY, tree.insert(StreamProducers.byEntry(opened), entry.ms(), entry.seq(), added));
        Memory.putLong(opened + BY_NAME, NamedBlocks.add(cache, StreamProducers.byName(opened), added, id));
        for (int i = 0; i < CLEANED_PER_ADD; i++) {
            cleanNext(block, opened);
        }
    }

    /// Finds or creates a producer, so that a load reads its name once for all of its ids. The same command must add at
    /// least one id, and then call [#close()].
    public void open(Slice producer) {
        long block = block();
        long list = Memory.getLong(block + LIST);
        opened = NamedBlocks.find(list, producer);
        if (opened != 0) {
            return;
        }
        if (list != 0) { // a load adds producers at the end, so expired ones do not pile up
            clean(block, AddressList.at(list, AddressList.count(list) - 1), 0);
            list = Memory.getLong(block + LIST);
        }
        opened = NamedBlocks.create(cache, StreamProducers.PRODUCER_BYTES, producer);
        Memory.putLong(opened + BY_ENTRY, 0);
        Memory.putLong(opened + BY_NAME, 0);
        Memory.putLong(block + LIST, NamedBlocks.add(cache, list, opened, producer));
    }

    /// Called after the last id of the opened producer.
    public void close() {
        if (stream.isReplaying()) {
            clean(block(), opened, 0); // the master may have done so later, and its order of cleaning is in no snapshot
        }
        opened = 0;
    }

    /// Removes the id with this name and the id that refers to this entry, if they exist. A replayed command may repeat
    /// either.
    private void removeEqual(long producer, Slice id, StreamId entry) {
        long sameName = NamedBlocks.find(StreamProducers.byName(producer), id);
        if (sameName != 0) {
            remove(producer, sameName);
        }
        if (tree.find(StreamProducers.byEntry(producer), entry.ms(), entry.seq(), CountedTree.NO_ITEM, cursor)) {
            remove(producer, cursor.item());
        }
    }

    /// Removes the expired ids of a producer, and then its oldest ids until at most `kept` are left.
    private void removeOld(long block, long producer, int kept) {
        while (cursor.first(StreamProducers.byEntry(producer))
                && (isExpired(block, cursor.first()) || AddressList.count(StreamProducers.byName(producer)) > kept)) {
            remove(producer, cursor.item());
        }
    }

    private void remove(long producer, long id) {
        var entry = StreamProducers.entry(id);
        Memory.putLong(
                producer + BY_ENTRY,
                tree.remove(StreamProducers.byEntry(producer), entry.ms(), entry.seq(), CountedTree.NO_ITEM));
        Memory.putLong(producer + BY_NAME, NamedBlocks.remove(cache, StreamProducers.byName(producer), id));
        NamedBlocks.free(cache, id);
    }

    private void cleanNext(long block, long except) {
        long list = Memory.getLong(block + LIST);
        long next = Memory.getLong(block + NEXT);
        int index = next < AddressList.count(list) ? (int) next : 0;
        long producer = AddressList.at(list, index);
        Memory.putLong(block + NEXT, index + 1L);
        clean(block, producer, except);
    }

    /// Removes the expired ids of a producer, and the producer itself if it has none left and is not `except`.
    private void clean(long block, long producer, long except) {
        removeOld(block, producer, Integer.MAX_VALUE);
        if (producer != except && StreamProducers.byName(producer) == 0) {
            Memory.putLong(block + LIST, NamedBlocks.remove(cache, Memory.getLong(block + LIST), producer));
            NamedBlocks.free(cache, producer);
        }
    }

    /// Sets how long ids are kept, and how many for each producer. If either setting changes, all ids are forgotten, as
    /// in Redis.
    ///
    /// @param seconds 0 to keep the setting
    /// @param idsMax 0 to keep the setting
    public void configure(int seconds, int idsMax) {
        long block = block();
        int newSeconds = seconds == 0 ? Memory.getInt(block + StreamProducers.SECONDS) : seconds;
        int newIdsMax = idsMax == 0 ? Memory.getInt(block + StreamProducers.IDS_MAX) : idsMax;
        if (newSeconds != Memory.getInt(block + StreamProducers.SECONDS)
                || newIdsMax != Memory.getInt(block + StreamProducers.IDS_MAX)) {
            StreamProducers.freeAll(cache, Memory.getLong(block + LIST));
            Memory.putLong(block + LIST, 0);
            Memory.putInt(block + StreamProducers.SECONDS, newSeconds);
            Memory.putInt(block + StreamProducers.IDS_MAX, newIdsMax);
        }
        stream.countChange();
    }

    /// Sets the counters of a stream that is being loaded.
    public void count(long added, long duplicates) {
        long block = block();
        Memory.putLong(block + StreamProducers.ADDED, added);
        Memory.putLong(block + StreamProducers.DUPLICATES, duplicates);
    }

    /// The block of the stream, created with the configured limits if there is none.
    private long block() {
        long root = stream.root();
        long block = StreamRoot.producers(root);
        if (block == 0) {
            block = cache.allocate(StreamProducers.BYTES);
            for (int i = 0; i < StreamProducers.BYTES; i += Long.BYTES) {
                Memory.putLong(block + i, 0);
            }
            var limits = stream.limits();
            Memory.putInt(block + StreamProducers.SECONDS, limits.streamIdempotencySeconds());
            Memory.putInt(block + StreamProducers.IDS_MAX, limits.streamIdempotentIdsMax());
            StreamRoot.setProducers(root, block);
        }
        return block;
    }
}
