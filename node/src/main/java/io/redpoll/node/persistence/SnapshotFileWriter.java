package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.store.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/// Writes a snapshot to a file, piece by piece. Used by one thread.
///
/// Records that are overwritten meanwhile are buffered until they are in the file; if they are too many, the
/// snapshot is cancelled.
final class SnapshotFileWriter {
    static final int CHUNK_BYTES = 256 << 10;

    /// The pause after each piece, so that clients get the processor at once if there are few cores. It is about as
    /// long as writing a piece takes. With it, the 99.9th percentile of write latency during a snapshot is 1.4
    /// times the usual value instead of 2 times.
    private static final long THROTTLE_PAUSE_NS = 200_000;

    @FunctionalInterface
    interface Pieces {
        /// Writes a whole piece, which the caller releases.
        void write(ByteBuf chunk) throws IOException;
    }

    private final Snapshot snapshot;
    private final SnapshotEncoder encoder;
    private final Pieces chunkWriter;
    private final boolean isThrottled;
    private final LongConsumer pendingBytesListener;

    /// @param isThrottled whether to pause between pieces, so that clients have priority; otherwise the snapshot
    ///     takes as little time as possible
    /// @param pendingBytesListener receives the number of bytes buffered in memory, so that writes can pause if
    ///     the disk is too slow
    SnapshotFileWriter(
            Snapshot snapshot,
            SnapshotEncoder encoder,
            Pieces chunkWriter,
            boolean isThrottled,
            LongConsumer pendingBytesListener) {
        this.snapshot = snapshot;
        this.encoder = encoder;
        this.chunkWriter = chunkWriter;
        this.isThrottled = isThrottled;
        this.pendingBytesListener = pendingBytesListener;
        encoder.setPendingBytesListener(pendingBytesListener);
    }

    /// Returns when the file is complete.
    ///
    /// @return false if the snapshot was cancelled, or the databases were emptied: the file cannot be
    ///     used then
    /// @throws IOException if the file cannot be written, or a [SnapshotOverrunException]
    boolean writeFile() throws IOException {
        boolean isComplete;
        try {
            isComplete = snapshot.saveRemainingRecords(this::writeFullChunks);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            encoder.setPendingBytesListener(bytes -> {});
            pendingBytesListener.accept(0);
        }
        if (encoder.hasBufferOverflowed()) {
            throw new SnapshotOverrunException();
        }
        if (isComplete) {
            writeAllChunks();
            encoder.writeTrailer();
            writeAllChunks();
        }
        return isComplete;
    }

    private void writeFullChunks() {
        if (encoder.hasBufferOverflowed()) {
            snapshot.cancel();
            return;
        }
        if (encoder.pendingBytes() <= CHUNK_BYTES) {
            return;
        }
        try {
            do {
                writeNextChunk();
            } while (encoder.pendingBytes() > CHUNK_BYTES && !encoder.hasBufferOverflowed());
            pendingBytesListener.accept(encoder.pendingBytes());
            if (isThrottled) {
                LockSupport.parkNanos(THROTTLE_PAUSE_NS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void writeAllChunks() throws IOException {
        try {
            while (encoder.pendingBytes() > 0) {
                writeNextChunk();
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void writeNextChunk() throws IOException {
        var chunk = encoder.takePendingBytes();
        if (chunk != null) {
            try {
                chunkWriter.write(chunk);
            } finally {
                chunk.release();
            }
        }
    }
}
