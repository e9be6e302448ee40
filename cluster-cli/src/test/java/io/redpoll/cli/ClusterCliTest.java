package io.redpoll.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.HandOverReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Options, logins and the smaller commands, from the command line to the screen.
@Tag("slow")
class ClusterCliTest {
    @AutoClose
    private final FakeCluster cluster = new FakeCluster();

    @Test
    void restoreNeedsNodesOrACluster() {
        assertEquals(2, cluster.run("", "restore", "--from", "somewhere"));
        assertEquals(2, cluster.run("", "restore", "--from", "somewhere", "--into", cluster.at(0), cluster.at(1)));
    }

    @Test
    void defaultNodeComesFromTheEnvironment() {
        assertEquals(new HostAndPort("127.0.0.1", 7000), ClusterOptions.defaultNode(null));
        assertEquals(new HostAndPort("redis", 6379), ClusterOptions.defaultNode("redis:6379"));
        assertThrows(OperatorException.class, () -> ClusterOptions.defaultNode("tcp://10.0.0.7"));
    }

    @Test
    void infoCountsKeys() {
        cluster.create();
        cluster.node(1).status =
                cluster.node(1).status.toBuilder().setKeys(1234567).build();
        assertEquals(0, cluster.run("", "info", cluster.at(0)));
        assertTrue(cluster.screen.contains("1,234,567 keys in 2 shards on 4 nodes"), cluster.screen);
    }

    @Test
    void infoAcceptsASentinelAddress() {
        cluster.create();
        assertEquals(0, cluster.run("", "info", cluster.sentinel.address().displayText()));
        assertTrue(cluster.screen.contains("shard-1"), cluster.screen);
    }

    @Test
    void sentinelThatHasNotCaughtUpIsSkipped() throws IOException {
        cluster.create();
        try (var behind = new FakeSentinel()) {
            assertEquals(
                    0,
                    cluster.run(
                            "",
                            "info",
                            "--sentinels",
                            behind.address().displayText() + ","
                                    + cluster.sentinel.address().displayText()));
        }
        assertTrue(cluster.screen.contains("shard-1"), cluster.screen);
    }

    @Test
    void infoWithoutAClusterSaysHowToMakeOne() {
        assertEquals(1, cluster.run("", "info", cluster.at(0)));
        assertTrue(cluster.screen.contains("cluster-cli create makes one"), cluster.screen);
    }

