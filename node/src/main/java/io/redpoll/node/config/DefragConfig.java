package io.redpoll.node.config;

/// When and how fast memory is defragmented: `activedefrag` and `active-defrag-*`.
///
/// @param wastedBytesMin wasted bytes below which nothing is done
/// @param lowerThresholdPercent waste, relative to the memory in use, at which defragmentation starts, with
///     `cycleMinPercent` of one processor's time
/// @param upperThresholdPercent waste at which `cycleMaxPercent` of the time is spent
public record DefragConfig(
        boolean isEnabled,
        long wastedBytesMin,
        int lowerThresholdPercent,
        int upperThresholdPercent,
        int cycleMinPercent,
        int cycleMaxPercent) {
    /// Redis's defaults, but switched on, and with a tenth of its threshold for waste: here, moving a record changes
    /// only one reference.
    public static final DefragConfig DEFAULT = new DefragConfig(true, 10L << 20, 10, 100, 1, 25);

    /// Replaces the default of `cycleMaxPercent` while the allocator holds a tenth more than `maxmemory`.
    private static final int URGENT_CYCLE_PERCENT = 80;

    /// Whether there is enough waste to start.
    public boolean shouldDefragment(long usedBytes, long reservedBytes) {
        long waste = reservedBytes - usedBytes;
        return isEnabled && waste >= wastedBytesMin && percent(waste, usedBytes) >= lowerThresholdPercent;
    }

    /// Percent of one processor's time, in proportion to the waste. Far above `maxmemory`, it is the maximum.
    ///
    /// @param maxmemoryBytes 0 for no limit
    public int cpuEffortPercent(long usedBytes, long reservedBytes, long maxmemoryBytes) {
        if (maxmemoryBytes > 0 && reservedBytes - maxmemoryBytes > maxmemoryBytes / 10) {
            return cycleMaxPercent == DEFAULT.cycleMaxPercent ? URGENT_CYCLE_PERCENT : cycleMaxPercent;
        }
        double waste = percent(reservedBytes - usedBytes, usedBytes);
        double share = upperThresholdPercent <= lowerThresholdPercent
                ? 1
                : (waste - lowerThresholdPercent) / (upperThresholdPercent - lowerThresholdPercent);
        int percent = (int) (cycleMinPercent + Math.clamp(share, 0, 1) * (cycleMaxPercent - cycleMinPercent));
        return Math.max(1, percent);
    }

    private static double percent(long part, long whole) {
        return part * 100.0 / Math.max(1, whole);
    }
}
