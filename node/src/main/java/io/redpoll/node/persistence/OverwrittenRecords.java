package io.redpoll.node.persistence;

import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Slice;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Receives the old state of records that other threads are about to change while a snapshot runs, and adds it to the
/// bytes of the snapshot. Drops all further records if there are too many bytes or no room for them: the snapshot is
/// [overrun][#hasOverflowed()] then, and the commands that change the records are not affected.
///
/// Large values have a part of their own, so that no event loop waits while one is encoded. Safe for any thread:
/// each part is used under its own lock.
///
/// @param <T> a part of the snapshot
final class OverwrittenRecords<T extends SnapshotSink> {
    private static final int GROWTH_REPORT_STEP_BYTES = 1 << 20;

    private final Buffer smallValues;
    private final Buffer largeValues;
    private final ToLongFunction<T> pendingBytesOf;

    private volatile boolean hasOverflowed;
    private volatile boolean isClosed;
    private volatile LongConsumer growthListener = size -> {};

    /// @param newPart gets the purpose for a [TemporaryFile]
    /// @param pendingBytesOf the number of bytes in a part that were not taken yet
    OverwrittenRecords(Function<String, T> newPart, ToLongFunction<T> pendingBytesOf) {
        this.smallValues = new Buffer(newPart.apply("old-values-"));
        this.largeValues = new Buffer(newPart.apply("large-old-values-"));
        this.pendingBytesOf = pendingBytesOf;
    }

    private final class Buffer implements SnapshotSink {
        final T part;
        volatile long pendingBytes;
        volatile long largestRecordBytes;
        private long reportedBytes;

        Buffer(T part) {
            this.part = part;
        }

        @Override
        public synchronized void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            if (hasRoom()) {
                try {
                    part.onString(database, key, value, expiresAtMs, mark);
                    updatePendingBytes();
                } catch (OutOfMemoryError
                        | UncheckedIOException
                        | BufferTooLongException e) { // the snapshot fails, the command does not
                    hasOverflowed = true;
                }
            }
        }

        @Override
        public synchronized void onCollection(
                int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            if (hasRoom()) {
                try {
                    part.onCollection(database, key, value, expiresAtMs, mark);
                    updatePendingBytes();
                } catch (OutOfMemoryError | UncheckedIOException | BufferTooLongException e) {
                    hasOverflowed = true;
                }
            }
        }

        /// Called after a record was added.
        private void updatePendingBytes() {
            long now = pendingBytesOf.applyAsLong(part);
            if (now - pendingBytes > largestRecordBytes) {
                largestRecordBytes = now - pendingBytes;
            }
            pendingBytes = now;
            if (Math.abs(totalPendingBytes() - reportedBytes) >= GROWTH_REPORT_STEP_BYTES) {
                reportedBytes = totalPendingBytes();
                growthListener.accept(reportedBytes);
            }
        }

        synchronized <R> @Nullable R takePiece(Function<T, @Nullable R> take) {
            var piece = take.apply(part);
            pendingBytes = pendingBytesOf.applyAsLong(part);
            return piece;
        }
    }

    SnapshotSink smallValueSink() {
        return smallValues;
    }

    SnapshotSink largeValueSink() {
        return largeValues;
    }

    /// Sets a listener for the [#totalPendingBytes()]. It is called when the size has changed by a megabyte or
    /// more.
    void setGrowthListener(LongConsumer listener) {
        growthListener = listener;
        forEachPart(_ -> {}); // waits for calls of the former listener
    }

    /// The number of bytes that were not taken yet, without a record that is being added.
    long totalPendingBytes() {
        return smallValues.pendingBytes + largeValues.pendingBytes;
    }

    private boolean hasRoom() {
        // The largest record is not counted, so that a single record may exceed the limit.
        if (totalPendingBytes() - Math.max(smallValues.largestRecordBytes, largeValues.largestRecordBytes)
                >= SnapshotEncoder.PENDING_BYTES_MAX) {
            hasOverflowed = true;
        }
        return !hasOverflowed && !isClosed;
    }

    /// Takes a piece from a wanted part, the fuller one first; null if none has one.
    <R> @Nullable R takePiece(Predicate<T> isWanted, Function<T, @Nullable R> take) {
        for (var buffer : largeValues.pendingBytes > smallValues.pendingBytes
                ? List.of(largeValues, smallValues)
                : List.of(smallValues, largeValues)) {
            var piece = isWanted.test(buffer.part) ? buffer.takePiece(take) : null;
            if (piece != null) {
                return piece;
            }
        }
        return null;
    }

    /// The sum of a number of each part.
    long sumOverParts(ToLongFunction<T> number) {
        long[] sum = {0};
        forEachPart(part -> sum[0] += number.applyAsLong(part));
        return sum[0];
    }

    void forEachPart(Consumer<T> action) {
        for (var buffer : List.of(smallValues, largeValues)) {
            synchronized (buffer) {
                action.accept(buffer.part);
            }
        }
    }

    boolean hasOverflowed() {
        return hasOverflowed;
    }

    /// Frees the parts, and drops all further records.
    void close(Consumer<T> free) {
        isClosed = true;
        for (var buffer : List.of(smallValues, largeValues)) {
            synchronized (buffer) {
                free.accept(buffer.part);
                buffer.pendingBytes = 0;
            }
        }
    }
}
