package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.rdb.RdbHeader;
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
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Converts a snapshot to an RDB file, without the checksum at its end.
///
/// The file is the concatenation of all pieces. The thread that runs the snapshot has one buffer, and all other threads
/// share two more, so that they wait only for each other. The snapshot's thread takes pieces from all buffers.
final class RdbSnapshotEncoder implements SnapshotEncoder {
    private static final Logger LOG = Logger.getLogger(RdbSnapshotEncoder.class.getName());

    private static final int NO_DATABASE = -1;

    /// Somewhat more than the usual size of a piece.
    private static final int BUFFER_BYTES = SnapshotFileWriter.CHUNK_BYTES + (64 << 10);

    /// A buffer that has reached this size is continued in a new buffer, because a large value may not fit into a
    /// single one.
    private static final int CHUNK_BYTES_MAX = 16 << 20;

    /// Replaces [#CHUNK_BYTES_MAX] if the process has a memory limit.
    private static final int CHUNK_BYTES_WITH_CEILING_MAX = 1 << 20;

    private final Keyspace keyspace;
    private final RdbVersion version;
    private final boolean savesIdleTime;
    private final boolean savesLfuCounter;
    private final long[] keyCountByDb;
    private final long[] volatileKeyCountByDb;
    private final AtomicIntegerArray hasResizeHintByDb;
    private final AtomicLong recordCount = new AtomicLong();
    private final NativeBytes auxTextBuffer = new NativeBytes();

    /// Used by the thread that runs the snapshot.
    private final Part scanThreadEncoder;

    /// Used by all other threads.
    private final OverwrittenRecords<Part> overwrittenRecords;

    /// Null if nothing is compressed. Used by the thread that takes pieces.
    private final @Nullable RdbWriter compressingWriter;

