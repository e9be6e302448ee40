package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.store.SnapshotSink;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Converts a snapshot to the bytes of a file.
///
/// The thread that runs the snapshot takes the bytes, piece by piece. Threads that are about to change a record add its
/// old state first, and must not wait. If the snapshot's thread is too slow, records are dropped and the snapshot [is
/// overrun][#hasBufferOverflowed()]. Safe for any thread.
sealed interface SnapshotEncoder extends SnapshotSink, AutoCloseable permits RdbSnapshotEncoder, RespSnapshotEncoder {
    /// How many bytes the threads that change records may add before the snapshot's thread takes any. The last record
    /// may exceed this limit. [PieceQueue] decides how many of them are in memory.
    long PENDING_BYTES_MAX = 512L << 20;

    /// When this many bytes are buffered, the snapshot releases its slot lock, so that the bytes can be written.
    int FLUSH_THRESHOLD_BYTES = 1 << 20;

    /// Number of bytes that can be taken. For the thread that takes them.
    long pendingBytes();

    /// Takes some of the bytes, which the caller must release; null if there are none.
    @Nullable
    ByteBuf takePendingBytes();

    /// Adds everything that follows the last record. Called by the snapshot's thread after it has taken all bytes so
    /// far.
    default void writeTrailer() {}

    /// Whether records are missing, because they were changed faster than bytes were taken.
    boolean hasBufferOverflowed();

    /// Sets a listener for the number of waiting bytes. It is called after each considerable change, and must not
    /// block.
    void setPendingBytesListener(LongConsumer listener);

    /// Number of records so far.
    long recordCount();

    /// Drops the bytes that were not taken, and all further ones.
    @Override
    void close();
}
