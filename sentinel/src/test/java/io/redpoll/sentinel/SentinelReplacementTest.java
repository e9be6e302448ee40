package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sentinels that have found each other by hello messages are restarted or replaced.
@Tag("slow")
class SentinelReplacementTest {
    private Deployment all;

    @BeforeEach
    void create(@TempDir Path directory) {
        all = new Deployment(directory);
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    @Rotates
    void sentinelThatReturnsTakesItsOldPlace() throws Exception {
        var options = monitoring(all.node(""), 2);
        all.sentinels(2, options);
        var withId = options + " --sentinel myid " + "a".repeat(40);
        int port = all.sentinel(Ports.take(), "first", withId);
        all.awaitOneGroup();

        var raftId = Deployment.group(port).getSelf().getId();
        all.stop(List.of(port));
        port = all.sentinel(Ports.take(), "first", withId);
        all.awaitOneGroup();
        assertEquals(raftId, Deployment.group(port).getSelf().getId(), "it has kept its log");

        all.stop(List.of(port));
        port = all.sentinel(Ports.take(), "same-id", withId);
        all.awaitOneGroup();

        all.stop(List.of(port));
        all.sentinel(port, "same-address", options);
        all.awaitOneGroup();

        all.stop(List.of(port));
        all.sendToEach("SENTINEL RESET mymaster", ":1");
        all.awaitOneGroup();
        all.sentinel(port, "same-address", options);
        all.awaitOneGroup();
    }

    @Test
    @Needs(TIME)
    void sentinelThatWasRemovedWithoutMastersJoinsAgain() throws Exception {
        int master = all.node("");
        all.sentinels(2, monitoring(master, 2));
        int port = all.sentinel(Ports.take(), "removed", monitoring(master, 2));
        all.awaitOneGroup();
        assertEquals("+OK", ask(port, "SENTINEL REMOVE mymaster"));
        all.stop(List.of(port));
        all.sendToEach("SENTINEL RESET *", ":0");
        assertEquals("+OK", ask(all.running().getFirst(), "SENTINEL MONITOR mymaster 127.0.0.1 " + master + " 2"));
        all.awaitOneGroup();

        all.sentinel(port, "removed", "");

        all.awaitOneGroup();
        all.awaitMaster(master);
    }

    @Test
    @Needs(TIME)
    void sentinelThatReturnsDoesNotBringBackARemovedMaster() throws Exception {
        int master = all.node("");
        all.sentinels(2, monitoring(master, 2));
        int port = all.sentinel(Ports.take(), "removed", monitoring(master, 2));
        all.awaitOneGroup();
        assertEquals("+OK", ask(port, "SENTINEL MONITOR other 127.0.0.1 " + all.node("") + " 2"));
        all.stop(List.of(port));
        all.sendToEach("SENTINEL RESET mymaster", ":1");
        assertEquals("+OK", ask(all.running().getFirst(), "SENTINEL REMOVE other"));

        all.sentinel(port, "removed", "");

        all.awaitOneGroup();
        // The returning sentinel shows its former state until it has applied the log of the group.
        all.awaitEach("SENTINEL MASTER other", "-ERR No such master with that name");
    }

    @Test
    @Needs(TIME)
    void newSentinelCompletesAnElectionThatWasAbandoned() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        Deployment.await(replica, "INFO replication", "master_link_status:up");
        ask(master, "SET key value");
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", master).build();
        try {
            var promise = PromiseRequest.newBuilder().setEpoch(2).setCoordinator("lost");
            assertTrue(
                    ShardGrpc.newBlockingStub(channel).promise(promise.build()).getGranted());
        } finally {
            channel.shutdownNow();
        }

        all.sentinels(1, monitoring(master, 1));

        Deployment.await(master, "INFO replication", "connected_slaves:1");
        assertEquals("$value", ask(master, "GET key"));
    }

