package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Clusters as in every Redis tutorial: nodes with `cluster-enabled yes`, no sentinels, and redis-cli.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
class PlainNodesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int FOO = 12182;

    private static ClusterServer node(LocalServers servers) {
        return servers.addNode(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
    }

    private static String redisCli(String... words) {
        var outcome = Programs.run(
                PATIENCE,
                Stream.concat(Stream.of("redis-cli", "--cluster"), Stream.of(words))
                        .toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    private static ClusterServer member(LocalServers servers, Topology.Entry entry) {
        return servers.members(ClusterServer.Kind.NODE).stream()
                .filter(node -> node.address().equals(entry.address()))
                .findFirst()
                .orElseThrow();
    }

    private static ClusterServer masterOfFoo(LocalServers servers, ClusterServer asked) throws IOException {
        return Topology.of(asked).masters().stream()
                .filter(entry -> new Topology(List.of(entry)).servedSlots().get(FOO))
                .map(entry -> member(servers, entry))
                .findFirst()
                .orElseThrow();
    }

    private static void awaitOk(ClusterServer node, String... command) {
        Await.until(node + " answers " + command[0] + " with OK", PATIENCE, () -> "OK".equals(Wire.ask(node, command)));
    }

    @Test
    void sixNodesAndRedisCliMakeACluster(LocalServers servers) throws Exception {
        var nodes = new ArrayList<ClusterServer>();
        for (int i = 0; i < 6; i++) {
            nodes.add(node(servers));
        }
        servers.start();
        var create = new ArrayList<>(List.of("create", "--cluster-replicas", "1", "--cluster-yes"));
        nodes.forEach(node -> create.add(node.address()));
        redisCli(create.toArray(String[]::new));
        assertTrue(redisCli("check", nodes.get(5).address()).contains("[OK] All 16384 slots covered."));

        var master = masterOfFoo(servers, nodes.get(0));
        var replica = member(
                servers,
                Topology.of(master)
                        .replicasOf(Topology.of(master).entries().stream()
                                .filter(entry -> entry.address().equals(master.address()))
                                .findFirst()
                                .orElseThrow())
                        .getFirst());
        try (var wire = new Wire(master)) {
            assertEquals("OK", wire.ask("SET", "foo", "1"));
            assertEquals(1L, wire.ask("WAIT", "1", "10000"));
        }
        servers.server(master).kill();
        awaitOk(replica, "SET", "other{foo}", "2");

        for (var node : nodes) {
            if (!node.equals(master)) {
                servers.server(node).kill();
            }
        }
        servers.start();
        awaitOk(replica, "SET", "third{foo}", "3");
        assertEquals("1", Wire.ask(replica, "GET", "foo"));
        assertEquals("2", Wire.ask(replica, "GET", "other{foo}"));
        Await.until(
                "the former master follows",
                PATIENCE,
                () -> Topology.of(master).masters().size() == 3
                        && String.valueOf(Wire.ask(master, "INFO", "replication"))
                                .contains("master_link_status:up"));
    }

    @Test
    void aNodeWithAllSlotsServesAlone(LocalServers servers) throws Exception {
        var node = node(servers);
        servers.start();
        assertEquals("OK", Wire.ask(node, "CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        awaitOk(node, "SET", "foo", "1");
        assertTrue(String.valueOf(Wire.ask(node, "CLUSTER", "INFO")).contains("cluster_state:ok"));
        servers.server(node).kill();
        servers.start();
        Await.until("it serves again", PATIENCE, () -> "1".equals(Wire.ask(node, "GET", "foo")));
    }
}
