package io.redpoll.node.migration;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.rebuild.KeyCommandWriter;
import io.redpoll.node.rebuild.PartialCopy;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Buffers the commands that create and change keys at the target of a migration. Methods that add commands throw
/// [UncheckedIOException] if there is no memory for them.
final class MigrationBuffer implements SnapshotSink, AutoCloseable {
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);
    private static final int PIECE_BYTES = 256 << 10;

    /// This many pieces are always allowed, so that slots can move away from a node that is short of memory.
    private static final int ALWAYS_ALLOWED_PIECES = 16;

    /// The limit if there is no ceiling. Commands repeat their key, so they may be far larger than their value.
    private static final long BYTES_MAX =
            Math.max(Integer.MAX_VALUE, ProcessMemoryLimit.ofProcessOrMachine().limitBytes() / 3);

    private final RespWriter currentPiece = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final KeyCommandWriter keyCommandWriter = new KeyCommandWriter(currentPiece, this::endPieceIfFull);
    private final Queue<ByteBuf> fullPieces = new ArrayDeque<>();
    private final MemoryCeiling ceiling;
    private final MemoryReservation memoryReservation;
    private long addedBytes;
    private long fullPieceBytes;

    MigrationBuffer(MemoryCeiling ceiling) {
        this.ceiling = ceiling;
        this.memoryReservation = new MemoryReservation(ceiling);
        currentPiece.setGrowthCheck(bytes -> requireRoom(bytes - currentPiece.size()));
    }

    /// Adds a command in RESP.
    void addCommand(long address, int length) {
        currentPiece.raw(address, length);
        addedBytes += length;
        endPieceIfFull();
    }

    /// The bytes of all calls of [#addCommand(long, int)].
    long addedBytes() {
        return addedBytes;
    }

    /// Adds an UNLINK, which deletes the target's copy of a key before the key is sent again.
    void addUnlink(byte[] name) {
        currentPiece.array(2);
        currentPiece.bulk(UNLINK);
        currentPiece.bulk(name);
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        keyCommandWriter.onString(database, key, value, expiresAtMs, mark);
        endPieceIfFull();
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        keyCommandWriter.onCollection(database, key, value, expiresAtMs, mark);
        endPieceIfFull();
    }

    /// Begins to add a large value in parts, each of which fills the buffer.
    PartialCopy beginPartialCopy(Slice key, Access access) {
        return new PartialCopy(key, access, PIECE_BYTES, currentPiece, this::endPieceIfFull);
    }

    private void endPieceIfFull() {
        if (currentPiece.size() >= PIECE_BYTES) {
            fullPieceBytes += currentPiece.size();
            fullPieces.add(currentPiece.takeBuffer());
            requireRoom(PIECE_BYTES);
            currentPiece.reserve(
                    PIECE_BYTES + PIECE_BYTES / 4); // so that it need not grow, unless its last command is large
        }
    }

    /// Whether the commands for a value of this size are likely to fit. They are often larger than the value.
    boolean hasRoom(long valueBytes) {
        long bytes = 3 * valueBytes + PIECE_BYTES;
        return fullPieceBytes + bytes <= BYTES_MAX && !ceiling.isNearCeiling() && bytes <= ceiling.availableBytes();
    }

    private void requireRoom(long bytes) {
        memoryReservation.close();
        if ((fullPieceBytes + bytes) / PIECE_BYTES > ALWAYS_ALLOWED_PIECES
                && (fullPieceBytes > BYTES_MAX
                        || ceiling.isNearCeiling()
                        || bytes > ceiling.availableBytes()
                        || !memoryReservation.tryGrowTo(bytes))) {
            var reason = "not enough memory to copy a large value";
            throw new UncheckedIOException(reason, new IOException(reason));
        }
    }

    @Override
    public boolean isFull() {
        return !fullPieces.isEmpty();
    }

    /// Returns the next piece, which the caller must release; null if there is none.
    @Nullable
    ByteBuf takePiece() {
        memoryReservation.close();
        var piece = fullPieces.poll();
        if (piece == null) {
            return currentPiece.takeBuffer();
        }
        fullPieceBytes -= piece.readableBytes();
        return piece;
    }

    @Override
    public void close() {
        for (var piece = takePiece(); piece != null; piece = takePiece()) {
            piece.release();
        }
    }
}
