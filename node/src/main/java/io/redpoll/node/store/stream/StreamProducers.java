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

    static final int BYTES = 40;
    static final int SECONDS = 0;
    static final int IDS_MAX = 4;
    static final int ADDED = 8;
    static final int DUPLICATES = 16;
    static final int LIST = 24;
    static final int NEXT = 32;

    static final int PRODUCER_BYTES = 16;
    static final int BY_ENTRY = 8;
    static final int BY_NAME = 16;

    static final int ID_BYTES = 16;
    static final int ENTRY = 8;

    private final Slice producerName = new Slice();
    private final Slice idName = new Slice();
    private long block;

    StreamProducers point(long newBlock) {
        block = newBlock;
        return this;
    }

    /// For how many seconds an id is kept.
    public int seconds() {
        return Memory.getInt(block + SECONDS);
    }

    /// How many ids are kept for each producer.
    public int idsMax() {
        return Memory.getInt(block + IDS_MAX);
    }

    /// How many ids were ever added.
    public long added() {
        return Memory.getLong(block + ADDED);
    }

    /// How many entries were sent again.
    public long duplicates() {
        return Memory.getLong(block + DUPLICATES);
    }

    public int count() {
        return AddressList.count(list());
    }

    /// Number of ids of all producers.
    public long ids() {
        long ids = 0;
        for (int i = 0; i < count(); i++) {
            ids += ids(i);
        }
        return ids;
    }

    /// Number of ids of the producer at an index.
    public int ids(int producer) {
        return AddressList.count(byName(AddressList.at(list(), producer)));
    }

    /// Passes on the ids of the producer at an index, the oldest first.
    public void forEach(int producer, Visitor visitor) {
        long at = AddressList.at(list(), producer);
        NamedBlocks.name(at, producerName);
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.first(byEntry(at)); hasEntry; hasEntry = cursor.next()) {
            var entry = new StreamId(cursor.first(), cursor.second());
            visitor.visit(producerName, NamedBlocks.name(cursor.item(), idName), entry);
        }
    }

    /// The name of the producer at an index.
    public Slice name(int producer) {
        return NamedBlocks.name(AddressList.at(list(), producer), producerName);
    }

    private long list() {
        return Memory.getLong(block + LIST);
    }

    static long byEntry(long producer) {
        return Memory.getLong(producer + BY_ENTRY);
    }

    static long byName(long producer) {
        return Memory.getLong(producer + BY_NAME);
    }

    static StreamId entry(long id) {
        return new StreamId(Memory.getLong(id + ENTRY), Memory.getLong(id + ENTRY + 8));
    }

    /// Number of producers in a block, which may be 0.
    static int count(long block) {
        return block == 0 ? 0 : AddressList.count(Memory.getLong(block + LIST));
    }

    /// About how many blocks there are to free.
    static long blocks(long block) {
        return block == 0 ? 0 : new StreamProducers().point(block).ids();
    }

    static long bytes(long block) {
        if (block == 0) {
            return 0;
        }
        long list = Memory.getLong(block + LIST);
        long bytes = SizeClass.roundUp(BYTES) + AddressList.bytes(list);
        for (int i = 0; i < AddressList.count(list); i++) {
            long producer = AddressList.at(list, i);
            long ids = byName(producer);
            bytes += SizeClass.roundUp(NamedBlocks.bytes(producer))
                    + AddressList.bytes(ids)
                    + CountedTree.bytes(byEntry(producer));
            for (int k = 0; k < AddressList.count(ids); k++) {
                bytes += SizeClass.roundUp(NamedBlocks.bytes(AddressList.at(ids, k)));
            }
        }
        return bytes;
    }

    static void free(SlabCache cache, long block) {
        if (block != 0) {
            freeAll(cache, Memory.getLong(block + LIST));
            cache.free(block, BYTES);
        }
    }

    /// Frees a list of producers with their ids.
    static void freeAll(SlabCache cache, long list) {
        for (int i = 0; i < AddressList.count(list); i++) {
            freeProducer(cache, AddressList.at(list, i));
        }
        AddressList.free(cache, list);
    }

    static void freeProducer(SlabCache cache, long producer) {
        long ids = byName(producer);
        for (int i = 0; i < AddressList.count(ids); i++) {
            NamedBlocks.free(cache, AddressList.at(ids, i));
        }
        AddressList.free(cache, ids);
        CountedTree.free(cache, byEntry(producer));
        NamedBlocks.free(cache, producer);
    }

    /// Returns a deep copy of the block.
    static long copy(SlabCache cache, CountedTree tree, long block) {
        if (block == 0) {
            return 0;
        }
        long copy = StreamMemory.copyBlock(cache, block, BYTES);
        long list = Memory.getLong(block + LIST);
        long copied = 0;
        var name = new Slice();
        for (int i = 0; i < AddressList.count(list); i++) {
            long before = AddressList.at(list, i);
            long producer = StreamMemory.copyBlock(cache, before, NamedBlocks.bytes(before));
            long byEntry = 0;
            long byName = 0;
            for (int k = 0; k < AddressList.count(byName(before)); k++) {
                long id = AddressList.at(byName(before), k);
                long copiedId = StreamMemory.copyBlock(cache, id, NamedBlocks.bytes(id));
                var entry = entry(id);
                byEntry = tree.insert(byEntry, entry.ms(), entry.seq(), copiedId);
                byName = NamedBlocks.add(cache, byName, copiedId, NamedBlocks.name(copiedId, name));
            }
            Memory.putLong(producer + BY_ENTRY, byEntry);
            Memory.putLong(producer + BY_NAME, byName);
            copied = NamedBlocks.add(cache, copied, producer, NamedBlocks.name(producer, name));
        }
        Memory.putLong(copy + LIST, copied);
        return copy;
    }
}