    /// The part with the rest of a value, if the last piece ended within it. Used by the thread that takes pieces.
    private @Nullable Part encoderWithSplitValue;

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
        int chunkBytesMax = ceiling.bytes() == 0 ? CHUNK_BYTES_MAX : CHUNK_BYTES_WITH_CEILING_MAX;
        this.scanThreadEncoder = new Part(new PieceQueue(directory, "values-", ceiling), chunkBytesMax);
        this.overwrittenRecords = new OverwrittenRecords<>(
                purpose -> new Part(new PieceQueue(directory, purpose, ceiling), chunkBytesMax), Part::pendingBytes);
        this.version = version;
        this.keyspace = keyspace;
        this.savesLfuCounter = policy.tracksFrequency();
        this.savesIdleTime = policy.tracksRecency();
        this.keyCountByDb = new long[keyspace.databaseCount()];
        this.volatileKeyCountByDb = new long[keyspace.databaseCount()];
        this.hasResizeHintByDb = new AtomicIntegerArray(keyspace.databaseCount());
        this.compressingWriter =
                compresses ? new RdbWriter().withInitialBytes(BUFFER_BYTES).withCompression(true) : null;
        scanThreadEncoder.writer.withRecordingOfStringRanges(compresses);
        overwrittenRecords.forEachEncoder(part -> part.writer.withRecordingOfStringRanges(compresses));
    }

    /// Bytes that are being collected.
    private final class Part implements SnapshotSink {
        final RdbWriter writer = new RdbWriter().withInitialBytes(BUFFER_BYTES);
        private final PieceQueue fullChunks;
        private int selectedDatabase = NO_DATABASE;

        Part(PieceQueue fullChunks, int chunkBytesMax) {
            this.fullChunks = fullChunks;
            writer.withSplitting(chunkBytesMax, fullChunks.stringSplitThresholdBytes(), this::enqueue);
        }

        /// Appends the positions of the strings and their number to the bytes, because they could fill the heap.
        private void enqueue(RdbWriter.Piece piece) {
            int capacity = piece.bytes.writerIndex() + (piece.compressibleRanges.length + 1) * Integer.BYTES;
            var bytes = GrowingBuffers.resize(piece.bytes, capacity);
            for (int rangeValue : piece.compressibleRanges) {
                bytes.writeInt(rangeValue);
            }
            fullChunks.add(bytes.writeInt(piece.compressibleRanges.length));
        }

        private RdbWriter.Piece dequeue() {
            var bytes = fullChunks.removeFirstChunk();
            var compressibleRanges = new int[bytes.getInt(bytes.writerIndex() - Integer.BYTES)];
            int dataEndIndex = bytes.writerIndex() - (compressibleRanges.length + 1) * Integer.BYTES;
            Arrays.setAll(compressibleRanges, i -> bytes.getInt(dataEndIndex + i * Integer.BYTES));
            return new RdbWriter.Piece(bytes.writerIndex(dataEndIndex), compressibleRanges);
        }

        long pendingBytes() {
            return fullChunks.totalBytes() + writer.size();
        }

        @Override
        public boolean shouldEndBatch() {
            return pendingBytes() >= FLUSH_THRESHOLD_BYTES;
        }

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int accessMark) {
            writeRecordPrefix(database, expiresAtMs, accessMark);
            writer.writeEntry(key, value);
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int accessMark) {
            writeRecordPrefix(database, expiresAtMs, accessMark);
            writer.writeEntry(key, value);
        }

        private void writeRecordPrefix(int database, long expiresAtMs, int accessMark) {
            if (database != selectedDatabase) {
                writeSelectDatabase(database);
            }
            if (expiresAtMs != Strings.NO_EXPIRY) {
                writer.writeByte(RdbOpcode.EXPIRES_MS);
                writer.writeLittleEndian(expiresAtMs, 8);
            }
            if (savesIdleTime) {
                writer.writeByte(RdbOpcode.IDLE_SECONDS);
                writer.writeLength(keyspace.idleSeconds(accessMark));
            } else if (savesLfuCounter) {
                writer.writeByte(RdbOpcode.LFU_FREQUENCY);
                writer.writeByte(keyspace.lfuCounter(accessMark));
            }
            recordCount.incrementAndGet();
        }

        private void writeSelectDatabase(int database) {
            writer.writeByte(RdbOpcode.SELECT_DATABASE);
            writer.writeLength(database);
            selectedDatabase = database;
            if (hasResizeHintByDb.compareAndSet(database, 0, 1)) {
                writer.writeByte(RdbOpcode.RESIZE_DATABASE);
                writer.writeLength(keyCountByDb[database]);
                writer.writeLength(volatileKeyCountByDb[database]);
            }
        }

        /// Takes the next piece of the written bytes. The piece after it begins with its database number, unless this
        /// piece ends in the middle of a value.
        RdbWriter.@Nullable Piece takeNextChunk() {
            if (!fullChunks.isEmpty()) {
                encoderWithSplitValue = this;
                return dequeue();
            }
            encoderWithSplitValue = null;
            selectedDatabase = NO_DATABASE;
            return writer.extractPiece();
        }

        void close() {
            writer.close();
            fullChunks.close();
        }
    }

    /// Writes everything that precedes the keys. Called at the moment of the snapshot.
    ///
    /// @param redisVersion the server version that is written into the file
    /// @param aofRewrite the rewrite for which the file is the base; null for a separate file
    /// @param savedPositionText the journal position for [SavedPosition]; empty to leave it out
    /// @param librarySources source texts of the libraries of functions
    void writeHeader(
            String redisVersion,
            long nowMs,
            @Nullable Rewrite aofRewrite,
            String savedPositionText,
            List<byte[]> librarySources) {
        for (int i = 0; i < keyCountByDb.length; i++) {
            keyCountByDb[i] = keyspace.keyCount(i);
            volatileKeyCountByDb[i] = keyspace.volatileKeyCount(i);
        }
        overwrittenRecords.forEachEncoder(part -> part.writer.withVersion(version, nowMs));
        var writer = scanThreadEncoder.writer.withVersion(version, nowMs);
        writer.writeHeader();
        if (aofRewrite != null) {
            writer.writeByte(RdbOpcode.AUX_FIELD);
            writer.writePlainString(utf8Slice(Rewrite.RDB_AUX_FIELD_NAME));
            writer.writePlainString(utf8Slice(aofRewrite.rdbAuxFieldValue()));
        }
        writeAuxField("redis-ver", redisVersion);
        writeAuxField("redis-bits", "64");
        writeAuxField(RdbHeader.OWN_AUX_FIELD_NAME, "1");
        writeAuxField("ctime", Long.toString(nowMs / 1000));
        writeAuxField("used-mem", Long.toString(keyspace.usedMemory()));
        writeAuxField("aof-base", aofRewrite != null ? "1" : "0");
        if (!savedPositionText.isEmpty()) {
            writeAuxField(SavedPosition.AUX_FIELD_NAME, savedPositionText);
        }
        if (!librarySources.isEmpty() && !version.hasRedis7Features()) {
            LOG.log(
                    Level.WARNING,
                    "The RDB file lacks {0} libraries of functions: the format that rdb-version selects cannot store them",
                    Integer.toString(librarySources.size()));
            return;
        }
        for (var library : librarySources) {
            writer.writeByte(RdbOpcode.FUNCTION_LIBRARY);
            writer.writePlainString(library);
        }
    }

    private void writeAuxField(String name, String value) {
        var writer = scanThreadEncoder.writer;
        writer.writeByte(RdbOpcode.AUX_FIELD);
        writer.writeString(utf8Slice(name));
        writer.writeString(utf8Slice(value));
    }

    /// The text in UTF-8; valid until the next call.
    private Slice utf8Slice(String text) {
        return auxTextBuffer.copyOf(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public SnapshotSink forScanThread() {
        return scanThreadEncoder;
    }

    @Override
    public SnapshotSink forLargeValues() {
        return overwrittenRecords.largeValueSink();
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int accessMark) {
        overwrittenRecords.smallValueSink().onString(database, key, value, expiresAtMs, accessMark);
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int accessMark) {
        overwrittenRecords.smallValueSink().onCollection(database, key, value, expiresAtMs, accessMark);
    }

    @Override
    public void writeTrailer() {
        scanThreadEncoder.writer.writeByte(RdbOpcode.END_OF_FILE);
    }

    @Override
    public long pendingBytes() {
        return scanThreadEncoder.pendingBytes() + overwrittenRecords.totalPendingBytes();
    }

    @Override
    public void setPendingBytesListener(LongConsumer listener) {
        overwrittenRecords.setGrowthListener(listener);
    }

    @Override
    public boolean hasBufferOverflowed() {
        return overwrittenRecords.hasOverflowed();
    }

    /// Takes the next piece. Strings are compressed here, not when records are added, because here no other thread has
    /// to wait for the compression.
    @Override
    public @Nullable ByteBuf takePendingBytes() {
        var chunk = overwrittenRecords.takeEncodedChunk(part -> part == encoderWithSplitValue, Part::takeNextChunk);
        if (chunk == null) {
            chunk = scanThreadEncoder.takeNextChunk();
        }
        if (chunk == null) {
            chunk = overwrittenRecords.takeEncodedChunk(_ -> true, Part::takeNextChunk);
        }
        if (chunk == null) {
            return null;
        }
        var bytes = chunk.bytes;
        if (compressingWriter == null || chunk.compressibleRanges.length == 0) {
            return bytes;
        }
        compressingWriter.copyAndCompress(bytes.memoryAddress(), bytes.readableBytes(), chunk.compressibleRanges);
        bytes.release();
        return compressingWriter.takeBuffer();
    }

    @Override
    public long recordCount() {
        return recordCount.get();
    }

    /// Number of keys in the whole snapshot.
    long totalKeyCount() {
        return Arrays.stream(keyCountByDb).sum();
    }

    /// See [RdbWriter#highestType()].
    boolean hasTypeAbove(int rdbType) {
        return scanThreadEncoder.writer.highestType() > rdbType
                || overwrittenRecords.sumOverEncoders(part -> part.writer.highestType() > rdbType ? 1 : 0) > 0;
    }

    /// How many hashes were written without the times at which their fields expire.
    long hashesWithLostFieldExpiry() {
        return scanThreadEncoder.writer.hashesWithDroppedTtls()
                + overwrittenRecords.sumOverEncoders(part -> part.writer.hashesWithDroppedTtls());
    }

    @Override
    public void close() {
        overwrittenRecords.close(Part::close);
        scanThreadEncoder.close();
        if (compressingWriter != null) {
            compressingWriter.close();
        }
    }
}
