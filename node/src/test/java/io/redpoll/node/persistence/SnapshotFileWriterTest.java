package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SnapshotFileWriterTest {
    private static final int KEYS = 200;
    private static final int VALUE_BYTES = 50_000;

    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), new Slab(1L << 30), () -> 1);

    @AfterEach
    void close() {
        keyspace.close();
    }

    private void writeAll(String value) {
        var access = keyspace.openAccess();
        for (int i = 0; i < KEYS; i++) {
            var key = Slice.of("key" + i);
            keyspace.locks().lock(key.slot());
            access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
            access.strings().set(key, Slice.of(value.repeat(VALUE_BYTES)), Strings.NO_EXPIRY);
            keyspace.locks().unlock(key.slot());
        }
        access.close();
    }

    /// Writes can be paused only if the buffered bytes are reported even while the disk is busy with a piece.
    @Test
    void pendingBytesAreReported() throws IOException {
        writeAll("a");
        var told = new ArrayList<Long>();
        try (var rdb = new RdbSnapshotEncoder(
                keyspace, EvictionPolicy.NOEVICTION, false, RdbVersion.AUTO, Path.of("."), MemoryCeiling.PROCESS)) {
            var snapshot = keyspace.beginSnapshot(rdb, () -> rdb.writeHeader("7.2.4", 1, null, "", List.of()));
            boolean[] overwrites = {true};
            SnapshotFileWriter.Pieces disk = piece -> {
                if (overwrites[0]) {
                    overwrites[0] = false;
                    writeAll("b");
                    assertTrue(told.getLast() > KEYS * VALUE_BYTES / 2, "told: " + told);
                }
            };
            assertTrue(new SnapshotFileWriter(snapshot, rdb, disk, false, told::add).writeFile());
        }
        assertEquals(0, told.getLast());
    }
}
