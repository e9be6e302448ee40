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
    private long openProducerAddress;

    ProducerIds(StreamEditor stream, SlabCache cache, CountedTree tree) {
        this.stream = stream;
        this.cache = cache;
        this.tree = tree;
    }

    /// The entry that the producer has added with this id; null if there was none, or if the id was forgotten.
    public @Nullable StreamId findEntryId(Slice producerName, Slice idempotentId) {
        long producersBlockAddress = StreamRoot.producersBlock(stream.rootAddress());
        long producerBlock = producersBlockAddress == 0
                ? 0
                : NamedBlocks.find(Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET), producerName);
        long idBlockAddress = producerBlock == 0
                ? 0
                : NamedBlocks.find(StreamProducers.idsByNameListAddress(producerBlock), idempotentId);
        if (idBlockAddress == 0) {
            return null;
        }
        var entryId = StreamProducers.entryIdOf(idBlockAddress);
        return isExpired(producersBlockAddress, entryId.ms()) ? null : entryId;
    }

    /// Counts an entry that was sent again.
    public void countDuplicate() {
        long counterAddress = StreamRoot.producersBlock(stream.rootAddress()) + StreamProducers.DUPLICATE_COUNT_OFFSET;
        Memory.putLong(counterAddress, Memory.getLong(counterAddress) + 1);
    }

    /// @param entryMs unsigned, so that the expired ids of a producer are always its first ones
    private boolean isExpired(long producersBlockAddress, long entryMs) {
        return entryMs >= 0
                && entryMs
                        <= stream.nowMs()
                                - 1000L
                                        * Memory.getInt(
                                                producersBlockAddress + StreamProducers.RETENTION_SECONDS_OFFSET);
    }

    /// Records the producer's id for an entry. The producer must not have this id yet, unless it has expired.
    public void add(Slice producerName, Slice idempotentId, StreamId entryId) {
        openProducer(producerName);
        add(idempotentId, entryId);
        closeProducer();
    }

    /// Like [#add(Slice, Slice, StreamId)], for the [opened][#openProducer(Slice)] producer.
    public void add(Slice idempotentId, StreamId entryId) {
        long producersBlockAddress = findOrCreateProducersBlock();
        Memory.putLong(
                producersBlockAddress + StreamProducers.IDS_ADDED_OFFSET,
                Memory.getLong(producersBlockAddress + StreamProducers.IDS_ADDED_OFFSET) + 1);
        stream.countChange();
        removeOldIds(
                producersBlockAddress,
                openProducerAddress,
                Memory.getInt(producersBlockAddress + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET) - 1);
        removeConflictingIds(openProducerAddress, idempotentId, entryId);
        long idBlockAddress = NamedBlocks.create(cache, StreamProducers.ID_FIXED_FIELDS_BYTES, idempotentId);
        Memory.putLong(idBlockAddress + StreamProducers.ENTRY_ID_OFFSET, entryId.ms());
        Memory.putLong(idBlockAddress + StreamProducers.ENTRY_ID_OFFSET + 8, entryId.seq());
        Memory.putLong(
                openProducerAddress + IDS_BY_ENTRY_OFFSET,
                tree.insert(
                        StreamProducers.idsByEntryTreeRoot(openProducerAddress),
                        entryId.ms(),
                        entryId.seq(),
                        idBlockAddress));
        Memory.putLong(
                openProducerAddress + IDS_BY_NAME_OFFSET,
                NamedBlocks.add(
                        cache,
                        StreamProducers.idsByNameListAddress(openProducerAddress),
                        idBlockAddress,
                        idempotentId));
        for (int i = 0; i < PRODUCERS_CLEANED_PER_ADD; i++) {
            pruneNextProducer(producersBlockAddress, openProducerAddress);
        }
    }

    /// Finds or creates a producer, so that a load reads its name once for all of its ids. The same command must add at
    /// least one id, and then call [#closeProducer()].
    public void openProducer(Slice producerName) {
        long producersBlockAddress = findOrCreateProducersBlock();
        long producerListAddress = Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET);
        openProducerAddress = NamedBlocks.find(producerListAddress, producerName);
        if (openProducerAddress != 0) {
            return;
        }
        if (producerListAddress != 0) { // a load adds producers at the end, so expired ones do not pile up
            pruneExpiredIds(
                    producersBlockAddress,
                    AddressList.at(producerListAddress, AddressList.count(producerListAddress) - 1),
                    0);
            producerListAddress = Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET);
        }
        openProducerAddress = NamedBlocks.create(cache, StreamProducers.PRODUCER_FIXED_FIELDS_BYTES, producerName);
        Memory.putLong(openProducerAddress + IDS_BY_ENTRY_OFFSET, 0);
        Memory.putLong(openProducerAddress + IDS_BY_NAME_OFFSET, 0);
        Memory.putLong(
                producersBlockAddress + PRODUCER_LIST_OFFSET,
                NamedBlocks.add(cache, producerListAddress, openProducerAddress, producerName));
    }

    /// Called after the last id of the opened producer.
    public void closeProducer() {
        if (stream.isReplaying()) {
            pruneExpiredIds(
                    findOrCreateProducersBlock(),
                    openProducerAddress,
                    0); // the master may have done so later, and its order of cleaning is in no snapshot
        }
        openProducerAddress = 0;
    }

    /// Removes the id with this name and the id that refers to this entry, if they exist. A replayed command may repeat
    /// either.
    private void removeConflictingIds(long producerAddress, Slice idempotentId, StreamId entryId) {
        long sameIdBlockAddress = NamedBlocks.find(StreamProducers.idsByNameListAddress(producerAddress), idempotentId);
        if (sameIdBlockAddress != 0) {
            removeId(producerAddress, sameIdBlockAddress);
        }
        if (tree.find(
                StreamProducers.idsByEntryTreeRoot(producerAddress),
                entryId.ms(),
                entryId.seq(),
                CountedTree.NO_ITEM,
                cursor)) {
            removeId(producerAddress, cursor.item());
        }
    }

    /// Removes the expired ids of a producer, and then its oldest ids until at most `keptIdsMax` are left.
    private void removeOldIds(long producersBlockAddress, long producerAddress, int keptIdsMax) {
        while (cursor.seekFirst(StreamProducers.idsByEntryTreeRoot(producerAddress))
                && (isExpired(producersBlockAddress, cursor.keyHigh())
                        || AddressList.count(StreamProducers.idsByNameListAddress(producerAddress)) > keptIdsMax)) {
            removeId(producerAddress, cursor.item());
        }
    }

    private void removeId(long producerAddress, long idBlockAddress) {
        var entryId = StreamProducers.entryIdOf(idBlockAddress);
        Memory.putLong(
                producerAddress + IDS_BY_ENTRY_OFFSET,
                tree.remove(
                        StreamProducers.idsByEntryTreeRoot(producerAddress),
                        entryId.ms(),
                        entryId.seq(),
                        CountedTree.NO_ITEM));
        Memory.putLong(
                producerAddress + IDS_BY_NAME_OFFSET,
                NamedBlocks.remove(cache, StreamProducers.idsByNameListAddress(producerAddress), idBlockAddress));
        NamedBlocks.free(cache, idBlockAddress);
    }

    private void pruneNextProducer(long producersBlockAddress, long keptProducerAddress) {
        long producerListAddress = Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET);
        long nextProducerIndex = Memory.getLong(producersBlockAddress + NEXT_PRODUCER_TO_CLEAN_OFFSET);
        int index = nextProducerIndex < AddressList.count(producerListAddress) ? (int) nextProducerIndex : 0;
        long producerAddress = AddressList.at(producerListAddress, index);
        Memory.putLong(producersBlockAddress + NEXT_PRODUCER_TO_CLEAN_OFFSET, index + 1L);
        pruneExpiredIds(producersBlockAddress, producerAddress, keptProducerAddress);
    }

    /// Removes the expired ids of a producer, and the producer itself if it has none left and is not
    /// `keptProducerAddress`.
    private void pruneExpiredIds(long producersBlockAddress, long producerAddress, long keptProducerAddress) {
        removeOldIds(producersBlockAddress, producerAddress, Integer.MAX_VALUE);
        if (producerAddress != keptProducerAddress && StreamProducers.idsByNameListAddress(producerAddress) == 0) {
            Memory.putLong(
                    producersBlockAddress + PRODUCER_LIST_OFFSET,
                    NamedBlocks.remove(
                            cache, Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET), producerAddress));
            NamedBlocks.free(cache, producerAddress);
        }
    }

    /// Sets how long ids are kept, and how many for each producer. If either setting changes, all ids are forgotten, as
    /// in Redis.
    ///
    /// @param seconds 0 to keep the setting
    /// @param idsMax 0 to keep the setting
    public void setRetention(int seconds, int idsMax) {
        long producersBlockAddress = findOrCreateProducersBlock();
        int newSeconds = seconds == 0
                ? Memory.getInt(producersBlockAddress + StreamProducers.RETENTION_SECONDS_OFFSET)
                : seconds;
        int newIdsMax = idsMax == 0
                ? Memory.getInt(producersBlockAddress + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET)
                : idsMax;
        if (newSeconds != Memory.getInt(producersBlockAddress + StreamProducers.RETENTION_SECONDS_OFFSET)
                || newIdsMax != Memory.getInt(producersBlockAddress + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET)) {
            StreamProducers.freeProducerList(cache, Memory.getLong(producersBlockAddress + PRODUCER_LIST_OFFSET));
            Memory.putLong(producersBlockAddress + PRODUCER_LIST_OFFSET, 0);
            Memory.putInt(producersBlockAddress + StreamProducers.RETENTION_SECONDS_OFFSET, newSeconds);
            Memory.putInt(producersBlockAddress + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET, newIdsMax);
        }
        stream.countChange();
    }

    /// Sets the counters of a stream that is being loaded.
    public void setCounters(long idsAddedCount, long duplicateCount) {
        long producersBlockAddress = findOrCreateProducersBlock();
        Memory.putLong(producersBlockAddress + StreamProducers.IDS_ADDED_OFFSET, idsAddedCount);
        Memory.putLong(producersBlockAddress + StreamProducers.DUPLICATE_COUNT_OFFSET, duplicateCount);
    }

    /// The block of the stream, created with the configured limits if there is none.
    private long findOrCreateProducersBlock() {
        long root = stream.rootAddress();
        long producersBlockAddress = StreamRoot.producersBlock(root);
        if (producersBlockAddress == 0) {
            producersBlockAddress = cache.allocate(StreamProducers.BLOCK_BYTES);
            for (int i = 0; i < StreamProducers.BLOCK_BYTES; i += Long.BYTES) {
                Memory.putLong(producersBlockAddress + i, 0);
            }
            var limits = stream.encodingLimits();
            Memory.putInt(
                    producersBlockAddress + StreamProducers.RETENTION_SECONDS_OFFSET,
                    limits.streamIdempotencySeconds());
            Memory.putInt(
                    producersBlockAddress + StreamProducers.IDS_PER_PRODUCER_MAX_OFFSET,
                    limits.streamIdempotentIdsMax());
            StreamRoot.setProducersBlock(root, producersBlockAddress);
        }
        return producersBlockAddress;
    }
}
