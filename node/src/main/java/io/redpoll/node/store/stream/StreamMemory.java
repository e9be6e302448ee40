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
    public static long estimateBlocks(long rootAddress) {
        long blockCount =
                StreamRoot.hasChunkTree(rootAddress) ? CountedTree.count(StreamRoot.chunkTreeOrMarker(rootAddress)) : 0;
        long groupListAddress = StreamRoot.groupList(rootAddress);
        long producersBlockAddress = StreamRoot.producersBlock(rootAddress);
        long groupAndProducerCount =
                (long) AddressList.count(groupListAddress) + StreamProducers.producerCount(producersBlockAddress);
        if (groupAndProducerCount > SAMPLED_GROUPS_AND_PRODUCERS_MAX) {
            return blockCount + groupAndProducerCount * SAMPLED_GROUPS_AND_PRODUCERS_MAX;
        }
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            long groupAddress = AddressList.at(groupListAddress, i);
            blockCount += 1
                    + CountedTree.count(pendingTreeRoot(groupAddress))
                    + AddressList.count(Memory.getLong(groupAddress + StreamGroup.CONSUMERS_OFFSET));
        }
        return blockCount + StreamProducers.estimateBlocksToFree(producersBlockAddress);
    }

    /// The total size of a stream in bytes.
    public static long bytes(long rootAddress) {
        long bytes = 0;
        if (StreamRoot.hasChunkTree(rootAddress)) {
            long chunkTreeRoot = StreamRoot.chunkTreeOrMarker(rootAddress);
            bytes += CountedTree.allocatedBytes(chunkTreeRoot);
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.seekFirst(chunkTreeRoot); hasEntry; hasEntry = cursor.next()) {
                bytes += SizeClass.roundUpToBlockBytes(StreamChunk.blockBytes(cursor.item()));
            }
        }
        long groupListAddress = StreamRoot.groupList(rootAddress);
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            bytes += bytesOfGroup(AddressList.at(groupListAddress, i));
        }
        return bytes
                + AddressList.bytes(groupListAddress)
                + StreamProducers.allocatedBytes(StreamRoot.producersBlock(rootAddress));
    }

    private static long bytesOfGroup(long groupAddress) {
        long groupPendingRoot = pendingTreeRoot(groupAddress);
        long consumerListAddress = Memory.getLong(groupAddress + StreamGroup.CONSUMERS_OFFSET);
        long bytes =
                SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(groupAddress)) + AddressList.bytes(consumerListAddress);
        long releasedRoot = StreamGroup.releasedTreeRoot(groupAddress);
        long releasedCount = CountedTree.count(releasedRoot);
        long ownedCount = CountedTree.count(groupPendingRoot) - releasedCount;
        bytes += CountedTree.allocatedBytes(groupPendingRoot)
                + ownedCount * SizeClass.roundUpToBlockBytes(PendingEntries.RECORD_BYTES);
        bytes += CountedTree.allocatedBytes(releasedRoot)
                + releasedCount * SizeClass.roundUpToBlockBytes(PendingEntries.RELEASED_RECORD_BYTES);
        for (int i = 0; i < AddressList.count(consumerListAddress); i++) {
            long consumerAddress = AddressList.at(consumerListAddress, i);
            bytes += SizeClass.roundUpToBlockBytes(NamedBlocks.bytes(consumerAddress))
                    + CountedTree.allocatedBytes(Memory.getLong(consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET));
        }
        return bytes;
    }

    public static void free(SlabCache cache, long rootAddress) {
        if (StreamRoot.hasChunkTree(rootAddress)) {
            long chunkTreeRoot = StreamRoot.chunkTreeOrMarker(rootAddress);
            var cursor = new TreeCursor();
            for (boolean hasEntry = cursor.seekFirst(chunkTreeRoot); hasEntry; hasEntry = cursor.next()) {
                cache.free(cursor.item(), StreamChunk.blockBytes(cursor.item()));
            }
            CountedTree.free(cache, chunkTreeRoot);
        }
        long groupListAddress = StreamRoot.groupList(rootAddress);
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            freeGroup(cache, AddressList.at(groupListAddress, i));
        }
        AddressList.free(cache, groupListAddress);
        StreamProducers.free(cache, StreamRoot.producersBlock(rootAddress));
    }

    /// Frees a group with its consumers and their pending entries.
    static void freeGroup(SlabCache cache, long groupAddress) {
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(pendingTreeRoot(groupAddress)); hasEntry; hasEntry = cursor.next()) {
            PendingEntries.freeRecord(cache, cursor.item());
        }
        CountedTree.free(cache, StreamGroup.releasedTreeRoot(groupAddress));
        CountedTree.free(cache, pendingTreeRoot(groupAddress));
        long consumerListAddress = Memory.getLong(groupAddress + StreamGroup.CONSUMERS_OFFSET);
        for (int i = 0; i < AddressList.count(consumerListAddress); i++) {
            long consumerAddress = AddressList.at(consumerListAddress, i);
            CountedTree.free(cache, Memory.getLong(consumerAddress + StreamConsumer.PENDING_ROOT_OFFSET));
            NamedBlocks.free(cache, consumerAddress);
        }
        AddressList.free(cache, consumerListAddress);
        NamedBlocks.free(cache, groupAddress);
    }

    private static long pendingTreeRoot(long groupAddress) {
        return Memory.getLong(groupAddress + StreamGroup.PENDING_ROOT_OFFSET);
    }

    /// Completes a deep copy: after the bytes of a root were copied, duplicates everything that it points to.
    public static void copy(SlabCache cache, long rootAddress) {
        var tree = new CountedTree(cache, 16);
        if (StreamRoot.hasChunkTree(rootAddress)) {
            StreamRoot.setChunkTreeOrMarker(
                    rootAddress, copyChunks(cache, tree, StreamRoot.chunkTreeOrMarker(rootAddress)));
        }
        long groupListAddress = StreamRoot.groupList(rootAddress);
        long copiedGroupListAddress = 0;
        var nameView = new Slice();
        for (int i = 0; i < AddressList.count(groupListAddress); i++) {
            long groupAddress = copyGroup(cache, tree, AddressList.at(groupListAddress, i));
            copiedGroupListAddress = NamedBlocks.add(
                    cache, copiedGroupListAddress, groupAddress, NamedBlocks.name(groupAddress, nameView));
        }
        StreamRoot.setGroupList(rootAddress, copiedGroupListAddress);
        StreamRoot.setProducersBlock(
                rootAddress, StreamProducers.copy(cache, tree, StreamRoot.producersBlock(rootAddress)));
    }

    private static long copyChunks(SlabCache cache, CountedTree tree, long chunkTreeRoot) {
        long copiedTreeRoot = 0;
        var cursor = new TreeCursor();
        for (boolean hasEntry = cursor.seekFirst(chunkTreeRoot); hasEntry; hasEntry = cursor.next()) {
            long chunk = copyBlock(cache, cursor.item(), StreamChunk.blockBytes(cursor.item()));
            copiedTreeRoot = tree.insert(copiedTreeRoot, cursor.keyHigh(), cursor.keyLow(), chunk);
        }
        return copiedTreeRoot;
    }

    private static long copyGroup(SlabCache cache, CountedTree tree, long groupAddress) {
        long copyAddress = copyBlock(cache, groupAddress, NamedBlocks.bytes(groupAddress));
        long groupPendingRoot = 0;
        long consumerListAddress = Memory.getLong(groupAddress + StreamGroup.CONSUMERS_OFFSET);
        long copiedConsumers = 0;
        var nameView = new Slice();
        var cursor = new TreeCursor();
        for (int i = 0; i < AddressList.count(consumerListAddress); i++) {
            long sourceConsumerAddress = AddressList.at(consumerListAddress, i);
            long consumerCopyAddress =
                    copyBlock(cache, sourceConsumerAddress, NamedBlocks.bytes(sourceConsumerAddress));
            copiedConsumers = NamedBlocks.add(
                    cache, copiedConsumers, consumerCopyAddress, NamedBlocks.name(consumerCopyAddress, nameView));
            long consumerPendingRoot = 0;
            for (boolean hasEntry = cursor.seekFirst(
                            Memory.getLong(sourceConsumerAddress + StreamConsumer.PENDING_ROOT_OFFSET));
                    hasEntry;
                    hasEntry = cursor.next()) {
                long recordAddress = cursor.item();
                long recordCopyAddress = PendingEntries.createRecord(
                        cache,
                        consumerCopyAddress,
                        PendingEntries.deliveredAtMs(recordAddress),
                        PendingEntries.deliveryCount(recordAddress));
                consumerPendingRoot =
                        tree.insert(consumerPendingRoot, cursor.keyHigh(), cursor.keyLow(), recordCopyAddress);
                groupPendingRoot = tree.insert(groupPendingRoot, cursor.keyHigh(), cursor.keyLow(), recordCopyAddress);
            }
            Memory.putLong(consumerCopyAddress + StreamConsumer.PENDING_ROOT_OFFSET, consumerPendingRoot);
        }
        Memory.putLong(copyAddress + StreamGroup.PENDING_ROOT_OFFSET, groupPendingRoot);
        Memory.putLong(copyAddress + StreamGroup.CONSUMERS_OFFSET, copiedConsumers);
        Memory.putLong(copyAddress + StreamGroup.RELEASED_ROOT_OFFSET, 0);
        new StreamGroup()
                .pointAt(groupAddress)
                .forEachReleasedEntry((id, deliveryCount) ->
                        StreamGroup.addReleasedEntry(cache, tree, cursor, copyAddress, id, deliveryCount));
        return copyAddress;
    }

    static long copyBlock(SlabCache cache, long block, long bytes) {
        long copyAddress = cache.allocate(bytes);
        Memory.copy(block, copyAddress, bytes);
        return copyAddress;
    }

    /// Changes the size of a block and keeps its content, as far as it fits. Returns the new block, or the same one if
    /// the size does not change.
    static long resizeBlock(SlabCache cache, long blockAddress, long oldBytes, long newBytes) {
        if (SizeClass.forBytes(oldBytes) == SizeClass.forBytes(newBytes)) {
            return blockAddress;
        }
        long resizedAddress = cache.allocate(newBytes);
        Memory.copy(blockAddress, resizedAddress, Math.min(oldBytes, newBytes));
        cache.free(blockAddress, oldBytes);
        return resizedAddress;
    }
}
