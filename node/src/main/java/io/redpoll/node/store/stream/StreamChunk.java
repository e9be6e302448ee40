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
///         · n values, if SAME_FIELDS; else n · n names each with its value
///         · entries of the listpack so far
/// ```
///
/// The chunk's id is that of its first entry; the ids of all entries are stored relative to it. It is stored beside the
/// reference to the chunk. A deleted entry is only marked, and stays until its chunk is freed or rebuilt. This class
/// defines the layout; the caller owns the block.
final class StreamChunk {
    static final int DELETED = 1;
    static final int SAME_FIELDS = 2;

    /// The count of numbers in the master entry.
    static final int MASTER_NUMBERS = 4;

    /// The end of a deleted entry that only holds a place: one field of its own, and the count of its elements.
    private static final int[] PLACEHOLDER_FIELDS = {1, 0, 0, 6};

    /// How many deleted entries a rebuilt chunk keeps as placeholders. With them, a chunk with few deletions is full
    /// after as many entries as the original.
    private static final int PLACEHOLDERS_MAX = 8;

    /// The numbers at the start of an entry: its flags and its id.
    private static final int HEAD_NUMBERS = 3;

    private StreamChunk() {}

    /// Number of entries that are not deleted.
    static long live(long chunk) {
        return Listpack.number(Listpack.first(chunk));
    }

    /// Number of deleted entries.
    static long deleted(long chunk) {
        return Listpack.number(Listpack.next(Listpack.first(chunk)));
    }

    /// The listpack entry that holds the number of field names in the master entry.
    static long names(long chunk) {
        return Listpack.next(Listpack.next(Listpack.first(chunk)));
    }

    /// The listpack entry that holds the flags of the last stream entry.
    static long last(long chunk) {
        return startOf(chunk, Listpack.last(chunk));
    }

    /// The listpack entry that holds the flags of the stream entry that ends with `end`.
    private static long startOf(long chunk, long end) {
        long at = end;
        for (long left = Listpack.number(at); left > 0; left--) {
            at = Listpack.previous(chunk, at);
        }
        return at;
    }

    /// Size of a new chunk with one entry, whose names and values begin at `from`.
    static long bytes(IntFunction<Slice> words, int from, int pairs) {
        return emptyBytes(words, from, pairs) + sameBytes(0, 0, words, from, pairs);
    }

    /// Size of a chunk that has only its master entry. The values in `words` are not read.
    static long emptyBytes(IntFunction<Slice> words, int from, int pairs) {
        long bytes = Listpack.EMPTY_BYTES + Listpack.entryBytes(1) + 2L * Listpack.entryBytes(0);
        bytes += Listpack.entryBytes(pairs);
        for (int i = 0; i < pairs; i++) {
            bytes += Listpack.entryBytes(words.apply(from + 2 * i));
        }
        return bytes;
    }

    /// Size of a stream entry that has the same fields as the master entry.
    static long sameBytes(long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        long bytes = (long) Listpack.entryBytes(SAME_FIELDS) + Listpack.entryBytes(ms) + Listpack.entryBytes(seq);
        for (int i = 0; i < pairs; i++) {
            bytes += Listpack.entryBytes(words.apply(from + 2 * i + 1));
        }
        return bytes + Listpack.entryBytes(pairs + 3L);
    }

    /// Size of a stream entry whose fields differ from those of the master entry.
    static long ownBytes(long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        long bytes = (long) Listpack.entryBytes(0) + Listpack.entryBytes(ms) + Listpack.entryBytes(seq);
        bytes += Listpack.entryBytes(pairs);
        for (int i = 0; i < 2 * pairs; i++) {
            bytes += Listpack.entryBytes(words.apply(from + i));
        }
        return bytes + Listpack.entryBytes(2L * pairs + 4);
    }

    /// Writes a chunk with one entry. The chunk's id is that of the entry.
    static void create(long chunk, IntFunction<Slice> words, int from, int pairs) {
        writeMasterEntry(chunk, 1, words, from, pairs);
        appendSame(chunk, 0, 0, words, from, pairs);
    }

    /// Writes a chunk that has only its master entry. The values in `words` are not read.
    static void createEmpty(long chunk, IntFunction<Slice> words, int from, int pairs) {
        writeMasterEntry(chunk, 0, words, from, pairs);
    }

    private static void writeMasterEntry(long chunk, long live, IntFunction<Slice> words, int from, int pairs) {
        Listpack.create(chunk);
        add(chunk, live);
        add(chunk, 0);
        add(chunk, pairs);
        for (int i = 0; i < pairs; i++) {
            add(chunk, words.apply(from + 2 * i));
        }
        add(chunk, 0);
    }

    /// Whether the field names in `words` are those of the master entry, in the same order.
    static boolean hasSameFields(long chunk, IntFunction<Slice> words, int from, int pairs) {
        return hasNames(names(chunk), 1, words, from, pairs);
    }

