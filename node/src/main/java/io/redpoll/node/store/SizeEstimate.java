package io.redpoll.node.store;

/// Estimates the size of many blocks from a sample.
final class SizeEstimate {
    private SizeEstimate() {}

    /// The bytes of all blocks, if they have the mean size of the sampled ones; 0 without samples.
    static long extrapolateBytes(long sampledBytes, long sampledBlocks, long totalBlocks) {
        return sampledBlocks == 0 ? 0 : (long) (sampledBytes / (double) sampledBlocks * totalBlocks);
    }
}
