package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Replies that wait for the append-only file.
class HeldRepliesTest {
    private final StallingDisk stalling = new StallingDisk();

    @TempDir
    Path directory;

    @Test
    void aReadWaitsUntilTheValueIsOnTheDisk() throws Exception {
        try (var node = stalling.node(directory, "--appendfsync", "always");
                var writer = new RespClient(node.port());
                var reader = new RespClient(node.port());
                stalling) {
            stalling.stall("sync");
            writer.send("SET key value");
            stalling.awaitStalled();
            reader.send("GET key");
            assertTrue(reader.isSilentFor(200));
            stalling.stall();
            assertEquals("$value", reader.read());
            assertEquals("+OK", writer.read());
        }
    }

    @Test
    void aWriteThatIsNotOnTheDiskIsNotAcknowledgedByAReplica() throws Exception {
        try (var master = TestServers.start();
                var node = stalling.node(directory, "--appendfsync", "always");
                var writer = new RespClient(node.port());
                var operator = new RespClient(node.port());
                stalling) {
            assertEquals("+OK", writer.ask("SET before 1"));
            stalling.stall("sync");
            writer.send("SET lost 1");
            stalling.awaitStalled();
            operator.send("REPLICAOF 127.0.0.1 " + master.port());
            assertEquals("(closed)", writer.read());
        }
    }

    @Test
    void aWriteThatTheNextMasterHasIsAcknowledgedAfterAFailover() throws Exception {
        try (var node = stalling.node(directory, "--appendfsync", "always");
                var replica = TestServers.start("--replicaof", "127.0.0.1 " + node.port());
                var writer = new RespClient(node.port());
                var operator = new RespClient(node.port());
                var onReplica = new RespClient(replica.port());
                stalling) {
            Await.infoContains(onReplica, "replication", "master_link_status:up");
            stalling.stall("sync");
            writer.send("SET key value");
            Await.until("the key on the replica", () -> onReplica.ask("GET key").equals("$value"));
            operator.send("FAILOVER");
            Await.until("the failover", () -> onReplica.ask("SET other 1").equals("+OK"));
            stalling.stall();
            assertEquals("+OK", writer.read());
            assertEquals("$value", writer.ask("GET key"));
        }
    }

    @Test
    void aClientThatWroteIsStillServedAfterItsNodeBecomesAReplica() throws Exception {
        try (var master = TestServers.start();
                var node = stalling.node(directory, "--appendfsync", "always");
                var writer = new RespClient(node.port());
                var onMaster = new RespClient(master.port());
                stalling) {
            assertEquals("+OK", onMaster.ask("SET key master"));
            for (int i = 0; i < 100; i++) {
                assertEquals("+OK", writer.ask("SET key" + i + " value"));
            }
            assertEquals("+OK", writer.ask("REPLICAOF 127.0.0.1 " + master.port()));
            Await.until("the master's data", () -> writer.ask("GET key").equals("$master"));
            assertEquals("+OK", onMaster.ask("SET key changed"));
            assertEquals("[:0, :1]", onMaster.ask("WAITAOF 0 1 0")); // the replica has a file with the new history
            assertEquals("$changed", writer.ask("GET key"));
        }
    }

    @Test
    void waitaofFailsWhenTheAppendOnlyFileIsGone() throws IOException {
        try (var node = stalling.node(directory, "--appendfsync", "no");
                var waiting = new RespClient(node.port());
                var operator = new RespClient(node.port());
                stalling) {
            assertEquals("+OK", waiting.ask("SET key value"));
            waiting.send("WAITAOF 1 0 0");
            Await.infoContains(operator, "clients", "blocked_clients:1");
            assertEquals("+OK", operator.ask("CONFIG SET appendonly no"));
            assertTrue(waiting.read().startsWith("-ERR WAITAOF cannot be used when numlocal is set"));
        }
    }
}
