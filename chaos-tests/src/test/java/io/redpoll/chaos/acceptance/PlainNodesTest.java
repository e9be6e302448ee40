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
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Clusters as in every Redis tutorial: nodes with `cluster-enabled yes`, no sentinels, and redis-cli or cluster-cli.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
class PlainNodesTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);

    private static ClusterServer node(LocalServers servers) {
        return servers.addNode(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
    }

    private static String redisCli(String... words) {
        var outcome = Programs.run(
                WAIT_MAX,
                Stream.concat(Stream.of("redis-cli", "--cluster"), Stream.of(words))
                        .toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    private static List<ClusterServer> startNodes(LocalServers servers, int count) throws IOException {
        var nodes = Stream.generate(() -> node(servers)).limit(count).toList();
        servers.start();
        return nodes;
    }

    /// Kills the first node, which runs the first sentinel and is the master of the key `bar`.
    ///
    /// @return the node that has replaced it, after setting `bar` to 1 there
    private static ClusterServer failOverFirst(LocalServers servers, List<ClusterServer> nodes)
            throws InterruptedException {
        servers.server(nodes.getFirst()).kill();
        var successor = new AtomicReference<ClusterServer>();
        Await.until("a replica replaces the first node", WAIT_MAX, () -> {
            for (var node : nodes.subList(1, nodes.size())) {
                if ("OK".equals(Wire.ask(node, "SET", "bar", "1"))) {
                    successor.set(node);
                    return true;
                }
            }
            return false;
        });
        return Objects.requireNonNull(successor.get());
    }

    private static void awaitOk(ClusterServer node, String... command) {
        Await.until(node + " answers " + command[0] + " with OK", WAIT_MAX, () -> "OK".equals(Wire.ask(node, command)));
    }

    @Test
    @Rotates
    void firstNodeFailsOverRightAfterRedisCliCreate(LocalServers servers) throws Exception {
        var nodes = startNodes(servers, 6);
        var create = new ArrayList<>(List.of("create", "--cluster-replicas", "1", "--cluster-yes"));
        nodes.forEach(node -> create.add(node.address()));
        redisCli(create.toArray(String[]::new));
        var master = nodes.getFirst();
        var replica = failOverFirst(servers, nodes);

        for (var node : nodes) {
            if (!node.equals(master)) {
                servers.server(node).kill();
            }
        }
        servers.start();
        awaitOk(replica, "SET", "other{bar}", "2");
        assertEquals("1", Wire.ask(replica, "GET", "bar"));
        Await.until(
                "the former master follows",
                WAIT_MAX,
                () -> Topology.of(master).masters().size() == 3
                        && String.valueOf(Wire.ask(master, "INFO", "replication"))
                                .contains("master_link_status:up"));
        assertTrue(redisCli("check", nodes.getLast().address()).contains("[OK] All 16384 slots covered."));
    }

    @Test
    @Rotates
    void firstNodeFailsOverRightAfterClusterCliCreate(LocalServers servers) throws Exception {
        var nodes = startNodes(servers, 3);
        var create = new ArrayList<>(List.of("create", "--replicas", "2", "--yes"));
        nodes.forEach(node -> create.add(node.address()));
        var outcome = Programs.cli(WAIT_MAX, create.toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        failOverFirst(servers, nodes);
    }

    @Test
    @Rotates
    void singleNodeServesAndFailsOverOnceTwoMoreJoin(LocalServers servers) throws Exception {
        var nodes = startNodes(servers, 3);
        var node = nodes.getFirst();
        assertEquals("OK", Wire.ask(node, "CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        awaitOk(node, "SET", "foo", "1");
        assertTrue(String.valueOf(Wire.ask(node, "CLUSTER", "INFO")).contains("cluster_state:ok"));
        servers.server(node).kill();
        servers.server(node).startAndAwait(LocalServers.START);
        Await.until("it serves again", WAIT_MAX, () -> "1".equals(Wire.ask(node, "GET", "foo")));

        assertEquals(1L, Wire.ask(node, "DEL", "foo"));
        for (var other : nodes.subList(1, 3)) {
            awaitOk(other, "CLUSTER", "MEET", node.host(), "" + node.port());
        }
        awaitOk(nodes.getLast(), "CLUSTER", "REPLICATE", String.valueOf(Wire.ask(node, "CLUSTER", "MYID")));
        assertEquals(nodes.getLast(), failOverFirst(servers, nodes));
    }
}
