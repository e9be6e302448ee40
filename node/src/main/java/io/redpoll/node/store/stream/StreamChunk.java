package io.redpoll.node.store.stream;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;

/// Consecutive entries of a stream in one [Listpack], in Redis's format (t_stream.c), so that they can be copied to and
/// from its files unchanged:
///
/// ```
/// master  entries · deleted entries · n · n names of fields · 0
/// entry   flags · ms less the chunk's · seq less the chunk's
///         · n values, if FLAG_SAME_FIELDS; else n · n names each with its value
///         · entries of the listpack so far
/// ```
///
/// The chunk's id is that of its first entry; the ids of all entries are stored relative to it. It is stored beside the
/// reference to the chunk. A deleted entry is only marked, and stays until its chunk is freed or rebuilt. This class
/// defines the layout; the caller owns the block.
final class StreamChunk {
    static final int FLAG_DELETED = 1;
    static final int FLAG_SAME_FIELDS = 2;

    /// The count of numbers in the master entry.
    static final int NUMBERS_IN_MASTER_ENTRY = 4;

    /// The end of a deleted entry that only holds a place: one field of its own, and the count of its elements.
    private static final int[] PLACEHOLDER_FIELDS = {1, 0, 0, 6};

    /// How many deleted entries a rebuilt chunk keeps as placeholders. With them, a chunk with few deletions is full
    /// after as many entries as the original.
    private static final int PLACEHOLDERS_MAX = 8;

    /// The numbers at the start of an entry: its flags and its id.
    private static final int NUMBERS_IN_ENTRY_HEADER = 3;

    private StreamChunk() {}

    /// Number of entries that are not deleted.
    static long liveCount(long chunk) {
        return Listpack.number(Listpack.first(chunk));
    }

    /// Number of deleted entries.
    static long deletedCount(long chunk) {
        return Listpack.number(Listpack.next(Listpack.first(chunk)));
    }

    /// The listpack entry that holds the number of field names in the master entry.
    static long nameCountAddress(long chunk) {
        return Listpack.next(Listpack.next(Listpack.first(chunk)));
    }

    /// The listpack entry that holds the flags of the last stream entry.
    static long lastEntry(long chunk) {
        return entryEndingWith(chunk, Listpack.last(chunk));
    }

    /// The listpack entry that holds the flags of the stream entry that ends with `lastElementAddress`.
    private static long entryEndingWith(long chunk, long lastElementAddress) {
        long elementAddress = lastElementAddress;
        for (long left = Listpack.number(elementAddress); left > 0; left--) {
            elementAddress = Listpack.previous(chunk, elementAddress);
        }
        return elementAddress;
    }

    /// Size of a new chunk with one entry, whose names and values begin at `firstFieldIndex`.
    static long newChunkBytes(IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        return emptyChunkBytes(fieldsAndValues, firstFieldIndex, fieldCount)
                + sameFieldsEntryBytes(0, 0, fieldsAndValues, firstFieldIndex, fieldCount);
    }

    /// Size of a chunk that has only its master entry. The values in `fieldsAndValues` are not read.
    static long emptyChunkBytes(IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long bytes = Listpack.EMPTY_BYTES + Listpack.entryBytesFor(1) + 2L * Listpack.entryBytesFor(0);
        bytes += Listpack.entryBytesFor(fieldCount);
        for (int i = 0; i < fieldCount; i++) {
            bytes += Listpack.entryBytesFor(fieldsAndValues.apply(firstFieldIndex + 2 * i));
        }
        return bytes;
    }

    /// Size of a stream entry that has the same fields as the master entry.
    static long sameFieldsEntryBytes(
            long msDelta, long seqDelta, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long bytes = (long) Listpack.entryBytesFor(FLAG_SAME_FIELDS)
                + Listpack.entryBytesFor(msDelta)
                + Listpack.entryBytesFor(seqDelta);
        for (int i = 0; i < fieldCount; i++) {
            bytes += Listpack.entryBytesFor(fieldsAndValues.apply(firstFieldIndex + 2 * i + 1));
        }
        return bytes + Listpack.entryBytesFor(fieldCount + 3L);
    }

    /// Size of a stream entry whose fields differ from those of the master entry.
    static long ownFieldsEntryBytes(
            long msDelta, long seqDelta, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        long bytes =
                (long) Listpack.entryBytesFor(0) + Listpack.entryBytesFor(msDelta) + Listpack.entryBytesFor(seqDelta);
        bytes += Listpack.entryBytesFor(fieldCount);
        for (int i = 0; i < 2 * fieldCount; i++) {
            bytes += Listpack.entryBytesFor(fieldsAndValues.apply(firstFieldIndex + i));
        }
        return bytes + Listpack.entryBytesFor(2L * fieldCount + 4);
    }

