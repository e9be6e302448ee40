package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The steps in docs/migrating.md for a cluster: Redpoll starts with the directories and the configuration of Redis.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
@Rotates
class MoveFromRedisClusterTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(1);

    /// Keys of the first and of the second master.
    private static final List<String> KEYS = List.of("b", "a");

    @ParameterizedTest
    @CsvSource({"REDIS_8_SERVER, yes", "VALKEY_SERVER, no"})
    void clusterKeepsItsTopologyAndDataAndFailsOver(String serverVariable, String appendOnly, LocalServers servers)
            throws Exception {
        var nodes = Stream.generate(() -> servers.member(ClusterServer.Kind.NODE))
                .limit(4)
                .toList();
        for (var node : nodes) {
            writeConfiguration(servers, node, appendOnly);
        }
        start(servers, nodes, System.getenv().getOrDefault(serverVariable, "redis-server"));
        createCluster(nodes);
        var topology = rolesAndSlots(nodes.getFirst());
        stop(servers, nodes);
        var nodesFiles = readNodesFiles(servers, nodes);

        start(servers, nodes.reversed(), Programs.node());
        awaitReplicas(nodes);
        for (var node : nodes) {
            assertEquals(topology, rolesAndSlots(node));
        }
        assertEquals("Redis", Wire.ask(nodes.get(1), "GET", "a"));

        Await.untilNothingMissing(WAIT_MAX, () -> {
            var check = Programs.cli(WAIT_MAX, "check", nodes.getFirst().address());
            return check.code() == 0 ? null : check.output();
        });
        servers.server(nodes.getFirst()).kill();
        await(nodes.get(2), "Redis", "GET", "b");
        assertEquals(nodesFiles, readNodesFiles(servers, nodes));
        assertEquals(List.of(), servers.logLinesWithJava());
    }

    private static void writeConfiguration(LocalServers servers, ClusterServer node, String appendOnly)
            throws IOException {
        Files.writeString(
                servers.home(node).resolve("redis.conf"),
                String.join(
                        "\n",
                        "port " + node.port(),
                        "cluster-port " + Ports.take(),
                        "dir " + servers.home(node),
                        "cluster-enabled yes",
                        "cluster-config-file nodes-" + node.port() + ".conf",
                        "repl-diskless-sync-delay 0",
                        "appendonly " + appendOnly));
    }

    private static void start(LocalServers servers, List<ClusterServer> nodes, String program) throws IOException {
        for (var node : nodes) {
            servers.add(
                    node,
                    List.of(program, servers.home(node).resolve("redis.conf").toString()));
            servers.server(node).startAndAwait(LocalServers.START);
        }
    }

    /// The first two nodes become masters, and the others their replicas.
    private static void createCluster(List<ClusterServer> nodes) throws IOException {
        var first = nodes.getFirst();
        await(first, "OK", "CLUSTER", "ADDSLOTSRANGE", "0", "8191");
        await(nodes.get(1), "OK", "CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
        var busPort = ((List<?>) Objects.requireNonNull(Wire.ask(first, "CONFIG", "GET", "cluster-port"))).getLast();
        for (var node : nodes.subList(1, nodes.size())) {
            await(node, "OK", "CLUSTER", "MEET", first.host(), "" + first.port(), String.valueOf(busPort));
        }
        for (int i = 0; i < KEYS.size(); i++) {
            await(nodes.get(i), "OK", "SET", KEYS.get(i), "Redis");
            await(
                    nodes.get(i + 2),
                    "OK",
                    "CLUSTER",
                    "REPLICATE",
                    String.valueOf(Wire.ask(nodes.get(i), "CLUSTER", "MYID")));
        }
        awaitReplicas(nodes);
        Await.until("the first node knows both replicas", WAIT_MAX, () -> {
            var entries = Topology.of(first).entries();
            return entries.size() == nodes.size()
                    && entries.stream().filter(Topology.Entry::isMaster).count() == 2;
        });
    }

    private static void awaitReplicas(List<ClusterServer> nodes) {
        for (var replica : nodes.subList(2, nodes.size())) {
            await(replica, "master_link_status:up", "INFO", "replication");
            await(replica, "aof_rewrite_in_progress:0", "INFO", "persistence");
        }
    }

    private static void stop(LocalServers servers, List<ClusterServer> nodes) throws InterruptedException {
        for (var node : nodes.reversed()) {
            assertEquals(0, servers.server(node).terminate(WAIT_MAX));
        }
    }

    private static Set<List<Object>> rolesAndSlots(ClusterServer node) throws IOException {
        return Topology.of(node).entries().stream()
                .map(entry -> List.<Object>of(entry.id(), entry.address(), entry.masterId(), entry.slots()))
                .collect(Collectors.toSet());
    }

    private static List<String> readNodesFiles(LocalServers servers, List<ClusterServer> nodes) throws IOException {
        var texts = new ArrayList<String>();
        for (var node : nodes) {
            texts.add(Files.readString(servers.home(node).resolve("nodes-" + node.port() + ".conf")));
        }
        return texts;
    }

    private static void await(ClusterServer node, String expected, String... command) {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var reply = String.valueOf(Wire.ask(node, command));
            return reply.contains(expected) ? null : expected + " from " + node + " in " + reply;
        });
    }
}
