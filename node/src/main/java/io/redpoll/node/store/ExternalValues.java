package io.redpoll.node.store;

import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.proto.bytes.Memory;

/// Measures, copies and frees the parts of values that are stored outside their keys' records.
final class ExternalValues {
    /// Values with more elements than this are freed in the background, and moved in steps.
    private static final int HERE_MAX = 512;

    private static final int ENTRIES_OF_A_CHUNK = 100;

    /// The smallest block, and the pointer to it.
    private static final int ELEMENT_BYTES_MIN = 16;

    private final SlabCache cache;
    private final Reclaimer reclaimer;

    ExternalValues(SlabCache cache, Reclaimer reclaimer) {
        this.cache = cache;
        this.reclaimer = reclaimer;
    }

    /// Frees the data that a record's value refers to; the value is invalid afterwards. The record itself stays. Large
    /// values are freed in the background.
    void free(long record) {
        int encoding = KeyRecord.encoding(record);
        if (encoding < Encoding.TABLE) {
            return;
        }
        long value = KeyRecord.valueAddress(record);
        if (isLarge(encoding, value)) {
            reclaimer.reclaim(cache, encoding, value, KeyRecord.valueLength(record));
        } else {
            free(cache, encoding, value);
        }
    }

    /// Like [#free(long)], but always at once.
    void freeHere(long record) {
        free(cache, KeyRecord.encoding(record), KeyRecord.valueAddress(record));
    }

    /// Whether a value is too large to be freed or moved in one step.
    static boolean isLarge(int encoding, long value) {
        return elements(encoding, value) > HERE_MAX;
    }

    /// About how many elements an iteration would visit.
    static long extent(int encoding, long value) {
        return switch (encoding) {
            case Encoding.QUICKLIST -> ChunkChain.count(value);
            case Encoding.STREAM -> StreamMemory.pieces(value) * ENTRIES_OF_A_CHUNK;
            default -> elements(encoding, value);
        };
    }

    /// About how many blocks there are to free.
    private static long elements(int encoding, long value) {
        return switch (encoding) {
            case Encoding.TABLE, Encoding.TIMED_TABLE, Encoding.SKIPLIST -> MemberTable.count(value);
            case Encoding.QUICKLIST -> ChunkChain.chunks(value);
            case Encoding.STREAM -> StreamMemory.pieces(value);
            default -> 0;
        };
    }

    /// Memory of a value outside its key's record: exact for tables and trees, estimated for members and chunks from
    /// the first `samples`.
    static long bytes(int encoding, long value, long samples) {
        return switch (encoding) {
            case Encoding.TABLE, Encoding.TIMED_TABLE -> tableBytes(value, samples);
            case Encoding.SKIPLIST -> tableBytes(value, samples) + CountedTree.bytes(ScoredTable.root(value));
            case Encoding.QUICKLIST -> chunkBytes(value, samples);
            case Encoding.STREAM -> StreamMemory.bytes(value);
            default -> 0;
        };
    }

    /// Whether the exact [#bytes(int, long, long)] exceed a limit.
    static boolean isLargerThan(int encoding, long value, long limit) {
        return elements(encoding, value) * ELEMENT_BYTES_MIN > limit || bytes(encoding, value, Long.MAX_VALUE) > limit;
    }

    private static long tableBytes(long value, long samples) {
        long root = MemberTable.root(value);
        long table = Directory.is(root) ? Directory.blockBytes(root) : 0;
        long members = 0;
        long sampled = 0;
        long position = 0;
        do {
            long segment = root == 0 ? 0 : SegmentedHashTable.at(root, position);
            if (segment == 0) {
                break;
            }
            long cell = Segment.bucketAddress(segment, 0);
            long end = cell + Segment.bucketBytes(Segment.buckets(segment));
            table += end - cell;
            for (; cell < end && sampled < samples; cell += 8) {
                long record = Segment.record(Memory.getLong(cell));
                if (record != 0) {
                    members += SizeClass.round(MemberRecord.bytes(record));
                    sampled++;
                }
            }
            position = Segment.end(segment);
        } while (position != 0);
        return table + mean(members, sampled, MemberTable.count(value));
    }

    private static long chunkBytes(long value, long samples) {
        long bytes = 0;
        long sampled = 0;
        for (long chunk = ChunkChain.head(value); chunk != 0 && sampled < samples; chunk = ListChunk.next(chunk)) {
            bytes += SizeClass.round(ListChunk.bytes(chunk));
            sampled++;
        }
        return mean(bytes, sampled, ChunkChain.chunks(value));
    }

    private static long mean(long sum, long of, long times) {
        return of == 0 ? 0 : (long) (sum / (double) of * times);
    }

    static void free(SlabCache cache, int encoding, long value) {
        switch (encoding) {
            case Encoding.TABLE, Encoding.TIMED_TABLE -> MemberTable.free(cache, value);
            case Encoding.QUICKLIST -> ChunkChain.free(cache, value);
            case Encoding.SKIPLIST -> ScoredTable.free(cache, value);
            case Encoding.STREAM -> StreamMemory.free(cache, value);
            default -> {}
        }
    }

    /// Completes a deep copy: after the bytes of a value were copied, duplicates everything that they point to.
    static void copy(SlabCache cache, int encoding, long value) {
        switch (encoding) {
            case Encoding.TABLE -> MemberTable.copy(cache, value);
            case Encoding.TIMED_TABLE -> FieldTimes.copy(cache, value);
            case Encoding.SKIPLIST -> ScoredTable.copy(cache, value);
            case Encoding.QUICKLIST -> ChunkChain.copy(cache, value);
            case Encoding.STREAM -> StreamMemory.copy(cache, value);
            default -> {}
        }
    }
}
