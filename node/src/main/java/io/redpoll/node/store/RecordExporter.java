package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;

/// Passes records to a [SnapshotSink]. Used by one thread, which keeps it, because it is expensive to create.
final class RecordExporter {
    private final Slice key = new Slice();
    private final Slice value = new Slice();
    private final ElementIterator elements = new ElementIterator();

    /// Passes a whole database to a sink. All slots are locked.
    ///
    /// @param afterEachSegment called after each segment
    void exportAll(Database database, SnapshotSink sink, Runnable afterEachSegment) {
        for (int slot = 0; slot < HashSlot.COUNT; slot++) {
            long position = 0;
            do {
                position = exportSegment(database, slot, position, sink);
                afterEachSegment.run();
            } while (position != 0);
        }
    }

    /// Passes one segment of a locked slot to a sink.
    ///
    /// @return the position of the next segment; 0 if it was the last
    long exportSegment(Database database, int slot, long position, SnapshotSink sink) {
        long word = SegmentedHashTable.segmentAt(database.tableRoots.get(slot), position);
        if (word == 0) {
            return 0;
        }
        Segment.forEachRecord(word, record -> export(database.number, record, sink));
        return Segment.endPosition(word);
    }

    /// Passes one record of a locked slot to a sink.
    void export(int database, long record, SnapshotSink sink) {
        KeyRecord.key(record, key);
        long expiresAtMs = KeyRecord.expiresAt(record);
        int mark = KeyRecord.usageMark(record);
        if (KeyRecord.isString(record)) {
            sink.onString(database, key, KeyRecord.value(record, value), expiresAtMs, mark);
        } else {
            elements.open(KeyRecord.kind(record), KeyRecord.valueAddress(record));
            sink.onCollection(database, key, elements, expiresAtMs, mark);
        }
    }

    /// The hash slot of a record's key.
    int slotOf(long record) {
        return KeyRecord.key(record, key).slot();
    }
}
