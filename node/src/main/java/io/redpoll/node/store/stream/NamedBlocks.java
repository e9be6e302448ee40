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
    /// @param fieldBytes the size of these fields
    static long create(SlabCache cache, int fieldBytes, Slice name) {
        int nameOffset = HEADER_BYTES + fieldBytes;
        long block = cache.allocate(nameOffset + (long) name.length());
        Memory.putInt(block, name.length());
        Memory.putInt(block + 4, nameOffset);
        Memory.copy(name.address(), block + nameOffset, name.length());
        return block;
    }

    static Slice name(long block, Slice view) {
        return view.point(block + Memory.getInt(block + 4), Memory.getInt(block));
    }

    static void free(SlabCache cache, long block) {
        cache.free(block, bytes(block));
    }

    static long bytes(long block) {
        return Memory.getInt(block + 4) + (long) Memory.getInt(block);
    }

    /// The block of that name, or 0.
    static long find(long list, Slice name) {
        int index = insertionIndex(list, name);
        if (index == AddressList.count(list)) {
            return 0;
        }
        long block = AddressList.at(list, index);
        return compareName(block, name) == 0 ? block : 0;
    }

    /// Number of names that precede a name.
    static int insertionIndex(long list, Slice name) {
        int low = 0;
        int high = AddressList.count(list);
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compareName(AddressList.at(list, middle), name) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private static int compareName(long block, Slice name) {
        return Memory.compare(block + Memory.getInt(block + 4), Memory.getInt(block), name.address(), name.length());
    }

    /// Adds a block with a new name.
    ///
    /// @return the list, which may have moved
    static long add(SlabCache cache, long list, long block, Slice name) {
        return AddressList.insert(cache, list, insertionIndex(list, name), block);
    }

    /// Removes a block from the list, without freeing it.
    ///
    /// @return the list; 0 if it is empty now
    static long remove(SlabCache cache, long list, long block) {
        int index = insertionIndex(list, name(block, new Slice()));
        assert AddressList.at(list, index) == block;
        return AddressList.remove(cache, list, index);
    }

    /// Moves the block at an index, if it is in a region that is being emptied. Returns its address.
    static long defragBlock(BlockMover mover, long list, int index) {
        return AddressList.defragBlock(mover, list, index, bytes(AddressList.at(list, index)));
    }
}
