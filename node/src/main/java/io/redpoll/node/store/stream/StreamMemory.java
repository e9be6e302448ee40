package io.redpoll.node.store.stream;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.store.tree.CountedTree;
import io.redpoll.node.store.tree.TreeCursor;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Frees and copies the parts of a stream that are stored outside its key's record.
public final class StreamMemory {
    /// How many groups and producers an estimate visits. A command may need one for each of its keys.
    private static final int SAMPLED_GROUPS_AND_PRODUCERS_MAX = 1000;

    private StreamMemory() {}

    /// About how many blocks there are to free. With too many groups or producers to visit, it is a high guess.
    public static long estimateBlocks(long root) {
        long blocks = StreamRoot.hasChunkTree(root) ? CountedTree.count(StreamRoot.chunkTreeOrMarker(root)) : 0;
        long groups = StreamRoot.groupList(root);
        long producers = StreamRoot.producersBlock(root);
        long owners = (long) AddressList.count(groups) + StreamProducers.producerCount(producers);
        if (owners > SAMPLED_GROUPS_AND_PRODUCERS_MAX) {
            return blocks + owners * SAMPLED_GROUPS_AND_PRODUCERS_MAX;
        }
        for (int i = 0; i < AddressList.count(groups); i++) {
            long group = AddressList.at(groups, i);
            blocks += 1
                    + CountedTree.count(pendingTreeRoot(group))
                    + AddressList.count(Memory.getLong(group + StreamGroup.CONSUMERS_OFFSET));
        }
        return blocks + StreamProducers.estimateBlocksToFree(producers);
    }

