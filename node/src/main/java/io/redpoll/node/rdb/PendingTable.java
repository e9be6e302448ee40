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
    private static final int TAKEN = 8;

    /// An id, the time of its delivery, and a count of one byte.
    private static final int ENTRY_BYTES_MIN = 25;

    /// The size of the table is an `int`.
    private static final long ENTRIES_MAX = Integer.MAX_VALUE / ROW_BYTES * (long) RUN_ENTRIES;

    private final RdbReader from;
    private final RdbString memory = new RdbString();
    private long table;
    private long count;
    private long takenCount;

    // The entry that was read last.
    private long deliveredMs;
    private long deliveries;

    PendingTable(RdbReader from) {
        this.from = from;
    }

    /// Reads the list of a group; returns false if it is too long or not in order.
    boolean readList() throws RdbException {
        count = from.count();
        takenCount = 0;
        if (count > Math.min(from.left() / ENTRY_BYTES_MIN, ENTRIES_MAX)) {
            return false;
        }
        table = memory.room((int) Math.ceilDiv(count, RUN_ENTRIES) * ROW_BYTES).address();
        var last = StreamId.MIN;
        for (long i = 0; i < count; i++) {
            if (i % RUN_ENTRIES == 0) {
                Memory.putLong(row(i / RUN_ENTRIES), from.position());
                Memory.putLong(row(i / RUN_ENTRIES) + TAKEN, 0);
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
        long ms = Long.reverseBytes(from.littleEndian());
        return new StreamId(ms, Long.reverseBytes(from.littleEndian()));
    }

    private StreamId readEntry() throws RdbException {
        var id = readId();
        deliveredMs = Math.max(0, from.littleEndian()); // XCLAIM cannot recreate a negative time
        deliveries = from.length();
        return id;
    }

    /// Assigns an entry to a consumer; returns false if the entry does not exist or already has a consumer. Leaves the
    /// reader where it was.
    boolean take(StreamId id) throws RdbException {
        long position = from.position();
        boolean isTaken = count > 0 && take(id, findRun(id));
        from.seek(position);
        return isTaken;
    }

    /// The last run that does not begin after this id, or else the first one.
    private long findRun(StreamId id) throws RdbException {
        long low = 0;
        long high = (count - 1) / RUN_ENTRIES;
        while (low < high) {
            long middle = (low + high + 1) >>> 1;
            from.seek(Memory.getLong(row(middle)));
            if (readId().isAfter(id)) {
                high = middle - 1;
            } else {
                low = middle;
            }
        }
        return low;
    }

    private boolean take(StreamId id, long run) throws RdbException {
        from.seek(Memory.getLong(row(run)));
        long taken = Memory.getLong(row(run) + TAKEN);
        for (int i = 0; i < Math.min(RUN_ENTRIES, count - run * RUN_ENTRIES); i++) {
            if (readEntry().equals(id) && (taken & 1L << i) == 0) {
                Memory.putLong(row(run) + TAKEN, taken | 1L << i);
                takenCount++;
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

    boolean isAllTaken() {
        return takenCount == count;
    }

    private long row(long run) {
        return table + ROW_BYTES * run;
    }

    @Override
    public void close() {
        memory.close();
    }
}
