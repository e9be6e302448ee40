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
    private static final byte[] SELECT = word("SELECT");
    private static final byte[] FUNCTION = word("FUNCTION");
    private static final byte[] LOAD = word("LOAD");

    /// Used by the thread that runs the snapshot.
    private final Part walked;

    /// Used by all other threads.
    private final OverwrittenRecords<Part> overwritten;

    /// @param directory for pieces that do not fit under the ceiling
    public RespSnapshotEncoder(Path directory, MemoryCeiling ceiling) {
        walked = new Part(new PieceQueue(directory, "values-", ceiling));
        overwritten =
                new OverwrittenRecords<>(purpose -> new Part(new PieceQueue(directory, purpose, ceiling)), Part::size);
    }

    private static byte[] word(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /// Commands that are being collected.
    private static final class Part implements SnapshotSink {
        private final RespWriter text = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        private final KeyCommandWriter keys = new KeyCommandWriter(text, this::betweenCommands);
        private final PieceQueue pieces;
        private int database = NO_DATABASE;
        private long records;

        Part(PieceQueue pieces) {
            this.pieces = pieces;
            text.setGrowthCheck(bytes -> pieces.reserve(bytes - text.size()));
        }

        @Override
        public boolean isFull() {
            return size() >= FULL_BYTES;
        }

        @Override
        public void string(int keysDatabase, Slice key, Slice value, long expiresAtMs, int mark) {
            select(keysDatabase);
            if (value.length() > pieces.stringBytesMax()) {
                keys.writeStringInParts(key, value, expiresAtMs, PIECE_BYTES);
            } else {
                keys.string(keysDatabase, key, value, expiresAtMs, mark);
            }
            records++;
            endRecord();
        }

        @Override
        public void elements(int keysDatabase, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            select(keysDatabase);
            keys.elements(keysDatabase, key, value, expiresAtMs, mark);
            records++;
            endRecord();
        }

        private void select(int keysDatabase) {
            if (keysDatabase != database) {
                text.array(2);
                text.bulk(SELECT);
                text.bulk(keysDatabase);
                database = keysDatabase;
            }
        }

        private void endRecord() {
            if (text.size() >= PIECE_BYTES) {
                endPiece();
            }
        }

        /// Lets a piece end between two commands of the same value, because a value may need more than one piece.
        private void betweenCommands() {
            int current = database;
            endRecord();
            select(current);
        }

        private void endPiece() {
            var piece = text.takeBuffer();
            if (piece != null) {
                pieces.add(piece);
            }
            database = NO_DATABASE;
        }

        long size() {
            return pieces.size() + text.size();
        }

        @Nullable
        ByteBuf take() {
            if (pieces.isEmpty()) {
                endPiece();
            }
            return pieces.isEmpty() ? null : pieces.remove();
        }

        void clear() {
            text.release();
            pieces.close();
        }
    }

    /// Begins with the libraries of functions. Called at the moment of the snapshot.
    ///
    /// @param texts source texts of all libraries
    public void libraries(List<byte[]> texts) {
        for (var code : texts) {
            walked.text.array(3);
            walked.text.bulk(FUNCTION);
            walked.text.bulk(LOAD);
            walked.text.bulk(code);
            walked.endRecord();
        }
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
    public long size() {
        return walked.size() + overwritten.size();
    }

    @Override
    public @Nullable ByteBuf take() {
        var piece = walked.take();
        return piece != null ? piece : overwritten.take(_ -> true, Part::take);
    }

    @Override
    public void onGrowth(LongConsumer listener) {
        overwritten.onGrowth(listener);
    }

    @Override
    public boolean isOverrun() {
        return overwritten.isOverrun();
    }

    @Override
    public long records() {
        return walked.records + overwritten.sum(part -> part.records);
    }

    @Override
    public void close() {
        overwritten.close(Part::clear);
        walked.clear();
    }
}
