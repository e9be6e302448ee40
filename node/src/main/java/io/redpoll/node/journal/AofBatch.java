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
    static final int BYTES_MAX = 256 << 10;

    private static final int COPIED_PAYLOAD_BYTES_MAX = BYTES_MAX / 2;
    private static final int ANNOTATION_RESERVED_BYTES = 160;

    /// The most bytes that are written in addition to one payload: SELECT, MULTI and EXEC, or an epoch annotation, plus
    /// a timestamp line.
    private static final int OVERHEAD_BYTES_MAX = 1200;

    private static final byte[] LINE_END = toLatin1("\r\n");
    private static final int NO_DB = -1;

    private final Arena arena = Arena.ofShared();
    private final ByteBuffer buffer;
    private final long bufferAddress;
    private final AnnotationChecksum checksum = new AnnotationChecksum();

    private long startPosition;
    private long epoch;
    private long timestampSeconds;
    private long writtenTimestampSeconds;
    private int writeOffset = ANNOTATION_RESERVED_BYTES;
    private int selectedDb = NO_DB;

    private @Nullable ByteBuffer largePayload;
    private int largePayloadOffset;

    /// @param epoch the epoch of the record that precedes the batch's first record
    AofBatch(long epoch) {
        var memory = arena.allocate(BYTES_MAX + OVERHEAD_BYTES_MAX, 64);
        buffer = memory.asByteBuffer();
        bufferAddress = memory.address();
        this.epoch = epoch;
    }

    boolean isEmpty() {
        return writeOffset == ANNOTATION_RESERVED_BYTES && largePayload == null;
    }

    /// Resets the state for a new file, so that the selected database and the timestamp are written again.
    void beginFile(long position, long epochBefore) {
        startPosition = position;
        epoch = epochBefore;
        selectedDb = NO_DB;
        writtenTimestampSeconds = 0;
    }

    /// Sets the timestamp of the records that are added next, in seconds since 1970; 0 to write no timestamp lines.
    void setTimestamp(long second) {
        this.timestampSeconds = second;
    }

    /// Adds a timestamp line, unless the file already has one for this second.
    void addTimestampIfChanged() {
        if (timestampSeconds != writtenTimestampSeconds && timestampSeconds != 0) {
            put(toLatin1(Annotation.timestampLine(timestampSeconds)));
        }
        writtenTimestampSeconds = timestampSeconds;
    }

    /// Adds a line that is not a record.
    void addLine(String line) {
        put(toLatin1(line));
    }

    /// Adds a frame; the memory of a large one must stay valid until [#write] returns.
    ///
    /// @return false if there is no room: call [#write] first
    boolean tryAddFrame(long frame, long position) {
        int length = Frame.payloadLength(frame);
        if (largePayload != null || (!isEmpty() && writeOffset + (long) length + OVERHEAD_BYTES_MAX > BYTES_MAX)) {
            return false;
        }
        if (isEmpty()) {
            startPosition = position;
        }
        addTimestampIfChanged();
        int flags = Frame.flags(frame);
        long payload = Frame.payloadAddress(frame);
        if ((flags & Frame.FLAG_EPOCH) != 0) {
            var begun = Frame.parseEpochStart(frame, position);
            epoch = begun.epoch();
            put(toLatin1(Annotation.epochRecordLine(epoch, position, begun.coordinator())));
        } else if ((flags & Frame.FLAG_NOOP) != 0) {
            put(toLatin1(Annotation.noopLine(position, length)));
        } else {
            putSelectIfNeeded(Frame.db(frame));
            boolean transaction = (flags & Frame.FLAG_TRANSACTION) != 0;
            if (transaction) {
                put(RecordText.MULTI);
            }
            putPayload(payload, length);
            if (transaction) {
                put(RecordText.EXEC);
                selectedDb = NO_DB; // the record may have selected another one
            }
        }
        return true;
    }

    private void putSelectIfNeeded(int wanted) {
        if (selectedDb == wanted) {
            return;
        }
        put(RecordText.SELECT_PREFIX);
        Memory.putByte(bufferAddress + writeOffset++, (byte) ('0' + Numbers.decimalLength(wanted)));
        put(LINE_END);
        writeOffset += Numbers.write(bufferAddress + writeOffset, wanted);
        put(LINE_END);
        selectedDb = wanted;
    }

    private void putPayload(long payload, int length) {
        if (length > COPIED_PAYLOAD_BYTES_MAX) {
            largePayload = Memory.segment(payload, length).asByteBuffer();
            largePayloadOffset = writeOffset;
        } else {
            Memory.copy(payload, bufferAddress + writeOffset, length);
            writeOffset += length;
        }
    }

    private void put(byte[] bytes) {
        Memory.copy(bytes, 0, bufferAddress + writeOffset, bytes.length);
        writeOffset += bytes.length;
    }

    private static byte[] toLatin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /// The length of the annotation and the bytes.
    long bytesToWrite() {
        return annotationLine().length() + Annotation.CRC_SUFFIX_BYTES + contentBytes();
    }

    private long contentBytes() {
        var middle = largePayload;
        return (long) writeOffset - ANNOTATION_RESERVED_BYTES + (middle == null ? 0 : middle.remaining());
    }

    private String annotationLine() {
        return Annotation.batchLineWithoutCrc(startPosition, epoch, contentBytes());
    }

    /// Decides what happens if the disk is full.
    interface FullDisk {
        /// Returns when the write should continue, or throws to end it.
        void awaitRoom(DiskFullException error) throws IOException;
    }

    /// Writes the annotation and the bytes, and clears the batch.
    ///
    /// @param previousCrc checksum of the previous annotation
    /// @return the checksum of this one
    int write(Disk.DiskFile file, int previousCrc, FullDisk fullDiskHandler) throws IOException {
        var middle = largePayload;
        var line = annotationLine();
        checksum.startAfter(previousCrc).add(line);
        if (middle == null) {
            checksum.add(bufferSlice(ANNOTATION_RESERVED_BYTES, writeOffset));
        } else {
            checksum.add(bufferSlice(ANNOTATION_RESERVED_BYTES, largePayloadOffset))
                    .add(middle.duplicate())
                    .add(bufferSlice(largePayloadOffset, writeOffset));
        }
        int crc = checksum.value();
        var head = toLatin1(line + "crc=" + AnnotationChecksum.toHex(crc) + "\r\n");
        Memory.copy(head, 0, bufferAddress + ANNOTATION_RESERVED_BYTES - head.length, head.length);
        if (middle == null) {
            writeAll(file, bufferSlice(ANNOTATION_RESERVED_BYTES - head.length, writeOffset), fullDiskHandler);
        } else {
            writeAll(file, bufferSlice(ANNOTATION_RESERVED_BYTES - head.length, largePayloadOffset), fullDiskHandler);
            writeAll(file, middle, fullDiskHandler);
            writeAll(file, bufferSlice(largePayloadOffset, writeOffset), fullDiskHandler);
        }
        writeOffset = ANNOTATION_RESERVED_BYTES;
        largePayload = null;
        return crc;
    }

    private static void writeAll(Disk.DiskFile file, ByteBuffer bytes, FullDisk fullDiskHandler) throws IOException {
        while (bytes.hasRemaining()) {
            try {
                file.write(bytes);
            } catch (DiskFullException e) {
                fullDiskHandler.awaitRoom(e);
            }
        }
    }

    private ByteBuffer bufferSlice(int from, int to) {
        return buffer.slice(from, to - from);
    }

    /// Frees the buffer. The garbage collector would do so too late if `appendonly` is switched often.
    void freeBuffer() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }
}
