package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapBudget;
import java.util.stream.LongStream;

/// One numbered database: the tables and counters of its slots. A slot's lock guards its entries; counters may be read
/// without it, as estimates.
final class Database {

    /// The average table size for each record in a slot with several segments. A segment is split in two when it is
    /// seven eighths full, so on average two thirds of its 8-byte entries are in use.
    private static final long SPLIT_SEGMENT_BYTES_PER_RECORD = 12;

    /// The size of the arrays of one database.
    private static final int ARRAY_BYTES = HashSlot.COUNT * (2 * Long.BYTES + 3 * Integer.BYTES);

    /// How many databases have their arrays in the heap, where sums over all slots are fastest: 4 with the default
    /// heap. The other databases take memory only for the pages that are written.
    private static final int IN_HEAP_MAX = Math.clamp(HeapBudget.COMMANDS.bytesMax() / 16 / ARRAY_BYTES, 1, 4);

    final int number;

    /// For each slot: the [Segment] word of its only segment, or the [Directory] word if it has several; 0 if it is
    /// empty.
    final SlotLongs words;

    final SlotCounts counts;
    final SlotCounts volatiles;

    /// For each slot: number of hashes with fields that expire.
    final SlotCounts timedHashes;

    /// For each slot: a lower bound for the expiry times of its keys and of the fields of its hashes.
    final SlotLongs earliest;

    final ExpiryAlarm alarm;

    Database(int number, ExpiryAlarm alarm) {
        this.number = number;
        this.alarm = alarm;
        boolean isInHeap = number < IN_HEAP_MAX;
        words = new SlotLongs(isInHeap, 0);
        counts = new SlotCounts(isInHeap);
        volatiles = new SlotCounts(isInHeap);
        timedHashes = new SlotCounts(isInHeap);
        earliest = new SlotLongs(isInHeap, ExpiryTime.NEVER);
    }

    long size() {
        return counts.sum();
    }

    /// Whether all keys are gone, but pages that were written for them are not.
    boolean hasUnneededPages() {
        return words.hasPages() && size() == 0;
    }

    /// Bytes of the tables, without the records. Needs no lock, because it is an estimate: if a slot has several
    /// segments, an average load is assumed.
    long tableBytes() {
        long bytes = 0;
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            long word = words.get(slot);
            if (Directory.is(word)) {
                bytes += Directory.blockBytes(word) + counts.get(slot) * SPLIT_SEGMENT_BYTES_PER_RECORD;
            } else if (word != 0) {
                bytes += Segment.blockBytes(word);
            }
        }
        return bytes;
    }

    long volatileKeys() {
        return volatiles.sum();
    }

    /// A lower bound for the expiry times of all keys.
    long earliest() {
        return earliest.min();
    }

    long timedHashes() {
        return timedHashes.sum();
    }

    /// Empties the database and returns the tables of its non-empty slots. All slots are locked.
    long[] detach() {
        var detached = LongStream.builder();
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            if (words.get(slot) != 0) {
                detached.add(words.get(slot));
            }
        }
        clear();
        return detached.build().toArray();
    }

    /// A high database releases the arrays that it got by an exchange. Otherwise each load could add to them.
    void clear() {
        boolean mayUseHeap = number < IN_HEAP_MAX;
        words.clear(mayUseHeap);
        counts.clear(mayUseHeap);
        volatiles.clear(mayUseHeap);
        timedHashes.clear(mayUseHeap);
        earliest.clear(mayUseHeap);
    }

    /// Takes over the content of another database, which is empty afterwards. All slots of both are locked.
    void take(Database other) {
        exchange(other);
        other.clear();
    }

    /// Swaps the content of two databases, with its arrays or pages. All slots of both are locked.
    void exchange(Database other) {
        words.exchange(other.words);
        counts.exchange(other.counts);
        volatiles.exchange(other.volatiles);
        timedHashes.exchange(other.timedHashes);
        earliest.exchange(other.earliest);
    }
}