    @Test
    @Needs(TIME)
    void masterThatRestartsFromAnRdbFileReplicatesAgain() throws Exception {
        int master = all.node(" --appendonly yes");
        int replica = all.replicaOf(master, " --appendonly yes");
        int sentinel = all.sentinel(Ports.take(), "only", monitoring(master, 1));
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        ask(master, "SET key value");
        Deployment.await(replica, "GET key", "$value");
        Deployment.await(replica, "INFO persistence", "aof_rewrites:1");
        Deployment.await(replica, "INFO persistence", "aof_rewrite_in_progress:0");
        assertEquals("+OK", ask(master, "SAVE"));
        all.stop(List.of(sentinel));
        all.stopNode(master);
        var files = all.directoryOf(master).resolve("appendonlydir");
        Files.move(files, files.resolveSibling("former"));

        all.startNode(master);
        all.sentinel(sentinel, "only", monitoring(master, 1));

        Deployment.await(replica, "INFO replication", "connected_slaves:1");
        Deployment.await(master, "GET key", "$value");
    }

    /// The election timeout is long, so that a busy machine does not change the leader.
    @Test
    void raftLeaderHandsOverBeforeItStops() throws Exception {
        var ports = all.sentinels(3, monitoring(all.node(""), 2) + " --sentinel election-timeout 5000 6000");
        all.awaitOneGroup();
        all.stop(List.of(Deployment.group(ports.getFirst()).getLeader().getPort()));
        assertEquals(1, all.countInLog("Handed the Raft leadership over to"));
    }

    /// The replica is down by then, so only the survivor knows that it is a voter.
    @Test
    @Rotates
    void survivingSentinelPassesSettingsAndVotersToNewMajority() throws Exception {
        var strict = " --replication-mode strict --appendonly yes";
        int master = all.node(strict);
        int replica = all.replicaOf(master, strict);
        var options = monitoring(master, 2);
        var ports = all.sentinels(3, options);
        all.awaitOneGroup();
        int survivor = ports.getFirst();
        assertEquals("+OK", ask(survivor, "SENTINEL SET mymaster parallel-syncs 7"));
        Await.until("the replica votes", () -> {
            var shard = shard(survivor);
            return shard.getStrictReplicas() == 1 && shard.getReplicasCount() == 1 && shard.getJoiningCount() == 0;
        });
        var voters = shard(survivor).getReplicasList();

        all.stop(ports.subList(1, 3));
        all.stopNode(replica);
        all.sentinels(2, options);

        all.awaitOneGroup();
        all.awaitEach("SENTINEL MASTER mymaster", "parallel-syncs, $7");
        assertEquals(1, shard(survivor).getStrictReplicas());
        assertEquals(voters, shard(survivor).getReplicasList());
        assertEquals(0, shard(survivor).getJoiningCount());
    }

    private static ShardEntry shard(int sentinel) {
        return Deployment.group(sentinel).getMonitored(0).getShard();
    }

    /// The test plays the Redis Sentinels that have not been replaced yet.
    @Test
    @Needs(TIME)
    void sentinelAmongRedisSentinelsFollowsTheirFailover() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        all.sentinels(1, monitoring(master, 2) + " --sentinel down-after-milliseconds mymaster 500");
        try (var subscriber = new RespClient(master)) {
            subscriber.ask("SUBSCRIBE __sentinel__:hello");
            var hello = subscriber.read().split(", ", -1)[2];
            assertEquals(9, hello.split(",", -1).length, "Redis Sentinel only reads messages with 8 fields");
        }
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        ask(
                master,
                "PUBLISH __sentinel__:hello 127.0.0.1,26379," + "b".repeat(40) + ",0,mymaster,127.0.0.1," + master
                        + ",0");

        ask(replica, "REPLICAOF NO ONE");
        all.awaitEach("SENTINEL REPLICAS mymaster", "role-reported, $master");
        ask(master, "REPLICAOF 127.0.0.1 " + replica);

        all.awaitMaster(replica);
        all.awaitOneGroup();
        assertEquals(0, all.countInLog("+new-epoch"), "it has run no election of its own");
    }
}
