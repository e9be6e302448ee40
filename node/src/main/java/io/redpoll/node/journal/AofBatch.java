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

    private static final int LARGE_BYTES = BYTES_MAX / 2;
    private static final int GAP_BYTES = 160;

    /// The most bytes that are written in addition to one payload: SELECT, MULTI and EXEC, or an epoch annotation, plus
    /// a timestamp line.
    private static final int OVERHEAD_BYTES_MAX = 1200;

    private static final byte[] LINE_END = bytes("\r\n");
    private static final int NO_DB = -1;

    private final Arena arena = Arena.ofShared();
    private final ByteBuffer buffer;
    private final long address;
    private final AnnotationChecksum chain = new AnnotationChecksum();

    private long start;
    private long epoch;
    private long second;
    private long annotatedSecond;
    private int at = GAP_BYTES;
    private int db = NO_DB;

    private @Nullable ByteBuffer large;
    private int largeAt;

    /// @param epoch the epoch of the record that precedes the batch's first record
    AofBatch(long epoch) {
        var memory = arena.allocate(BYTES_MAX + OVERHEAD_BYTES_MAX, 64);
        buffer = memory.asByteBuffer();
        address = memory.address();
        this.epoch = epoch;
    }

    boolean isEmpty() {
        return at == GAP_BYTES && large == null;
    }

    /// Resets the state for a new file, so that the selected database and the timestamp are written again.
    void beginFile(long position, long epochBefore) {
        start = position;
        epoch = epochBefore;
        db = NO_DB;
        annotatedSecond = 0;
    }

    /// Sets the timestamp of the records that are added next, in seconds since 1970; 0 to write no timestamp lines.
    void runAt(long second) {
        this.second = second;
    }

    /// Adds a timestamp line, unless the file already has one for this second.
    void addTime() {
        if (second != annotatedSecond && second != 0) {
            put(bytes(Annotation.time(second)));
        }
        annotatedSecond = second;
    }

    /// Adds a line that is not a record.
    void add(String line) {
        put(bytes(line));
    }

    /// Adds a frame; the memory of a large one must stay valid until [#write] returns.
    ///
    /// @return false if there is no room: call [#write] first
    boolean add(long frame, long position) {
        int length = Frame.length(frame);
        if (large != null || (!isEmpty() && at + (long) length + OVERHEAD_BYTES_MAX > BYTES_MAX)) {
            return false;
        }
        if (isEmpty()) {
            start = position;
        }
        addTime();
        int flags = Frame.flags(frame);
        long payload = Frame.payload(frame);
        if ((flags & Frame.EPOCH) != 0) {
            var begun = Frame.epochOf(frame, position);
            epoch = begun.epoch();
            put(bytes(Annotation.epoch(epoch, position, begun.coordinator())));
        } else if ((flags & Frame.NOOP) != 0) {
            put(bytes(Annotation.noop(position, length)));
        } else {
            select(Frame.db(frame));
            boolean transaction = (flags & Frame.TRANSACTION) != 0;
            if (transaction) {
                put(RecordText.MULTI);
            }
            putPayload(payload, length);
            if (transaction) {
                put(RecordText.EXEC);
                db = NO_DB; // the record may have selected another one
            }
        }
        return true;
    }

    private void select(int wanted) {
        if (db == wanted) {
            return;
        }
        put(RecordText.SELECT);
        Memory.putByte(address + at++, (byte) ('0' + Numbers.lengthOf(wanted)));
        put(LINE_END);
        at += Numbers.write(address + at, wanted);
        put(LINE_END);
        db = wanted;
    }

    private void putPayload(long payload, int length) {
        if (length > LARGE_BYTES) {
            large = Memory.segment(payload, length).asByteBuffer();
            largeAt = at;
        } else {
            Memory.copy(payload, address + at, length);
            at += length;
        }
    }

    private void put(byte[] bytes) {
        Memory.copy(bytes, 0, address + at, bytes.length);
        at += bytes.length;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /// The length of the annotation and the bytes.
    long bytesToWrite() {
        return line().length() + Annotation.CRC_BYTES + contentBytes();
    }

    private long contentBytes() {
        var middle = large;
        return (long) at - GAP_BYTES + (middle == null ? 0 : middle.remaining());
    }

    private String line() {
        return Annotation.batch(start, epoch, contentBytes());
    }

    /// Decides what happens if the disk is full.
    interface FullDisk {
        /// Returns when the write should continue, or throws to end it.
        void awaitRoom(DiskFullException error) throws IOException;
    }

    /// Writes the annotation and the bytes, and clears the batch.
    ///
    /// @param crcBefore checksum of the previous annotation
    /// @return the checksum of this one
    int write(Disk.DiskFile file, int crcBefore, FullDisk full) throws IOException {
        var middle = large;
        var line = line();
        chain.after(crcBefore).add(line);
        if (middle == null) {
            chain.add(range(GAP_BYTES, at));
        } else {
            chain.add(range(GAP_BYTES, largeAt)).add(middle.duplicate()).add(range(largeAt, at));
        }
        int crc = chain.value();
        var head = bytes(line + "crc=" + AnnotationChecksum.digits(crc) + "\r\n");
        Memory.copy(head, 0, address + GAP_BYTES - head.length, head.length);
        if (middle == null) {
            writeAll(file, range(GAP_BYTES - head.length, at), full);
        } else {
            writeAll(file, range(GAP_BYTES - head.length, largeAt), full);
            writeAll(file, middle, full);
            writeAll(file, range(largeAt, at), full);
        }
        at = GAP_BYTES;
        large = null;
        return crc;
    }

    private static void writeAll(Disk.DiskFile file, ByteBuffer bytes, FullDisk full) throws IOException {
        while (bytes.hasRemaining()) {
            try {
                file.write(bytes);
            } catch (DiskFullException e) {
                full.awaitRoom(e);
            }
        }
    }

    private ByteBuffer range(int from, int to) {
        return buffer.slice(from, to - from);
    }

    /// Frees the buffer. The garbage collector would do so too late if `appendonly` is switched often.
    void release() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }
}
