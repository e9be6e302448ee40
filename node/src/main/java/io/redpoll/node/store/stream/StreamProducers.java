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
        void visit(Slice producerName, Slice idempotentId, StreamId entryId);
    }

    static final int BLOCK_BYTES = 40;
    static final int RETENTION_SECONDS_OFFSET = 0;
    static final int IDS_PER_PRODUCER_MAX_OFFSET = 4;
    static final int IDS_ADDED_OFFSET = 8;
    static final int DUPLICATE_COUNT_OFFSET = 16;
    static final int PRODUCER_LIST_OFFSET = 24;
    static final int NEXT_PRODUCER_TO_CLEAN_OFFSET = 32;

    static final int PRODUCER_FIXED_FIELDS_BYTES = 16;
    static final int IDS_BY_ENTRY_OFFSET = 8;
    static final int IDS_BY_NAME_OFFSET = 16;

    static final int ID_FIXED_FIELDS_BYTES = 16;
    static final int ENTRY_ID_OFFSET = 8;

    private final Slice producerNameView = new Slice();
    private final Slice idempotentIdView = new Slice();
    private long blockAddress;

    StreamProducers pointTo(long newBlock) {
        blockAddress = newBlock;
        return this;
    }

    /// For how many seconds an id is kept.
    public int retentionSeconds() {
        return Memory.getInt(blockAddress + RETENTION_SECONDS_OFFSET);
    }

    /// How many ids are kept for each producer.
    public int idsPerProducerMax() {
        return Memory.getInt(blockAddress + IDS_PER_PRODUCER_MAX_OFFSET);
    }

    /// How many ids were ever added.
    public long idsAdded() {
        return Memory.getLong(blockAddress + IDS_ADDED_OFFSET);
    }

    /// How many entries were sent again.
    public long duplicateCount() {
        return Memory.getLong(blockAddress + DUPLICATE_COUNT_OFFSET);
    }

    public int producerCount() {
        return AddressList.count(producerList());
    }

    /// Number of ids of all producers.
    public long idCount() {
        long idCount = 0;
        for (int i = 0; i < producerCount(); i++) {
            idCount += idCount(i);
        }
        return idCount;
    }

    /// Number of ids of the producer at an index.
    public int idCount(int producerIndex) {
        return AddressList.count(idsByNameListAddress(AddressList.at(producerList(), producerIndex)));
    }

    /// Passes on the ids of the producer at an index, the oldest first.
    public void forEachId(int producerIndex, Visitor visitor) {
        long producerAddress = AddressList.at(producerList(), producerIndex);
        NamedBlocks.name(producerAddress, producerNameView);
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(idsByEntryTreeRoot(producerAddress));
                hasEntry;
                hasEntry = cursor.next()) {
            var entryId = new StreamId(cursor.keyHigh(), cursor.keyLow());
            visitor.visit(producerNameView, NamedBlocks.name(cursor.item(), idempotentIdView), entryId);
        }
    }

    /// The name of the producer at an index.
    public Slice producerName(int producerIndex) {
        return NamedBlocks.name(AddressList.at(producerList(), producerIndex), producerNameView);
    }

    private long producerList() {
        return Memory.getLong(blockAddress + PRODUCER_LIST_OFFSET);
    }

    static long idsByEntryTreeRoot(long producerAddress) {
        return Memory.getLong(producerAddress + IDS_BY_ENTRY_OFFSET);
    }

    static long idsByNameListAddress(long producerAddress) {
        return Memory.getLong(producerAddress + IDS_BY_NAME_OFFSET);
    }

    static StreamId entryIdOf(long idBlockAddress) {
        return new StreamId(
                Memory.getLong(idBlockAddress + ENTRY_ID_OFFSET), Memory.getLong(idBlockAddress + ENTRY_ID_OFFSET + 8));
    }

    /// Number of producers in a block, which may be 0.
    static int producerCount(long blockAddress) {
        return blockAddress == 0 ? 0 : AddressList.count(Memory.getLong(blockAddress + PRODUCER_LIST_OFFSET));
    }

    /// About how many blocks there are to free.
    static long estimateBlocksToFree(long blockAddress) {
        return blockAddress == 0
                ? 0
                : new StreamProducers().pointTo(blockAddress).idCount();
    }

    static long allocatedBytes(long blockAddress) {
        if (blockAddress == 0) {
            return 0;
        }
        long producerListAddress = Memory.getLong(blockAddress + PRODUCER_LIST_OFFSET);
        long bytes = SizeClass.roundUpToBlockBytes(BLOCK_BYTES) + AddressList.bytes(producerListAddress);
        for (int i = 0; i < AddressList.count(producerListAddress); i++) {
            long producerAddress = AddressList.at(producerListAddress, i);
            long idListAddress = idsByNameListAddress(producerAddress);
            bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(producerAddress))
                    + AddressList.bytes(idListAddress)
                    + CountedTree.allocatedBytes(idsByEntryTreeRoot(producerAddress));
            for (int k = 0; k < AddressList.count(idListAddress); k++) {
                bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(AddressList.at(idListAddress, k)));
            }
        }
        return bytes;
    }

    static void free(SlabCache cache, long blockAddress) {
        if (blockAddress != 0) {
            freeProducerList(cache, Memory.getLong(blockAddress + PRODUCER_LIST_OFFSET));
            cache.free(blockAddress, BLOCK_BYTES);
        }
    }

    /// Frees a list of producers with their ids.
    static void freeProducerList(SlabCache cache, long producerListAddress) {
        for (int i = 0; i < AddressList.count(producerListAddress); i++) {
            freeProducer(cache, AddressList.at(producerListAddress, i));
        }
        AddressList.free(cache, producerListAddress);
    }

    static void freeProducer(SlabCache cache, long producerAddress) {
        long idListAddress = idsByNameListAddress(producerAddress);
        for (int i = 0; i < AddressList.count(idListAddress); i++) {
            NamedBlocks.free(cache, AddressList.at(idListAddress, i));
        }
        AddressList.free(cache, idListAddress);
        CountedTree.free(cache, idsByEntryTreeRoot(producerAddress));
        NamedBlocks.free(cache, producerAddress);
    }

    /// Returns a deep copy of the block.
    static long copy(SlabCache cache, CountedTree tree, long blockAddress) {
        if (blockAddress == 0) {
            return 0;
        }
        long copyAddress = StreamMemory.copyBlock(cache, blockAddress, BLOCK_BYTES);
        long producerListAddress = Memory.getLong(blockAddress + PRODUCER_LIST_OFFSET);
        long copiedListAddress = 0;
        var name = new Slice();
        for (int i = 0; i < AddressList.count(producerListAddress); i++) {
            long sourceProducerAddress = AddressList.at(producerListAddress, i);
            long producerCopyAddress =
                    StreamMemory.copyBlock(cache, sourceProducerAddress, NamedBlocks.bytes(sourceProducerAddress));
            long idsByEntryRoot = 0;
            long idsByNameAddress = 0;
            for (int k = 0; k < AddressList.count(idsByNameListAddress(sourceProducerAddress)); k++) {
                long idBlockAddress = AddressList.at(idsByNameListAddress(sourceProducerAddress), k);
                long copiedId = StreamMemory.copyBlock(cache, idBlockAddress, NamedBlocks.bytes(idBlockAddress));
                var entryId = entryIdOf(idBlockAddress);
                idsByEntryRoot = tree.insert(idsByEntryRoot, entryId.ms(), entryId.seq(), copiedId);
                idsByNameAddress = NamedBlocks.add(cache, idsByNameAddress, copiedId, NamedBlocks.name(copiedId, name));
            }
            Memory.putLong(producerCopyAddress + IDS_BY_ENTRY_OFFSET, idsByEntryRoot);
            Memory.putLong(producerCopyAddress + IDS_BY_NAME_OFFSET, idsByNameAddress);
            copiedListAddress = NamedBlocks.add(
                    cache, copiedListAddress, producerCopyAddress, NamedBlocks.name(producerCopyAddress, name));
        }
        Memory.putLong(copyAddress + PRODUCER_LIST_OFFSET, copiedListAddress);
        return copyAddress;
    }
}
