package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.rdb.RdbOpcode;
import io.redpoll.node.rdb.RdbWriter;
import io.redpoll.node.rdb.SavedPosition;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Converts a snapshot to an RDB file, without the checksum at its end.
///
/// The file is the concatenation of all pieces. The thread that runs the snapshot has one buffer, and all other threads
/// share two more, so that they wait only for each other. The snapshot's thread takes pieces from all buffers.
final class RdbSnapshotEncoder implements SnapshotEncoder {
    private static final int NO_DATABASE = -1;

    /// Somewhat more than the usual size of a piece.
    private static final int BUFFER_BYTES = SnapshotFileWriter.PIECE_BYTES + (64 << 10);

    /// A buffer that has reached this size is continued in a new buffer, because a large value may not fit into a
    /// single one.
    private static final int SPLIT_BYTES = 16 << 20;

    /// Replaces [#SPLIT_BYTES] if the process has a memory limit.
    private static final int LIMITED_SPLIT_BYTES = 1 << 20;

    private final Keyspace keyspace;
    private final RdbVersion version;
    private final boolean savesIdleTime;
    private final boolean savesFrequency;
    private final long[] keys;
    private final long[] volatileKeys;
    private final AtomicIntegerArray begun;
    private final AtomicLong records = new AtomicLong();
    private final NativeBytes textBytes = new NativeBytes();

    /// Used by the thread that runs the snapshot.
    private final Part walked;

    /// Used by all other threads.
    private final OverwrittenRecords<Part> overwritten;

    /// Null if nothing is compressed. Used by the thread that takes pieces.
    private final @Nullable RdbWriter compressing;

    /// The part with the rest of a value, if the last piece ended within it. Used by the thread that takes pieces.
    private @Nullable Part unfinished;

    /// @param policy determines whether the file contains when or how often keys were used
    /// @param version the version of the RDB format
    /// @param directory for pieces that do not fit under the ceiling
    RdbSnapshotEncoder(
            Keyspace keyspace,
            EvictionPolicy policy,
            boolean compresses,
            RdbVersion version,
            Path directory,
            MemoryCeiling ceiling) {
        int splitBytes = ceiling.bytes() == 0 ? SPLIT_BYTES : LIMITED_SPLIT_BYTES;
        this.walked = new Part(new PieceQueue(directory, "values-", ceiling), splitBytes);
        this.overwritten = new OverwrittenRecords<>(
                purpose -> new Part(new PieceQueue(directory, purpose, ceiling), splitBytes), Part::size);
        this.version = version;
        this.keyspace = keyspace;
        this.savesFrequency = policy.tracksFrequency();
        this.savesIdleTime = policy.tracksRecency();
        this.keys = new long[keyspace.databaseCount()];
        this.volatileKeys = new long[keyspace.databaseCount()];
        this.begun = new AtomicIntegerArray(keyspace.databaseCount());
        this.compressing =
                compresses ? new RdbWriter().withInitialBytes(BUFFER_BYTES).withCompression(true) : null;
        walked.writer.withCompressibleRanges(compresses);
        overwritten.forEach(part -> part.writer.withCompressibleRanges(compresses));
    }

    /// Bytes that are being collected.
    private final class Part implements SnapshotSink {
        final RdbWriter writer = new RdbWriter().withInitialBytes(BUFFER_BYTES);
        private final PieceQueue full;
        private int database = NO_DATABASE;

        Part(PieceQueue full, int splitBytes) {
            this.full = full;
            writer.withSplitting(splitBytes, full.stringBytesMax(), this::enqueue);
        }

        /// Appends the positions of the strings and their number to the bytes, because they could fill the heap.
        private void enqueue(RdbWriter.Piece piece) {
            int capacity = piece.bytes.writerIndex() + (piece.compressibleRanges.length + 1) * Integer.BYTES;
            var bytes = GrowingBuffers.resize(piece.bytes, capacity);
            for (int number : piece.compressibleRanges) {
                bytes.writeInt(number);
            }
            full.add(bytes.writeInt(piece.compressibleRanges.length));
        }

        private RdbWriter.Piece dequeue() {
            var bytes = full.remove();
            var strings = new int[bytes.getInt(bytes.writerIndex() - Integer.BYTES)];
            int end = bytes.writerIndex() - (strings.length + 1) * Integer.BYTES;
            Arrays.setAll(strings, i -> bytes.getInt(end + i * Integer.BYTES));
            return new RdbWriter.Piece(bytes.writerIndex(end), strings);
        }

        long size() {
            return full.size() + writer.size();
        }

        @Override
        public boolean isFull() {
            return size() >= FULL_BYTES;
        }

        @Override
        public void string(int keysDatabase, Slice key, Slice value, long expiresAtMs, int mark) {
            before(keysDatabase, expiresAtMs, mark);
            writer.writeEntry(key, value);
        }

        @Override
        public void elements(int keysDatabase, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            before(keysDatabase, expiresAtMs, mark);
            writer.writeEntry(key, value);
        }

