package io.redpoll.node.rdb;

import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;

/// Finds the pending entries of one consumer group while a stream is being read: the file first lists all of them in
/// the order of their ids, and then the ids of each consumer.
///
/// The entries stay in the file, because a copy would need almost half as much memory as the group. This table has a
/// row for each run of 16 entries:
///
/// ```
/// row  0  long  position of the run in the file
///      8  long  one bit for each entry that a consumer has taken
/// ```
final class PendingTable implements AutoCloseable {
    private static final int RUN_ENTRIES = 16;
    private static final int ROW_BYTES = 16;
    private static final int ASSIGNED_BITS_OFFSET = 8;

    /// An id, the time of its delivery, and a count of one byte.
    private static final int ENTRY_BYTES_MIN = 25;

    /// The size of the table is an `int`.
    private static final long ENTRIES_MAX = Integer.MAX_VALUE / ROW_BYTES * (long) RUN_ENTRIES;

    private final RdbReader reader;
    private final RdbString tableBuffer = new RdbString();
    private long tableAddress;
    private long entryCount;
    private long assignedCount;

    // The entry that was read last.
    private long deliveredMs;
    private long deliveries;

    PendingTable(RdbReader reader) {
        this.reader = reader;
    }

    /// Reads the list of a group; returns false if it is too long or not in order.
    boolean readList() throws RdbException {
        entryCount = reader.readCount();
        assignedCount = 0;
        if (entryCount > Math.min(reader.remainingBytes() / ENTRY_BYTES_MIN, ENTRIES_MAX)) {
            return false;
        }
        tableAddress = tableBuffer
                .reserve((int) Math.ceilDiv(entryCount, RUN_ENTRIES) * ROW_BYTES)
                .address();
        var last = StreamId.MIN;
        for (long i = 0; i < entryCount; i++) {
            if (i % RUN_ENTRIES == 0) {
                Memory.putLong(rowAddress(i / RUN_ENTRIES), reader.position());
                Memory.putLong(rowAddress(i / RUN_ENTRIES) + ASSIGNED_BITS_OFFSET, 0);
            }
            var id = readEntry();
            if (i > 0 && !id.isAfter(last)) {
                return false;
            }
            last = id;
        }
        return true;
    }

    /// Reads an id in the form that both lists have.
    StreamId readId() throws RdbException {
        long ms = Long.reverseBytes(reader.readLongLE());
        return new StreamId(ms, Long.reverseBytes(reader.readLongLE()));
    }

    private StreamId readEntry() throws RdbException {
        var id = readId();
        deliveredMs = Math.max(0, reader.readLongLE()); // XCLAIM cannot recreate a negative time
        deliveries = reader.readLength();
        return id;
    }

    /// Assigns an entry to a consumer; returns false if the entry does not exist or already has a consumer. Leaves the
    /// reader where it was.
    boolean assignEntry(StreamId id) throws RdbException {
        long position = reader.position();
        boolean isTaken = entryCount > 0 && assignEntryInRun(id, findRun(id));
        reader.seek(position);
        return isTaken;
    }

    /// The last run that does not begin after this id, or else the first one.
    private long findRun(StreamId id) throws RdbException {
        long low = 0;
        long high = (entryCount - 1) / RUN_ENTRIES;
        while (low < high) {
            long middle = (low + high + 1) >>> 1;
            reader.seek(Memory.getLong(rowAddress(middle)));
            if (readId().isAfter(id)) {
                high = middle - 1;
            } else {
                low = middle;
            }
        }
        return low;
    }

    private boolean assignEntryInRun(StreamId id, long run) throws RdbException {
        reader.seek(Memory.getLong(rowAddress(run)));
        long taken = Memory.getLong(rowAddress(run) + ASSIGNED_BITS_OFFSET);
        for (int i = 0; i < Math.min(RUN_ENTRIES, entryCount - run * RUN_ENTRIES); i++) {
            if (readEntry().equals(id) && (taken & 1L << i) == 0) {
                Memory.putLong(rowAddress(run) + ASSIGNED_BITS_OFFSET, taken | 1L << i);
                assignedCount++;
                return true;
            }
        }
        return false;
    }

    /// The delivery time of the most recently assigned entry.
    long deliveredMs() {
        return deliveredMs;
    }

    long deliveries() {
        return deliveries < 0 ? Long.MAX_VALUE : deliveries; // unsigned in the file
    }

    boolean isAllAssigned() {
        return assignedCount == entryCount;
    }

    private long rowAddress(long run) {
        return tableAddress + ROW_BYTES * run;
    }

    @Override
    public void close() {
        tableBuffer.close();
    }
}
