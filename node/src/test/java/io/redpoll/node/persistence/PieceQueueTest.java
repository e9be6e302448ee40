package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PieceQueueTest {
    private static final int PIECE_BYTES = 500_000;

    private final MemoryCeiling full = new MemoryCeiling(256 << 20, () -> 256 << 20, () -> 0);

    @TempDir
    Path directory;

    @Test
    void piecesKeepTheirOrderAcrossMemoryAndFile() {
        try (var queue = new PieceQueue(directory, "", full)) {
            int added = 0;
            int removed = 0;
            for (int count : new int[] {10, 7, 12, 0, 9, 0}) {
                while (added - removed < count) {
                    queue.add(Unpooled.directBuffer().writeZero(PIECE_BYTES).setInt(0, added++));
                }
                while (added - removed > count) {
                    var piece = queue.removeFirstChunk();
                    assertEquals(removed++, piece.getInt(0));
                    piece.release();
                }
                assertEquals((long) count * PIECE_BYTES, queue.totalBytes());
                assertFalse(Files.exists(TemporaryFile.tempPathIn(directory, "", "rdb")));
            }
        }
    }

    @Test
    void largePieceKeepsItsMemoryReservedUntilItIsQueued() {
        var ceiling = new MemoryCeiling(256 << 20, () -> 150 << 20, () -> 0);
        try (var queue = new PieceQueue(directory, "", ceiling)) {
            queue.reserveMemoryFor(40 << 20);
            assertFalse(ceiling.tryReserve(40 << 20));

            queue.add(Unpooled.directBuffer());
            assertTrue(ceiling.tryReserve(40 << 20));
        }
    }

    @Test
    void spillFileErrorFailsTheSnapshotButNotTheWrite() {
        var keyspace = new Keyspace(new KeyspaceConfig(), new Slab(1L << 30), () -> 1);
        try (var encoder = new RespSnapshotEncoder(directory.resolve("missing"), full)) {
            set(keyspace, "x".repeat(5_000_000));
            var snapshot = keyspace.beginSnapshot(encoder, () -> {});
            set(keyspace, "new");
            var writer = new SnapshotFileWriter(snapshot, encoder, piece -> {}, false, bytes -> {});
            assertThrows(IOException.class, () -> writer.writeFile());
        } finally {
            keyspace.close();
        }
    }

    private static void set(Keyspace keyspace, String value) {
        var key = Slice.of("key");
        var access = keyspace.openAccess();
        keyspace.locks().lock(key.slot());
        access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
        access.strings().set(key, Slice.of(value), Strings.NO_EXPIRY);
        keyspace.locks().unlock(key.slot());
        access.close();
    }
}
