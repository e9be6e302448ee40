package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// SENTINEL CKQUORUM and FAILOVER with real nodes.
@Tag("slow")
class FailoverCommandsTest {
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
    void failoverWorksRightAfterAFailover() throws Exception {
        int master = all.node("");
        all.replicaOf(master, "");
        all.replicaOf(master, "");
        int sentinel = all.sentinels(1, monitoring(master, 1)).getFirst();
        await(sentinel, "INFO sentinel", "slaves=2");
        await(sentinel, "SENTINEL REPLICAS mymaster", "master-link-status, $ok");

        for (int i = 0; i < 4; i++) {
            var before = ask(sentinel, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
            assertEquals("+OK", ask(sentinel, "SENTINEL FAILOVER mymaster"));
            assertNotEquals(before, ask(sentinel, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Rotates
    void nodeResyncsWithItsMasterAfterReplicatingAnother(boolean isMaster) throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        int other = all.node("");
        ask(master, "SET key own");
        ask(other, "SET key foreign-and-with-a-longer-journal");
        await(replica, "GET key", "$own");
        int sentinel = discoverAndStop(master);

        int node = isMaster ? master : replica;
        ask(node, "REPLICAOF 127.0.0.1 " + other);
        await(node, "GET key", "foreign");
        await(node, "ROLE", "connected");
        all.sentinel(sentinel, "sentinel", monitoring(master, 1));

        await(node, "GET key", "$own");
    }

    @Test
    @Needs(TIME)
    void replicaThatWasBrieflyAMasterFollowsAgain() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        int sentinel = discoverAndStop(master);
        ask(replica, "REPLICAOF NO ONE");
        ask(replica, "REPLICAOF 127.0.0.1 1");

        all.sentinel(sentinel, "sentinel", monitoring(master, 1));

        await(replica, "ROLE", master + ", $connected");
    }

    @Test
    @Rotates
    void replicasFindTheNewMasterIfTheSentinelForgetsThem() throws Exception {
        int master = all.node("");
        for (int i = 0; i < 3; i++) {
            await(all.replicaOf(master, ""), "ROLE", "$connected");
        }
        int sentinel = all.sentinels(1, monitoring(master, 1)).getFirst();
        await(sentinel, "INFO sentinel", "slaves=3");

        assertEquals("+OK", ask(sentinel, "SENTINEL FAILOVER mymaster"));
        assertEquals(":1", ask(sentinel, "SENTINEL RESET mymaster"));

        await(sentinel, "INFO sentinel", "slaves=3");
    }

    @Test
    @Needs(TIME)
    void replicaFullySyncsWithAnotherMasterOfTheSameSentinel() throws Exception {
        int first = all.replicaOf(1, "");
        int second = all.replicaOf(1, "");
        ask(first, "REPLICAOF 127.0.0.1 " + all.replicaOf(first, ""));
        ask(second, "REPLICAOF 127.0.0.1 " + all.replicaOf(second, ""));
        all.sentinels(1, monitoring(first, 1) + " --sentinel monitor second 127.0.0.1 " + second + " 1");
        for (int master : List.of(first, second)) {
            await(master, "INFO replication", "state=online");
            assertEquals("+OK", ask(master, "SET key " + master));
        }
        all.stop(all.running());

        ask(first, "REPLICAOF 127.0.0.1 " + second);

        await(first, "GET key", "$" + second);
    }

    @Test
    void snapshotFromAFormerShardCannotWinAnElection() throws Exception {
        int replica = all.replicaOf(all.node(""), "");
        int other = all.node("");
        await(replica, "ROLE", "$connected");
        assertEquals("+OK", ask(replica, "SAVE"));
        ask(replica, "REPLICAOF 127.0.0.1 " + other);
        await(replica, "ROLE", other + ", $connected");
        all.stopNode(other);

        all.restartNode(replica);

        assertTrue(ask(replica, "INFO replication").contains("epoch:0"));
    }

    /// Runs a sentinel until it knows a replica, and returns its port.
    private int discoverAndStop(int master) throws Exception {
        int sentinel = all.sentinel(Ports.take(), "sentinel", monitoring(master, 1));
        await(sentinel, "SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        Await.until("the shard id is recorded", () -> all.countInLog("has the shard id") > 0);
        all.stop(List.of(sentinel));
        return sentinel;
    }

    /// The last sentinel of three cannot commit anything, like one that misses the Raft log.
    @Test
    @Needs(TIME)
    void isolatedSentinelNamesTheMasterThatTheNodesReport() throws Exception {
        int master = all.node("");
        int replica = all.replicaOf(master, "");
        var sentinels = all.sentinels(3, monitoring(master, 2) + " --sentinel down-after-milliseconds mymaster 1000");
        all.awaitOneGroup();
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        all.stop(sentinels.subList(1, 3));

        assertEquals("+OK", ask(replica, "REPLICAOF NO ONE"));
        assertEquals("+OK", ask(master, "REPLICAOF 127.0.0.1 " + replica));

        all.awaitMaster(replica);
        all.awaitEach("SENTINEL MASTERS", "$port, $" + replica);
        all.stopNode(master);
        all.awaitEach("SENTINEL REPLICAS mymaster", "s_down,slave");
    }

    /// A Raft leader notices only after a timeout that it is alone. Its election would stop a master for good.
    @Test
    @Rotates
    void isolatedRaftLeaderStartsNoFailoverElection() throws Exception {
        int master = all.node("");
        all.replicaOf(master, "");
        var sentinels = all.sentinels(3, monitoring(master, 2) + " --sentinel election-timeout 2500 3000");
        all.awaitOneGroup();
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        Await.until("the shard id is recorded", () -> all.countInLog("has the shard id") > 0);
        int leader = Deployment.group(sentinels.getFirst()).getLeader().getPort();
        all.stop(sentinels.stream().filter(port -> port != leader).toList());
        long elections = all.countInLog("+new-epoch");

        assertEquals("+OK", ask(master, "REPLICAOF 127.0.0.1 " + Ports.take()));

        Await.until("the leader steps down", () -> !Deployment.group(leader).hasLeader());
        assertEquals(elections, all.countInLog("+new-epoch"));
    }

    @Test
    void quorumCheckNamesTheLoginThatANodeRefuses() throws Exception {
        var advice = "sentinel auth-user and auth-pass for mymaster";
        int master = all.node(" --requirepass secret --user watcher on >other allchannels +@all -replicaof -slaveof");
        int replica = all.replicaOf(master, " --masterauth secret --requirepass different");
        int sentinel = all.sentinels(1, monitoring(master, 1)).getFirst();
        var check = "SENTINEL CKQUORUM mymaster";

        await(sentinel, check, master + " refuses this sentinel: NOAUTH Authentication required. Set " + advice);
        assertEquals(1, all.countInLog("Set " + advice));

        all.sendToEach("SENTINEL SET mymaster auth-user watcher auth-pass other", "+OK");
        await(sentinel, check, "'replicaof' command. Check " + advice);
        Await.until("the log says it", () -> all.countInLog("'replicaof' command. Check " + advice) > 0);

        all.sendToEach("SENTINEL SET mymaster auth-user default auth-pass secret", "+OK");
        await(sentinel, check, replica + " refuses this sentinel: WRONGPASS");

        try (var client = new RespClient(replica)) {
            client.ask("AUTH different");
            assertEquals("+OK", client.ask("CONFIG SET requirepass secret"));
        }
        await(sentinel, check, "+OK 1 usable");
    }

    @Test
    void sentinelThatRefusesTheLoginDoesNotCount() throws Exception {
        var options = monitoring(all.node(""), 2);
        int open = all.sentinels(1, options).getFirst();
        all.sentinels(1, options + " --requirepass secret");

        await(open, "SENTINEL CKQUORUM mymaster", "Set sentinel sentinel-user and sentinel-pass");

        assertTrue(ask(open, "SENTINEL CKQUORUM mymaster").startsWith("-NOQUORUM 1 usable"));
        assertTrue(all.countInLog("Set sentinel sentinel-user and sentinel-pass") > 0);
    }
}
