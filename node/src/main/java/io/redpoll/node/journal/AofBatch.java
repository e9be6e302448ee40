package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Numbers;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Converts frames to the bytes of the append-only file, with an annotation before them.
///
/// Small records are copied into a buffer, after a gap for the annotation, so that a batch is one write. A large record
/// is not copied, but written from its place in the journal.
///
/// Not thread-safe.
final class AofBatch {
    static final int BATCH_BYTES_MAX = 256 << 10;

    private static final int COPIED_PAYLOAD_BYTES_MAX = BATCH_BYTES_MAX / 2;
    private static final int HEADER_RESERVED_BYTES = 160;

    /// The most bytes that are written in addition to one payload: SELECT, MULTI and EXEC, or an epoch annotation, plus
    /// a timestamp line.
    private static final int RECORD_OVERHEAD_BYTES_MAX = 1200;

    private static final byte[] LINE_END = toLatin1("\r\n");
    private static final int NO_DB = -1;

    private final Arena arena = Arena.ofShared();
    private final ByteBuffer buffer;
    private final long bufferAddress;
    private final AnnotationChecksum checksum = new AnnotationChecksum();

    private long firstRecordPosition;
    private long epoch;
    private long timestampSeconds;
    private long writtenTimestampSeconds;
    private int bufferWriteOffset = HEADER_RESERVED_BYTES;
    private int selectedDb = NO_DB;

    private @Nullable ByteBuffer uncopiedLargePayload;
    private int largePayloadInsertOffset;

    /// @param epoch the epoch of the record that precedes the batch's first record
    AofBatch(long epoch) {
        var memory = arena.allocate(BATCH_BYTES_MAX + RECORD_OVERHEAD_BYTES_MAX, 64);
        buffer = memory.asByteBuffer();
        bufferAddress = memory.address();
        this.epoch = epoch;
    }

    boolean isEmpty() {
        return bufferWriteOffset == HEADER_RESERVED_BYTES && uncopiedLargePayload == null;
    }

    /// Resets the state for a new file, so that the selected database and the timestamp are written again.
    void resetForNewFile(long position, long currentEpoch) {
        firstRecordPosition = position;
        epoch = currentEpoch;
        selectedDb = NO_DB;
        writtenTimestampSeconds = 0;
    }

    /// Sets the timestamp of the records that are added next, in seconds since 1970; 0 to write no timestamp lines.
    void setTimestamp(long unixSeconds) {
        this.timestampSeconds = unixSeconds;
    }

    /// Adds a timestamp line, unless the file already has one for this second.
    void addTimestampIfChanged() {
        if (timestampSeconds != writtenTimestampSeconds && timestampSeconds != 0) {
            appendToBuffer(toLatin1(Annotation.timestampLine(timestampSeconds)));
        }
        writtenTimestampSeconds = timestampSeconds;
    }

    /// Adds a line that is not a record.
    void addLine(String line) {
        appendToBuffer(toLatin1(line));
    }

    /// Adds a frame; the memory of a large one must stay valid until [#writeAndReturnCrc] returns.
    ///
    /// @return false if there is no room: call [#writeAndReturnCrc] first
    boolean tryAddFrame(long frameAddress, long journalPosition) {
        int length = Frame.payloadLength(frameAddress);
        if (uncopiedLargePayload != null
                || (!isEmpty() && bufferWriteOffset + (long) length + RECORD_OVERHEAD_BYTES_MAX > BATCH_BYTES_MAX)) {
            return false;
        }
        if (isEmpty()) {
            firstRecordPosition = journalPosition;
        }
        addTimestampIfChanged();
        int flags = Frame.flags(frameAddress);
        long payloadAddress = Frame.payloadAddress(frameAddress);
        if ((flags & Frame.FLAG_EPOCH_START) != 0) {
            var epochStart = Frame.parseEpochStart(frameAddress, journalPosition);
            epoch = epochStart.epoch();
            appendToBuffer(toLatin1(Annotation.epochStartLine(epoch, journalPosition, epochStart.coordinator())));
        } else if ((flags & Frame.FLAG_NOOP) != 0) {
            appendToBuffer(toLatin1(Annotation.noopLine(journalPosition, length)));
        } else {
            putSelectIfNeeded(Frame.db(frameAddress));
            boolean isTransaction = (flags & Frame.FLAG_TRANSACTION) != 0;
            if (isTransaction) {
                appendToBuffer(RecordText.MULTI_COMMAND);
            }
            putPayload(payloadAddress, length);
            if (isTransaction) {
                appendToBuffer(RecordText.EXEC_COMMAND);
                selectedDb = NO_DB; // the record may have selected another one
            }
        }
        return true;
    }

