package io.redpoll.node.store;

import io.redpoll.node.memory.Slab;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;

/// Prefetches the buckets and then the records of many keys into the CPU cache.
///
/// A load from memory takes as long as a few hundred instructions. The processor overlaps loads that are
/// independent and close together. So each step is a separate loop over all keys. No locks are needed: if the
/// memory has been reused meanwhile, that is either detected or harmless.
///
/// Used by one thread.
final class Prefetcher {
    /// For a prefetched bucket, one `long` holds its address in the low bits and its segment's depth from this bit on.
    private static final int DEPTH_SHIFT = 48;

    private final Slab slab;
    private long[] buckets = new long[64];

    /// Uses the loaded values, so that the compiler does not remove the loads.
    @SuppressWarnings("UnusedVariable")
    private long blackhole;

    Prefetcher(Slab slab) {
        this.slab = slab;
    }

    void prefetch(Database database, Slice[] keys, int count) {
        if (count > buckets.length) {
            buckets = Arrays.copyOf(buckets, count);
        }
        var words = database.tableRoots;
        for (int i = 0; i < count; i++) {
            keys[i].hash();
            buckets[i] = words.get(keys[i].slot());
        }
        long loaded = 0;
        for (int i = 0; i < count; i++) {
            long word = buckets[i];
            if (Directory.isDirectory(word)) {
                word = segmentInDirectory(word, keys[i].hash());
            }
            if (word != 0) {
                long bucket = homeBucketAddress(word, keys[i].hash());
                if (slab.isSafeToRead(bucket)) {
                    loaded += Memory.getLongUnchecked(bucket);
                    buckets[i] = bucket | ((long) Segment.depth(word) << DEPTH_SHIFT);
                    continue;
                }
            }
            buckets[i] = 0;
        }
        for (int i = 0; i < count; i++) {
            if (buckets[i] != 0) {
                loaded += prefetchRecord(buckets[i], keys[i].hash());
            }
        }
        blackhole += loaded;
    }

    /// Finds the segment in a directory, whose memory may have been reused since its word was read.
    private long segmentInDirectory(long directory, long hash) {
        long cell = Directory.entryAddress(directory, hash);
        return slab.isSafeToRead(cell) ? Memory.getLongUnchecked(cell) : 0;
    }

    private static long homeBucketAddress(long word, long hash) {
        return Segment.bucketAddress(
                word, Segment.homeBucket(Segment.tagOfHash(word, hash), Segment.bucketCount(word)));
    }

    /// Prefetches the record that the bucket most probably has for the key.
    private long prefetchRecord(long bucketAndDepth, long hash) {
        long bucket = bucketAndDepth & Segment.ADDRESS_MASK;
        long tag = (hash << (bucketAndDepth >>> DEPTH_SHIFT)) >>> DEPTH_SHIFT;
        for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
            long entry = Memory.getLongUnchecked(bucket + i);
            if (Segment.tagOfEntry(entry) == tag) {
                long record = Segment.record(entry);
                // Check the address, because the bucket's memory may have been reused. Load twice, because even a small
                // record may span two cache lines.
                return slab.isSafeToRead(record)
                        ? Memory.getLongUnchecked(record) + Memory.getLongUnchecked(record + 32)
                        : 0;
            }
        }
        return 0;
    }
}
