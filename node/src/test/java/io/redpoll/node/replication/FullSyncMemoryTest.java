package io.redpoll.node.replication;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A replica whose `maxmemory` has no room for its old data and the new data together.
class FullSyncMemoryTest {
    private static final int KEYS = 400;

    /// Random, because an RDB file would compress it otherwise.
    private static final String VALUE = new Random(1)
            .ints(100_000, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();

    private static final long MAXMEMORY = 60 << 20;

    @TempDir
    Path directory;

    private TestNode replica;

    @BeforeEach
    void fillReplica() {
        replica = new TestNode(directory.resolve("replica"), Ports.take(), "--maxmemory", "" + MAXMEMORY);
        for (int i = 0; i < KEYS; i++) {
            assertEquals("OK", replica.call("SET old" + i + " " + VALUE));
        }
    }

    @AfterEach
    void stop() {
        replica.close();
    }

    private void assertReplaced() throws IOException {
        assertEquals(KEYS + 1, replica.keyspace.keyCount(0));
        assertEquals(VALUE, replica.call("GET new0"));
        assertEquals(1, replica.keyspace.keyCount(1));
        assertTrue(replica.keyspace.reservedMemory() < MAXMEMORY, replica.keyspace.reservedMemory() + " bytes");
        try (var files = Files.list(directory.resolve("replica"))) {
            assertEquals(
                    List.of(),
                    files.filter(file -> file.getFileName().toString().matches("temp-.*\\.(rdb|aof)"))
                            .toList());
        }
    }

    @Test
    void fullSyncFromANodeStaysWithinMaxmemory() throws IOException {
        try (var master = new TestNode(directory.resolve("master"), Ports.take())) {
            for (int i = 0; i < KEYS; i++) {
                master.call("SET new" + i + " " + VALUE);
            }
            master.call("SELECT 1");
            master.call("SET other 1");
            master.call("SELECT 0");
            replica.replicaOf(master);
            master.call("SET last 1");
            replica.awaitSync(master);
            assertReplaced();
        }
    }

    @Test
    @Needs(REAL_SERVER)
    @Rotates
    void fullSyncFromRedisStaysWithinMaxmemory() throws IOException {
        try (var redis = new RedisServer(directory);
                var master = new RespClient(redis.port())) {
            for (int i = 0; i < KEYS; i++) {
                master.ask("SET new" + i + " " + VALUE);
            }
            master.ask("SELECT 1");
            master.ask("SET other 1");
            master.ask("SELECT 0");
            master.ask("SET last 1");
            assertEquals("OK", replica.call("REPLICAOF 127.0.0.1 " + redis.port()));
            TestNode.await(
                    "the replica to have everything", () -> replica.status().getLinkUp());
            assertReplaced();
        }
    }
}
