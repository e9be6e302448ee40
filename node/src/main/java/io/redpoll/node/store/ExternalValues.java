package io.redpoll.node.store;

import io.redpoll.node.memory.SlabCache;

/// Measures, copies, moves and frees the parts of values that are stored outside their keys' records, by asking their
/// [ValueType]. Values that have no such parts, such as all strings, cost no call.
///
/// A `kind` is [a type and an encoding][Encoding#kind(int, int)].
final class ExternalValues {
    /// Values with more blocks than this are freed in the background, and moved in steps.
    private static final int BLOCKS_PER_STEP_MAX = 512;

    /// The smallest block, and the pointer to it.
    private static final int BLOCK_BYTES_MIN = 16;

    private ExternalValues() {}

    /// See [ValueType#free(SlabCache, int, long)].
    static void free(SlabCache cache, int kind, long value) {
        if (isExternal(kind)) {
            valueTypeOf(kind).free(cache, Encoding.of(kind), value);
        }
    }

    /// See [ValueType#copy(SlabCache, int, long)].
    static void copy(SlabCache cache, int kind, long value) {
        if (isExternal(kind)) {
            valueTypeOf(kind).copy(cache, Encoding.of(kind), value);
        }
    }

    /// See [ValueType#move(ValueMover, int, long, long)].
    static long move(ValueMover mover, int kind, long value, long position) {
        return isExternal(kind) ? valueTypeOf(kind).move(mover, Encoding.of(kind), value, position) : 0;
    }

    /// See [ValueType#estimateElements(int, long)].
    static long extent(int kind, long value) {
        return isExternal(kind) ? valueTypeOf(kind).estimateElements(Encoding.of(kind), value) : 0;
    }

    /// See [ValueType#externalBytes(int, long, long)].
    static long bytes(int kind, long value, long samples) {
        return isExternal(kind) ? valueTypeOf(kind).externalBytes(Encoding.of(kind), value, samples) : 0;
    }

    /// Whether a value is too large to be freed or moved in one step.
    static boolean isTooLargeForOneStep(int kind, long value) {
        return blockCount(kind, value) > BLOCKS_PER_STEP_MAX;
    }

    /// Whether the exact [#bytes(int, long, long)] exceed a limit.
    static boolean isLargerThan(int kind, long value, long limit) {
        return blockCount(kind, value) * BLOCK_BYTES_MIN > limit || bytes(kind, value, Long.MAX_VALUE) > limit;
    }

    private static long blockCount(int kind, long value) {
        return isExternal(kind) ? valueTypeOf(kind).estimateBlocks(Encoding.of(kind), value) : 0;
    }

    static boolean isExternal(int kind) {
        return Encoding.isExternal(Encoding.of(kind));
    }

    private static ValueType valueTypeOf(int kind) {
        return Type.of(Encoding.typeOfKind(kind));
    }
}
