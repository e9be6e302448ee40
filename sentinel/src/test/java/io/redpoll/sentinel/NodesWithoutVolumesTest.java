package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Monitored nodes start again with their first configuration and an empty directory, so that they have new ids.
@Tag("slow")
@Needs(TIME)
class NodesWithoutVolumesTest {
    private Deployment all;
    private int master;

    @BeforeEach
    void create(@TempDir Path directory) throws Exception {
        all = new Deployment(directory);
        master = all.node("");
        assertEquals("+OK", ask(master, "SET key first"));
        all.sentinels(1, monitoring(master, 1) + " --sentinel down-after-milliseconds mymaster 1000");
        Await.until("the master is known", () -> all.countInLog("since epoch 1") > 0);
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    void formerMasterFollowsTheReplicaThatHasTheData() throws Exception {
        int replica = addReplica();
        stopAndDelete(master);
        await(replica, "SET key second", "+OK");

        all.startNode(master);
        ask(master, "SET stray write");

        await(master, "GET key", "$second");
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
    }

    @Test
    void soleNodeBecomesTheMasterAgain() throws Exception {
        stopAndDelete(master);
        all.awaitEach("SENTINEL MASTER mymaster", "o_down");

        all.startNode(master);
        ask(master, "SET key second");

        awaitFailover();
        all.awaitEach("INFO sentinel", "slaves=0");
        assertEquals("$second", ask(master, "GET key"));
    }

    @Test
    void shardHasOneMasterAfterAllNodesHaveLostTheirFiles() throws Exception {
        int replica = addReplica();
        stopAndDelete(replica);
        stopAndDelete(master);
        all.awaitEach("SENTINEL MASTER mymaster", "o_down");

        all.startNode(replica);
        all.startNode(master);

        awaitFailover();
        var address = ask(all.running().getFirst(), "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        int elected = address.endsWith("$" + master + "]") ? master : replica;
        await(elected, "SET key second", "+OK");
        await(master, "GET key", "$second");
        await(replica, "GET key", "$second");
        all.awaitEach("INFO sentinel", "slaves=1");
    }

    @Test
    void nodeAtAKnownAddressKeepsItsUnrelatedData() throws Exception {
        int other = all.node(" --appendonly yes");
        assertEquals("+OK", ask(other, "SET key other"));
        all.stopNode(other);
        int replica = addReplica();
        all.stopNode(replica);

        all.startNode(other, "--port", Integer.toString(replica));

        Await.until("the sentinel warns", () -> all.countInLog("it is not a new node") > 0);
        assertEquals("$other", ask(replica, "GET key"));
    }

    private void awaitFailover() {
        Await.until("a new node is elected", () -> all.countInLog("+failover-end") > 0);
        all.awaitEach("SENTINEL MASTER mymaster", "flags, $master, ");
    }

    private int addReplica() throws Exception {
        int replica = all.replicaOf(master, "");
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        return replica;
    }

    private void stopAndDelete(int node) throws Exception {
        all.stopNode(node);
        all.deleteFiles(node);
    }
}
