package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.file.PrivateFiles;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.error.ErrorText;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The pieces of a snapshot that wait to be written or sent, in order. Used by one thread at a time.
///
/// A value is encoded whole while its slot is locked, so its pieces cannot wait for a replica. Pieces that do not
/// fit go to an unlinked temporary file. If that fails, methods throw [UncheckedIOException], and the snapshot is
/// incomplete.
final class PieceQueue implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(PieceQueue.class.getName());

    /// This much always stays in memory, so that a snapshot of small values needs no file.
    private static final int BYTES_ALWAYS_KEPT_IN_MEMORY = 2 * SnapshotEncoder.FLUSH_THRESHOLD_BYTES;

    /// The queue takes at most this fraction of the ceiling, and leaves as much free.
    private static final int CEILING_TO_QUEUE_MEMORY_RATIO = 16;

    /// The limit of the file, as a multiple of the ceiling. Commands repeat their key, so they have no other bound.
    private static final int SPILL_FILE_TO_CEILING_RATIO_MAX = 16;

    /// How long a large piece waits for memory that others have only reserved.
    private static final int RESERVATION_WAIT_MS_MAX = 1_000;

    /// Without a ceiling, the file may be as large as the machine's memory, and the queue may take its buffers.
    private static final ProcessMemoryLimit MACHINE_MEMORY_LIMIT = ProcessMemoryLimit.ofProcessOrMachine();

    /// @param bufferIfInMemory null if the piece is in the file
    private record Entry(@Nullable ByteBuf bufferIfInMemory, int length) {}

    private final Path spillPath;
    private final MemoryCeiling memoryCeiling;
    private final MemoryReservation memoryReservation;
    private final Queue<Entry> entries = new ArrayDeque<>();
    private @Nullable FileChannel spillFile;
    private long queuedBytesInMemory;
    private long spillReadOffset;
    private long spillWriteOffset;

    /// @param fileNamePrefix for the name of the file: see [TemporaryFile]
    PieceQueue(Path directory, String fileNamePrefix, MemoryCeiling memoryCeiling) {
        this.spillPath = TemporaryFile.tempPathIn(directory, fileNamePrefix, "rdb");
        this.memoryCeiling = memoryCeiling;
        this.memoryReservation = new MemoryReservation(memoryCeiling);
    }

    /// The length above which a string should be spread over several pieces. Four copies of a shorter one fit into the
    /// margin of the ceiling.
    long stringSplitThresholdBytes() {
        long ceilingBytes = memoryCeiling.bytes();
        return ceilingBytes == 0
                ? Long.MAX_VALUE
                : Math.min(ceilingBytes / CEILING_TO_QUEUE_MEMORY_RATIO / 4, (4 << 20) + ceilingBytes / 512);
    }

    /// Adds a piece. The queue owns it from now on, also if this fails.
    void add(ByteBuf chunk) {
        memoryReservation.close();
        int length = chunk.readableBytes();
        if (fitsInMemory(queuedBytesInMemory + length)) {
            entries.add(new Entry(chunk, length));
            queuedBytesInMemory += length;
            return;
        }
        try {
            spillToFile(chunk);
            entries.add(new Entry(null, length));
        } catch (IOException e) {
            throw logAndCreateFailure(e);
        } finally {
            chunk.release();
        }
    }

    private boolean fitsInMemory(long bytes) {
        long memoryBudgetBytes = memoryCeiling.bytes() == 0
                ? MACHINE_MEMORY_LIMIT.bufferBudgetBytes()
                : memoryCeiling.bytes() / CEILING_TO_QUEUE_MEMORY_RATIO;
        return memoryBudgetBytes == 0
                || bytes <= BYTES_ALWAYS_KEPT_IN_MEMORY
                || (bytes <= memoryBudgetBytes && memoryBudgetBytes <= memoryCeiling.availableBytes());
    }

    private void spillToFile(ByteBuf chunk) throws IOException {
        if (spillWriteOffset
                > (memoryCeiling.bytes() == 0
                        ? MACHINE_MEMORY_LIMIT.limitBytes()
                        : SPILL_FILE_TO_CEILING_RATIO_MAX * memoryCeiling.bytes())) {
            throw new IOException("the file has reached %d bytes".formatted(spillWriteOffset));
        }
        long endOffset = spillWriteOffset;
        while (chunk.isReadable()) {
            endOffset += chunk.readBytes(openSpillFileIfNeeded(), endOffset, chunk.readableBytes());
        }
        spillWriteOffset = endOffset;
    }

    private FileChannel openSpillFileIfNeeded() throws IOException {
        if (spillFile == null) {
            spillFile = PrivateFiles.open(
                    spillPath,
                    StandardOpenOption.CREATE_NEW,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        return spillFile;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /// The bytes of all pieces, in memory and in the file.
    long totalBytes() {
        return queuedBytesInMemory + spillWriteOffset - spillReadOffset;
    }

    /// Removes the oldest piece, which the caller must release. The queue must not be empty.
    ByteBuf removeFirstChunk() {
        var entry = entries.remove();
        var buffer = entry.bufferIfInMemory();
        if (buffer == null) {
            return readSpilledChunk(entry.length());
        }
        queuedBytesInMemory -= entry.length();
        return buffer;
    }

    private ByteBuf readSpilledChunk(int length) {
        reserveMemoryFor(length);
        var chunk = GrowingBuffers.allocate(UnpooledByteBufAllocator.DEFAULT, length);
        try (memoryReservation) {
            while (chunk.isWritable()) {
                if (chunk.writeBytes(
                                openSpillFileIfNeeded(), spillReadOffset + chunk.writerIndex(), chunk.writableBytes())
                        < 0) {
                    throw new EOFException();
                }
            }
        } catch (IOException e) {
            chunk.release();
            throw logAndCreateFailure(e);
        }
        spillReadOffset += length;
        if (spillReadOffset == spillWriteOffset) {
            spillReadOffset = 0;
            spillWriteOffset = 0;
        }
        return chunk;
    }

    /// Reserves the memory for an unusually large piece until it is [added][#add(ByteBuf)]; fails if there is none.
    void reserveMemoryFor(long chunkBytes) {
        boolean isLarge = chunkBytes - BYTES_ALWAYS_KEPT_IN_MEMORY > stringSplitThresholdBytes();
        for (int waitedMs = 0; isLarge && !memoryReservation.releaseAndTryReserve(chunkBytes); waitedMs++) {
            if (waitedMs == RESERVATION_WAIT_MS_MAX || !memoryCeiling.hasRoom(chunkBytes)) {
                throw logAndCreateFailure("no memory for a command of %d bytes".formatted(chunkBytes));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private UncheckedIOException logAndCreateFailure(IOException cause) {
        return logAndCreateFailure("cannot buffer a large value in " + spillPath + ": " + ErrorText.of(cause));
    }

    private static UncheckedIOException logAndCreateFailure(String reason) {
        LOG.log(Level.WARNING, "The snapshot fails: {0}", reason);
        return new UncheckedIOException(reason, new IOException(reason));
    }

    /// Drops all pieces.
    @Override
    public void close() {
        memoryReservation.close();
        for (var entry = entries.poll(); entry != null; entry = entries.poll()) {
            var buffer = entry.bufferIfInMemory();
            if (buffer != null) {
                buffer.release();
            }
        }
        queuedBytesInMemory = 0;
        spillReadOffset = spillWriteOffset;
        try {
            if (spillFile != null) {
                spillFile.close();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot close temporary file " + spillPath, e);
        }
    }
}
