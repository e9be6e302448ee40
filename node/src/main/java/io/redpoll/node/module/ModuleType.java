package io.redpoll.node.module;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;

/// A data type whose values the store treats as opaque: everything that the node needs, apart from the commands. No
/// method has a default, because a forgotten one would leak memory or lose data.
///
/// A value consists of blocks of the slab. Its key's record holds only the address of one of them, the *root*.
/// Implementations have no state; the caller has locked the slot, or owns the value.
public interface ModuleType {
    /// The result of [#defrag].
    ///
    /// @param nextPosition where the next step continues; 0 at the end
    record DefragStep(long rootAddress, long nextPosition) {}

    /// The number in the records, from 7 to 15. It is never written to a file.
    int typeCode();

    /// Redis's name, for TYPE, SCAN and RDB files. A module type's has nine letters, digits, `-` or `_`.
    String name();

    /// Redis's name for OBJECT ENCODING.
    String encodingName();

    /// The format that [#saveToRdb] writes and [#loadFromRdb] reads.
    RdbFormat rdbFormat();

    /// About how many blocks there are to free, or elements to visit if these are more.
    long allocatedBlockCount(long rootAddress);

    /// The memory of all blocks, as the allocator rounds it. May be estimated if there are very many.
    long memoryBytes(long rootAddress);

    /// Frees all blocks.
    void free(SlabCache cache, long rootAddress);

    /// Makes a deep copy, and returns its root.
    long copy(SlabCache cache, long rootAddress);

    /// Moves about [BlockMover#BLOCKS_PER_STEP] blocks, for defragmentation. The value may change between two steps.
    ///
    /// @param position returned by the previous step; 0 at first
    DefragStep defrag(SlabCache cache, BlockMover mover, long rootAddress, long position);

    /// Writes the value for RDB files, DUMP and digests. Equal values must give equal output.
    void saveToRdb(long rootAddress, ModuleOutput out);

    /// Reads untrusted data to its end, without allocating a value.
    ///
    /// @return the memory that [#loadFromRdb] will take, in bytes
    /// @throws ModuleDataException if the data is not a valid value
    long validateAndMeasureBytes(ModuleInput in) throws ModuleDataException;

    /// Makes a value of data that [#validateAndMeasureBytes] has accepted, and returns its root.
    ///
    /// @throws ModuleDataException if the input fails; nothing stays allocated then
    long loadFromRdb(ModuleInput in, SlabCache cache) throws ModuleDataException;

    /// Writes the commands that build the value at a key that does not exist. Each should have less than 1 MiB.
    void writeRebuildCommands(long rootAddress, CommandOutput out);
}
