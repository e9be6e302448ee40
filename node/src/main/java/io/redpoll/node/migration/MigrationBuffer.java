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
    private static final int CHUNK_BYTES = 256 << 10;

    /// This many pieces are always allowed, so that slots can move away from a node that is short of memory.
    private static final int CHUNKS_WITHOUT_MEMORY_CHECK = 16;

    /// The limit if there is no ceiling. Commands repeat their key, so they may be far larger than their value.
    private static final long BUFFERED_BYTES_MAX =
            Math.max(Integer.MAX_VALUE, ProcessMemoryLimit.ofProcessOrMachine().limitBytes() / 3);

    private final RespWriter currentChunk = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final KeyCommandWriter keyCommandWriter = new KeyCommandWriter(currentChunk, this::endChunkIfFull);
    private final Queue<ByteBuf> fullChunks = new ArrayDeque<>();
    private final MemoryCeiling memoryCeiling;
    private final MemoryReservation memoryReservation;
    private long forwardedCommandBytes;
    private long fullChunkBytes;

    MigrationBuffer(MemoryCeiling memoryCeiling) {
        this.memoryCeiling = memoryCeiling;
        this.memoryReservation = new MemoryReservation(memoryCeiling);
        currentChunk.setGrowthCheck(bytes -> requireRoom(bytes - currentChunk.size()));
    }

    /// Adds a command in RESP.
    void addCommand(long address, int length) {
        currentChunk.raw(address, length);
        forwardedCommandBytes += length;
        endChunkIfFull();
    }

    /// The bytes of all calls of [#addCommand(long, int)].
    long forwardedCommandBytes() {
        return forwardedCommandBytes;
    }

    /// Adds an UNLINK, which deletes the target's copy of a key before the key is sent again.
    void addUnlink(byte[] keyName) {
        currentChunk.array(2);
        currentChunk.bulk(UNLINK);
        currentChunk.bulk(keyName);
    }

    @Override
    public void onString(int database, Slice key, Slice value, long expiresAtMs, int accessMark) {
        keyCommandWriter.onString(database, key, value, expiresAtMs, accessMark);
        endChunkIfFull();
    }

    @Override
    public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int accessMark) {
        keyCommandWriter.onCollection(database, key, value, expiresAtMs, accessMark);
        endChunkIfFull();
    }

    /// Begins to add a large value in parts, each of which fills the buffer.
    PartialCopy beginPartialCopy(Slice key, Access access) {
        return new PartialCopy(key, access, CHUNK_BYTES, currentChunk, this::endChunkIfFull);
    }

    private void endChunkIfFull() {
        if (currentChunk.size() >= CHUNK_BYTES) {
            fullChunkBytes += currentChunk.size();
            fullChunks.add(currentChunk.takeBuffer());
            requireRoom(CHUNK_BYTES);
            currentChunk.reserve(
                    CHUNK_BYTES + CHUNK_BYTES / 4); // so that it need not grow, unless its last command is large
        }
    }

    /// Whether the commands for a value of this size are likely to fit. They are often larger than the value.
    boolean hasRoom(long valueBytes) {
        long bytes = 3 * valueBytes + CHUNK_BYTES;
        return fullChunkBytes + bytes <= BUFFERED_BYTES_MAX
                && !memoryCeiling.isNearCeiling()
                && bytes <= memoryCeiling.availableBytes();
    }

    private void requireRoom(long bytes) {
        memoryReservation.close();
        if ((fullChunkBytes + bytes) / CHUNK_BYTES > CHUNKS_WITHOUT_MEMORY_CHECK
                && (fullChunkBytes > BUFFERED_BYTES_MAX
                        || memoryCeiling.isNearCeiling()
                        || bytes > memoryCeiling.availableBytes()
                        || !memoryReservation.tryGrowTo(bytes))) {
            var reason = "not enough memory to copy a large value";
            throw new UncheckedIOException(reason, new IOException(reason));
        }
    }

    @Override
    public boolean shouldEndBatch() {
        return !fullChunks.isEmpty();
    }

    /// Returns the next piece, which the caller must release; null if there is none.
    @Nullable
    ByteBuf takeNextChunk() {
        memoryReservation.close();
        var chunk = fullChunks.poll();
        if (chunk == null) {
            return currentChunk.takeBuffer();
        }
        fullChunkBytes -= chunk.readableBytes();
        return chunk;
    }

    @Override
    public void close() {
        for (var chunk = takeNextChunk(); chunk != null; chunk = takeNextChunk()) {
            chunk.release();
        }
    }
}
