package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static io.redpoll.testing.Need.ROOT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A process whose disk is full: a small file system in memory, which only root can mount.
@Needs({PROCESS, ROOT})
class FullDiskTest {

    private static final String NO_SPACE = "MISCONF Errors writing to the AOF file: No space left on device";

    @TempDir
    Path directory;

    private SmallDisk disk;

    @BeforeEach
    void mountSmallDisk() {
        disk = new SmallDisk(directory, 3);
    }

    @AfterEach
    void unmountSmallDisk() {
        disk.close();
    }

    private void makeRoom() {
        disk.resize(64);
    }

    @ParameterizedTest
    @ValueSource(strings = {"always", "everysec"})
    @Rotates
    void fullDiskStopsWritesAndLosesNoAcknowledgedWrite(String fsync, @TempDir Path logs) throws IOException {
        var log = logs.resolve("log");
        Files.write(directory.resolve("other"), new byte[2 << 20]);
        AcknowledgedWrites writes;
        try (var node = new NodeProcess(directory, log, "--appendonly", "yes", "--appendfsync", fsync);
                var peer = new RespClient(node.port)) {
            writes = new AcknowledgedWrites(node.port, fsync);
            writes.awaitSome(Integer.MAX_VALUE);
            writes.close();
            assertTrue(String.valueOf(writes.refusal()).contains(NO_SPACE), writes.refusal());
            Await.infoContains(peer, "persistence", "aof_buffer_length:0");
            assertEquals("$nil", peer.ask("GET other"));
            assertTrue(node.log().contains("The disk is full"), node.log());
            assertFalse(node.log().contains("\tat "), node.log());
        }
        try (var node = new NodeProcess(directory, log, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            writes.expectIn(peer, writes.acknowledged(), fsync);
            assertEquals("-" + NO_SPACE, peer.ask("SET other 1"));
            makeRoom();
            Await.until("writes continue", () -> peer.ask("SET other 1").equals("+OK"));
        }
    }

    @Test
    @Rotates
    void failedSaveKeepsTheOldFileAndRefusesWrites(@TempDir Path logs) throws IOException {
        var log = logs.resolve("log");
        try (var node = new NodeProcess(directory, log);
                var peer = new RespClient(node.port)) {
            peer.ask("SET key old");
            assertEquals("+OK", peer.ask("SAVE"));
            peer.ask("CONFIG SET save \"3600 1\" rdbcompression no");
            for (int i = 0; i < 40; i++) {
                peer.ask("SETRANGE large:" + i + " 100000 x");
            }
            assertEquals("+Background saving started", peer.ask("BGSAVE"));
            Await.infoContains(peer, "persistence", "rdb_last_bgsave_status:err");
            assertTrue(node.log().contains("Error saving DB on disk: No space left on device"), node.log());
            assertTrue(peer.ask("SET key new").startsWith("-MISCONF"));
            assertEquals("$old", peer.ask("GET key"));
            node.kill();
        }
        try (var node = new NodeProcess(directory, log);
                var peer = new RespClient(node.port)) {
            assertEquals("$old", peer.ask("GET key"));
            assertEquals(":1", peer.ask("DBSIZE"));
        }
    }

    @Test
    void errorNamesAnUnwritableDirectory(@TempDir Path logs) throws IOException {
        var blocks = directory.resolve("appendonlydir");
        Files.writeString(blocks, "a file, where a directory is to be");
        var log = logs.resolve("log");
        var refused =
                assertThrows(IOException.class, () -> new NodeProcess(directory, log, "--appendonly", "yes").close());
        assertTrue(String.valueOf(refused.getMessage()).contains("appendonlydir"), refused::toString);
    }
}
