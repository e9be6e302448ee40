package io.redpoll.node.config;

/// When and how fast memory is defragmented: `activedefrag` and `active-defrag-*`.
///
/// @param wastedBytesMin wasted bytes below which nothing is done
/// @param wasteLowerThresholdPercent waste, relative to the memory in use, at which defragmentation starts, with
///     `cpuPercentMin` of one processor's time
/// @param wasteUpperThresholdPercent waste at which `cpuPercentMax` of the time is spent
public record DefragConfig(
        boolean isEnabled,
        long wastedBytesMin,
        int wasteLowerThresholdPercent,
        int wasteUpperThresholdPercent,
        int cpuPercentMin,
        int cpuPercentMax) {
    /// Redis's defaults, but switched on, and with a tenth of its threshold for waste: here, moving a record changes
    /// only one reference.
    public static final DefragConfig DEFAULT = new DefragConfig(true, 10L << 20, 10, 100, 1, 25);

    /// Replaces the default of `cpuPercentMax` while the allocator holds a tenth more than `maxmemory`.
    private static final int URGENT_CPU_PERCENT = 80;

    /// Whether there is enough waste to start.
    public boolean shouldDefragment(long usedBytes, long reservedBytes) {
        long wastedBytes = reservedBytes - usedBytes;
        return isEnabled
                && wastedBytes >= wastedBytesMin
                && percentOf(wastedBytes, usedBytes) >= wasteLowerThresholdPercent;
    }

    /// Percent of one processor's time, in proportion to the waste. Far above `maxmemory`, it is the maximum.
    ///
    /// @param maxmemoryBytes 0 for no limit
    public int cpuEffortPercent(long usedBytes, long reservedBytes, long maxmemoryBytes) {
        if (maxmemoryBytes > 0 && reservedBytes - maxmemoryBytes > maxmemoryBytes / 10) {
            return cpuPercentMax == DEFAULT.cpuPercentMax ? URGENT_CPU_PERCENT : cpuPercentMax;
        }
        double wastePercent = percentOf(reservedBytes - usedBytes, usedBytes);
        double fractionBetweenThresholds = wasteUpperThresholdPercent <= wasteLowerThresholdPercent
                ? 1
                : (wastePercent - wasteLowerThresholdPercent)
                        / (wasteUpperThresholdPercent - wasteLowerThresholdPercent);
        int cpuPercent =
                (int) (cpuPercentMin + Math.clamp(fractionBetweenThresholds, 0, 1) * (cpuPercentMax - cpuPercentMin));
        return Math.max(1, cpuPercent);
    }

    private static double percentOf(long part, long whole) {
        return part * 100.0 / Math.max(1, whole);
    }
}
