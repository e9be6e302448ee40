package io.redpoll.node.store.stream;

import static io.redpoll.node.store.stream.StreamProducers.IDS_BY_ENTRY_OFFSET;
import static io.redpoll.node.store.stream.StreamProducers.IDS_BY_NAME_OFFSET;
import static io.redpoll.node.store.stream.StreamProducers.NEXT_PRODUCER_TO_CLEAN_OFFSET;
import static io.redpoll.node.store.stream.StreamProducers.PRODUCER_LIST_OFFSET;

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
    private static final int PRODUCERS_CLEANED_PER_ADD = 2;

    private final StreamEditor stream;
    private final SlabCache cache;
    private final CountedTree tree;
    private final TreeCursor cursor = new TreeCursor();
    private long openedProducer;

    ProducerIds(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// The entry that the producer has added with this id; null if there was none, or if the id was forgotten.
    public @Nullable StreamId findEntryId(Slice producer, Slice id) {
        long block = StreamRoot.producersBlock(stream.root());
        long producerBlock = block == 0 ? 0 : NamedBlocks.find(Memory.getLong(block + PRODUCER_LIST_OFFSET), producer);
        long found = producerBlock == 0 ? 0 : NamedBlocks.find(StreamProducers.idsByName(producerBlock), id);
        if (found == 0) {
            return null;
        }
        var entry = StreamProducers.entryIdOf(found);
        return isExpired(block, entry.ms()) ? null : entry;
    }

    /// Counts an entry that was sent again.
    public void countDuplicate() {
        long at = StreamRoot.producersBlock(stream.root()) + StreamProducers.DUPLICATE_COUNT_OFFSET;
        Memory.putLong(at, Memory.getLong(at) + 1);
    }

    /// @param entryMs unsigned, so that the expired ids of a producer are always its first ones
    private boolean isExpired(long block, long entryMs) {
        return entryMs >= 0
                && entryMs <= stream.nowMs() - 1000L * Memory.getInt(block + StreamProducers.RETENTION_OFFSET);
    }

    /// Records the producer's id for an entry. The producer must not have this id yet, unless it has expired.
    public void add(Slice producer, Slice id, StreamId entry) {
        openProducer(producer);
        add(id, entry);
        closeProducer();
    }

    /// Like [#add(Slice, Slice, StreamId)], for the [opened][#openProducer(Slice)] producer.
    public void add(Slice id, StreamId entry) {
        long block = findOrCreateProducersBlock();
        Memory.putLong(
                block + StreamProducers.IDS_ADDED_OFFSET, Memory.getLong(block + StreamProducers.IDS_ADDED_OFFSET) + 1);
        stream.countChange();
        removeOldIds(block, openedProducer, Memory.getInt(block + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET) - 1);
        removeConflictingIds(openedProducer, id, entry);
        long added = NamedBlocks.create(cache, StreamProducers.ID_BYTES, id);
        Memory.putLong(added + StreamProducers.ENTRY_ID_OFFSET, entry.ms());
        Memory.putLong(added + StreamProducers.ENTRY_ID_OFFSET + 8, entry.seq());
        Memory.putLong(
                openedProducer + IDS_BY_ENTRY_OFFSET,
                tree.insert(StreamProducers.idsByEntry(openedProducer), entry.ms(), entry.seq(), added));
        Memory.putLong(
                openedProducer + IDS_BY_NAME_OFFSET,
                NamedBlocks.add(cache, StreamProducers.idsByName(openedProducer), added, id));
        for (int i = 0; i < PRODUCERS_CLEANED_PER_ADD; i++) {
            cleanNextProducer(block, openedProducer);
        }
    }

    /// Finds or creates a producer, so that a load reads its name once for all of its ids. The same command must add at
    /// least one id, and then call [#closeProducer()].
    public void openProducer(Slice producer) {
        long block = findOrCreateProducersBlock();
        long list = Memory.getLong(block + PRODUCER_LIST_OFFSET);
        openedProducer = NamedBlocks.find(list, producer);
        if (openedProducer != 0) {
            return;
        }
        if (list != 0) { // a load adds producers at the end, so expired ones do not pile up
            cleanProducer(block, AddressList.at(list, AddressList.count(list) - 1), 0);
            list = Memory.getLong(block + PRODUCER_LIST_OFFSET);
        }
        openedProducer = NamedBlocks.create(cache, StreamProducers.PRODUCER_BYTES, producer);
        Memory.putLong(openedProducer + IDS_BY_ENTRY_OFFSET, 0);
        Memory.putLong(openedProducer + IDS_BY_NAME_OFFSET, 0);
        Memory.putLong(block + PRODUCER_LIST_OFFSET, NamedBlocks.add(cache, list, openedProducer, producer));
    }

    /// Called after the last id of the opened producer.
    public void closeProducer() {
        if (stream.isReplaying()) {
            cleanProducer(
                    findOrCreateProducersBlock(),
                    openedProducer,
                    0); // the master may have done so later, and its order of cleaning is in no snapshot
        }
        openedProducer = 0;
    }

    /// Removes the id with this name and the id that refers to this entry, if they exist. A replayed command may repeat
    /// either.
    private void removeConflictingIds(long producer, Slice id, StreamId entry) {
        long sameName = NamedBlocks.find(StreamProducers.idsByName(producer), id);
        if (sameName != 0) {
            removeId(producer, sameName);
        }
        if (tree.find(StreamProducers.idsByEntry(producer), entry.ms(), entry.seq(), CountedTree.NO_ITEM, cursor)) {
            removeId(producer, cursor.item());
        }
    }

    /// Removes the expired ids of a producer, and then its oldest ids until at most `keptIdsMax` are left.
    private void removeOldIds(long block, long producer, int keptIdsMax) {
        while (cursor.seekFirst(StreamProducers.idsByEntry(producer))
                && (isExpired(block, cursor.keyHigh())
                        || AddressList.count(StreamProducers.idsByName(producer)) > keptIdsMax)) {
            removeId(producer, cursor.item());
        }
    }

    private void removeId(long producer, long id) {
        var entry = StreamProducers.entryIdOf(id);
        Memory.putLong(
                producer + IDS_BY_ENTRY_OFFSET,
                tree.remove(StreamProducers.idsByEntry(producer), entry.ms(), entry.seq(), CountedTree.NO_ITEM));
        Memory.putLong(
                producer + IDS_BY_NAME_OFFSET, NamedBlocks.remove(cache, StreamProducers.idsByName(producer), id));
        NamedBlocks.free(cache, id);
    }

    private void cleanNextProducer(long block, long keptProducer) {
        long list = Memory.getLong(block + PRODUCER_LIST_OFFSET);
        long next = Memory.getLong(block + NEXT_PRODUCER_TO_CLEAN_OFFSET);
        int index = next < AddressList.count(list) ? (int) next : 0;
        long producer = AddressList.at(list, index);
        Memory.putLong(block + NEXT_PRODUCER_TO_CLEAN_OFFSET, index + 1L);
        cleanProducer(block, producer, keptProducer);
    }

    /// Removes the expired ids of a producer, and the producer itself if it has none left and is not
    /// `keptProducer`.
    private void cleanProducer(long block, long producer, long keptProducer) {
        removeOldIds(block, producer, Integer.MAX_VALUE);
        if (producer != keptProducer && StreamProducers.idsByName(producer) == 0) {
            Memory.putLong(
                    block + PRODUCER_LIST_OFFSET,
                    NamedBlocks.remove(cache, Memory.getLong(block + PRODUCER_LIST_OFFSET), producer));
            NamedBlocks.free(cache, producer);
        }
    }

    /// Sets how long ids are kept, and how many for each producer. If either setting changes, all ids are forgotten, as
    /// in Redis.
    ///
    /// @param seconds 0 to keep the setting
    /// @param idsMax 0 to keep the setting
    public void setRetention(int seconds, int idsMax) {
        long block = findOrCreateProducersBlock();
        int newSeconds = seconds == 0 ? Memory.getInt(block + StreamProducers.RETENTION_OFFSET) : seconds;
        int newIdsMax = idsMax == 0 ? Memory.getInt(block + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET) : idsMax;
        if (newSeconds != Memory.getInt(block + StreamProducers.RETENTION_OFFSET)
                || newIdsMax != Memory.getInt(block + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET)) {
            StreamProducers.freeProducerList(cache, Memory.getLong(block + PRODUCER_LIST_OFFSET));
            Memory.putLong(block + PRODUCER_LIST_OFFSET, 0);
            Memory.putInt(block + StreamProducers.RETENTION_OFFSET, newSeconds);
            Memory.putInt(block + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET, newIdsMax);
        }
        stream.countChange();
    }

    /// Sets the counters of a stream that is being loaded.
    public void setCounters(long added, long duplicates) {
        long block = findOrCreateProducersBlock();
        Memory.putLong(block + StreamProducers.IDS_ADDED_OFFSET, added);
        Memory.putLong(block + StreamProducers.DUPLICATE_COUNT_OFFSET, duplicates);
    }

    /// The block of the stream, created with the configured limits if there is none.
    private long findOrCreateProducersBlock() {
        long root = stream.root();
        long block = StreamRoot.producersBlock(root);
        if (block == 0) {
            block = cache.allocate(StreamProducers.BLOCK_BYTES);
            for (int i = 0; i < StreamProducers.BLOCK_BYTES; i += Long.BYTES) {
                Memory.putLong(block + i, 0);
            }
            var limits = stream.chunkLimits();
            Memory.putInt(block + StreamProducers.RETENTION_OFFSET, limits.streamIdempotencySeconds());
            Memory.putInt(block + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET, limits.streamIdempotentIdsMax());
            StreamRoot.setProducersBlock(root, block);
        }
        return block;
    }
}
