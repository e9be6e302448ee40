package io.redpoll.node.store;

import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.memory.SlabCache;

/// What the store must know about a data type. There is one implementation for each, which [Type] lists. No method has
/// a default, because a forgotten one would leak memory or free it twice.
///
/// The methods after `encodingName` are about the blocks outside the key's record. They are called only for
/// [external encodings][Encoding#hasExternalBlocks(int)], and `value` is the address of the bytes in the record, or of
/// a copy of them. Implementations have no state; the caller has locked the slot, or owns the value.
interface ValueType {

    /// The name for TYPE and SCAN.
    String name();

    /// Redis's name for the encoding of a value, for OBJECT ENCODING. Called for every encoding.
    ///
    /// @param length the number of bytes at `valueAddress`
    String encodingName(int encoding, long valueAddress, int length, EncodingConfig limits);

    /// About how many elements an iteration would visit.
    long estimateElements(int encoding, long valueAddress);

    /// About how many blocks there are to free.
    long estimateBlocks(int encoding, long valueAddress);

    /// The memory of the blocks.
    ///
    /// @param sampleCount how many members or chunks to measure; the others are assumed to have the same size
    long externalBytes(int encoding, long valueAddress, long sampleCount);

    /// Frees the blocks; the value is invalid afterwards.
    void free(SlabCache cache, int encoding, long valueAddress);

    /// Completes a deep copy: after the bytes of a value were copied, duplicates everything that they point to.
    void copyExternalBlocks(SlabCache cache, int encoding, long valueAddress);

    /// Moves about [BlockMover#BLOCKS_PER_STEP] blocks, for defragmentation.
    ///
    /// @param resumeCursor returned by the previous step; 0 at first
    /// @return the position to continue with; 0 at the end
    long defrag(ValueMover mover, int encoding, long valueAddress, long resumeCursor);
}
