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

    private final Buffer smallValueBuffer;
    private final Buffer largeValueBuffer;
    private final ToLongFunction<T> pendingBytesOf;

    private volatile boolean hasOverflowed;
    private volatile boolean isClosed;
    private volatile LongConsumer growthListener = size -> {};

    /// @param newEncoderForFilePrefix gets the purpose for a [TemporaryFile]
    /// @param pendingBytesOf the number of bytes in a part that were not taken yet
    OverwrittenRecords(Function<String, T> newEncoderForFilePrefix, ToLongFunction<T> pendingBytesOf) {
        this.smallValueBuffer = new Buffer(newEncoderForFilePrefix.apply("old-values-"));
        this.largeValueBuffer = new Buffer(newEncoderForFilePrefix.apply("large-old-values-"));
        this.pendingBytesOf = pendingBytesOf;
    }

    private final class Buffer implements SnapshotSink {
        final T recordEncoder;
        volatile long pendingBytes;
        volatile long largestRecordBytes;
        private long lastReportedPendingBytes;

        Buffer(T recordEncoder) {
            this.recordEncoder = recordEncoder;
        }

        @Override
        public synchronized void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            if (checkRoomOrMarkOverflow()) {
                try {
                    recordEncoder.onString(database, key, value, expiresAtMs, mark);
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
            if (checkRoomOrMarkOverflow()) {
                try {
                    recordEncoder.onCollection(database, key, value, expiresAtMs, mark);
                    updatePendingBytes();
                } catch (OutOfMemoryError | UncheckedIOException | BufferTooLongException e) {
                    hasOverflowed = true;
                }
            }
        }

        /// Called after a record was added.
        private void updatePendingBytes() {
            long newPendingBytes = pendingBytesOf.applyAsLong(recordEncoder);
            if (newPendingBytes - pendingBytes > largestRecordBytes) {
                largestRecordBytes = newPendingBytes - pendingBytes;
            }
            pendingBytes = newPendingBytes;
            if (Math.abs(totalPendingBytes() - lastReportedPendingBytes) >= GROWTH_REPORT_STEP_BYTES) {
                lastReportedPendingBytes = totalPendingBytes();
                growthListener.accept(lastReportedPendingBytes);
            }
        }

        synchronized <R> @Nullable R takeEncodedChunk(Function<T, @Nullable R> extractChunk) {
            var chunk = extractChunk.apply(recordEncoder);
            pendingBytes = pendingBytesOf.applyAsLong(recordEncoder);
            return chunk;
        }
    }

    SnapshotSink smallValueSink() {
        return smallValueBuffer;
    }

    SnapshotSink largeValueSink() {
        return largeValueBuffer;
    }

    /// Sets a listener for the [#totalPendingBytes()]. It is called when the size has changed by a megabyte or
    /// more.
    void setGrowthListener(LongConsumer listener) {
        growthListener = listener;
        forEachEncoder(_ -> {}); // waits for calls of the former listener
    }

    /// The number of bytes that were not taken yet, without a record that is being added.
    long totalPendingBytes() {
        return smallValueBuffer.pendingBytes + largeValueBuffer.pendingBytes;
    }

    private boolean checkRoomOrMarkOverflow() {
        // The largest record is not counted, so that a single record may exceed the limit.
        if (totalPendingBytes() - Math.max(smallValueBuffer.largestRecordBytes, largeValueBuffer.largestRecordBytes)
                >= SnapshotEncoder.PENDING_BYTES_MAX) {
            hasOverflowed = true;
        }
        return !hasOverflowed && !isClosed;
    }

    /// Takes a piece from a wanted part, the fuller one first; null if none has one.
    <R> @Nullable R takeEncodedChunk(Predicate<T> isWanted, Function<T, @Nullable R> extractChunk) {
        for (var buffer : largeValueBuffer.pendingBytes > smallValueBuffer.pendingBytes
                ? List.of(largeValueBuffer, smallValueBuffer)
                : List.of(smallValueBuffer, largeValueBuffer)) {
            var chunk = isWanted.test(buffer.recordEncoder) ? buffer.takeEncodedChunk(extractChunk) : null;
            if (chunk != null) {
                return chunk;
            }
        }
        return null;
    }

    /// The sum of a number of each part.
    long sumOverEncoders(ToLongFunction<T> counterGetter) {
        long[] sum = {0};
        forEachEncoder(part -> sum[0] += counterGetter.applyAsLong(part));
        return sum[0];
    }

    void forEachEncoder(Consumer<T> action) {
        for (var buffer : List.of(smallValueBuffer, largeValueBuffer)) {
            synchronized (buffer) {
                action.accept(buffer.recordEncoder);
            }
        }
    }

    boolean hasOverflowed() {
        return hasOverflowed;
    }

    /// Frees the parts, and drops all further records.
    void close(Consumer<T> releaseEncoder) {
        isClosed = true;
        for (var buffer : List.of(smallValueBuffer, largeValueBuffer)) {
            synchronized (buffer) {
                releaseEncoder.accept(buffer.recordEncoder);
                buffer.pendingBytes = 0;
            }
        }
    }
}
