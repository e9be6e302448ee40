package io.redpoll.node.store.stream;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;

/// Named blocks in a [AddressList], ordered by name: a stream's groups or producers, their consumers, or their ids.
///
/// ```
/// block   0  int   bytes of the name
///         4  int   offset of the name
///         8        fields of the user · name
/// ```
///
/// Blocks move only between commands. The calling class defines the layout of its fields.
final class NamedBlocks {
    static final int HEADER_BYTES = 8;

    private NamedBlocks() {}

    /// Creates a block, which is in no list yet. The caller must write its fields.
    ///
    /// @param fixedFieldsBytes the size of these fields
    static long create(SlabCache cache, int fixedFieldsBytes, Slice name) {
        int nameOffset = HEADER_BYTES + fixedFieldsBytes;
        long blockAddress = cache.allocate(nameOffset + (long) name.length());
        Memory.putInt(blockAddress, name.length());
        Memory.putInt(blockAddress + 4, nameOffset);
        Memory.copy(name.address(), blockAddress + nameOffset, name.length());
        return blockAddress;
    }

    static Slice name(long blockAddress, Slice view) {
        return view.point(blockAddress + Memory.getInt(blockAddress + 4), Memory.getInt(blockAddress));
    }

    static void free(SlabCache cache, long blockAddress) {
        cache.free(blockAddress, bytes(blockAddress));
    }

    static long bytes(long blockAddress) {
        return Memory.getInt(blockAddress + 4) + (long) Memory.getInt(blockAddress);
    }

    /// The block of that name, or 0.
    static long find(long listAddress, Slice name) {
        int index = insertionIndex(listAddress, name);
        if (index == AddressList.count(listAddress)) {
            return 0;
        }
        long blockAddress = AddressList.at(listAddress, index);
        return compareName(blockAddress, name) == 0 ? blockAddress : 0;
    }

    /// Number of names that precede a name.
    static int insertionIndex(long listAddress, Slice name) {
        int low = 0;
        int high = AddressList.count(listAddress);
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compareName(AddressList.at(listAddress, middle), name) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private static int compareName(long blockAddress, Slice name) {
        return Memory.compare(
                blockAddress + Memory.getInt(blockAddress + 4),
                Memory.getInt(blockAddress),
                name.address(),
                name.length());
    }

    /// Adds a block with a new name.
    ///
    /// @return the list, which may have moved
    static long add(SlabCache cache, long listAddress, long blockAddress, Slice name) {
        return AddressList.insert(cache, listAddress, insertionIndex(listAddress, name), blockAddress);
    }

    /// Removes a block from the list, without freeing it.
    ///
    /// @return the list; 0 if it is empty now
    static long remove(SlabCache cache, long listAddress, long blockAddress) {
        int index = insertionIndex(listAddress, name(blockAddress, new Slice()));
        assert AddressList.at(listAddress, index) == blockAddress;
        return AddressList.remove(cache, listAddress, index);
    }

    /// Moves the block at an index, if it is in a region that is being emptied. Returns its address.
    static long defragBlock(BlockMover mover, long listAddress, int index) {
        return AddressList.defragBlock(mover, listAddress, index, bytes(AddressList.at(listAddress, index)));
    }
}