    /// Whether at least `count` entries at the end of the chunk store the field names in `words` themselves. Deleted
    /// entries do not count.
    ///
    /// @param gapMax the search ends if the average gap between these entries exceeds this many listpack entries
    static boolean repeatsNames(long chunk, long count, long gapMax, IntFunction<Slice> words, int from, int pairs) {
        if (count > live(chunk)) {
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
            long entry = startOf(chunk, end);
            if (Listpack.number(entry) == 0 && hasNames(skip(entry, HEAD_NUMBERS), 2, words, from, pairs)) {
                found++;
            }
            end = Listpack.previous(chunk, entry);
        }
        return found == count;
    }

    /// @param count the listpack entry with the number of the names that follow it
    /// @param stride the number of listpack entries from one name to the next
    private static boolean hasNames(long count, int stride, IntFunction<Slice> words, int from, int pairs) {
        if (Listpack.number(count) != pairs) {
            return false;
        }
        long at = skip(count, 1);
        for (int i = 0; i < pairs; i++, at = skip(at, stride)) {
            if (!Listpack.equals(at, words.apply(from + 2 * i))) {
                return false;
            }
        }
        return true;
    }

    static void appendSame(long chunk, long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        add(chunk, SAME_FIELDS);
        add(chunk, ms);
        add(chunk, seq);
        for (int i = 0; i < pairs; i++) {
            add(chunk, words.apply(from + 2 * i + 1));
        }
        add(chunk, pairs + 3L);
    }

    static void appendOwn(long chunk, long ms, long seq, IntFunction<Slice> words, int from, int pairs) {
        add(chunk, 0);
        add(chunk, ms);
        add(chunk, seq);
        add(chunk, pairs);
        for (int i = 0; i < 2 * pairs; i++) {
            add(chunk, words.apply(from + i));
        }
        add(chunk, 2L * pairs + 4);
    }

    /// How many deleted entries the chunk keeps when it is rebuilt.
    static long placeholders(long chunk) {
        return Math.min(deleted(chunk), PLACEHOLDERS_MAX);
    }

    static long placeholderBytes(long ms, long seq) {
        long smallNumbers = 1L + PLACEHOLDER_FIELDS.length;
        return smallNumbers * Listpack.entryBytes(0) + Listpack.entryBytes(ms) + Listpack.entryBytes(seq);
    }

    static void appendPlaceholder(long chunk, long ms, long seq) {
        add(chunk, DELETED);
        add(chunk, ms);
        add(chunk, seq);
        for (int number : PLACEHOLDER_FIELDS) {
            add(chunk, number);
        }
    }

    private static void add(long chunk, long number) {
        Listpack.insert(chunk, Listpack.end(chunk), number);
    }

    private static void add(long chunk, Slice text) {
        Listpack.insert(chunk, Listpack.end(chunk), text);
    }

    /// The size of the chunk's block. Marking entries as deleted does not change it, and so needs no memory.
    static int blockBytes(long chunk) {
        return blockBytes(chunk, live(chunk) + deleted(chunk));
    }

    /// The size of the chunk, with enough room for each of its two counts to reach `entries`.
    static int blockBytes(long chunk, long entries) {
        int countBytes = (int) (names(chunk) - Listpack.first(chunk));
        return Listpack.bytes(chunk) - countBytes + 2 * Listpack.entryBytes(entries);
    }

    /// Writes both counts into the master entry. The block must have [room][#blockBytes(long, long)] for them.
    static void setCounts(long chunk, long live, long deleted) {
        long first = Listpack.first(chunk);
        long second = Listpack.next(first) - first;
        // The number that shrinks is written first, to make room for the one that grows.
        if (Listpack.entryBytes(live) <= Listpack.bytesOf(first)) {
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
    static void delete(long chunk, long entry) {
        Listpack.replace(chunk, entry, Listpack.number(entry) | DELETED);
    }

    /// The size of the names in the master entry.
    static long sharedNamesBytes(long chunk) {
        return firstEntry(chunk) - names(chunk);
    }

    /// About how much a rebuild saves: the deleted entries, and the shared names if no other entry uses them.
    static long unusedBytes(long chunk) {
        long names = Listpack.number(names(chunk));
        long bytes = -placeholders(chunk) * placeholderBytes(0, 0);
        boolean usesNames = false;
        for (long entry = firstEntry(chunk), next; Listpack.orNone(entry) != 0; entry = next) {
            next = skip(entry, elements(entry, names));
            long flags = Listpack.number(entry);
            usesNames |= flags == SAME_FIELDS;
            bytes += (flags & DELETED) == 0 ? 0 : next - entry;
        }
        return usesNames ? bytes : bytes + sharedNamesBytes(chunk);
    }

    private static long firstEntry(long chunk) {
        return skip(names(chunk), Listpack.number(names(chunk)) + 2);
    }

    /// The number of listpack entries in a stream entry.
    ///
    /// @param names the number of names in the master entry
    private static int elements(long entry, long names) {
        boolean isSame = (Listpack.number(entry) & SAME_FIELDS) != 0;
        return (int) (isSame ? names + 4 : 2 * Listpack.number(skip(entry, HEAD_NUMBERS)) + 5);
    }

    private static long skip(long from, long elements) {
        long at = from;
        for (long i = 0; i < elements; i++) {
            at += Listpack.bytesOf(at);
        }
        return at;
    }
}
