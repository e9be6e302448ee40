package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisSentinelClient;

/// A master, two replicas and three sentinels with the usual three lines of configuration, and their clients.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, OTHER_PROGRAMS})
class SentinelClientsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /// One test, because each step depends on the previous one: clients find the master, the master fails, they find
    /// the new one, the old one returns as a replica, and an operator asks for another failover.
    @Test
    void clientsFindTheMasterBeforeAndAfterAFailover(LocalServers servers) throws Exception {
        var master = start(servers, 1000);
        var sentinels = servers.members(Kind.SENTINEL);

        var addresses = sentinels.stream()
                .map(sentinel -> new HostAndPort(sentinel.host(), sentinel.port()))
                .collect(Collectors.toSet());
        var uri = RedisURI.builder();
        sentinels.forEach(sentinel -> uri.withSentinel(sentinel.host(), sentinel.port()));
        var lettuceUri = uri.withSentinelMasterId("mymaster").build();
        var lettuce = RedisClient.create();
        try (var jedis = RedisSentinelClient.builder()
                        .masterName("mymaster")
                        .sentinels(addresses)
                        .build();
                var connection = MasterReplica.connect(lettuce, StringCodec.UTF8, lettuceUri)) {
            connection.setReadFrom(ReadFrom.UPSTREAM);
            assertEquals("OK", jedis.set("from jedis", "1"));
            assertEquals("OK", connection.sync().set("from lettuce", "2"));
            redisPy(sentinels, "client.set('from py', '3')");
            try (var wire = new Wire(master)) {
                assertEquals("OK", wire.ask("SET", "before", "the failover"));
                assertEquals(2L, wire.ask("WAIT", "2", "5000"));
            }

            servers.server(master).kill();
            long killed = System.nanoTime();
            Await.until("jedis writes to the new master", PATIENCE, () -> "OK".equals(jedis.set("after", "jedis")));
            System.out.printf("Jedis wrote %d ms after the kill%n", (System.nanoTime() - killed) / 1_000_000);
            Await.until(
                    "lettuce writes to the new master",
                    PATIENCE,
                    () -> "OK".equals(connection.sync().set("after", "lettuce")));
            assertEquals("the failover", jedis.get("before"));
            assertEquals("2", connection.sync().get("from lettuce"));
            redisPy(sentinels, "client.set('after', 'py')");
            assertEquals("py", jedis.get("after"));
            assertNotEquals(master.port(), jedis.getCurrentMaster().getPort());
        } finally {
            lettuce.shutdown(Duration.ZERO, Duration.ofSeconds(5));
        }

        servers.server(master).startAndAwait(LocalServers.START);
        awaitFollowing(master);
        Await.until("the old master has what it missed", PATIENCE, () -> "py".equals(Wire.ask(master, "GET", "after")));

        assertPlannedFailoverDisconnectsClients(sentinels.getFirst());
    }

    private static void assertPlannedFailoverDisconnectsClients(ClusterServer sentinel) throws IOException {
        var address =
                assertInstanceOf(List.class, Wire.ask(sentinel, "SENTINEL", "get-master-addr-by-name", "mymaster"));
        var host = String.valueOf(address.getFirst());
        int port = Integer.parseInt(String.valueOf(address.getLast()));
        try (var writer = new Wire(host, port);
                var subscriber = new Wire(host, port)) {
            assertEquals("OK", writer.ask("SET", "k", "1"));
            assertEquals(List.of("subscribe", "news", 1L), subscriber.ask("SUBSCRIBE", "news"));
            assertEquals("OK", Wire.ask(sentinel, "SENTINEL", "FAILOVER", "mymaster"));
            assertThrows(EOFException.class, writer::read);
            assertThrows(EOFException.class, subscriber::read);
        }
    }

    private static void awaitFollowing(ClusterServer replica) {
        Await.until(replica + " follows the new master", PATIENCE, () -> {
            var role = assertInstanceOf(List.class, Wire.ask(replica, "ROLE"));
            return "slave".equals(role.getFirst()) && "connected".equals(role.get(3));
        });
    }

    /// The master hands over by itself, long before any sentinel could consider it down.
    @Test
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

    /// In strict mode, no master leads again before the sentinels have elected it.
    @ParameterizedTest(name = "after a failover: {0}, sentinels without their data: {1}")
    @CsvSource({"false, false", "false, true", "true, true"})
    void strictNodesHaveAMasterAfterAllServersWereRestarted(
            boolean isAfterFailover, boolean areSentinelsNew, LocalServers servers) throws Exception {
        var master = start(servers, 1000, "--replication-mode", "strict");
        assertEquals("OK", Wire.ask(master, "SET", "k", "1"));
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
    void strictNodesHaveAMasterAfterAnOperatorHasReplacedIt(LocalServers servers) throws Exception {
        var master = start(servers, 1000, "--replication-mode", "strict");
        Await.until("both replicas have a write", PATIENCE, () -> {
            try (var wire = new Wire(master)) {
                return "OK".equals(wire.ask("SET", "k", "1")) && Long.valueOf(2).equals(wire.ask("WAIT", "2", "5000"));
            }
        });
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
                PATIENCE,
                () -> Long.valueOf(1).equals(Wire.ask(sentinels.getFirst(), "SENTINEL", "RESET", "*")));
        awaitMasterWithData(servers); // needs a replica that was found again
    }

    private static void awaitMasterWithData(LocalServers servers) {
        Await.until("a node accepts writes", PATIENCE, () -> {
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
        Await.met(PATIENCE, () -> {
            try (var wire = new Wire(sentinel)) {
                var address = wire.ask("SENTINEL", "get-master-addr-by-name", "mymaster");
                if (!List.of(master.host(), "" + master.port()).equals(address)) {
                    return sentinel + " says that the master is " + address;
                }
                for (var kind : List.of("replicas", "sentinels")) {
                    var others = assertInstanceOf(List.class, wire.ask("SENTINEL", kind, "mymaster"));
                    if (others.size() != 2) {
                        return sentinel + " knows " + others.size() + " " + kind;
                    }
                }
                var quorum = wire.text("SENTINEL", "ckquorum", "mymaster");
                return quorum.startsWith("OK 3 usable Sentinels") ? null : sentinel + " says " + quorum;
            }
        });
    }

    /// Runs a Python statement in which `client` is the master from redis-py's Sentinel.
    private static void redisPy(List<ClusterServer> sentinels, String statement) {
        Set<String> known = new HashSet<>();
        sentinels.forEach(sentinel -> known.add("('" + sentinel.host() + "', " + sentinel.port() + ")"));
        var outcome = Programs.run(
                Duration.ofSeconds(20), "/usr/bin/python3", "-c", """
                from redis.sentinel import Sentinel
                sentinel = Sentinel([%s], socket_timeout=2)
                client = sentinel.master_for('mymaster', socket_timeout=2)
                assert len(sentinel.discover_slaves('mymaster')) >= 1
                %s
                """.formatted(String.join(", ", known), statement));
        assertEquals(new Programs.Outcome(0, ""), outcome);
    }
}