    /// Writes a chunk with one entry. The chunk's id is that of the entry.
    static void create(long chunk, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        writeMasterEntry(chunk, 1, fieldsAndValues, firstFieldIndex, fieldCount);
        appendWithSameFields(chunk, 0, 0, fieldsAndValues, firstFieldIndex, fieldCount);
    }

    /// Writes a chunk that has only its master entry. The values in `fieldsAndValues` are not read.
    static void createEmpty(long chunk, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        writeMasterEntry(chunk, 0, fieldsAndValues, firstFieldIndex, fieldCount);
    }

    private static void writeMasterEntry(
            long chunk, long liveCount, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        Listpack.create(chunk);
        appendElement(chunk, liveCount);
        appendElement(chunk, 0);
        appendElement(chunk, fieldCount);
        for (int i = 0; i < fieldCount; i++) {
            appendElement(chunk, fieldsAndValues.apply(firstFieldIndex + 2 * i));
        }
        appendElement(chunk, 0);
    }

    /// Whether the field names in `fieldsAndValues` are those of the master entry, in the same order.
    static boolean hasSameFields(long chunk, IntFunction<Slice> fieldsAndValues, int firstFieldIndex, int fieldCount) {
        return fieldNamesMatch(nameCountAddress(chunk), 1, fieldsAndValues, firstFieldIndex, fieldCount);
    }

    /// Whether at least `count` entries at the end of the chunk store the field names in `fieldsAndValues`
    /// themselves. Deleted entries do not count.
    ///
    /// @param elementsPerMatchMax the search ends if the average gap between these entries exceeds this many
    ///     listpack entries
    static boolean lastEntriesRepeatFieldNames(
            long chunk,
            long count,
            long elementsPerMatchMax,
            IntFunction<Slice> fieldsAndValues,
            int firstFieldIndex,
            int fieldCount) {
        if (count > liveCount(chunk)) {
            return false;
        }
        long matchCount = 0;
        long elementsWalked = 0;
        long lastElementAddress = Listpack.last(chunk);
        while (matchCount < count && Listpack.number(lastElementAddress) > 0) { // the master entry ends with 0
            elementsWalked += Listpack.number(lastElementAddress) + 1;
            if (elementsWalked > (matchCount + 1) * elementsPerMatchMax) {
                return false;
            }
            long entryAddress = entryEndingWith(chunk, lastElementAddress);
            if (Listpack.number(entryAddress) == 0
                    && fieldNamesMatch(
                            skipElements(entryAddress, NUMBERS_IN_ENTRY_HEADER),
                            2,
                            fieldsAndValues,
                            firstFieldIndex,
                            fieldCount)) {
                matchCount++;
            }
            lastElementAddress = Listpack.previous(chunk, entryAddress);
        }
        return matchCount == count;
    }

    /// @param nameCountAddress the listpack entry with the number of the names that follow it
    /// @param stride the number of listpack entries from one name to the next
    private static boolean fieldNamesMatch(
            long nameCountAddress,
            int stride,
            IntFunction<Slice> fieldsAndValues,
            int firstFieldIndex,
            int fieldCount) {
        if (Listpack.number(nameCountAddress) != fieldCount) {
            return false;
        }
        long elementAddress = skipElements(nameCountAddress, 1);
        for (int i = 0; i < fieldCount; i++, elementAddress = skipElements(elementAddress, stride)) {
            if (!Listpack.entryEquals(elementAddress, fieldsAndValues.apply(firstFieldIndex + 2 * i))) {
                return false;
            }
        }
        return true;
    }

    static void appendWithSameFields(
            long chunk,
            long msDelta,
            long seqDelta,
            IntFunction<Slice> fieldsAndValues,
            int firstFieldIndex,
            int fieldCount) {
        appendElement(chunk, FLAG_SAME_FIELDS);
        appendElement(chunk, msDelta);
        appendElement(chunk, seqDelta);
        for (int i = 0; i < fieldCount; i++) {
            appendElement(chunk, fieldsAndValues.apply(firstFieldIndex + 2 * i + 1));
        }
        appendElement(chunk, fieldCount + 3L);
    }

    static void appendWithOwnFields(
            long chunk,
            long msDelta,
            long seqDelta,
            IntFunction<Slice> fieldsAndValues,
            int firstFieldIndex,
            int fieldCount) {
        appendElement(chunk, 0);
        appendElement(chunk, msDelta);
        appendElement(chunk, seqDelta);
        appendElement(chunk, fieldCount);
        for (int i = 0; i < 2 * fieldCount; i++) {
            appendElement(chunk, fieldsAndValues.apply(firstFieldIndex + i));
        }
        appendElement(chunk, 2L * fieldCount + 4);
    }

