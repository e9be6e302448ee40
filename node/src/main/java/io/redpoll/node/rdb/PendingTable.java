package io.redpoll.node.rdb;

import io.redpoll.node.store.StreamId;
import io.redpoll.proto.bytes.Memory;
import java.util.ArrayList;
import java.util.List;

/// The pending entries of one consumer group while a stream is being read: the file first lists all of them, and then
/// the entries of each consumer.
///
/// ```
/// entry   0  id: ms · seq
///        16  when it was delivered, in ms
///        24  how many times; −1 once a consumer has it
/// ```
final class PendingTable implements AutoCloseable {
    private static final int ENTRY_BYTES = 32;
    private static final long TAKEN = -1;

    /// The size of a buffer is an `int`, so a large table needs several.
    private static final int CHUNK_ENTRIES = 1 << 16;

    private final List<RdbString> chunks = new ArrayList<>();
    private long[] chunkAddresses = {};
    private long count;
    private long taken;

    // The entry that was last assigned to a consumer.
    private long found;
    private long deliveries;

    /// Clears the table and makes room for this many entries.
    void open(long entries) {
        chunkAddresses = new long[Math.toIntExact(Math.ceilDiv(entries, CHUNK_ENTRIES))];
        for (int i = 0; i < chunkAddresses.length; i++) {
            if (i == chunks.size()) {
                chunks.add(new RdbString());
            }
            int length = (int) Math.min(entries, CHUNK_ENTRIES) * ENTRY_BYTES;
            chunkAddresses[i] = chunks.get(i).room(length).address();
        }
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
        long low = 0;
        long high = count - 1;
        while (low <= high) {
            long middle = (low + high) >>> 1;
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

    private StreamId idAt(long index) {
        return new StreamId(Memory.getLong(entry(index)), Memory.getLong(entry(index) + 8));
    }

    private long entry(long index) {
        return chunkAddresses[(int) (index / CHUNK_ENTRIES)] + index % CHUNK_ENTRIES * ENTRY_BYTES;
    }

    @Override
    public void close() {
        chunks.forEach(RdbString::close);
    }
}
