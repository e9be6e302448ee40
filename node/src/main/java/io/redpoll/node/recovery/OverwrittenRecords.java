package io.redpoll.node.recovery;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.proto.bytes.Slice;
import java.io.UncheckedIOException;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Receives the old state of records that other threads are about to change while a snapshot runs, and adds it to the
/// bytes of the snapshot. Drops all further records if there are too many bytes or no room for them: the snapshot is
/// [overrun][#isOverrun()] then, and the commands that change the records are not affected.
///
/// Safe for any thread. The target is used, and must be used by others, under its own lock.
final class OverwrittenRecords implements SnapshotSink {
    private static final int REPORTED_BYTES_MIN = 1 << 20;

    private final SnapshotSink target;
    private final LongSupplier bytes;

    private volatile boolean overrun;
    private boolean closed;
    private LongConsumer onGrowth = size -> {};
    private long reportedBytes;
    private long size;
    private long largestRecord;

    /// @param bytes number of bytes in the target that were not taken yet
    OverwrittenRecords(SnapshotSink target, LongSupplier bytes) {
        this.target = target;
        this.bytes = bytes;
    }

    @Override
    public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        synchronized (target) {
            if (hasRoom()) {
                try {
                    target.string(database, key, value, expiresAtMs, mark);
                    measure();
                } catch (OutOfMemoryError | UncheckedIOException e) { // the snapshot fails, the command does not
                    overrun = true;
                }
            }
        }
    }

    @Override
    public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        synchronized (target) {
            if (hasRoom()) {
                try {
                    target.elements(database, key, value, expiresAtMs, mark);
                    measure();
                } catch (OutOfMemoryError | UncheckedIOException e) {
                    overrun = true;
                }
            }
        }
    }

    /// Sets a listener for the size of the target. It is called when the size has changed by a megabyte or more.
    void onGrowth(LongConsumer listener) {
        synchronized (target) {
            onGrowth = listener;
        }
    }

    private boolean hasRoom() {
        size = bytes.getAsLong();
        // The largest record is not counted, so that a single record may exceed the limit.
        overrun |= size - largestRecord >= SnapshotEncoder.OVERRUN_BYTES;
        return !overrun && !closed;
    }

    /// Called after [#hasRoom()] and adding a record.
    private void measure() {
        long now = bytes.getAsLong();
        largestRecord = Math.max(largestRecord, now - size);
        if (Math.abs(now - reportedBytes) >= REPORTED_BYTES_MIN) {
            reportedBytes = now;
            onGrowth.accept(now);
        }
    }

    boolean isOverrun() {
        return overrun;
    }

    /// Drops all further records.
    void close() {
        synchronized (target) {
            closed = true;
        }
    }
}
