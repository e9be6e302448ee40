package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.SizeClass;
import io.redpoll.node.store.listpack.Listpack;
import java.util.concurrent.ThreadLocalRandom;

/// Keeps the [SizeHistogram]s exact while one thread changes keys.
///
/// Monitoring asks for them every few seconds, so a scan of all keys would be too slow. An observer of changes would
/// need a second lookup for each write, and memory for each key's former size. So writes count directly.
///
/// A string's record has its length, and only the [KeyTable] changes that. Collections change in place in many ways.
/// So their records store the buckets in which they are counted, and are [recounted][#recountCollection] after a
/// command. A removal subtracts the stored buckets, so the counters cannot drift even if a command fails half-way.
final class SizeCounter {
    /// A record's size mark is the bucket of its length in 6 bits, then that of its memory in 5 bits. A collection is
    /// never empty, so 0 means that it is not counted.
    private static final int LENGTH_BITS = 6;

    private static final int LENGTH_MASK = (1 << LENGTH_BITS) - 1;

    /// Subtracted from the bucket of the memory, so that it fits. No key takes less than 16 bytes.
    private static final int MEMORY_BUCKET_OFFSET = 4;

    /// The default of MEMORY USAGE.
    private static final int MEMORY_SAMPLE_COUNT = 5;

    private static final int ALWAYS_MEASURED_ELEMENTS_MAX = 1024;

    private final KeyspaceConfig config;
    private final int writer;

    /// @param writer from [Databases#acquireWriterNumber()]
    SizeCounter(KeyspaceConfig config, int writer) {
        this.config = config;
        this.writer = writer;
    }

    int writerNumber() {
        return writer;
    }

    /// Counts a new value. A collection is counted later, when it has its elements.
    void countCreated(Database database, int kind, int valueLength) {
        if (Encoding.typeOfKind(kind) == Type.STRING) {
            database.sizeCounts.add(writer, Type.STRING, SizeHistogram.bucketOf(valueLength), 1);
        }
    }

    /// Called before a record gets another value, or another length.
    void countReplaced(Database database, long recordAddress, int kind, int valueLength) {
        boolean staysInBucket = KeyRecord.isString(recordAddress)
                && Encoding.typeOfKind(kind) == Type.STRING
                && Integer.numberOfLeadingZeros(KeyRecord.valueLength(recordAddress))
                        == Integer.numberOfLeadingZeros(valueLength);
        if (!staysInBucket) {
            countRemoved(database, recordAddress);
            countCreated(database, kind, valueLength);
        }
    }

    /// Called before a record is removed. Reads only its header.
    void countRemoved(Database database, long recordAddress) {
        if (KeyRecord.isString(recordAddress)) {
            database.sizeCounts.add(
                    writer, Type.STRING, SizeHistogram.bucketOf(KeyRecord.valueLength(recordAddress)), -1);
        } else {
            addMark(database, KeyRecord.type(recordAddress), KeyRecord.sizeMark(recordAddress), -1);
        }
    }

    /// Moves a list, set, sorted set or hash to the buckets of its present size. Ignores other types.
    void recountCollection(Database database, long recordAddress) {
        int type = KeyRecord.type(recordAddress);
        if (type < Type.LIST || type > Type.HASH) {
            return;
        }
        long elementCount = elementCount(recordAddress);
        int formerMark = KeyRecord.sizeMark(recordAddress);
        int mark = SizeHistogram.bucketOf(elementCount);
        if (config.countsKeyMemory()) {
            if (mark == (formerMark & LENGTH_MASK) && !isMeasuredAgain(elementCount)) {
                return;
            }
            mark |= (SizeHistogram.bucketOf(memoryBytes(recordAddress, MEMORY_SAMPLE_COUNT)) - MEMORY_BUCKET_OFFSET)
                    << LENGTH_BITS;
        }
        if (mark != formerMark) {
            addMark(database, type, formerMark, -1);
            addMark(database, type, mark, 1);
            KeyRecord.setSizeMark(recordAddress, mark);
        }
    }

    /// Measuring takes time in proportion to the length, so only some writes of a long collection do it.
    private static boolean isMeasuredAgain(long elementCount) {
        return elementCount <= ALWAYS_MEASURED_ELEMENTS_MAX
                || ThreadLocalRandom.current().nextLong(elementCount) < ALWAYS_MEASURED_ELEMENTS_MAX;
    }

    private void addMark(Database database, int type, int mark, int delta) {
        if ((mark & LENGTH_MASK) != 0) {
            database.sizeCounts.add(writer, type, mark & LENGTH_MASK, delta);
        }
        if (mark > LENGTH_MASK) {
            int bucket = (mark >>> LENGTH_BITS) + MEMORY_BUCKET_OFFSET;
            database.sizeCounts.add(writer, SizeHistogram.MEMORY_INDEX_OFFSET + type, bucket, delta);
        }
    }

    /// Includes expired fields that are not removed yet.
    private static long elementCount(long recordAddress) {
        long valueAddress = KeyRecord.valueAddress(recordAddress);
        boolean hasPairs = KeyRecord.type(recordAddress) >= Type.SORTED_SET;
        return switch (KeyRecord.encoding(recordAddress)) {
            case Encoding.LISTPACK -> hasPairs ? Listpack.count(valueAddress) / 2 : Listpack.count(valueAddress);
            case Encoding.INTSET -> Intset.count(valueAddress);
            case Encoding.QUICKLIST -> ChunkChain.elementCount(valueAddress);
            default -> MemberTable.count(valueAddress);
        };
    }

    /// The memory of a key, with its value and its entry in the table.
    ///
    /// @param sampleCountMax how many elements of a large value to measure
    static long memoryBytes(long recordAddress, long sampleCountMax) {
        return SizeClass.roundUpToBlockBytes(KeyRecord.allocatedBytes(recordAddress))
                + Long.BYTES
                + ExternalValues.externalBytes(
                        KeyRecord.kind(recordAddress), KeyRecord.valueAddress(recordAddress), sampleCountMax);
    }
}
