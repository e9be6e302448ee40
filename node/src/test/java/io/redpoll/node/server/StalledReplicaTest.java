package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master with a real replica, which receives writes but cannot finish its fsync.
@Tag("slow")
class StalledReplicaTest {
    private final StallingDisk stalling = new StallingDisk();

    @TempDir
    Path directory;

    @Test
    void waitaofWaitsForTheFsyncOfTheReplica() throws Exception {
        try (var master = TestServers.start();
                var _ = replicaOf(master);
                var writer = new RespClient(master.port());
                stalling) {
            assertEquals("+OK", writer.ask("SET before 1"));
            assertEquals("[:0, :1]", writer.ask("WAITAOF 0 1 0"));
            stalling.stall("sync");
            assertEquals("+OK", writer.ask("SET key value"));
            assertEquals(":1", writer.ask("WAIT 1 0"));
            assertEquals("[:0, :0]", writer.ask("WAITAOF 0 1 1"), "received, but not on disk");
            writer.send("WAITAOF 0 1 0");
            assertTrue(writer.isSilentFor(200), "WAITAOF ended before the fsync");
            stalling.stall();
            assertEquals("[:0, :1]", writer.read());
        }
    }

    @Test
    void strictModeWaitsForTheFsyncOfTheReplica() throws Exception {
        try (var master = TestServers.start("--replication-mode", "strict", "--appendonly", "yes");
                var _ = replicaOf(master);
                var writer = new RespClient(master.port());
                stalling) {
            Await.until(
                    "the master counts its replica",
                    () -> writer.ask("SET before 1").equals("+OK"));
            stalling.stall("sync");
            writer.send("SET key value");
            stalling.awaitStalled();
            assertTrue(writer.isSilentFor(200), "the write was acknowledged before the fsync");
            stalling.stall();
            assertEquals("+OK", writer.read());
        }
    }

    private Node replicaOf(Node master) throws IOException {
        return stalling.node(directory, "--appendfsync", "always", "--replicaof", "127.0.0.1 " + master.port());
    }
}
