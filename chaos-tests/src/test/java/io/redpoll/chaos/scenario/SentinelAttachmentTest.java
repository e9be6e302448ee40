package io.redpoll.chaos.scenario;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.AppendChecker;
import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A cluster changes from sentinels inside nodes to sentinel processes and back, while clients write.
@ExtendWith(ServersOfATest.class)
@Needs(CLUSTER)
@Rotates
class SentinelAttachmentTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(4);
    private static final int WRITES = 100;

    private static String cli(String... words) {
        var outcome = Programs.cli(WAIT_MAX, words);
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    private static ClusterServer sentinel(LocalServers servers) throws IOException {
        var sentinel = servers.member(Kind.SENTINEL);
        var configuration = servers.home(sentinel).resolve("sentinel.conf");
        Files.writeString(configuration, """
                port %d
                bind 127.0.0.1
                dir %s
                """.formatted(sentinel.port(), servers.home(sentinel)));
        servers.add(sentinel, List.of(Programs.sentinel(), configuration.toString()));
        return sentinel;
    }

    /// The master of each range of slots, and its epoch.
    private static List<String> mastersWithEpochs(List<ClusterServer> nodes) throws IOException {
        var found = new ArrayList<String>();
        var topology = Topology.parse(String.valueOf(Wire.ask(nodes.getFirst(), "CLUSTER", "NODES")));
        for (var entry : topology.masters()) {
            var master = nodes.stream()
                    .filter(node -> node.address().equals(entry.address()))
                    .findFirst()
                    .orElseThrow();
            var epoch = String.valueOf(Wire.ask(master, "INFO", "replication"))
                    .lines()
                    .filter(line -> line.startsWith("epoch:"))
                    .findFirst();
            found.add(entry.address() + " " + epoch.orElseThrow());
        }
        return found;
    }

    private static long sentinelsInside(LocalServers servers, List<ClusterServer> nodes) {
        return nodes.stream()
                .filter(node -> Files.exists(servers.home(node).resolve("sentinel")))
                .count();
    }

    private static void killAMaster(LocalServers servers, List<ClusterServer> nodes, AppendingWriters writers)
            throws Exception {
        var before = mastersWithEpochs(nodes);
        var victim = nodes.stream()
                .skip(1) // the writers begin with the first one
                .filter(node -> before.stream().anyMatch(line -> line.startsWith(node.address() + " ")))
                .findFirst()
                .orElseThrow();
        servers.server(victim).kill();
        Await.until("a replica to replace " + victim, WAIT_MAX, () -> {
            var topology = Topology.parse(String.valueOf(Wire.ask(nodes.getFirst(), "CLUSTER", "NODES")));
            return topology.masters().size() == 3
                    && topology.masters().stream()
                            .noneMatch(entry -> entry.address().equals(victim.address()));
        });
        writers.awaitWrites(WRITES, "after the failover");
        servers.server(victim).startAndAwait(WAIT_MAX);
    }

    @Test
    void clientsWriteWhileSentinelProcessesComeAndGo(LocalServers servers) throws Exception {
        for (int i = 0; i < 6; i++) {
            servers.addNode(List.of("--cluster-enabled", "yes", "--appendonly", "yes"));
        }
        servers.start();
        var nodes = servers.members(Kind.NODE);
        var create = new ArrayList<>(List.of("create", "--replicas", "1", "--yes"));
        nodes.forEach(node -> create.add(node.address()));
        cli(create.toArray(String[]::new));
        Await.until("three nodes run a sentinel", WAIT_MAX, () -> sentinelsInside(servers, nodes) == 3);

        var sentinels = List.of(sentinel(servers), sentinel(servers), sentinel(servers));
        for (var sentinel : sentinels) {
            servers.server(sentinel).startAndAwait(LocalServers.START);
        }
        var addresses = sentinels.stream().map(ClusterServer::address).collect(Collectors.joining(","));
        var seed = nodes.getFirst();
        var history = new AppendHistory();
        try (var writers = new AppendingWriters(seed, 1, history)) {
            writers.awaitWrites(WRITES, "before the change");
            var before = mastersWithEpochs(nodes);

            var attached = cli("sentinels", "attach", addresses, "--to", seed.address(), "--timeout", "200");
            assertTrue(attached.contains("[OK] the cluster has 3 sentinels"), attached);
            assertEquals(before, mastersWithEpochs(nodes), "no failover");
            writers.awaitWrites(WRITES, "with sentinel processes");
            Await.until("no node runs a sentinel", WAIT_MAX, () -> sentinelsInside(servers, nodes) == 0);
            assertTrue(cli("sentinels", "attach", addresses, "--to", seed.address(), "--timeout", "200")
                    .contains("already"));
            killAMaster(servers, nodes, writers);

            var changed = mastersWithEpochs(nodes);
            var detached = cli("sentinels", "detach", seed.address(), "--timeout", "200");
            assertTrue(detached.contains("you can stop the process"), detached);
            assertEquals(changed, mastersWithEpochs(nodes), "no failover");
            assertEquals(3, sentinelsInside(servers, nodes));
            for (var sentinel : sentinels) {
                servers.server(sentinel).kill();
                assertFalse(servers.server(sentinel).isAlive());
            }
            writers.awaitWrites(WRITES, "with sentinels inside nodes");

            writers.stop();
            var verdict = AppendChecker.check(history, writers.found());
            assertEquals(List.of(), verdict.violations());
        }
    }
}
