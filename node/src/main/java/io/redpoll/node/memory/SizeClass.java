package io.redpoll.node.memory;

/// The block sizes of the allocator: multiples of 8 bytes up to 128, then eight sizes for each power of two, so that
/// rounding up wastes at most 12.5 %. Larger classes are for pieces that do not share a span.
public final class SizeClass {
    /// The largest block that shares a span with others.
    static final long SMALL_BLOCK_BYTES_MAX = 128 << 10;

    static final int SMALL_CLASS_COUNT = forBytes(SMALL_BLOCK_BYTES_MAX) + 1;
    static final int CLASS_COUNT = forBytes(1L << 40) + 1;

    private static final int LINEAR_CLASS_COUNT = 16;
    private static final long LINEAR_CLASS_BYTES_MAX = 128;

    private SizeClass() {}

    /// The smallest class that holds `bytes`.
    public static int forBytes(long bytes) {
        if (bytes <= LINEAR_CLASS_BYTES_MAX) {
            return bytes == 0 ? 0 : (int) ((bytes + 7) >>> 3) - 1;
        }
        long lastByteOffset = bytes - 1;
        int exponent = 63 - Long.numberOfLeadingZeros(lastByteOffset);
        return LINEAR_CLASS_COUNT + ((exponent - 7) << 3) + (int) ((lastByteOffset >>> (exponent - 3)) & 7);
    }

    /// Bytes of a block of the class.
    public static long blockBytes(int sizeClass) {
        if (sizeClass < LINEAR_CLASS_COUNT) {
            return (sizeClass + 1L) << 3;
        }
        int geometricClassIndex = sizeClass - LINEAR_CLASS_COUNT;
        return (9L + (geometricClassIndex & 7)) << (4 + (geometricClassIndex >>> 3));
    }

    /// `bytes` rounded up to the size of a block.
    public static long roundUpToBlockBytes(long bytes) {
        return blockBytes(forBytes(bytes));
    }
}