    /// How many deleted entries the chunk keeps when it is rebuilt.
    static long placeholderCount(long chunk) {
        return Math.min(deletedCount(chunk), PLACEHOLDERS_MAX);
    }

    static long placeholderBytes(long msDelta, long seqDelta) {
        long smallNumberCount = 1L + PLACEHOLDER_FIELDS.length;
        return smallNumberCount * Listpack.entryBytesFor(0)
                + Listpack.entryBytesFor(msDelta)
                + Listpack.entryBytesFor(seqDelta);
    }

    static void appendPlaceholder(long chunk, long msDelta, long seqDelta) {
        appendElement(chunk, FLAG_DELETED);
        appendElement(chunk, msDelta);
        appendElement(chunk, seqDelta);
        for (int number : PLACEHOLDER_FIELDS) {
            appendElement(chunk, number);
        }
    }

    private static void appendElement(long chunk, long number) {
        Listpack.insert(chunk, Listpack.entriesEndAddress(chunk), number);
    }

    private static void appendElement(long chunk, Slice text) {
        Listpack.insert(chunk, Listpack.entriesEndAddress(chunk), text);
    }

    /// The size of the chunk's block. Marking entries as deleted does not change it, and so needs no memory.
    static int blockBytes(long chunk) {
        return blockBytes(chunk, liveCount(chunk) + deletedCount(chunk));
    }

    /// The size of the chunk, with enough room for each of its two counts to reach `entries`.
    static int blockBytes(long chunk, long entries) {
        int countBytes = (int) (nameCountAddress(chunk) - Listpack.first(chunk));
        return Listpack.bytes(chunk) - countBytes + 2 * Listpack.entryBytesFor(entries);
    }

    /// Writes both counts into the master entry. The block must have [room][#blockBytes(long, long)] for them.
    static void setCounts(long chunk, long liveCount, long deletedCount) {
        long liveCountAddress = Listpack.first(chunk);
        long deletedCountOffset = Listpack.next(liveCountAddress) - liveCountAddress;
        // The number that shrinks is written first, to make room for the one that grows.
        if (Listpack.entryBytesFor(liveCount) <= Listpack.storedEntryBytes(liveCountAddress)) {
            Listpack.replace(chunk, liveCountAddress, liveCount);
            Listpack.replace(chunk, Listpack.next(liveCountAddress), deletedCount);
        } else {
            Listpack.replace(chunk, liveCountAddress + deletedCountOffset, deletedCount);
            Listpack.replace(chunk, liveCountAddress, liveCount);
        }
    }

    /// Marks a stream entry as deleted.
    ///
    /// @param entryAddress the listpack entry that holds the stream entry's flags
    static void markDeleted(long chunk, long entryAddress) {
        Listpack.replace(chunk, entryAddress, Listpack.number(entryAddress) | FLAG_DELETED);
    }

    /// The size of the names in the master entry.
    static long sharedNamesBytes(long chunk) {
        return firstEntry(chunk) - nameCountAddress(chunk);
    }

    /// About how much a rebuild saves: the deleted entries, and the shared names if no other entry uses them.
    static long unusedBytes(long chunk) {
        long sharedNameCount = Listpack.number(nameCountAddress(chunk));
        long bytes = -placeholderCount(chunk) * placeholderBytes(0, 0);
        boolean usesNames = false;
        for (long entryAddress = firstEntry(chunk), next;
                Listpack.entryOrZero(entryAddress) != 0;
                entryAddress = next) {
            next = skipElements(entryAddress, elementCount(entryAddress, sharedNameCount));
            long flags = Listpack.number(entryAddress);
            usesNames |= flags == FLAG_SAME_FIELDS;
            bytes += (flags & FLAG_DELETED) == 0 ? 0 : next - entryAddress;
        }
        return usesNames ? bytes : bytes + sharedNamesBytes(chunk);
    }

    private static long firstEntry(long chunk) {
        return skipElements(nameCountAddress(chunk), Listpack.number(nameCountAddress(chunk)) + 2);
    }

    /// The number of listpack entries in a stream entry.
    ///
    /// @param sharedNameCount the number of names in the master entry
    private static int elementCount(long entryAddress, long sharedNameCount) {
        boolean hasSameFields = (Listpack.number(entryAddress) & FLAG_SAME_FIELDS) != 0;
        return (int)
                (hasSameFields
                        ? sharedNameCount + 4
                        : 2 * Listpack.number(skipElements(entryAddress, NUMBERS_IN_ENTRY_HEADER)) + 5);
    }

    private static long skipElements(long startAddress, long elements) {
        long elementAddress = startAddress;
        for (long i = 0; i < elements; i++) {
            elementAddress += Listpack.storedEntryBytes(elementAddress);
        }
        return elementAddress;
    }
}