    @Test
    void nodesShowsHowFarAReplicaIsBehind() {
        cluster.create();
        var master = cluster.node(0).status.toBuilder();
        master.getPositionBuilder().setOffset(5000);
        cluster.node(0).status = master.build();
        var replica = cluster.node(2).status.toBuilder();
        replica.getPositionBuilder().setOffset(3000);
        cluster.node(2).status = replica.build();
        assertEquals(0, cluster.run("", "nodes", cluster.at(0)));
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.contains(cluster.at(2)) && line.endsWith("2,000")),
                cluster.screen);
    }

    /// The first node is the one that the tool asked for the sentinels.
    @Test
    void topContinuesWithoutTheFirstNode() {
        cluster.create();
        cluster.node(0).onCommand = words -> {
            cluster.node(0).rpc.shutdownNow();
            cluster.node(0).resp.stopAnswering();
            return new FakeResp.Refusal("ERR unknown command");
        };
        cluster.node(1).resp.stopAnswering();
        assertEquals(0, cluster.run("", "top", cluster.at(0), "--interval", "1"), () -> cluster.screen);
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.contains(cluster.at(0)) && line.contains("down")),
                cluster.screen);
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.contains(cluster.at(1)) && line.contains("–")),
                cluster.screen);
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.contains(cluster.at(2)) && line.contains("0")),
                cluster.screen);
    }

    @Test
    void largeKeyScanContinuesAfterARefusedKeyAndAFailedNode() {
        cluster.create();
        var replies = Map.<String, Object>of(
                "READONLY",
                "OK",
                "SCAN 0 COUNT 256",
                List.of("0", List.of("foreign", "mine")),
                "MEMORY USAGE foreign SAMPLES 5",
                new FakeResp.Refusal("NOPERM No permissions to access a key"),
                "MEMORY USAGE mine SAMPLES 5",
                1234,
                "TYPE mine",
                "string",
                "PTTL mine",
                -1);
        cluster.node(0).onCommand =
                words -> replies.getOrDefault(String.join(" ", words), new FakeResp.Refusal("ERR unknown command"));
        cluster.node(1).resp.stopAnswering();
        assertEquals(0, cluster.run("", "keys", "--large", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.startsWith("1,234") && line.endsWith("mine")),
                cluster.screen);
        assertTrue(
                cluster.screen.contains("Keys that this user must not read, or that were just moved: 1"),
                cluster.screen);
        assertTrue(
                cluster.screen.contains("[WARN] incomplete, because these nodes do not answer: " + cluster.at(1)),
                cluster.screen);
        assertEquals(0, cluster.run("", "keys", "--large", "--json", cluster.at(0)), () -> cluster.screen);
        assertTrue(cluster.screen.startsWith("{") && cluster.screen.contains("\"bytes\" : 1234"), cluster.screen);
    }

    @Test
    void slowlogNamesTheNodesThatAreMissing() {
        cluster.create();
        cluster.node(0).onCommand =
                words -> List.of(List.of(1L, 1_700_000_000L, 25_000L, List.of("KEYS", "*"), "c:1", ""));
        cluster.node(1).onCommand = words -> List.of();
        cluster.node(2).onCommand = words -> List.of();
        cluster.node(3).resp.stopAnswering();
        assertEquals(0, cluster.run("", "slowlog", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.lines().anyMatch(line -> line.contains("25.0") && line.endsWith("KEYS *")),
                cluster.screen);
        assertTrue(
                cluster.screen.contains("[WARN] incomplete, because these nodes do not answer: " + cluster.at(3)),
                cluster.screen);
        assertEquals(0, cluster.run("", "slowlog", "--json", cluster.at(0)), () -> cluster.screen);
        assertTrue(
                cluster.screen.startsWith("{") && cluster.screen.contains("\"microseconds\" : 25000"), cluster.screen);
    }

    @Test
    void failoverAcceptsAnIdPrefix() {
        cluster.create();
        cluster.sentinel.onHandOver = request -> HandOverReply.newBuilder()
                .setDone(true)
                .setMaster(request.getNodeId())
                .build();
        assertEquals(
                0,
                cluster.run(
                        "",
                        "failover",
                        "ccc",
                        "--sentinels",
                        cluster.sentinel.address().displayText()));
        assertTrue(cluster.screen.contains("[OK] " + cluster.at(2) + " is the master now"), cluster.screen);
    }

    @Test
    void refusedFailoverExitsWithCode1() {
        cluster.create();
        cluster.sentinel.onHandOver = request ->
                HandOverReply.newBuilder().setReason("no replica is caught up").build();
        assertEquals(1, cluster.run("", "failover", cluster.at(0)));
        assertTrue(cluster.screen.contains("was not handed over: no replica is caught up"), cluster.screen);
    }

    @Test
    void callReachesEveryNode() {
        cluster.create();
        assertEquals(0, cluster.run("", "call", cluster.at(0), "dbsize"));
        assertEquals(
                4, cluster.screen.lines().filter(line -> line.endsWith(": 0")).count(), cluster.screen);
    }

    @Test
    void callExitsWithCode1IfANodeRefuses() {
        cluster.create();
        assertEquals(1, cluster.run("", "call", "--only-masters", cluster.at(0), "nonsense"));
        assertEquals(
                2,
                cluster.screen
                        .lines()
                        .filter(line -> line.contains("(error) ERR unknown"))
                        .count(),
                cluster.screen);
    }

    @Test
    void errorNamesTheUnreachableNodeAndARemedy() throws IOException {
        String gone = cluster.at(0);
        cluster.node(0).close();
        assertEquals(1, cluster.run("", "info", gone));
        assertTrue(cluster.screen.contains(gone + " does not answer"), cluster.screen);
        assertTrue(cluster.screen.contains("--sentinels"), cluster.screen);
    }

    @Test
    void wrongUsageExitsWithCode2() {
        assertEquals(2, cluster.run("", "info", "not-an-address"));
        assertEquals(2, cluster.run("", "nonsense"));
        assertEquals(2, cluster.run(""));
    }

    @Test
    void secretComesFromAFile(@TempDir Path directory) throws IOException {
        var file = directory.resolve("secret");
        assertEquals(1, cluster.run("", "info", cluster.at(0), "--cluster-secret-file", file.toString()));
        assertTrue(cluster.screen.contains("Could not read the cluster secret"), cluster.screen);
        Files.writeString(file, "\n");
        assertEquals(1, cluster.run("", "info", cluster.at(0), "--cluster-secret-file", file.toString()));
        assertTrue(cluster.screen.contains("is empty"), cluster.screen);
        Files.writeString(file, "hush\n");
        cluster.create();
        assertEquals(
                0,
                cluster.run("", "info", cluster.at(0), "--cluster-secret-file", file.toString()),
                () -> cluster.screen);
        assertEquals(Set.of(List.of("AUTH", "cluster member", "hush")), cluster.sentinel.commands);
    }

    @Test
    void sentinelProcessesMayHaveAnotherPassword() {
        cluster.create();
        var logins = ConcurrentHashMap.<List<String>>newKeySet();
        cluster.nodes.forEach(node -> node.onCommand = words -> {
            logins.add(words);
            return "OK";
        });
        assertEquals(
                0,
                cluster.run(
                        "", "info", cluster.at(0), "--pass", "a", "--sentinel-user", "admin", "--sentinel-pass", "b"));
        assertEquals(Set.of(List.of("AUTH", "a")), logins);
        assertEquals(Set.of(List.of("AUTH", "admin", "b")), cluster.sentinel.commands);

        assertEquals(1, cluster.run("", "info", cluster.at(0), "--sentinel-user", "admin"));
        assertTrue(cluster.screen.contains("--sentinel-user needs --sentinel-pass"), cluster.screen);
    }

    @Test
    void sentinelIsRecognizedWithoutARespCommand() {
        cluster.create();
        assertEquals(0, cluster.run("", "info", cluster.sentinel.address().displayText()), () -> cluster.screen);
        assertEquals(Set.of(), cluster.sentinel.commands);
    }

    @Test
    void nodeWithoutAClusterIsNotMistakenForASentinel() {
        cluster.node(0).sentinels = "";
        assertEquals(1, cluster.run("", "info", cluster.at(0)));
        assertTrue(cluster.screen.contains("there is no cluster yet"), cluster.screen);

        cluster.node(0).status =
                cluster.node(0).status.toBuilder().setClusterEnabled(false).build();
        assertEquals(1, cluster.run("", "info", cluster.at(0)));
        assertTrue(cluster.screen.contains(cluster.at(0) + " runs without a cluster"), cluster.screen);
    }

    @Test
    void tlsNeedsACertificateAuthority() {
        assertEquals(1, cluster.run("", "info", cluster.at(0), "--tls"));
        assertTrue(cluster.screen.contains("TLS needs --cacert"), cluster.screen);
        assertEquals(1, cluster.run("", "info", cluster.at(0), "--tls", "--cacert", "ca.crt", "--cert", "own.crt"));
        assertTrue(cluster.screen.contains("give both --cert and --key"), cluster.screen);
    }

    @Test
    void aofAcceptAcceptsAFileWithAWrongChecksum(@TempDir Path data) throws IOException {
        var log = Files.createDirectory(data.resolve("appendonlydir"));
        var manifest = Files.writeString(log.resolve("a.manifest"), "file a.1.incr.aof seq 1 type i\n");
        Files.writeString(
                log.resolve("a.1.incr.aof"),
                "#REDPOLL batch offset=0 epoch=0 bytes=20 crc=00000000\r\n*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n");
        assertEquals(1, cluster.run("", "aof", "check", data.toString()));
        assertTrue(cluster.screen.contains("`cluster-cli aof accept " + manifest + "`"), cluster.screen);

        assertEquals(0, cluster.run("", "aof", "accept", manifest.toString()), cluster.screen);
        assertTrue(cluster.screen.contains("a.1.incr.aof is accepted"), cluster.screen);

        cluster.run("", "aof", "check", data.toString());
        assertFalse(cluster.screen.contains("is not loaded"), cluster.screen);
    }
}
