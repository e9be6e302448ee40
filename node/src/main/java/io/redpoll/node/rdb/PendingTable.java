package io.redpoll.node.rdb;

import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;

/// Finds the pending entries of one consumer group while a stream is being read: the file first lists all of them in
/// the order of their ids, and then the ids of each consumer, and the released ids.
///
/// The entries stay in the file, because a copy would need almost half as much memory as the group. This table has a
/// row for each run of 16 entries:
///
/// ```
/// row  0  long  position of the run in the file
///      8  long  one bit for each entry that was assigned
/// ```
final class PendingTable implements AutoCloseable {
    private static final int ENTRIES_PER_ROW = 16;
    private static final int ROW_BYTES = 16;
    private static final int ASSIGNED_BITS_OFFSET = 8;

    /// An id, the time of its delivery, and a count of one byte.
    private static final int ENTRY_BYTES_MIN = 25;

    /// The size of the table is an `int`.
    private static final long ENTRIES_MAX = Integer.MAX_VALUE / ROW_BYTES * (long) ENTRIES_PER_ROW;

    private final RdbReader reader;
    private final RdbString indexBuffer = new RdbString();
    private long indexAddress;
    private long entryCount;
    private long assignedEntryCount;

    // The entry that was read last.
    private long deliveredAtMs;
    private long deliveryCount;

    PendingTable(RdbReader reader) {
        this.reader = reader;
    }

    /// Reads the list of a group; returns false if it is too long or not in order.
    boolean tryIndexPendingEntries() throws RdbException {
        entryCount = reader.readCount();
        assignedEntryCount = 0;
        if (entryCount > Math.min(reader.remainingBytes() / ENTRY_BYTES_MIN, ENTRIES_MAX)) {
            return false;
        }
        indexAddress = indexBuffer
                .reserveBuffer((int) Math.ceilDiv(entryCount, ENTRIES_PER_ROW) * ROW_BYTES)
                .address();
        var previousId = StreamId.MIN;
        for (long i = 0; i < entryCount; i++) {
            if (i % ENTRIES_PER_ROW == 0) {
                Memory.putLong(rowAddress(i / ENTRIES_PER_ROW), reader.position());
                Memory.putLong(rowAddress(i / ENTRIES_PER_ROW) + ASSIGNED_BITS_OFFSET, 0);
            }
            var id = readEntry();
            if (i > 0 && !id.isAfter(previousId)) {
                return false;
            }
            previousId = id;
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
        deliveredAtMs = Math.max(0, reader.readLongLE()); // XCLAIM cannot recreate a negative time
        deliveryCount = reader.readLength();
        return id;
    }

    /// Assigns an entry to a consumer or to the released ones; returns false if the entry does not exist or is
    /// already assigned. Leaves the reader where it was.
    boolean tryAssign(StreamId id) throws RdbException {
        long savedPosition = reader.position();
        boolean isAssigned = entryCount > 0 && tryAssignInRow(id, findRow(id));
        reader.seek(savedPosition);
        return isAssigned;
    }

    /// The last run that does not begin after this id, or else the first one.
    private long findRow(StreamId id) throws RdbException {
        long low = 0;
        long high = (entryCount - 1) / ENTRIES_PER_ROW;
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

    private boolean tryAssignInRow(StreamId id, long rowIndex) throws RdbException {
        reader.seek(Memory.getLong(rowAddress(rowIndex)));
        long assignedBits = Memory.getLong(rowAddress(rowIndex) + ASSIGNED_BITS_OFFSET);
        for (int i = 0; i < Math.min(ENTRIES_PER_ROW, entryCount - rowIndex * ENTRIES_PER_ROW); i++) {
            if (readEntry().equals(id) && (assignedBits & 1L << i) == 0) {
                Memory.putLong(rowAddress(rowIndex) + ASSIGNED_BITS_OFFSET, assignedBits | 1L << i);
                assignedEntryCount++;
                return true;
            }
        }
        return false;
    }

    /// The delivery time of the most recently assigned entry.
    long deliveredAtMs() {
        return deliveredAtMs;
    }

    long deliveryCount() {
        return deliveryCount < 0 ? Long.MAX_VALUE : deliveryCount; // unsigned in the file
    }

    boolean isEveryEntryAssigned() {
        return assignedEntryCount == entryCount;
    }

    private long rowAddress(long rowIndex) {
        return indexAddress + ROW_BYTES * rowIndex;
    }

    @Override
    public void close() {
        indexBuffer.close();
    }
}