    /// The total size of a stream in bytes.
    public static long bytes(long root) {
        long bytes = 0;
        if (StreamRoot.hasChunkTree(root)) {
            long chunks = StreamRoot.chunkTreeOrMarker(root);
            bytes += CountedTree.allocatedBytes(chunks);
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.seekFirst(chunks); hasEntry; hasEntry = cursor.next()) {
                bytes += SizeClass.roundUpToBlockBytes(StreamChunk.blockBytes(cursor.item()));
            }
        }
        long groups = StreamRoot.groupList(root);
        for (int i = 0; i < AddressList.count(groups); i++) {
            bytes += bytesOfGroup(AddressList.at(groups, i));
        }
        return bytes + AddressList.bytes(groups) + StreamProducers.allocatedBytes(StreamRoot.producersBlock(root));
    }

    private static long bytesOfGroup(long group) {
        long pending = pendingTreeRoot(group);
        long consumers = Memory.getLong(group + StreamGroup.CONSUMERS_OFFSET);
        long bytes = SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(group)) + AddressList.bytes(consumers);
        bytes += CountedTree.allocatedBytes(pending)
                + CountedTree.count(pending) * SizeClass.roundUpToBlockBytes(PendingEntries.RECORD_BYTES);
        for (int i = 0; i < AddressList.count(consumers); i++) {
            long consumer = AddressList.at(consumers, i);
            bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(consumer))
                    + CountedTree.allocatedBytes(Memory.getLong(consumer + StreamConsumer.PENDING_ROOT_OFFSET));
        }
        return bytes;
    }

    public static void free(SlabCache cache, long root) {
        if (StreamRoot.hasChunkTree(root)) {
            long chunks = StreamRoot.chunkTreeOrMarker(root);
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.seekFirst(chunks); hasEntry; hasEntry = cursor.next()) {
                cache.free(cursor.item(), StreamChunk.blockBytes(cursor.item()));
            }
            CountedTree.free(cache, chunks);
        }
        long groups = StreamRoot.groupList(root);
        for (int i = 0; i < AddressList.count(groups); i++) {
            freeGroup(cache, AddressList.at(groups, i));
        }
        AddressList.free(cache, groups);
        StreamProducers.free(cache, StreamRoot.producersBlock(root));
    }

    /// Frees a group with its consumers and their pending entries.
    static void freeGroup(SlabCache cache, long group) {
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(pendingTreeRoot(group)); hasEntry; hasEntry = cursor.next()) {
            cache.free(cursor.item(), PendingEntries.RECORD_BYTES);
        }
        CountedTree.free(cache, pendingTreeRoot(group));
        long consumers = Memory.getLong(group + StreamGroup.CONSUMERS_OFFSET);
        for (int i = 0; i < AddressList.count(consumers); i++) {
            long consumer = AddressList.at(consumers, i);
            CountedTree.free(cache, Memory.getLong(consumer + StreamConsumer.PENDING_ROOT_OFFSET));
            NamedBlocks.free(cache, consumer);
        }
        AddressList.free(cache, consumers);
        NamedBlocks.free(cache, group);
    }

    private static long pendingTreeRoot(long group) {
        return Memory.getLong(group + StreamGroup.PENDING_ROOT_OFFSET);
    }

    /// Completes a deep copy: after the bytes of a root were copied, duplicates everything that it points to.
    public static void copy(SlabCache cache, long root) {
        var tree = new CountedTree(cache, 16);
        if (StreamRoot.hasChunkTree(root)) {
            StreamRoot.setChunkTreeOrMarker(root, copyChunks(cache, tree, StreamRoot.chunkTreeOrMarker(root)));
        }
        long groups = StreamRoot.groupList(root);
        long copied = 0;
        var name = new Slice();
        for (int i = 0; i < AddressList.count(groups); i++) {
            long group = copyGroup(cache, tree, AddressList.at(groups, i));
            copied = NamedBlocks.add(cache, copied, group, NamedBlocks.name(group, name));
        }
        StreamRoot.setGroupList(root, copied);
        StreamRoot.setProducersBlock(root, StreamProducers.copy(cache, tree, StreamRoot.producersBlock(root)));
    }

    private static long copyChunks(SlabCache cache, CountedTree tree, long chunks) {
        long copied = 0;
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(chunks); hasEntry; hasEntry = cursor.next()) {
            long chunk = copyBlock(cache, cursor.item(), StreamChunk.blockBytes(cursor.item()));
            copied = tree.insert(copied, cursor.keyHigh(), cursor.keyLow(), chunk);
        }
        return copied;
    }

    private static long copyGroup(SlabCache cache, CountedTree tree, long group) {
        long copy = copyBlock(cache, group, NamedBlocks.bytes(group));
        long pending = 0;
        long consumers = Memory.getLong(group + StreamGroup.CONSUMERS_OFFSET);
        long copiedConsumers = 0;
        var name = new Slice();
        var cursor = new TreeCursor();
        for (int i = 0; i < AddressList.count(consumers); i++) {
            long before = AddressList.at(consumers, i);
            long consumer = copyBlock(cache, before, NamedBlocks.bytes(before));
            copiedConsumers = NamedBlocks.add(cache, copiedConsumers, consumer, NamedBlocks.name(consumer, name));
            long own = 0;
            for (boolean hasEntry = cursor.seekFirst(Memory.getLong(before + StreamConsumer.PENDING_ROOT_OFFSET));
                    hasEntry;
                    hasEntry = cursor.next()) {
                long record = cursor.item();
                long copied = PendingEntries.createRecord(
                        cache, consumer, PendingEntries.deliveredAtMs(record), PendingEntries.deliveryCount(record));
                own = tree.insert(own, cursor.keyHigh(), cursor.keyLow(), copied);
                pending = tree.insert(pending, cursor.keyHigh(), cursor.keyLow(), copied);
            }
            Memory.putLong(consumer + StreamConsumer.PENDING_ROOT_OFFSET, own);
        }
        Memory.putLong(copy + StreamGroup.PENDING_ROOT_OFFSET, pending);
        Memory.putLong(copy + StreamGroup.CONSUMERS_OFFSET, copiedConsumers);
        return copy;
    }

    static long copyBlock(SlabCache cache, long block, long bytes) {
        long copy = cache.allocate(bytes);
        Memory.copy(block, copy, bytes);
        return copy;
    }

    /// Changes the size of a block and keeps its content, as far as it fits. Returns the new block, or the same one if
    /// the size does not change.
    static long resizeBlock(SlabCache cache, long chunk, long oldBytes, long newBytes) {
        if (SizeClass.forBytes(oldBytes) == SizeClass.forBytes(newBytes)) {
            return chunk;
        }
        long resized = cache.allocate(newBytes);
        Memory.copy(chunk, resized, Math.min(oldBytes, newBytes));
        cache.free(chunk, oldBytes);
        return resized;
    }
}
