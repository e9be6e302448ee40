package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;

/// Measures, copies, moves and frees the parts of values that are stored outside their keys' records, by asking their
/// [ValueType]. Values that have no such parts, such as all strings, cost no call.
///
/// A `kind` is [a type and an encoding][Encoding#kind(int, int)].
final class ExternalValues {
    /// Values with more blocks than this are freed in the background, and moved in steps.
    private static final int BLOCKS_FREED_AT_ONCE_MAX = 512;

    /// The smallest block, and the pointer to it.
    private static final int BLOCK_BYTES_MIN = 16;

    private ExternalValues() {}

    /// See [ValueType#free(SlabCache, int, long)].
    static void free(SlabCache cache, int kind, long valueAddress) {
        if (isExternal(kind)) {
            valueTypeOf(kind).free(cache, Encoding.encodingOfKind(kind), valueAddress);
        }
    }

    /// See [ValueType#copyExternalBlocks(SlabCache, int, long)].
    static void copy(SlabCache cache, int kind, long valueAddress) {
        if (isExternal(kind)) {
            valueTypeOf(kind).copyExternalBlocks(cache, Encoding.encodingOfKind(kind), valueAddress);
        }
    }

    /// See [ValueType#defrag(ValueMover, int, long, long)].
    static long defrag(ValueMover mover, int kind, long valueAddress, long position) {
        return isExternal(kind)
                ? valueTypeOf(kind).defrag(mover, Encoding.encodingOfKind(kind), valueAddress, position)
                : 0;
    }

    /// See [ValueType#estimateElements(int, long)].
    static long estimateElements(int kind, long valueAddress) {
        return isExternal(kind) ? valueTypeOf(kind).estimateElements(Encoding.encodingOfKind(kind), valueAddress) : 0;
    }

    /// See [ValueType#externalBytes(int, long, long)].
    static long externalBytes(int kind, long valueAddress, long sampleCountMax) {
        return isExternal(kind)
                ? valueTypeOf(kind).externalBytes(Encoding.encodingOfKind(kind), valueAddress, sampleCountMax)
                : 0;
    }

    /// Whether a value is too large to be freed or moved in one step.
    static boolean isTooLargeForOneStep(int kind, long valueAddress) {
        return blockCount(kind, valueAddress) > BLOCKS_FREED_AT_ONCE_MAX;
    }

    /// Whether the exact [#externalBytes(int, long, long)] exceed a limit.
    static boolean isLargerThan(int kind, long valueAddress, long limitBytes) {
        return blockCount(kind, valueAddress) * BLOCK_BYTES_MIN > limitBytes
                || externalBytes(kind, valueAddress, Long.MAX_VALUE) > limitBytes;
    }

    private static long blockCount(int kind, long valueAddress) {
        return isExternal(kind) ? valueTypeOf(kind).estimateBlocks(Encoding.encodingOfKind(kind), valueAddress) : 0;
    }

    static boolean isExternal(int kind) {
        return Encoding.hasExternalBlocks(Encoding.encodingOfKind(kind));
    }

    private static ValueType valueTypeOf(int kind) {
        return Type.ofCode(Encoding.typeOfKind(kind));
    }
}
