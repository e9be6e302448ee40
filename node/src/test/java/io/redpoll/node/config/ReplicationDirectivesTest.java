package io.redpoll.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.server.LogWatch;
import io.redpoll.node.server.StallingDisk;
import io.redpoll.testing.Await;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The effects of CONFIG SET on masters and replicas.
@Tag("slow")
class ReplicationDirectivesTest {
    private ProbedNode master;
    private ProbedNode replica;

    @BeforeEach
    void startNodes() throws IOException {
        master = new ProbedNode("");
        replica = new ProbedNode("");
    }

    @AfterEach
    void closeNodes() throws IOException {
        replica.close();
        master.close();
    }

    @Test
    @EffectOf({"masteruser", "masterauth", "replica-announce-ip", "replica-announce-port"})
    void replicaLogsInAndAnnouncesItself() throws IOException {
        master.ask("ACL SETUSER copier on >secret ~* &* +@all");
        master.set("requirepass other");
        replica.set("masteruser copier masterauth secret replica-announce-ip 192.0.2.1 replica-announce-port 1234");
        replica.replicate(master);

        master.ask("AUTH other");
        master.awaitReplyHas("ip=192.0.2.1,port=1234,", "INFO replication");
        assertEquals("192.0.2.1", replica.status().getHost());
    }

    /// The tests of the sentinels show what they do with these fields.
    @Test
    @EffectOf({"replica-priority", "replica-announced", "cluster-replica-validity-factor"})
    void sentinelsAreTold() throws IOException {
        replica.set("replica-priority 7 replica-announced no cluster-replica-validity-factor 3");
        var status = replica.status();
        assertEquals(
                List.of(7, true, 3),
                List.of(status.getReplicaPriority(), status.getUnannounced(), status.getValidityFactor()));
    }

    @Test
    @EffectOf("replica-serve-stale-data")
    void replicaWithoutMasterRefusesReads() throws IOException {
        replica.ask("REPLICAOF 127.0.0.1 " + Ports.take());
        assertFalse(replica.ask("GET k").startsWith("-"));
        replica.set("replica-serve-stale-data no");
        replica.awaitReplyHas("-MASTERDOWN", "GET k");
    }

    @Test
    @EffectOf("replica-read-only")
    void replicaAcceptsWrites() throws IOException {
        replica.replicate(master);
        assertTrue(replica.ask("SET k v").startsWith("-READONLY"));
        replica.set("replica-read-only no");
        assertEquals("+OK", replica.ask("SET k v"));
    }

    @Test
    @EffectOf("replica-on-master-data-loss")
    void replicaRefusesAMasterThatHasLostItsData() throws IOException {
        replica.replicate(master);
        master.ask("SET k v");
        assertEquals(":1", master.ask("WAIT 1 0"));
        replica.set("replica-on-master-data-loss refuse");
        int port = master.port();
        master.close();
        master = new ProbedNode("--port " + port);
        replica.awaitReplyHas("-MASTERDOWN", "GET k");
    }

    @Test
    @EffectOf("repl-backlog-size")
    void masterKeepsAsMuchOfItsJournal() throws IOException {
        replica.replicate(master);
        master.set("repl-backlog-size 64mb");
        var write = "SET k " + "x".repeat(500_000);
        for (int i = 0; i < 16; i++) {
            master.ask(write);
            master.ask("WAIT 1 0");
        }
        assertTrue(master.client.infoNumber("repl_backlog_histlen") >= 8_000_000);
        master.set("repl-backlog-size 16kb");
        Await.until(
                "the backlog shrinks",
                () -> master.ask(write).equals("+OK") && master.client.infoNumber("repl_backlog_histlen") < 4_000_000);
    }

    @Test
    @Needs(Need.TIME)
    @EffectOf({"repl-ping-replica-period", "min-replicas-max-lag", "repl-timeout", "repl-backlog-ttl"})
    void silentReplicaIsPingedThenIgnoredThenDropped() throws IOException {
        master.set("repl-ping-replica-period 1 min-replicas-max-lag 1 min-replicas-to-write 1");
        try (var log = new LogWatch();
                var socket = new Socket(InetAddress.getLoopbackAddress(), master.port())) {
            socket.getOutputStream().write("PSYNC ? -1\r\n".getBytes(ISO_8859_1));
            var received = new StringBuilder();
            var beforeTheDefaults = Duration.ofSeconds(8);
            Await.until("two PINGs arrive", beforeTheDefaults, () -> {
                var in = socket.getInputStream();
                received.append(new String(in.readNBytes(in.available()), ISO_8859_1));
                return received.toString().matches("(?si).*PING.*PING.*");
            });
            socket.getOutputStream().write("REPLCONF ACK 0\r\n".getBytes(ISO_8859_1));
            Await.until(
                    "the replica lags",
                    Duration.ofSeconds(4),
                    () -> master.ask("SET k v").startsWith("-NOREPLICAS"));

            master.assertReplyHas("connected_slaves:1", "INFO replication");
            master.set("repl-timeout 1 repl-backlog-ttl 1");
            master.awaitReplyHas("connected_slaves:0", "INFO replication");
            Await.until("the backlog is freed", () -> log.text().contains("backlog freed after 1 seconds"));
        }
    }

    @Test
    @EffectOf({"replication-mode", "strict-replicas", "strict-durability"})
    void strictMasterWaitsForReplicasAndDisks(@TempDir Path directory) throws IOException {
        var disk = new StallingDisk();
        try (var strict = new ProbedNode(disk.node(directory));
                var writer = strict.connect();
                disk) {
            replica.set("appendonly yes");
            replica.replicate(strict);
            strict.set("replication-mode strict");
            strict.awaitReplyHas("+OK", "SET k 0");

            disk.stall("sync");
            writer.send("SET k 1");
            assertTrue(writer.isSilentFor(100));
            disk.stall();
            assertEquals("+OK", writer.read());

            strict.set("strict-durability memory");
            strict.awaitReplyHas("+OK", "SET k 2");
            disk.stall("sync");
            assertEquals("+OK", writer.ask("SET k 3"));
            disk.stall();

            strict.set("strict-replicas 2");
            writer.send("SET k 4");
            assertTrue(writer.isSilentFor(100) || writer.read().startsWith("-"));
        }
    }
}
