package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Tier;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A master, two replicas and three sentinels with the usual three lines of configuration, and their clients.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, OTHER_PROGRAMS})
class SentinelClientsTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);
    /// The target is two seconds, of which Redisson and node-redis spend up to one between their attempts. That
    /// needs a quiet machine, so only the full run requires it. The other limit is still only half of
    /// `down-after-milliseconds`.
    private static final long OUTAGE_MS_MAX = Tier.current().pick(5_000, 5_000, 2_000);
    /// Short compared with an outage, and long enough to leave the processors to servers and clients.
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /// One test, because each step depends on the previous one: clients find the master, an operator asks for a
    /// failover, the new master is killed, and it returns as a replica.
    @Test
    void clientsWriteAgainSoonAfterAPlannedFailoverAndAfterAKill(LocalServers servers) throws Exception {
        var first = start(servers, 10_000);
        var sentinels = servers.members(Kind.SENTINEL);
        try (var writers = new SentinelWriters(sentinels, servers.directory())) {
            writers.start();
            awaitWrites(first, writers, System.nanoTime());

            ClusterServer second;
            try (var writer = new Wire(first);
                    var subscriber = new Wire(first)) {
                assertEquals("OK", writer.ask("SET", "k", "1"));
                assertEquals(List.of("subscribe", "news", 1L), subscriber.ask("SUBSCRIBE", "news"));
                long requestedNs = System.nanoTime();
                assertEquals("OK", Wire.ask(sentinels.getFirst(), "SENTINEL", "FAILOVER", "mymaster"));
                second = awaitSuccessor(servers, first);
                assertQuick("the planned failover", awaitWrites(second, writers, requestedNs));
                awaitFollowing(first);
                assertThrows(EOFException.class, writer::read);
                assertThrows(EOFException.class, subscriber::read);
            }

            sentinels.forEach(sentinel -> awaitComplete(sentinel, second));
            Await.until("both replicas have a write", WAIT_MAX, () -> isReplicated(second, "before the kill"));
            long killedNs = System.nanoTime();
            servers.server(second).kill();
            var third = awaitSuccessor(servers, second);
            assertQuick("the kill", awaitWrites(third, writers, killedNs));
            assertEquals("before the kill", Wire.ask(third, "GET", "k"));
            assertEquals("OK", Wire.ask(third, "SET", "k", "after the kill"));

            servers.server(second).startAndAwait(LocalServers.START);
            awaitFollowing(second);
            Await.until(
                    "the old master has what it missed",
                    WAIT_MAX,
                    () -> "after the kill".equals(Wire.ask(second, "GET", "k")));
        }
    }

    /// Sets the key `k`, and returns whether both replicas have confirmed it.
    private static boolean isReplicated(ClusterServer master, String value) throws IOException {
        try (var wire = new Wire(master)) {
            return "OK".equals(wire.ask("SET", "k", value)) && Long.valueOf(2).equals(wire.ask("WAIT", "2", "4000"));
        }
    }

    private static ClusterServer awaitSuccessor(LocalServers servers, ClusterServer former) {
        return Await.resultOf("a successor of " + former, () -> {
            for (var node : servers.members(Kind.NODE)) {
                if (!node.equals(former) && "OK".equals(Wire.ask(node, "SET", "successor", node.name()))) {
                    return node;
                }
            }
            LockSupport.parkNanos(POLL_NS);
            throw new IOException("no other node accepts writes");
        });
    }

    /// Deletes the keys of the clients at the master, and waits until each client has written its key again.
    ///
    /// @return for each client, the milliseconds from `sinceNs` until then
    private static Map<String, Long> awaitWrites(ClusterServer master, SentinelWriters writers, long sinceNs)
            throws IOException {
        var delaysMs = new TreeMap<String, Long>();
        try (var wire = new Wire(master)) {
            for (var key : writers.keys()) {
                assertInstanceOf(Long.class, wire.ask("DEL", key));
            }
        }
        var mget = Stream.concat(Stream.of("MGET"), writers.keys().stream()).toArray(String[]::new);
        Await.untilNothingMissing(WAIT_MAX, () -> {
            LockSupport.parkNanos(POLL_NS);
            var values = assertInstanceOf(List.class, Wire.ask(master, mget));
            for (int i = 0; i < values.size(); i++) {
                if (values.get(i) != null) {
                    delaysMs.putIfAbsent(writers.keys().get(i), (System.nanoTime() - sinceNs) / 1_000_000);
                }
            }
            return delaysMs.size() == values.size() ? null : "only " + delaysMs + " have written to " + master;
        });
        return delaysMs;
    }

    private static void assertQuick(String event, Map<String, Long> delaysMs) {
        var report = "Milliseconds from " + event + " to the first write: " + delaysMs;
        System.out.println(report);
        delaysMs.forEach((client, delayMs) -> {
            long ownDelayMs = client.equals(SentinelWriters.MASTER_REPLICA) ? SentinelWriters.REFRESH_DELAY_MS : 0;
            assertTrue(delayMs <= OUTAGE_MS_MAX + ownDelayMs, report);
        });
    }

    private static void awaitFollowing(ClusterServer replica) {
        Await.until(replica + " follows the new master", WAIT_MAX, () -> {
            var role = assertInstanceOf(List.class, Wire.ask(replica, "ROLE"));
            return "slave".equals(role.getFirst()) && "connected".equals(role.get(3));
        });
    }

    /// The master hands over by itself, long before any sentinel could consider it down.
    @Test
    @Rotates
    void aTerminatedMasterHandsOverBeforeItEnds(LocalServers servers) throws Exception {
        var master = start(servers, 60_000);
        try (var wire = new Wire(master)) {
            assertEquals("OK", wire.ask("SET", "k", "1"));
        }
        int code = servers.server(master).terminate(Duration.ofSeconds(20));
        assertTrue(code == 0 || code == 143, "exit code " + code);
        var sentinel = servers.members(Kind.SENTINEL).getFirst();
        var address =
                assertInstanceOf(List.class, Wire.ask(sentinel, "SENTINEL", "get-master-addr-by-name", "mymaster"));
        assertNotEquals(List.of(master.host(), "" + master.port()), address);
        var successor = servers.members(Kind.NODE).stream()
                .filter(node -> List.of(node.host(), "" + node.port()).equals(address))
                .findFirst()
                .orElseThrow();
        try (var wire = new Wire(successor)) {
            assertEquals("1", wire.ask("GET", "k"));
            assertEquals("OK", wire.ask("SET", "k", "2"));
        }
    }

    /// In strict mode, no master resumes before the sentinels have elected it.
    @ParameterizedTest(name = "after a failover: {0}, sentinels without their data: {1}")
    @CsvSource({"false, false", "false, true", "true, true"})
    @Rotates
    void strictModeShardHasAMasterAfterAllServersRestart(
            boolean isAfterFailover, boolean areSentinelsNew, LocalServers servers) throws Exception {
        var master = start(servers, 1000, "--replication-mode", "strict");
        Await.until("both replicas have a write", WAIT_MAX, () -> isReplicated(master, "1"));
        if (isAfterFailover) {
            servers.server(master).terminate(Duration.ofSeconds(20));
            servers.server(master).startAndAwait(LocalServers.START);
            awaitFollowing(master);
        }
        for (var kind : Kind.values()) {
            for (var member : servers.members(kind)) {
                servers.server(member).kill();
            }
        }
        for (var sentinel : areSentinelsNew ? servers.members(Kind.SENTINEL) : List.<ClusterServer>of()) {
            servers.loseData(sentinel);
        }
        servers.start();
        awaitMasterWithData(servers);
    }

    /// The sentinels must accept the new master. Otherwise they would try to preserve the data of the old master, which
    /// no replica follows, and could not elect any node.
    @Test
    @Rotates
    void strictModeShardHasAMasterAfterAnOperatorReplacesIt(LocalServers servers) throws Exception {
        var master = start(servers, 1000, "--replication-mode", "strict");
        Await.until("both replicas have a write", WAIT_MAX, () -> isReplicated(master, "1"));
        var successor = servers.members(Kind.NODE).get(1);
        var other = servers.members(Kind.NODE).get(2);
        var sentinels = servers.members(Kind.SENTINEL);
        sentinels.forEach(sentinel -> servers.server(sentinel).pause());
        assertEquals("OK", Wire.ask(successor, "REPLICAOF", "NO", "ONE"));
        assertEquals("OK", Wire.ask(other, "REPLICAOF", successor.host(), "" + successor.port()));
        awaitFollowing(other);
        sentinels.forEach(sentinel -> servers.server(sentinel).resume());
        awaitFollowing(master);
        awaitMasterWithData(servers);

        Await.until(
                "the master confirms that its replicas are forgotten",
                WAIT_MAX,
                () -> Long.valueOf(1).equals(Wire.ask(sentinels.getFirst(), "SENTINEL", "RESET", "*")));
        awaitMasterWithData(servers); // needs a replica that was found again
    }

    private static void awaitMasterWithData(LocalServers servers) {
        Await.until("a node accepts writes", WAIT_MAX, () -> {
            for (var node : servers.members(Kind.NODE)) {
                if ("OK".equals(Wire.ask(node, "SET", "after", "2"))) {
                    return "1".equals(Wire.ask(node, "GET", "k"));
                }
            }
            return false;
        });
    }

    /// Starts a master, two replicas and three sentinels, and waits until they know each other.
    ///
    /// @param directives configuration directives for the nodes
    private static ClusterServer start(LocalServers servers, int downAfterMs, String... directives) throws IOException {
        var all = new ArrayList<>(List.of("--appendonly", "yes"));
        all.addAll(List.of(directives));
        var master = servers.addNode(List.copyOf(all));
        all.addAll(List.of("--replicaof", master.host() + " " + master.port()));
        for (int i = 0; i < 2; i++) {
            servers.addNode(all);
        }
        for (int i = 0; i < 3; i++) {
            addSentinel(servers, master, downAfterMs);
        }
        servers.start();
        servers.members(Kind.SENTINEL).forEach(sentinel -> awaitComplete(sentinel, master));
        return master;
    }

    private static void addSentinel(LocalServers servers, ClusterServer master, int downAfterMs) throws IOException {
        var sentinel = servers.member(Kind.SENTINEL);
        var configuration = servers.home(sentinel).resolve("sentinel.conf");
        Files.writeString(configuration, """
                sentinel monitor mymaster %s %d 2
                sentinel down-after-milliseconds mymaster %d
                sentinel failover-timeout mymaster 10000
                """.formatted(master.host(), master.port(), downAfterMs));
        servers.add(
                sentinel,
                List.of(
                        Programs.sentinel(),
                        configuration.toString(),
                        "--port",
                        "" + sentinel.port(),
                        "--bind",
                        sentinel.host(),
                        "--dir",
                        servers.home(sentinel).toString()));
    }

    /// Waits until a sentinel knows the master, both replicas and both other sentinels.
    private static void awaitComplete(ClusterServer sentinel, ClusterServer master) {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            try (var wire = new Wire(sentinel)) {
                var address = wire.ask("SENTINEL", "get-master-addr-by-name", "mymaster");
                if (!List.of(master.host(), "" + master.port()).equals(address)) {
                    return sentinel + " says that the master is " + address;
                }
                for (var kind : List.of("replicas", "sentinels")) {
                    var reply = wire.ask("SENTINEL", kind, "mymaster");
                    if (!(reply instanceof List<?> others) || others.size() != 2) {
                        return sentinel + " knows these " + kind + ": " + reply;
                    }
                }
                var quorum = wire.text("SENTINEL", "ckquorum", "mymaster");
                return quorum.startsWith("OK 3 usable Sentinels") ? null : sentinel + " says " + quorum;
            }
        });
    }
}
