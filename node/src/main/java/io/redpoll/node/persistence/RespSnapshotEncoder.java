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
    private static final int PIECE_BYTES = 256 << 10;
    private static final int NO_DATABASE = -1;
    private static final byte[] SELECT = ascii("SELECT");
    private static final byte[] FUNCTION = ascii("FUNCTION");
    private static final byte[] LOAD = ascii("LOAD");

    /// Used by the thread that runs the snapshot.
    private final Part snapshotThreadPart;

    /// Used by all other threads.
    private final OverwrittenRecords<Part> overwrittenRecords;

    /// @param directory for pieces that do not fit under the ceiling
    public RespSnapshotEncoder(Path directory, MemoryCeiling ceiling) {
        snapshotThreadPart = new Part(new PieceQueue(directory, "values-", ceiling));
        overwrittenRecords =
                new OverwrittenRecords<>(purpose -> new Part(new PieceQueue(directory, purpose, ceiling)), Part::size);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /// Commands that are being collected.
    private static final class Part implements SnapshotSink {
        private final RespWriter currentPiece = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        private final KeyCommandWriter keyCommandWriter =
                new KeyCommandWriter(currentPiece, this::splitValueIfPieceFull);
        private final PieceQueue pieces;
        private int selectedDatabase = NO_DATABASE;
        private long recordCount;

        Part(PieceQueue pieces) {
            this.pieces = pieces;
            currentPiece.setGrowthCheck(bytes -> pieces.reserveMemoryFor(bytes - currentPiece.size()));
        }

        @Override
        public boolean shouldEndBatch() {
            return size() >= FLUSH_THRESHOLD_BYTES;
        }

        @Override
        public void onString(int keysDatabase, Slice key, Slice value, long expiresAtMs, int mark) {
            writeSelectIfNeeded(keysDatabase);
            if (value.length() > pieces.stringSplitThresholdBytes()) {
                keyCommandWriter.writeStringInParts(key, value, expiresAtMs, PIECE_BYTES);
            } else {
                keyCommandWriter.onString(keysDatabase, key, value, expiresAtMs, mark);
            }
            recordCount++;
            endPieceIfFull();
        }

        @Override
        public void onCollection(int keysDatabase, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            writeSelectIfNeeded(keysDatabase);
            keyCommandWriter.onCollection(keysDatabase, key, value, expiresAtMs, mark);
            recordCount++;
            endPieceIfFull();
        }

        private void writeSelectIfNeeded(int keysDatabase) {
            if (keysDatabase != selectedDatabase) {
                currentPiece.array(2);
                currentPiece.bulk(SELECT);
                currentPiece.bulk(keysDatabase);
                selectedDatabase = keysDatabase;
            }
        }

        private void endPieceIfFull() {
            if (currentPiece.size() >= PIECE_BYTES) {
                endPiece();
            }
        }

        /// Lets a piece end between two commands of the same value, because a value may need more than one piece.
        private void splitValueIfPieceFull() {
            int current = selectedDatabase;
            endPieceIfFull();
            writeSelectIfNeeded(current);
        }

        private void endPiece() {
            var piece = currentPiece.takeBuffer();
            if (piece != null) {
                pieces.add(piece);
            }
            selectedDatabase = NO_DATABASE;
        }

        long size() {
            return pieces.totalBytes() + currentPiece.size();
        }

        @Nullable
        ByteBuf takePiece() {
            if (pieces.isEmpty()) {
                endPiece();
            }
            return pieces.isEmpty() ? null : pieces.remove();
        }

        void releaseBuffers() {
            currentPiece.release();
            pieces.close();
        }
    }

    /// Begins with the libraries of functions. Called at the moment of the snapshot.
    ///
    /// @param texts source texts of all libraries
    public void writeLibraries(List<byte[]> texts) {
        for (var code : texts) {
            snapshotThreadPart.currentPiece.array(3);
            snapshotThreadPart.currentPiece.bulk(FUNCTION);
            snapshotThreadPart.currentPiece.bulk(LOAD);
            snapshotThreadPart.currentPiece.bulk(code);
            snapshotThreadPart.endPieceIfFull();
        }
    }

    @Override
    public SnapshotSink forScanThread() {
        return snapshotThreadPart;
    }

    @Override
    public SnapshotSink forLargeValues() {
        return overwrittenRecords.largeValueSink();
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        overwrittenRecords.smallValueSink().onString(database, key, value, expiresAtMs, mark);
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        overwrittenRecords.smallValueSink().onCollection(database, key, value, expiresAtMs, mark);
    }

    @Override
    public long pendingBytes() {
        return snapshotThreadPart.size() + overwrittenRecords.totalPendingBytes();
    }

    @Override
    public @Nullable ByteBuf takePendingBytes() {
        var piece = snapshotThreadPart.takePiece();
        return piece != null ? piece : overwrittenRecords.takePiece(_ -> true, Part::takePiece);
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
        return snapshotThreadPart.recordCount + overwrittenRecords.sumOverParts(part -> part.recordCount);
    }

    @Override
    public void close() {
        overwrittenRecords.close(Part::releaseBuffers);
        snapshotThreadPart.releaseBuffers();
    }
}
