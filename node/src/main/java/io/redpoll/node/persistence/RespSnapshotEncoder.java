package io.redpoll.node.persistence;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.rebuild.KeyCommandWriter;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Converts a snapshot to RESP commands: `SET key value [PXAT ms]`, or the commands that build a collection and
/// PEXPIREAT, with SELECT if the database changes. Under a memory limit, SETRANGE builds a long string.
///
/// Each piece has complete commands and begins with a SELECT.
public final class RespSnapshotEncoder implements SnapshotEncoder {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int NO_DATABASE = -1;
    private static final byte[] SELECT = ascii("SELECT");
    private static final byte[] FUNCTION = ascii("FUNCTION");
    private static final byte[] LOAD = ascii("LOAD");

    /// Used by the thread that runs the snapshot.
    private final Part scanThreadEncoder;

    /// Used by all other threads.
    private final OverwrittenRecords<Part> overwrittenRecords;

    /// @param directory for pieces that do not fit under the ceiling
    public RespSnapshotEncoder(Path directory, MemoryCeiling ceiling) {
        scanThreadEncoder = new Part(new PieceQueue(directory, "values-", ceiling));
        overwrittenRecords = new OverwrittenRecords<>(
                purpose -> new Part(new PieceQueue(directory, purpose, ceiling)), Part::pendingBytes);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /// Commands that are being collected.
    private static final class Part implements SnapshotSink {
        private final RespWriter currentChunk = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        private final KeyCommandWriter keyCommandWriter =
                new KeyCommandWriter(currentChunk, this::splitValueIfChunkFull);
        private final PieceQueue fullChunks;
        private int selectedDatabase = NO_DATABASE;
        private long recordCount;

        Part(PieceQueue fullChunks) {
            this.fullChunks = fullChunks;
            currentChunk.setGrowthCheck(bytes -> fullChunks.reserveMemoryFor(bytes - currentChunk.size()));
        }

        @Override
        public boolean shouldEndBatch() {
            return pendingBytes() >= FLUSH_THRESHOLD_BYTES;
        }

        @Override
        public void onString(int database, Slice key, Slice value, long expiresAtMs, int accessMark) {
            writeSelectIfNeeded(database);
            if (value.length() > fullChunks.stringSplitThresholdBytes()) {
                keyCommandWriter.writeStringInParts(key, value, expiresAtMs, CHUNK_BYTES);
            } else {
                keyCommandWriter.onString(database, key, value, expiresAtMs, accessMark);
            }
            recordCount++;
            endChunkIfFull();
        }

        @Override
        public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int accessMark) {
            writeSelectIfNeeded(database);
            keyCommandWriter.onCollection(database, key, value, expiresAtMs, accessMark);
            recordCount++;
            endChunkIfFull();
        }

        private void writeSelectIfNeeded(int database) {
            if (database != selectedDatabase) {
                currentChunk.array(2);
                currentChunk.bulk(SELECT);
                currentChunk.bulk(database);
                selectedDatabase = database;
            }
        }

        private void endChunkIfFull() {
            if (currentChunk.size() >= CHUNK_BYTES) {
                endChunk();
            }
        }

        /// Lets a piece end between two commands of the same value, because a value may need more than one piece.
        private void splitValueIfChunkFull() {
            int database = selectedDatabase;
            endChunkIfFull();
            writeSelectIfNeeded(database);
        }

        private void endChunk() {
            var chunk = currentChunk.takeBuffer();
            if (chunk != null) {
                fullChunks.add(chunk);
            }
            selectedDatabase = NO_DATABASE;
        }

        long pendingBytes() {
            return fullChunks.totalBytes() + currentChunk.size();
        }

        @Nullable
        ByteBuf takeNextChunk() {
            if (fullChunks.isEmpty()) {
                endChunk();
            }
            return fullChunks.isEmpty() ? null : fullChunks.removeFirstChunk();
        }

        void releaseBuffers() {
            currentChunk.release();
            fullChunks.close();
        }
    }

    /// Begins with the libraries of functions. Called at the moment of the snapshot.
    ///
    /// @param librarySources source texts of all libraries
    public void writeLibraries(List<byte[]> librarySources) {
        for (var librarySource : librarySources) {
            scanThreadEncoder.currentChunk.array(3);
            scanThreadEncoder.currentChunk.bulk(FUNCTION);
            scanThreadEncoder.currentChunk.bulk(LOAD);
            scanThreadEncoder.currentChunk.bulk(librarySource);
            scanThreadEncoder.endChunkIfFull();
        }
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
    public long pendingBytes() {
        return scanThreadEncoder.pendingBytes() + overwrittenRecords.totalPendingBytes();
    }

    @Override
    public @Nullable ByteBuf takePendingBytes() {
        var chunk = scanThreadEncoder.takeNextChunk();
        return chunk != null ? chunk : overwrittenRecords.takeEncodedChunk(_ -> true, Part::takeNextChunk);
    }

    @Override
    public void setPendingBytesListener(LongConsumer listener) {
        overwrittenRecords.setGrowthListener(listener);
    }

    @Override
    public boolean hasBufferOverflowed() {
        return overwrittenRecords.hasOverflowed();
    }

    @Override
    public long recordCount() {
        return scanThreadEncoder.recordCount + overwrittenRecords.sumOverEncoders(part -> part.recordCount);
    }

    @Override
    public void close() {
        overwrittenRecords.close(Part::releaseBuffers);
        scanThreadEncoder.releaseBuffers();
    }
}