        private void before(int keysDatabase, long expiresAtMs, int mark) {
            if (keysDatabase != database) {
                select(keysDatabase);
            }
            if (expiresAtMs != Strings.NO_EXPIRY) {
                writer.writeByte(RdbOpcode.EXPIRES_MS);
                writer.writeLittleEndian(expiresAtMs, 8);
            }
            if (savesIdleTime) {
                writer.writeByte(RdbOpcode.IDLE);
                writer.writeLength(keyspace.idleSeconds(mark));
            } else if (savesFrequency) {
                writer.writeByte(RdbOpcode.FREQUENCY);
                writer.writeByte(keyspace.frequency(mark));
            }
            records.incrementAndGet();
        }

        private void select(int number) {
            writer.writeByte(RdbOpcode.SELECT_DATABASE);
            writer.writeLength(number);
            database = number;
            if (begun.compareAndSet(number, 0, 1)) {
                writer.writeByte(RdbOpcode.RESIZE_DATABASE);
                writer.writeLength(keys[number]);
                writer.writeLength(volatileKeys[number]);
            }
        }

        /// Takes the next piece of the written bytes. The piece after it begins with its database number, unless this
        /// piece ends in the middle of a value.
        RdbWriter.@Nullable Piece take() {
            if (!full.isEmpty()) {
                unfinished = this;
                return dequeue();
            }
            unfinished = null;
            database = NO_DATABASE;
            return writer.takePiece();
        }

        void close() {
            writer.close();
            full.close();
        }
    }

    /// Writes everything that precedes the keys. Called at the moment of the snapshot.
    ///
    /// @param redisVersion the server version that is written into the file
    /// @param base the rewrite for which the file is the base; null for a separate file
    /// @param position the journal position for [SavedPosition]; empty to leave it out
    /// @param libraries source texts of the libraries of functions
    void begin(String redisVersion, long nowMs, @Nullable Rewrite base, String position, List<byte[]> libraries) {
        for (int i = 0; i < keys.length; i++) {
            keys[i] = keyspace.size(i);
            volatileKeys[i] = keyspace.volatileKeyCount(i);
        }
        overwritten.forEach(part -> part.writer.writes(version, nowMs));
        var writer = walked.writer.writes(version, nowMs);
        writer.writeHeader();
        if (base != null) {
            writer.writeByte(RdbOpcode.AUX);
            writer.writePlainString(text(Rewrite.AUX_FIELD_NAME));
            writer.writePlainString(text(base.auxFieldValue()));
        }
        aux("redis-ver", redisVersion);
        aux("redis-bits", "64");
        aux("ctime", Long.toString(nowMs / 1000));
        aux("used-mem", Long.toString(keyspace.usedMemory()));
        aux("aof-base", base != null ? "1" : "0");
        if (!position.isEmpty()) {
            aux(SavedPosition.AUX_FIELD_NAME, position);
        }
        for (var library : libraries) {
            writer.writeByte(RdbOpcode.FUNCTION);
            writer.writePlainString(library);
        }
    }

    private void aux(String name, String value) {
        var writer = walked.writer;
        writer.writeByte(RdbOpcode.AUX);
        writer.writeString(text(name));
        writer.writeString(text(value));
    }

    /// The text in UTF-8; valid until the next call.
    private Slice text(String text) {
        return textBytes.of(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public SnapshotSink ofWalk() {
        return walked;
    }

    @Override
    public SnapshotSink ofLargeValues() {
        return overwritten.ofLargeValues();
    }

    @Override
    public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        overwritten.ofSmallValues().string(database, key, value, expiresAtMs, mark);
    }

    @Override
    public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        overwritten.ofSmallValues().elements(database, key, value, expiresAtMs, mark);
    }

    @Override
    public void end() {
        walked.writer.writeByte(RdbOpcode.END);
    }

    @Override
    public long size() {
        return walked.size() + overwritten.size();
    }

    @Override
    public void onGrowth(LongConsumer listener) {
        overwritten.onGrowth(listener);
    }

    @Override
    public boolean isOverrun() {
        return overwritten.isOverrun();
    }

    /// Takes the next piece. Strings are compressed here, not when records are added, because here no other thread has
    /// to wait for the compression.
    @Override
    public @Nullable ByteBuf take() {
        var piece = overwritten.take(part -> part == unfinished, Part::take);
        if (piece == null) {
            piece = walked.take();
        }
        if (piece == null) {
            piece = overwritten.take(_ -> true, Part::take);
        }
        if (piece == null) {
            return null;
        }
        var bytes = piece.bytes;
        if (compressing == null || piece.compressibleRanges.length == 0) {
            return bytes;
        }
        compressing.copyAndCompress(bytes.memoryAddress(), bytes.readableBytes(), piece.compressibleRanges);
        bytes.release();
        return compressing.takeBuffer();
    }

    @Override
    public long records() {
        return records.get();
    }

    /// Number of keys in the whole snapshot.
    long totalRecords() {
        return Arrays.stream(keys).sum();
    }

    /// How many hashes were written without the times at which their fields expire.
    long hashesWithoutTimes() {
        return walked.writer.hashesWithDroppedTtls() + overwritten.sum(part -> part.writer.hashesWithDroppedTtls());
    }

    @Override
    public void close() {
        overwritten.close(Part::close);
        walked.close();
        if (compressing != null) {
            compressing.close();
        }
    }
}
