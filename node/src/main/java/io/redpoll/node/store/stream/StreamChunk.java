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

    /// The listpack entry that holds the flags of the stream entry that ends with `end`.
    private static long entryEndingWith(long chunk, long end) {
        long at = end;
        for (long left = Listpack.number(at); left > 0; left--) {
            at = Listpack.previous(chunk, at);
        }
        return at;
    }

    /// Size of a new chunk with one entry, whose names and values begin at `from`.
    static long newChunkBytes(IntFunction<Slice> words, int from, int pairs) {
        return emptyChunkBytes(words, from, pairs) + sameFieldsEntryBytes(0, 0, words, from, pairs);
    }

    /// Size of a chunk that has only its master entry. The values in `words` are not read.
    static long emptyChunkBytes(IntFunction<Slice> words, int from, int pairs) {
        long bytes = Listpack.EMPTY_BYTES + Listpack.entryBytesFor(1) + 2L * Listpack.entryBytesFor(0);
        bytes += Listpack.entryBytesFor(pairs);
        for (int i = 0; i < pairs; i++) {
            bytes += Listpack.entryBytesFor(words.apply(from + 2 * i));
        }
        return bytes;
    }

    /// Size of a stream entry that has the same fields as the master entry.
    static long sameFieldsEntryBytes(long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        long bytes = (long) Listpack.entryBytesFor(FLAG_SAME_FIELDS)
                + Listpack.entryBytesFor(ms)
                + Listpack.entryBytesFor(seq);
        for (int i = 0; i < pairs; i++) {
            bytes += Listpack.entryBytesFor(words.apply(from + 2 * i + 1));
        }
        return bytes + Listpack.entryBytesFor(pairs + 3L);
    }

    /// Size of a stream entry whose fields differ from those of the master entry.
    static long ownFieldsEntryBytes(long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        long bytes = (long) Listpack.entryBytesFor(0) + Listpack.entryBytesFor(ms) + Listpack.entryBytesFor(seq);
        bytes += Listpack.entryBytesFor(pairs);
        for (int i = 0; i < 2 * pairs; i++) {
            bytes += Listpack.entryBytesFor(words.apply(from + i));
        }
        return bytes + Listpack.entryBytesFor(2L * pairs + 4);
    }

    /// Writes a chunk with one entry. The chunk's id is that of the entry.
    static void create(long chunk, IntFunction<Slice> words, int from, int pairs) {
        writeMasterEntry(chunk, 1, words, from, pairs);
        appendWithSameFields(chunk, 0, 0, words, from, pairs);
    }

    /// Writes a chunk that has only its master entry. The values in `words` are not read.
    static void createEmpty(long chunk, IntFunction<Slice> words, int from, int pairs) {
        writeMasterEntry(chunk, 0, words, from, pairs);
    }

    private static void writeMasterEntry(long chunk, long live, IntFunction<Slice> words, int from, int pairs) {
        Listpack.create(chunk);
        appendElement(chunk, live);
        appendElement(chunk, 0);
        appendElement(chunk, pairs);
        for (int i = 0; i < pairs; i++) {
            appendElement(chunk, words.apply(from + 2 * i));
        }
        appendElement(chunk, 0);
    }

    /// Whether the field names in `words` are those of the master entry, in the same order.
    static boolean hasSameFields(long chunk, IntFunction<Slice> words, int from, int pairs) {
        return fieldNamesMatch(nameCountAddress(chunk), 1, words, from, pairs);
    }

    /// Whether at least `count` entries at the end of the chunk store the field names in `words` themselves. Deleted
    /// entries do not count.
    ///
    /// @param gapMax the search ends if the average gap between these entries exceeds this many listpack entries
    static boolean lastEntriesRepeatFieldNames(
            long chunk, long count, long gapMax, IntFunction<Slice> words, int from, int pairs) {
        if (count > liveCount(chunk)) {
            return false;
        }
        long found = 0;
        long walked = 0;
        long end = Listpack.last(chunk);
        while (found < count && Listpack.number(end) > 0) { // the master entry ends with 0
            walked += Listpack.number(end) + 1;
            if (walked > (found + 1) * gapMax) {
                return false;
            }
            long entry = entryEndingWith(chunk, end);
            if (Listpack.number(entry) == 0
                    && fieldNamesMatch(skipElements(entry, NUMBERS_IN_ENTRY_HEADER), 2, words, from, pairs)) {
                found++;
            }
            end = Listpack.previous(chunk, entry);
        }
        return found == count;
    }

    /// @param nameCountAddress the listpack entry with the number of the names that follow it
    /// @param stride the number of listpack entries from one name to the next
    private static boolean fieldNamesMatch(
            long nameCountAddress, int stride, IntFunction<Slice> words, int from, int pairs) {
        if (Listpack.number(nameCountAddress) != pairs) {
            return false;
        }
        long at = skipElements(nameCountAddress, 1);
        for (int i = 0; i < pairs; i++, at = skipElements(at, stride)) {
            if (!Listpack.entryEquals(at, words.apply(from + 2 * i))) {
                return false;
            }
        }
        return true;
    }

    static void appendWithSameFields(long chunk, long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        appendElement(chunk, FLAG_SAME_FIELDS);
        appendElement(chunk, ms);
        appendElement(chunk, seq);
        for (int i = 0; i < pairs; i++) {
            appendElement(chunk, words.apply(from + 2 * i + 1));
        }
        appendElement(chunk, pairs + 3L);
    }

    static void appendWithOwnFields(long chunk, long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        appendElement(chunk, 0);
        appendElement(chunk, ms);
        appendElement(chunk, seq);
        appendElement(chunk, pairs);
        for (int i = 0; i < 2 * pairs; i++) {
            appendElement(chunk, words.apply(from + i));
        }
        appendElement(chunk, 2L * pairs + 4);
    }

    /// How many deleted entries the chunk keeps when it is rebuilt.
    static long placeholderCount(long chunk) {
        return Math.min(deletedCount(chunk), PLACEHOLDERS_MAX);
    }

    static long placeholderBytes(long ms, long seq) {
        long smallNumbers = 1L + PLACEHOLDER_FIELDS.length;
        return smallNumbers * Listpack.entryBytesFor(0) + Listpack.entryBytesFor(ms) + Listpack.entryBytesFor(seq);
    }

    static void appendPlaceholder(long chunk, long ms, long seq) {
        appendElement(chunk, FLAG_DELETED);
        appendElement(chunk, ms);
        appendElement(chunk, seq);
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
    static void setCounts(long chunk, long live, long deleted) {
        long first = Listpack.first(chunk);
        long second = Listpack.next(first) - first;
        // The number that shrinks is written first, to make room for the one that grows.
        if (Listpack.entryBytesFor(live) <= Listpack.storedEntryBytes(first)) {
            Listpack.replace(chunk, first, live);
            Listpack.replace(chunk, Listpack.next(first), deleted);
        } else {
            Listpack.replace(chunk, first + second, deleted);
            Listpack.replace(chunk, first, live);
        }
    }

    /// Marks a stream entry as deleted.
    ///
    /// @param entry the listpack entry that holds the stream entry's flags
    static void markDeleted(long chunk, long entry) {
        Listpack.replace(chunk, entry, Listpack.number(entry) | FLAG_DELETED);
    }

    /// The size of the names in the master entry.
    static long sharedNamesBytes(long chunk) {
        return firstEntry(chunk) - nameCountAddress(chunk);
    }

    /// About how much a rebuild saves: the deleted entries, and the shared names if no other entry uses them.
    static long unusedBytes(long chunk) {
        long names = Listpack.number(nameCountAddress(chunk));
        long bytes = -placeholderCount(chunk) * placeholderBytes(0, 0);
        boolean usesNames = false;
        for (long entry = firstEntry(chunk), next; Listpack.entryOrZero(entry) != 0; entry = next) {
            next = skipElements(entry, elementCount(entry, names));
            long flags = Listpack.number(entry);
            usesNames |= flags == FLAG_SAME_FIELDS;
            bytes += (flags & FLAG_DELETED) == 0 ? 0 : next - entry;
        }
        return usesNames ? bytes : bytes + sharedNamesBytes(chunk);
    }

    private static long firstEntry(long chunk) {
        return skipElements(nameCountAddress(chunk), Listpack.number(nameCountAddress(chunk)) + 2);
    }

    /// The number of listpack entries in a stream entry.
    ///
    /// @param sharedNameCount the number of names in the master entry
    private static int elementCount(long entry, long sharedNameCount) {
        boolean isSame = (Listpack.number(entry) & FLAG_SAME_FIELDS) != 0;
        return (int)
                (isSame ? sharedNameCount + 4 : 2 * Listpack.number(skipElements(entry, NUMBERS_IN_ENTRY_HEADER)) + 5);
    }

    private static long skipElements(long from, long elements) {
        long at = from;
        for (long i = 0; i < elements; i++) {
            at += Listpack.storedEntryBytes(at);
        }
        return at;
    }
}
