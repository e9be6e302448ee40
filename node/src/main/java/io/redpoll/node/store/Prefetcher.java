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
    private long[] bucketAddresses = new long[64];

    /// Uses the loaded values, so that the compiler does not remove the loads.
    @SuppressWarnings("UnusedVariable")
    private long sumToKeepLoadsAlive;

    Prefetcher(Slab slab) {
        this.slab = slab;
    }

    void prefetch(Database database, Slice[] keys, int count) {
        if (count > bucketAddresses.length) {
            bucketAddresses = Arrays.copyOf(bucketAddresses, count);
        }
        var tableRoots = database.tableRootsBySlot;
        for (int i = 0; i < count; i++) {
            keys[i].hash();
            bucketAddresses[i] = tableRoots.get(keys[i].slot());
        }
        long loadedSum = 0;
        for (int i = 0; i < count; i++) {
            long word = bucketAddresses[i];
            if (Directory.isDirectory(word)) {
                word = segmentInDirectory(word, keys[i].hash());
            }
            if (word != 0) {
                long bucketAddress = homeBucketAddress(word, keys[i].hash());
                if (slab.isSafeToRead(bucketAddress)) {
                    loadedSum += Memory.getLongUnchecked(bucketAddress);
                    bucketAddresses[i] = bucketAddress | ((long) Segment.depth(word) << DEPTH_SHIFT);
                    continue;
                }
            }
            bucketAddresses[i] = 0;
        }
        for (int i = 0; i < count; i++) {
            if (bucketAddresses[i] != 0) {
                loadedSum += prefetchRecord(bucketAddresses[i], keys[i].hash());
            }
        }
        sumToKeepLoadsAlive += loadedSum;
    }

    /// Finds the segment in a directory, whose memory may have been reused since its word was read.
    private long segmentInDirectory(long directoryWord, long hash) {
        long cellAddress = Directory.entryAddress(directoryWord, hash);
        return slab.isSafeToRead(cellAddress) ? Memory.getLongUnchecked(cellAddress) : 0;
    }

    private static long homeBucketAddress(long word, long hash) {
        return Segment.bucketAddress(
                word, Segment.homeBucket(Segment.tagOfHash(word, hash), Segment.bucketCount(word)));
    }

    /// Prefetches the record that the bucket most probably has for the key.
    private long prefetchRecord(long bucketAndDepth, long hash) {
        long bucketAddress = bucketAndDepth & Segment.ADDRESS_MASK;
        long tag = (hash << (bucketAndDepth >>> DEPTH_SHIFT)) >>> DEPTH_SHIFT;
        for (int i = 0; i < Segment.BUCKET_BYTES; i += 8) {
            long entry = Memory.getLongUnchecked(bucketAddress + i);
            if (Segment.tagOfEntry(entry) == tag) {
                long recordAddress = Segment.record(entry);
                // Check the address, because the bucket's memory may have been reused. Load twice, because even a small
                // record may span two cache lines.
                return slab.isSafeToRead(recordAddress)
                        ? Memory.getLongUnchecked(recordAddress) + Memory.getLongUnchecked(recordAddress + 32)
                        : 0;
            }
        }
        return 0;
    }
}
