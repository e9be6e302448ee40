package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Clusters without sentinel processes, in which the machines get new IP addresses, as containers do. Only the host
/// names stay the same.
@ExtendWith(ServersOfATest.class)
@Needs(CLUSTER)
@Rotates
class AddressChangeTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);
    private static final int NODES = 3;
    private static final int PORT = Ports.take(NODES);

    /// Starts a node whose directory belongs to its machine, not to its address.
    private static ClusterServer start(LocalServers servers, int machine, int network) throws IOException {
        var node = new ClusterServer("machine-" + machine, Kind.NODE, address(machine, network), PORT + machine);
        var home = Files.createDirectories(servers.home(node));
        servers.add(
                node,
                List.of(
                        "env",
                        "REDPOLL_JVM_OPTIONS=" + Programs.JVM_OPTIONS + " -Djdk.net.hosts.file=" + names(servers),
                        Programs.node(),
                        "--bind",
                        node.host(),
                        "--port",
                        "" + node.port(),
                        "--dir",
                        home.toString(),
                        "--cluster-enabled",
                        "yes",
                        "--appendonly",
                        "yes",
                        "--cluster-secret",
                        ClusterUnderTest.SECRET));
        servers.server(node).start();
        return node;
    }

    private static String address(int machine, int network) {
        return "127.0." + network + "." + (machine + 1);
    }

    private static Path names(LocalServers servers) {
        return servers.directory().resolve("hosts");
    }

    /// Starts all nodes with addresses in the given network, after making their host names resolve to these addresses.
    private static List<ClusterServer> startAll(LocalServers servers, int network) throws IOException {
        var names = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (int machine = 0; machine < NODES; machine++) {
            names.add(address(machine, network) + " machine-" + machine);
        }
        Files.write(names(servers), names);
        var nodes = new ArrayList<ClusterServer>();
        for (int machine = 0; machine < NODES; machine++) {
            nodes.add(start(servers, machine, network));
        }
        for (var node : nodes) {
            servers.server(node).awaitAnswer(WAIT_MAX);
        }
        return nodes;
    }

    private static List<ClusterServer> create(LocalServers servers) throws IOException {
        var nodes = startAll(servers, 1);
        var secret = Files.writeString(servers.directory().resolve("secret"), ClusterUnderTest.SECRET + "\n");
        var create = new ArrayList<>(List.of("create", "--yes", "--replicas", "2"));
        create.addAll(List.of("--cluster-secret-file", secret.toString()));
        nodes.forEach(node -> create.add(node.address()));
        var outcome = Programs.cli(WAIT_MAX, create.toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        for (var node : nodes) {
            Await.until(node + " knows the names of all machines with sentinels", WAIT_MAX, () -> {
                var known = servers.home(node).resolve("cluster.names");
                return Files.exists(known) && Files.readAllLines(known).size() == NODES;
            });
        }
        return nodes;
    }

    private static String masterAddress(ClusterServer asked) throws IOException {
        return Topology.parse(String.valueOf(Wire.ask(asked, "CLUSTER", "NODES")))
                .masters()
                .getFirst()
                .address();
    }

    private static ClusterServer awaitMaster(List<ClusterServer> nodes, ClusterServer asked) {
        Await.until(
                "the master is at one of " + nodes,
                WAIT_MAX,
                () -> nodes.stream().anyMatch(node -> masterIs(node, asked)));
        return nodes.stream().filter(node -> masterIs(node, asked)).findFirst().orElseThrow();
    }

    private static boolean masterIs(ClusterServer node, ClusterServer asked) {
        try {
            return node.address().equals(masterAddress(asked));
        } catch (IOException e) {
            return false;
        }
    }

    /// Kills the master and waits for the failover. The failover needs both other sentinels, so this first waits until
    /// `check` finds all three.
    private static void killMaster(LocalServers servers, List<ClusterServer> nodes) throws InterruptedException {
        var master = awaitMaster(nodes, nodes.getFirst());
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var secret = servers.directory().resolve("secret").toString();
            var check = Programs.cli(WAIT_MAX, "check", "--cluster-secret-file", secret, master.address());
            return check.code() == 0 ? null : check.output();
        });
        var others = nodes.stream().filter(node -> !node.equals(master)).toList();
        servers.server(master).kill();
        var next = awaitMaster(others, others.getFirst());
        Await.until(next + " accepts writes", WAIT_MAX, () -> "OK".equals(Wire.ask(next, "SET", "foo", "2")));
    }

    @Test
    void clusterSurvivesAllAddressesChangingAtOnce(LocalServers servers) throws Exception {
        for (var node : create(servers)) {
            servers.server(node).kill();
        }
        killMaster(servers, startAll(servers, 2));
    }

    @Test
    void clusterSurvivesAddressesChangingOneByOne(LocalServers servers) throws Exception {
        var nodes = new ArrayList<>(create(servers));
        for (int machine = 0; machine < NODES; machine++) {
            servers.server(nodes.get(machine)).kill();
            var moved = start(servers, machine, 2);
            nodes.set(machine, moved);
            for (var asked : nodes) {
                Await.until(asked + " knows where " + moved + " is", WAIT_MAX, () -> {
                    var view = String.valueOf(Wire.ask(asked, "CLUSTER", "NODES"));
                    return view.contains(moved.address()) && !view.contains("fail");
                });
            }
        }
        killMaster(servers, nodes);
    }
}
