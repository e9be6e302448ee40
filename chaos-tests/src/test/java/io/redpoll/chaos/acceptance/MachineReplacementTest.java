package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Clusters without sentinel processes whose machines are replaced one after the other, until all are new.
@ExtendWith(ServersOfATest.class)
@Needs(CLUSTER)
@Rotates
class MachineReplacementTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);

    private static ClusterServer start(LocalServers servers) throws IOException {
        return servers.startNode("--cluster-enabled", "yes", "--appendonly", "yes");
    }

    private static String cli(String... words) {
        var outcome = Programs.cli(WAIT_MAX, words);
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    /// A cluster with one master; the other nodes are its replicas.
    private static List<ClusterServer> create(LocalServers servers, int nodes) throws IOException {
        var all = new ArrayList<ClusterServer>();
        for (int i = 0; i < nodes; i++) {
            all.add(start(servers));
        }
        var create = new ArrayList<>(List.of("create", "--yes", "--replicas", "" + (nodes - 1)));
        all.forEach(node -> create.add(node.address()));
        cli(create.toArray(String[]::new));
        assertEquals("OK", Wire.ask(all.getFirst(), "SET", "foo", "1"));
        return all;
    }

    private static void replace(LocalServers servers, ClusterServer old, ClusterServer next) throws Exception {
        var output = cli("replace", old.address(), next.address());
        assertFalse(output.contains("WARN"), output);
        servers.server(old).kill();
    }

    /// The address of the master, according to the first of these nodes.
    private static String master(List<ClusterServer> nodes) throws IOException {
        return Topology.parse(String.valueOf(Wire.ask(nodes.getFirst(), "CLUSTER", "NODES")))
                .masters()
                .getFirst()
                .address();
    }

    private static ClusterServer named(List<ClusterServer> nodes, String address) {
        return nodes.stream()
                .filter(node -> node.address().equals(address))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void failoverWorksAfterAllMachinesAreReplaced(LocalServers servers) throws Exception {
        var nodes = create(servers, 3);
        for (int i = 0; i < 3; i++) {
            nodes.add(start(servers));
            replace(servers, nodes.removeFirst(), nodes.getLast());
        }

        var former = master(nodes);
        var killed = named(nodes, former);
        nodes.remove(killed);
        servers.server(killed).kill();
        Await.until("another node is the master", WAIT_MAX, () -> !master(nodes).equals(former));
        assertEquals("1", Wire.ask(named(nodes, master(nodes)), "GET", "foo"));
    }

    @Test
    void aSingleNodeIsReplacedTwice(LocalServers servers) throws Exception {
        var node = create(servers, 1).getFirst();
        for (int i = 0; i < 2; i++) {
            var next = start(servers);
            replace(servers, node, next);
            node = next;
        }
        assertEquals("1", Wire.ask(node, "GET", "foo"));
        cli("add", start(servers).address(), "--to", node.address());
    }
}
