package io.redpoll.node.metrics;

import io.redpoll.platform.process.MemoryCeiling;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/// A histogram of durations: nanoseconds, to two significant digits, up to a second.
///
/// The buckets are those of HdrHistogram at that precision, which Redis uses, so that the percentiles match Redis's:
/// 256 buckets of width 1, then 128 buckets for each larger power-of-2 width. Written by one thread; other threads may
/// read slightly old values.
public final class LatencyHistogram {
    /// Longer durations are counted as this one.
    public static final long DURATION_NS_MAX = 1_000_000_000;

    private static final int ONE_NS_BUCKET_COUNT = 256;
    private static final int SUB_BUCKET_BITS = 7;
    private static final int SUB_BUCKET_COUNT = 1 << SUB_BUCKET_BITS;

    private static final int BUCKET_COUNT = bucketIndexOf(DURATION_NS_MAX) + 1;
    private static final long[] EMPTY_BUCKET_COUNTS = new long[BUCKET_COUNT];

    private final LongBuffer countsByBucket;
    private long totalCount;

    /// A histogram in the heap, for temporary use.
    public LatencyHistogram() {
        this(LongBuffer.allocate(BUCKET_COUNT));
    }

    private LatencyHistogram(LongBuffer countsByBucket) {
        this.countsByBucket = countsByBucket;
    }

    /// A histogram outside the heap. Those of all commands would take much of a small heap.
    ///
    /// @return null if the process is near its ceiling, because the memory is never freed
    static @Nullable LatencyHistogram tryAllocateOffHeap() {
        if (MemoryCeiling.PROCESS.isNearCeiling()) {
            return null;
        }
        return new LatencyHistogram(ByteBuffer.allocateDirect(BUCKET_COUNT * Long.BYTES)
                .order(ByteOrder.nativeOrder())
                .asLongBuffer());
    }

    /// Counts an event that happened `sampleCount` times.
    public void add(long durationNs, long sampleCount) {
        addToBucket(bucketIndexOf(Math.clamp(durationNs, 1, DURATION_NS_MAX)), sampleCount);
    }

    private void addToBucket(int index, long sampleCount) {
        countsByBucket.put(index, countsByBucket.get(index) + sampleCount);
        totalCount += sampleCount;
    }

    /// Sets all counters to 0.
    public void clear() {
        if (totalCount > 0) {
            countsByBucket.put(0, EMPTY_BUCKET_COUNTS);
            totalCount = 0;
        }
    }

    /// Adds the counts of another histogram.
    public void addAll(LatencyHistogram other) {
        for (int i = 0; i < BUCKET_COUNT; i++) {
            addToBucket(i, other.countsByBucket.get(i));
        }
    }

    public long totalCount() {
        return totalCount;
    }

    /// The duration that this share of the events did not exceed, rounded as in Redis.
    ///
    /// @param percent from 0 to 100
    public long percentileNs(double percent) {
        long targetRank = Math.max(1, (long) (percent / 100 * totalCount + 0.5));
        long cumulativeCount = 0;
        int bucketIndex = 0;
        while (bucketIndex < BUCKET_COUNT - 1 && cumulativeCount + countsByBucket.get(bucketIndex) < targetRank) {
            cumulativeCount += countsByBucket.get(bucketIndex++);
        }
        return percent == 0 ? bucketLowerBoundNs(bucketIndex) : bucketUpperBoundNs(bucketIndex);
    }

    /// Reports how many events took at most 1, 2, 4, 8… microseconds. Skips the steps at which the count does not grow.
    public void forEachCumulativeBucket(Level consumer) {
        long lastReportedCount = 0;
        long cumulativeCount = 0;
        int nextBucketIndex = 0;
        for (long upperBoundNs = 1024;
                cumulativeCount < totalCount && upperBoundNs <= 2 * DURATION_NS_MAX;
                upperBoundNs *= 2) {
            int lastBucketIndex = bucketIndexOf(upperBoundNs);
            while (nextBucketIndex <= lastBucketIndex && nextBucketIndex < BUCKET_COUNT) {
                cumulativeCount += countsByBucket.get(nextBucketIndex++);
            }
            if (cumulativeCount > lastReportedCount) {
                consumer.accept(bucketUpperBoundNs(lastBucketIndex) / 1000, cumulativeCount);
                lastReportedCount = cumulativeCount;
            }
        }
    }

    /// Receives how many events took at most this long.
    @FunctionalInterface
    public interface Level {
        void accept(long upperBoundUs, long cumulativeCount);
    }

    private static int bucketIndexOf(long durationNs) {
        int shift = 56 - Long.numberOfLeadingZeros(durationNs | (ONE_NS_BUCKET_COUNT - 1));
        return (shift << SUB_BUCKET_BITS) + (int) (durationNs >>> shift);
    }

    private static long bucketLowerBoundNs(int index) {
        int shift = bucketWidthShift(index);
        return (long) (index - (shift << SUB_BUCKET_BITS)) << shift;
    }

    private static long bucketUpperBoundNs(int index) {
        int shift = bucketWidthShift(index);
        return ((long) (index - (shift << SUB_BUCKET_BITS) + 1) << shift) - 1;
    }

    private static int bucketWidthShift(int index) {
        return index < ONE_NS_BUCKET_COUNT ? 0 : (index - SUB_BUCKET_COUNT) >> SUB_BUCKET_BITS;
    }
}