    private void putSelectIfNeeded(int db) {
        if (selectedDb == db) {
            return;
        }
        appendToBuffer(RecordText.SELECT_PREFIX);
        Memory.putByte(bufferAddress + bufferWriteOffset++, (byte) ('0' + Numbers.decimalLength(db)));
        appendToBuffer(LINE_END);
        bufferWriteOffset += Numbers.write(bufferAddress + bufferWriteOffset, db);
        appendToBuffer(LINE_END);
        selectedDb = db;
    }

    private void putPayload(long payloadAddress, int length) {
        if (length > COPIED_PAYLOAD_BYTES_MAX) {
            uncopiedLargePayload = Memory.segment(payloadAddress, length).asByteBuffer();
            largePayloadInsertOffset = bufferWriteOffset;
        } else {
            Memory.copy(payloadAddress, bufferAddress + bufferWriteOffset, length);
            bufferWriteOffset += length;
        }
    }

    private void appendToBuffer(byte[] bytes) {
        Memory.copy(bytes, 0, bufferAddress + bufferWriteOffset, bytes.length);
        bufferWriteOffset += bytes.length;
    }

    private static byte[] toLatin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /// The length of the annotation and the bytes.
    long bytesToWrite() {
        return headerLineWithoutCrc().length() + Annotation.CRC_SUFFIX_BYTES + contentBytes();
    }

    private long contentBytes() {
        var externalPayload = uncopiedLargePayload;
        return (long) bufferWriteOffset
                - HEADER_RESERVED_BYTES
                + (externalPayload == null ? 0 : externalPayload.remaining());
    }

    private String headerLineWithoutCrc() {
        return Annotation.batchLineWithoutCrc(firstRecordPosition, epoch, contentBytes());
    }

    /// Decides what happens if the disk is full.
    interface FullDisk {
        /// Returns when the write should continue, or throws to end it.
        void awaitFreeDiskSpace(DiskFullException error) throws IOException;
    }

    /// Writes the annotation and the bytes, and clears the batch.
    ///
    /// @param previousCrc checksum of the previous annotation
    /// @return the checksum of this one
    int writeAndReturnCrc(Disk.DiskFile file, int previousCrc, FullDisk fullDiskHandler) throws IOException {
        var externalPayload = uncopiedLargePayload;
        var line = headerLineWithoutCrc();
        checksum.resetChainedTo(previousCrc).add(line);
        if (externalPayload == null) {
            checksum.add(bufferSlice(HEADER_RESERVED_BYTES, bufferWriteOffset));
        } else {
            checksum.add(bufferSlice(HEADER_RESERVED_BYTES, largePayloadInsertOffset))
                    .add(externalPayload.duplicate())
                    .add(bufferSlice(largePayloadInsertOffset, bufferWriteOffset));
        }
        int crc = checksum.value();
        var headerLine = toLatin1(line + "crc=" + AnnotationChecksum.toHex(crc) + "\r\n");
        Memory.copy(headerLine, 0, bufferAddress + HEADER_RESERVED_BYTES - headerLine.length, headerLine.length);
        if (externalPayload == null) {
            writeAll(file, bufferSlice(HEADER_RESERVED_BYTES - headerLine.length, bufferWriteOffset), fullDiskHandler);
        } else {
            writeAll(
                    file,
                    bufferSlice(HEADER_RESERVED_BYTES - headerLine.length, largePayloadInsertOffset),
                    fullDiskHandler);
            writeAll(file, externalPayload, fullDiskHandler);
            writeAll(file, bufferSlice(largePayloadInsertOffset, bufferWriteOffset), fullDiskHandler);
        }
        bufferWriteOffset = HEADER_RESERVED_BYTES;
        uncopiedLargePayload = null;
        return crc;
    }

    private static void writeAll(Disk.DiskFile file, ByteBuffer bytes, FullDisk fullDiskHandler) throws IOException {
        while (bytes.hasRemaining()) {
            try {
                file.write(bytes);
            } catch (DiskFullException e) {
                fullDiskHandler.awaitFreeDiskSpace(e);
            }
        }
    }

    private ByteBuffer bufferSlice(int startOffset, int endOffset) {
        return buffer.slice(startOffset, endOffset - startOffset);
    }

    /// Frees the buffer. The garbage collector would do so too late if `appendonly` is switched often.
    void freeBuffer() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }
}
