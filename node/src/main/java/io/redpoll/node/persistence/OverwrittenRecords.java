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
/// [overrun][#isOverrun()] then, and the commands that change the records are not affected.
///
/// Large values have a part of their own, so that no event loop waits while one is encoded. Safe for any thread:
/// each part is used under its own lock.
///
/// @param <T> a part of the snapshot
final class OverwrittenRecords<T extends SnapshotSink> {
    private static final int REPORTED_BYTES_MIN = 1 << 20;

    private final Buffer small;
    private final Buffer large;
    private final ToLongFunction<T> bytes;

    private volatile boolean overrun;
    private volatile boolean closed;
    private volatile LongConsumer onGrowth = size -> {};

    /// @param newPart gets the purpose for a [TemporaryFile]
    /// @param bytes the number of bytes in a part that were not taken yet
    OverwrittenRecords(Function<String, T> newPart, ToLongFunction<T> bytes) {
        this.small = new Buffer(newPart.apply("old-values-"));
        this.large = new Buffer(newPart.apply("large-old-values-"));
        this.bytes = bytes;
    }

    private final class Buffer implements SnapshotSink {
        final T part;
        volatile long size;
        volatile long largestRecord;
        private long reportedBytes;

        Buffer(T part) {
            this.part = part;
        }

        @Override
        public synchronized void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
            if (hasRoom()) {
                try {
                    part.string(database, key, value, expiresAtMs, mark);
                    measure();
                } catch (OutOfMemoryError
                        | UncheckedIOException
                        | BufferTooLongException e) { // the snapshot fails, the command does not
                    overrun = true;
                }
            }
        }

        @Override
        public synchronized void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            if (hasRoom()) {
                try {
                    part.elements(database, key, value, expiresAtMs, mark);
                    measure();
                } catch (OutOfMemoryError | UncheckedIOException | BufferTooLongException e) {
                    overrun = true;
                }
            }
        }

        /// Called after a record was added.
        private void measure() {
            long now = bytes.applyAsLong(part);
            if (now - size > largestRecord) {
                largestRecord = now - size;
            }
            size = now;
            if (Math.abs(size() - reportedBytes) >= REPORTED_BYTES_MIN) {
                reportedBytes = size();
                onGrowth.accept(reportedBytes);
            }
        }

        synchronized <R> @Nullable R take(Function<T, @Nullable R> take) {
            var piece = take.apply(part);
            size = bytes.applyAsLong(part);
            return piece;
        }
    }

    SnapshotSink ofSmallValues() {
        return small;
    }

    SnapshotSink ofLargeValues() {
        return large;
    }

    /// Sets a listener for the [#size()]. It is called when the size has changed by a megabyte or more.
    void onGrowth(LongConsumer listener) {
        onGrowth = listener;
        forEach(_ -> {}); // waits for calls of the former listener
    }

    /// The number of bytes that were not taken yet, without a record that is being added.
    long size() {
        return small.size + large.size;
    }

    private boolean hasRoom() {
        // The largest record is not counted, so that a single record may exceed the limit.
        if (size() - Math.max(small.largestRecord, large.largestRecord) >= SnapshotEncoder.OVERRUN_BYTES) {
            overrun = true;
        }
        return !overrun && !closed;
    }

    /// Takes a piece from a wanted part, the fuller one first; null if none has one.
    <R> @Nullable R take(Predicate<T> isWanted, Function<T, @Nullable R> take) {
        for (var buffer : large.size > small.size ? List.of(large, small) : List.of(small, large)) {
            var piece = isWanted.test(buffer.part) ? buffer.take(take) : null;
            if (piece != null) {
                return piece;
            }
        }
        return null;
    }

    /// The sum of a number of each part.
    long sum(ToLongFunction<T> number) {
        long[] sum = {0};
        forEach(part -> sum[0] += number.applyAsLong(part));
        return sum[0];
    }

    void forEach(Consumer<T> action) {
        for (var buffer : List.of(small, large)) {
            synchronized (buffer) {
                action.accept(buffer.part);
            }
        }
    }

    boolean isOverrun() {
        return overrun;
    }

    /// Frees the parts, and drops all further records.
    void close(Consumer<T> free) {
        closed = true;
        for (var buffer : List.of(small, large)) {
            synchronized (buffer) {
                free.accept(buffer.part);
                buffer.size = 0;
            }
        }
    }
}
