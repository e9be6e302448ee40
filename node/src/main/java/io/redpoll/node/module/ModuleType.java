package io.redpoll.node.module;

import io.redpoll.node.memory.SlabCache;
import java.util.function.LongBinaryOperator;

/// A data type whose values the store treats as opaque: everything that the node needs, apart from the commands. No
/// method has a default, because a forgotten one would leak memory or lose data.
///
/// A value consists of blocks of the slab. Its key's record holds only the address of one of them, the *root*.
/// Implementations have no state; the caller has locked the slot, or owns the value.
public interface ModuleType {
    /// The number in the records, from 7 to 15. It is never written to a file.
    int typeCode();

    /// Redis's name, for TYPE, SCAN and RDB files: nine letters, digits, `-` or `_`.
    String name();

    /// The version of Redis's encoding that [#saveToRdb] writes and [#loadFromRdb] reads, from 0 to 1023.
    int encodingVersion();

    /// About how many blocks there are to free.
    long allocatedBlockCount(long rootAddress);

    /// The memory of all blocks, as the allocator rounds it.
    long memoryBytes(long rootAddress);

    /// Frees all blocks.
    void free(SlabCache cache, long rootAddress);

    /// Makes a deep copy, and returns its root.
    long copy(SlabCache cache, long rootAddress);

    /// Moves all blocks, for defragmentation, and returns the new root.
    ///
    /// @param blockMover takes the address and the size of a block, and returns its new address
    long moveBlocks(LongBinaryOperator blockMover, long rootAddress);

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
