package io.redpoll.node.store;

import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapBudget;
import java.util.stream.LongStream;

/// One numbered database: the tables and counters of its slots. A slot's lock guards its entries; counters may be read
/// without it, as estimates.
final class Database {

    /// The average table size for each record in a slot with several segments. A segment is split in two when it is
    /// seven eighths full, so on average two thirds of its 8-byte entries are in use.
    private static final long AVERAGE_TABLE_BYTES_PER_KEY = 12;

    /// The size of the arrays of one database.
    private static final int PER_SLOT_ARRAYS_BYTES = HashSlot.COUNT * (2 * Long.BYTES + 3 * Integer.BYTES);

    /// How many databases have their arrays in the heap, where sums over all slots are fastest: 4 with the default
    /// heap. The other databases take memory only for the pages that are written.
    private static final int ON_HEAP_DATABASES_MAX =
            Math.clamp(HeapBudget.COMMANDS.bytesMax() / 16 / PER_SLOT_ARRAYS_BYTES, 1, 4);

    final int number;

    /// For each slot: the [Segment] word of its only segment, or the [Directory] word if it has several; 0 if it is
    /// empty.
    final SlotLongs tableRootsBySlot;

    final SlotCounts keyCountsBySlot;
    final SlotCounts volatileKeyCountsBySlot;

    /// For each slot: number of hashes with fields that expire.
    final SlotCounts hashesWithExpiringFieldsBySlot;

    /// For each slot: a lower bound for the expiry times of its keys and of the fields of its hashes.
    final SlotLongs earliest;

    final SizeCounts sizeCounts;
    final ExpiryAlarm expiryAlarm;

    Database(int number, ExpiryAlarm expiryAlarm) {
        this.number = number;
        this.expiryAlarm = expiryAlarm;
        boolean isInHeap = number < ON_HEAP_DATABASES_MAX;
        tableRootsBySlot = new SlotLongs(isInHeap, 0);
        keyCountsBySlot = new SlotCounts(isInHeap);
        volatileKeyCountsBySlot = new SlotCounts(isInHeap);
        hashesWithExpiringFieldsBySlot = new SlotCounts(isInHeap);
        earliest = new SlotLongs(isInHeap, ExpiryTime.NEVER);
        sizeCounts = new SizeCounts(number >= KeyspaceConfig.DATABASES_DEFAULT);
    }

    long keyCount() {
        return keyCountsBySlot.sum();
    }

    /// Whether all keys are gone, but pages that were written for them are not.
    boolean isEmptyButHoldsPages() {
        return tableRootsBySlot.hasOffHeapPages() && keyCount() == 0;
    }

    /// Bytes of the tables, without the records. Needs no lock, because it is an estimate: if a slot has several
    /// segments, an average load is assumed.
    long tableBytes() {
        long bytes = 0;
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            long tableRoot = tableRootsBySlot.get(slot);
            if (Directory.isDirectory(tableRoot)) {
                bytes += Directory.blockBytes(tableRoot) + keyCountsBySlot.get(slot) * AVERAGE_TABLE_BYTES_PER_KEY;
            } else if (tableRoot != 0) {
                bytes += Segment.blockBytes(tableRoot);
            }
        }
        return bytes;
    }

    long volatileKeyCount() {
        return volatileKeyCountsBySlot.sum();
    }

    /// A lower bound for the expiry times of all keys.
    long earliestExpiryMs() {
        return earliest.min();
    }

    long hashesWithExpiringFields() {
        return hashesWithExpiringFieldsBySlot.sum();
    }

    /// Empties the database and returns the tables of its non-empty slots. All slots are locked.
    long[] detachTables() {
        var detachedRoots = LongStream.builder();
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            if (tableRootsBySlot.get(slot) != 0) {
                detachedRoots.add(tableRootsBySlot.get(slot));
            }
        }
        clear();
        return detachedRoots.build().toArray();
    }

    /// A high database releases the arrays that it got by an exchange. Otherwise each load could add to them.
    void clear() {
        boolean mayUseHeap = number < ON_HEAP_DATABASES_MAX;
        tableRootsBySlot.clear(mayUseHeap);
        keyCountsBySlot.clear(mayUseHeap);
        volatileKeyCountsBySlot.clear(mayUseHeap);
        hashesWithExpiringFieldsBySlot.clear(mayUseHeap);
        earliest.clear(mayUseHeap);
        sizeCounts.clear();
    }

    /// Takes over the content of another database, which is empty afterwards. All slots of both are locked.
    void takeContentFrom(Database other) {
        swapContentWith(other);
        other.clear();
    }

    /// Swaps the content of two databases, with its arrays or pages. All slots of both are locked.
    void swapContentWith(Database other) {
        tableRootsBySlot.swapWith(other.tableRootsBySlot);
        keyCountsBySlot.swapWith(other.keyCountsBySlot);
        volatileKeyCountsBySlot.swapWith(other.volatileKeyCountsBySlot);
        hashesWithExpiringFieldsBySlot.swapWith(other.hashesWithExpiringFieldsBySlot);
        earliest.swapWith(other.earliest);
        sizeCounts.swapWith(other.sizeCounts);
    }
}
