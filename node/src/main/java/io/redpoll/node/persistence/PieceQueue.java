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
    private static final int MEMORY_BYTES_MIN = 2 * SnapshotEncoder.FLUSH_THRESHOLD_BYTES;

    /// The queue takes at most this fraction of the ceiling, and leaves as much free.
    private static final int CEILING_SHARE_DIVISOR = 16;

    /// The limit of the file, as a multiple of the ceiling. Commands repeat their key, so they have no other bound.
    private static final int FILE_TO_CEILING_RATIO_MAX = 16;

    /// How long a large piece waits for memory that others have only reserved.
    private static final int RESERVATION_WAIT_MS_MAX = 1_000;

    /// Without a ceiling, the file may be as large as the machine's memory, and the queue may take its buffers.
    private static final ProcessMemoryLimit MACHINE_MEMORY_LIMIT = ProcessMemoryLimit.ofProcessOrMachine();

    /// @param bytes null if the piece is in the file
    private record Entry(@Nullable ByteBuf bytes, int length) {}

    private final Path spillPath;
    private final MemoryCeiling ceiling;
    private final MemoryReservation memoryReservation;
    private final Queue<Entry> entries = new ArrayDeque<>();
    private @Nullable FileChannel spillFile;
    private long memoryBytes;
    private long readPosition;
    private long writePosition;

    /// @param purpose for the name of the file: see [TemporaryFile]
    PieceQueue(Path directory, String purpose, MemoryCeiling ceiling) {
        this.spillPath = TemporaryFile.tempPathIn(directory, purpose, "rdb");
        this.ceiling = ceiling;
        this.memoryReservation = new MemoryReservation(ceiling);
    }

    /// The length above which a string should be spread over several pieces. Four copies of a shorter one fit into the
    /// margin of the ceiling.
    long stringSplitThresholdBytes() {
        long bytes = ceiling.bytes();
        return bytes == 0 ? Long.MAX_VALUE : Math.min(bytes / CEILING_SHARE_DIVISOR / 4, (4 << 20) + bytes / 512);
    }

    /// Adds a piece. The queue owns it from now on, also if this fails.
    void add(ByteBuf piece) {
        memoryReservation.close();
        int length = piece.readableBytes();
        if (fitsInMemory(memoryBytes + length)) {
            entries.add(new Entry(piece, length));
            memoryBytes += length;
            return;
        }
        try {
            spillToFile(piece);
            entries.add(new Entry(null, length));
        } catch (IOException e) {
            throw failureException(e);
        } finally {
            piece.release();
        }
    }

    private boolean fitsInMemory(long bytes) {
        long share = ceiling.bytes() == 0
                ? MACHINE_MEMORY_LIMIT.bufferBudgetBytes()
                : ceiling.bytes() / CEILING_SHARE_DIVISOR;
        return share == 0 || bytes <= MEMORY_BYTES_MIN || (bytes <= share && share <= ceiling.availableBytes());
    }

    private void spillToFile(ByteBuf piece) throws IOException {
        if (writePosition
                > (ceiling.bytes() == 0
                        ? MACHINE_MEMORY_LIMIT.limitBytes()
                        : FILE_TO_CEILING_RATIO_MAX * ceiling.bytes())) {
            throw new IOException("the file has reached %d bytes".formatted(writePosition));
        }
        long end = writePosition;
        while (piece.isReadable()) {
            end += piece.readBytes(openSpillFileIfNeeded(), end, piece.readableBytes());
        }
        writePosition = end;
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
        return memoryBytes + writePosition - readPosition;
    }

    /// Removes the oldest piece, which the caller must release. The queue must not be empty.
    ByteBuf remove() {
        var entry = entries.remove();
        var bytes = entry.bytes();
        if (bytes == null) {
            return readSpilledPiece(entry.length());
        }
        memoryBytes -= entry.length();
        return bytes;
    }

    private ByteBuf readSpilledPiece(int length) {
        reserveMemoryFor(length);
        var piece = GrowingBuffers.allocate(UnpooledByteBufAllocator.DEFAULT, length);
        try (memoryReservation) {
            while (piece.isWritable()) {
                if (piece.writeBytes(openSpillFileIfNeeded(), readPosition + piece.writerIndex(), piece.writableBytes())
                        < 0) {
                    throw new EOFException();
                }
            }
        } catch (IOException e) {
            piece.release();
            throw failureException(e);
        }
        readPosition += length;
        if (readPosition == writePosition) {
            readPosition = 0;
            writePosition = 0;
        }
        return piece;
    }

    /// Reserves the memory for an unusually large piece until it is [added][#add(ByteBuf)]; fails if there is none.
    void reserveMemoryFor(long pieceBytes) {
        boolean isLarge = pieceBytes - MEMORY_BYTES_MIN > stringSplitThresholdBytes();
        for (int waitedMs = 0; isLarge && !memoryReservation.releaseAndTryReserve(pieceBytes); waitedMs++) {
            if (waitedMs == RESERVATION_WAIT_MS_MAX || !ceiling.hasRoom(pieceBytes)) {
                throw failureException("no memory for a command of %d bytes".formatted(pieceBytes));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private UncheckedIOException failureException(IOException cause) {
        return failureException("cannot buffer a large value in " + spillPath + ": " + ErrorText.of(cause));
    }

    private static UncheckedIOException failureException(String reason) {
        LOG.log(Level.WARNING, "The snapshot fails: {0}", reason);
        return new UncheckedIOException(reason, new IOException(reason));
    }

    /// Drops all pieces.
    @Override
    public void close() {
        memoryReservation.close();
        for (var entry = entries.poll(); entry != null; entry = entries.poll()) {
            var bytes = entry.bytes();
            if (bytes != null) {
                bytes.release();
            }
        }
        memoryBytes = 0;
        readPosition = writePosition;
        try {
            if (spillFile != null) {
                spillFile.close();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot close temporary file " + spillPath, e);
        }
    }
}
