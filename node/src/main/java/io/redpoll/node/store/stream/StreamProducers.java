package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// A read-only view of the ids by which a stream detects entries that a producer sends twice (XADD with IDMP).
///
/// ```
/// block     0  int   seconds for which an id is kept
///           4  int   ids that are kept for each producer
///           8  long  ids that were ever added
///          16  long  entries that were sent again
///          24  long  producers: [NamedBlocks], or 0
///          32  long  index of the producer to clean up next
/// producer  8  long  its ids by entry: the root of a [CountedTree]
///          16  long  its ids by name: [NamedBlocks], or 0
/// id        8        id of the entry
/// ```
///
/// Producers and ids are blocks of [NamedBlocks].
public final class StreamProducers {
    /// Receives the ids; slices are valid during the call only.
    @FunctionalInterface
    public interface Visitor {
        void visit(Slice producer, Slice id, StreamId entry);
    }

    static final int BLOCK_BYTES = 40;
    static final int RETENTION_OFFSET = 0;
    static final int IDS_PER_PRODUCER_MAX_OFFSET = 4;
    static final int IDS_ADDED_OFFSET = 8;
    static final int DUPLICATE_COUNT_OFFSET = 16;
    static final int PRODUCER_LIST_OFFSET = 24;
    static final int NEXT_PRODUCER_TO_CLEAN_OFFSET = 32;

    static final int PRODUCER_BYTES = 16;
    static final int IDS_BY_ENTRY_OFFSET = 8;
    static final int IDS_BY_NAME_OFFSET = 16;

    static final int ID_BYTES = 16;
    static final int ENTRY_ID_OFFSET = 8;

    private final Slice producerName = new Slice();
    private final Slice idName = new Slice();
    private long block;

    StreamProducers pointTo(long newBlock) {
        block = newBlock;
        return this;
    }

    /// For how many seconds an id is kept.
    public int retentionSeconds() {
        return Memory.getInt(block + RETENTION_OFFSET);
    }

    /// How many ids are kept for each producer.
    public int idsPerProducerMax() {
        return Memory.getInt(block + IDS_PER_PRODUCER_MAX_OFFSET);
    }

    /// How many ids were ever added.
    public long idsAdded() {
        return Memory.getLong(block + IDS_ADDED_OFFSET);
    }

    /// How many entries were sent again.
    public long duplicateCount() {
        return Memory.getLong(block + DUPLICATE_COUNT_OFFSET);
    }

    public int producerCount() {
        return AddressList.count(producerList());
    }

    /// Number of ids of all producers.
    public long idCount() {
        long ids = 0;
        for (int i = 0; i < producerCount(); i++) {
            ids += idCount(i);
        }
        return ids;
    }

    /// Number of ids of the producer at an index.
    public int idCount(int producerIndex) {
        return AddressList.count(idsByName(AddressList.at(producerList(), producerIndex)));
    }

    /// Passes on the ids of the producer at an index, the oldest first.
    public void forEachId(int producerIndex, Visitor visitor) {
        long at = AddressList.at(producerList(), producerIndex);
        NamedBlocks.name(at, producerName);
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(idsByEntry(at)); hasEntry; hasEntry = cursor.next()) {
            var entry = new StreamId(cursor.keyHigh(), cursor.keyLow());
            visitor.visit(producerName, NamedBlocks.name(cursor.item(), idName), entry);
        }
    }

    /// The name of the producer at an index.
    public Slice producerName(int producerIndex) {
        return NamedBlocks.name(AddressList.at(producerList(), producerIndex), producerName);
    }

    private long producerList() {
        return Memory.getLong(block + PRODUCER_LIST_OFFSET);
    }

    static long idsByEntry(long producer) {
        return Memory.getLong(producer + IDS_BY_ENTRY_OFFSET);
    }

    static long idsByName(long producer) {
        return Memory.getLong(producer + IDS_BY_NAME_OFFSET);
    }

    static StreamId entryIdOf(long id) {
        return new StreamId(Memory.getLong(id + ENTRY_ID_OFFSET), Memory.getLong(id + ENTRY_ID_OFFSET + 8));
    }

    /// Number of producers in a block, which may be 0.
    static int producerCount(long block) {
        return block == 0 ? 0 : AddressList.count(Memory.getLong(block + PRODUCER_LIST_OFFSET));
    }

    /// About how many blocks there are to free.
    static long estimateBlocksToFree(long block) {
        return block == 0 ? 0 : new StreamProducers().pointTo(block).idCount();
    }

    static long allocatedBytes(long block) {
        if (block == 0) {
            return 0;
        }
        long list = Memory.getLong(block + PRODUCER_LIST_OFFSET);
        long bytes = SizeClass.roundUpToBlockBytes(BLOCK_BYTES) + AddressList.bytes(list);
        for (int i = 0; i < AddressList.count(list); i++) {
            long producer = AddressList.at(list, i);
            long ids = idsByName(producer);
            bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(producer))
                    + AddressList.bytes(ids)
                    + CountedTree.allocatedBytes(idsByEntry(producer));
            for (int k = 0; k < AddressList.count(ids); k++) {
                bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(AddressList.at(ids, k)));
            }
        }
        return bytes;
    }

    static void free(SlabCache cache, long block) {
        if (block != 0) {
            freeProducerList(cache, Memory.getLong(block + PRODUCER_LIST_OFFSET));
            cache.free(block, BLOCK_BYTES);
        }
    }

    /// Frees a list of producers with their ids.
    static void freeProducerList(SlabCache cache, long list) {
        for (int i = 0; i < AddressList.count(list); i++) {
            freeProducer(cache, AddressList.at(list, i));
        }
        AddressList.free(cache, list);
    }

    static void freeProducer(SlabCache cache, long producer) {
        long ids = idsByName(producer);
        for (int i = 0; i < AddressList.count(ids); i++) {
            NamedBlocks.free(cache, AddressList.at(ids, i));
        }
        AddressList.free(cache, ids);
        CountedTree.free(cache, idsByEntry(producer));
        NamedBlocks.free(cache, producer);
    }

    /// Returns a deep copy of the block.
    static long copy(SlabCache cache, CountedTree tree, long block) {
        if (block == 0) {
            return 0;
        }
        long copy = StreamMemory.copyBlock(cache, block, BLOCK_BYTES);
        long list = Memory.getLong(block + PRODUCER_LIST_OFFSET);
        long copied = 0;
        var name = new Slice();
        for (int i = 0; i < AddressList.count(list); i++) {
            long before = AddressList.at(list, i);
            long producer = StreamMemory.copyBlock(cache, before, NamedBlocks.bytes(before));
            long byEntry = 0;
            long byName = 0;
            for (int k = 0; k < AddressList.count(idsByName(before)); k++) {
                long id = AddressList.at(idsByName(before), k);
                long copiedId = StreamMemory.copyBlock(cache, id, NamedBlocks.bytes(id));
                var entry = entryIdOf(id);
                byEntry = tree.insert(byEntry, entry.ms(), entry.seq(), copiedId);
                byName = NamedBlocks.add(cache, byName, copiedId, NamedBlocks.name(copiedId, name));
            }
            Memory.putLong(producer + IDS_BY_ENTRY_OFFSET, byEntry);
            Memory.putLong(producer + IDS_BY_NAME_OFFSET, byName);
            copied = NamedBlocks.add(cache, copied, producer, NamedBlocks.name(producer, name));
        }
        Memory.putLong(copy + PRODUCER_LIST_OFFSET, copied);
        return copy;
    }
}
