package io.redpoll.node.migration;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.command.KeyCommandWriter;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.proto.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Buffers the commands that create and change keys at the target of a migration.
///
/// The slot is locked while its keys are added, and nothing can be sent during that time. To limit the memory, only the
/// names of further keys are kept once a buffer is full; the caller adds these keys later. A single value is always
/// added completely, whatever its size.
final class MigrationBuffer implements SnapshotSink, AutoCloseable {
    private static final byte[] UNLINK = "UNLINK".getBytes(StandardCharsets.US_ASCII);
    private static final int PIECE_BYTES = 256 << 10;

    /// A key with a longer name is never postponed, because the names of postponed keys are kept in the heap.
    private static final int NAME_BYTES_MAX = 1 << 10;

    private final RespWriter text = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final KeyCommandWriter keys = new KeyCommandWriter(text, this::endIfFull);
    private final Queue<ByteBuf> full = new ArrayDeque<>();
    private List<byte[]> postponed = new ArrayList<>();
    private long hashMin;
    private long addedBytes;

    /// Skips the keys whose hash is below a value, unsigned, because they were added before.
    void skipBelow(long hash) {
        hashMin = hash;
    }

    /// Adds a command in RESP.
    void add(long address, int length) {
        text.raw(address, length);
        addedBytes += length;
        endIfFull();
    }

    /// The bytes of all calls of [#add(long, int)].
    long addedBytes() {
        return addedBytes;
    }

    /// Adds an UNLINK, which deletes the target's copy of a key before the key is sent again.
    void unlink(byte[] name) {
        text.array(2);
        text.bulk(UNLINK);
        text.bulk(name);
    }

    @Override
    public void string(int database, Slice key, Slice value, long expiresAtMs, int mark) {
        if (isNew(key) && !postpones(key)) {
            keys.string(database, key, value, expiresAtMs, mark);
            endIfFull();
        }
    }

    @Override
    public void elements(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
        if (isNew(key) && !postpones(key)) {
            keys.elements(database, key, value, expiresAtMs, mark);
            endIfFull();
        }
    }

    private boolean isNew(Slice key) {
        return hashMin == 0 || Long.compareUnsigned(key.hash(), hashMin) >= 0;
    }

    private boolean postpones(Slice key) {
        boolean postpones = isFull() && key.length() <= NAME_BYTES_MAX;
        if (postpones) {
            postponed.add(key.toBytes());
        }
        return postpones;
    }

    private void endIfFull() {
        if (text.size() >= PIECE_BYTES) {
            full.add(text.take());
            text.reserve(PIECE_BYTES + PIECE_BYTES / 4); // so that it need not grow, unless its last command is large
        }
    }

    @Override
    public boolean isFull() {
        return !full.isEmpty();
    }

    /// Returns the names of the keys that were not written, and forgets them.
    List<byte[]> takePostponed() {
        var taken = postponed;
        postponed = new ArrayList<>();
        return taken;
    }

    /// Returns the next piece, which the caller must release; null if there is none.
    @Nullable
    ByteBuf take() {
        return full.isEmpty() ? text.take() : full.poll();
    }

    @Override
    public void close() {
        for (var piece = take(); piece != null; piece = take()) {
            piece.release();
        }
    }
}
