package io.redpoll.node.store;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;

/// Passes records to a [SnapshotSink]. Used by one thread, which keeps it, because it is expensive to create.
final class RecordExporter {
    private final Slice keyView = new Slice();
    private final Slice valueView = new Slice();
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
        long segmentWord = SegmentedHashTable.segmentAt(database.tableRootsBySlot.get(slot), position);
        if (segmentWord == 0) {
            return 0;
        }
        Segment.forEachRecord(segmentWord, record -> export(database.number, record, sink));
        return Segment.endPosition(segmentWord);
    }

    /// Passes one record of a locked slot to a sink.
    void export(int database, long recordAddress, SnapshotSink sink) {
        KeyRecord.key(recordAddress, keyView);
        long expiresAtMs = KeyRecord.expiresAt(recordAddress);
        int usageMark = KeyRecord.usageMark(recordAddress);
        if (KeyRecord.isString(recordAddress)) {
            sink.onString(database, keyView, KeyRecord.value(recordAddress, valueView), expiresAtMs, usageMark);
        } else {
            elements.open(KeyRecord.kind(recordAddress), KeyRecord.valueAddress(recordAddress));
            sink.onCollection(database, keyView, elements, expiresAtMs, usageMark);
        }
    }

    /// The hash slot of a record's key.
    int slotOf(long recordAddress) {
        return KeyRecord.key(recordAddress, keyView).slot();
    }
}
