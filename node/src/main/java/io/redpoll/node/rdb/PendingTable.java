package io.redpoll.node.rdb;

import io.redpoll.node.store.StreamId;
import io.redpoll.proto.bytes.Memory;

/// The pending entries of one consumer group while a stream is being read: the file first lists all of them, and then
/// the entries of each consumer.
///
/// ```
/// entry   0  id: ms · seq
///        16  when it was delivered, in ms
///        24  how many times; −1 once a consumer has it
/// ```
final class PendingTable implements AutoCloseable {
    static final int ENTRIES_MAX = Integer.MAX_VALUE / 32;

    private static final int ENTRY_BYTES = 32;
    private static final long TAKEN = -1;

    private final RdbString memory = new RdbString();
    private long table;
    private int count;
    private int taken;

    // The entry that was last assigned to a consumer.
    private long found;
    private long deliveries;

    /// Clears the table and makes room for this many entries.
    void open(int entries) {
        table = memory.room(entries * ENTRY_BYTES).address();
        count = 0;
        taken = 0;
    }

    /// Adds an entry, whose id must be higher than all others; returns false if it is not.
    boolean add(StreamId id, long deliveredMs, long deliveries) {
        if (count > 0 && !id.isAfter(idAt(count - 1))) {
            return false;
        }
        long entry = entry(count++);
        Memory.putLong(entry, id.ms());
        Memory.putLong(entry + 8, id.seq());
        Memory.putLong(entry + 16, deliveredMs);
        Memory.putLong(entry + 24, deliveries < 0 ? Long.MAX_VALUE : deliveries); // unsigned in the file
        return true;
    }

    /// Assigns an entry to a consumer; returns false if the entry does not exist or already has a consumer.
    boolean take(StreamId id) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = idAt(middle).compareTo(id);
            if (order == 0) {
                found = entry(middle);
                return take();
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return false;
    }

    private boolean take() {
        deliveries = Memory.getLong(found + 24);
        if (deliveries == TAKEN) {
            return false;
        }
        Memory.putLong(found + 24, TAKEN);
        taken++;
        return true;
    }

    /// The delivery time of the most recently assigned entry.
    long deliveredMs() {
        return Memory.getLong(found + 16);
    }

    long deliveries() {
        return deliveries;
    }

    boolean isAllTaken() {
        return taken == count;
    }

    private StreamId idAt(int index) {
        return new StreamId(Memory.getLong(entry(index)), Memory.getLong(entry(index) + 8));
    }

    private long entry(int index) {
        return table + (long) ENTRY_BYTES * index;
    }

    @Override
    public void close() {
        memory.close();
    }
}
