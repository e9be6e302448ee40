package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.conversion.Conversion;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nodes start on directories with a `nodes.conf` and an RDB file. The key `b` is in slot 3300, and `a` in slot 15495.
@Tag("slow")
class ConversionTest {
    private static final String ALL_SLOTS = "0-16383";

    private Deployment all;

    @BeforeEach
    void createDeployment(@TempDir Path directory) {
        all = new Deployment(directory);
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    void singleNodeKeepsItsIdAndSlotsUntilItIsReset() throws Exception {
        int node = stoppedNode("SET b 1");
        start(node, master(node, 0, ALL_SLOTS));
        await(node, "GET b", "$1");
        assertEquals("$" + id(node), ask(node, "CLUSTER MYID"));

        assertEquals("+OK", ask(node, "FLUSHALL"));
        assertEquals("+OK", ask(node, "CLUSTER RESET"));
        restart(node);
        assertEquals("+OK", ask(node, "CLUSTER ADDSLOTS 1"));
    }

    @Test
    void nodeDoesNotStartIfItsFileIsDamagedOrRedisHasRunAgain() throws Exception {
        int node = stoppedNode("SET b 1");
        var damaged = assertThrows(IOException.class, () -> start(node, master(node, 0, "0-16384")));
        assertTrue(String.valueOf(damaged.getMessage()).contains("nodes.conf: line 1"), damaged::getMessage);

        start(node, master(node, 0, ALL_SLOTS));
        await(node, "GET b", "$1");
        all.stopNode(node);
        start(node, master(node, 0, ALL_SLOTS).replace("127.0.0.1", "10.0.0.1"));
        all.stopNode(node);

        var changed = assertThrows(IOException.class, () -> start(node, master(node, 1, ALL_SLOTS)));
        assertTrue(String.valueOf(changed.getMessage()).contains("nodes.conf has changed"), changed::getMessage);
    }

    @Test
    @Needs(TIME)
    void replicaWaitsForItsMasterAndKeepsItsDataMeanwhile() throws Exception {
        int master = stoppedNode("SET b new");
        int replica = stoppedNode("SET b old");
        String[] lines = {master(master, 1, ALL_SLOTS), replica(replica, master, 1)};
        start(replica, lines);
        assertTrue(ask(replica, "CLUSTER RESET").contains("taking its cluster over"));
        assertTrue(ask(replica, "CLUSTER ADDSLOTS 1").contains("taking its cluster over"));
        restart(replica);
        assertEquals(":1", ask(replica, "DBSIZE"));

        start(master, lines);

        await(master, "GET b", "$new");
        await(replica, "INFO replication", "master_link_status:up");
    }

    @Test
    @Needs(TIME)
    void replicaReplacesAMasterThatHasNoData() throws Exception {
        int master = stoppedNode("PING");
        int replica = stoppedNode("SET b 1");
        String[] lines = {master(master, 1, ALL_SLOTS), replica(replica, master, 1)};
        start(master, lines);
        start(replica, lines);

        await(replica, "GET b", "$1");
        await(master, "DBSIZE", ":1");
    }

    @Test
    @Needs(TIME)
    void masterThatWasReplacedFollowsItsSuccessorAfterAllAddressesHaveChanged() throws Exception {
        int former = stoppedNode("SET b old");
        int successor = stoppedNode("SET b new");
        start(former, moved(master(former, 1, ALL_SLOTS)), moved(replica(successor, former, 1)));
        start(successor, moved(master(former, 1, "")), moved(master(successor, 2, ALL_SLOTS)));

        assertEquals("+OK", ask(former, "CLUSTER MEET 127.0.0.1 " + successor));

        await(successor, "GET b", "$new");
        await(former, "INFO replication", "master_link_status:up");
    }

    @Test
    @Needs(TIME)
    void bothHalvesOfAnOpenMigrationAreServed() throws Exception {
        int source = stoppedNode("SET {b}left 1");
        int target = stoppedNode("SET {b}moved 2");
        start(source, master(source, 1, ALL_SLOTS + " [3300->-" + id(target) + "]"), master(target, 2, ""));
        start(target, master(source, 1, ALL_SLOTS), master(target, 2, "[3300-<-" + id(source) + "]"));

        await(source, "GET {b}left", "$1");
        assertEquals("-ASK 3300 127.0.0.1:" + target, ask(source, "GET {b}moved"));
        await(target, "ROLE", "master");
        await(source, "MIGRATE 127.0.0.1 " + target + " {b}left 0 10000", "+OK");
        await(target, "CLUSTER SETSLOT 3300 NODE " + id(target), "+OK");
        await(target, "MGET {b}left {b}moved", "[$1, $2]");
    }

    @Test
    @Needs(TIME)
    @Rotates
    void shardWaitsForItsMissingMasterUntilAFailoverIsForced() throws Exception {
        int late = stoppedNode("SET b new");
        int lateReplica = stoppedNode("SET b old");
        int lost = stoppedNode("PING");
        int lostReplica = stoppedNode("SET a 1");
        int working = stoppedNode("PING");
        int workingReplica = stoppedNode("PING");
        String[] lines = {
            master(late, 1, "0-5000"),
            replica(lateReplica, late, 1),
            failed(master(lost, 2, "10001-16383")).replace("127.0.0.1:" + lost, ":0"),
            replica(lostReplica, lost, 2),
            master(working, 3, "5001-10000"),
            replica(workingReplica, working, 3)
        };
        for (int node : List.of(lateReplica, lostReplica, working, workingReplica)) {
            start(node, lines);
        }
        Await.until(
                "the nodes have gone on without the masters",
                Duration.ofMinutes(1),
                () -> ask(working, "SET c 1").contains("+OK"));
        Await.until("both masters are down", () -> ask(working, "CLUSTER INFO").contains("slots_fail:11384"));
        assertFalse(ask(lateReplica, "ROLE").contains("master"));

        start(late, lines);
        await(late, "GET b", "$new");
        await(lateReplica, "INFO replication", "master_link_status:up");

        await(lostReplica, "CLUSTER FAILOVER FORCE", "+OK");
        await(lostReplica, "GET a", "$1");
    }

    @Test
    @Needs(TIME)
    @Rotates
    void lateSuccessorKeepsItsNewerDataWhileTheFormerMasterIsDown() throws Exception {
        int former = stoppedNode("SET b old");
        int successor = stoppedNode("SET b new");
        int second = stoppedNode("PING");
        int third = stoppedNode("PING");
        var others = master(second, 2, "5001-10000") + "\n" + master(third, 3, "10001-16383");
        for (int node : List.of(former, second, third)) {
            start(
                    node,
                    master(former, 1, "0-5000"),
                    replica(successor, former, 1).replace("slave", "slave,fail"),
                    others);
        }
        await(former, "GET b", "$old");
        await(second, "CLUSTER INFO", "cluster_known_nodes:4");
        all.stopNode(former);

        var warnings = new ConcurrentLinkedQueue<String>();
        var log = Logger.getLogger(Conversion.class.getName());
        log.setFilter(line -> warnings.add(Arrays.toString(line.getParameters())));
        try {
            start(successor, master(former, 1, ""), master(successor, 4, "0-5000"), others);
            Await.until("the successor waits", () -> warnings.toString().contains("whose data is newer"));
            all.startNode(former, "--cluster-enabled", "yes");
            Await.until("it refuses to join", () -> warnings.toString().contains("this node had replaced"));
        } finally {
            log.setFilter(null);
        }
        assertEquals(":1", ask(successor, "DBSIZE"));
    }

    @Test
    @Needs(TIME)
    void sentinelProcessesGetTheMap() throws Exception {
        var sentinel = "127.0.0.1:" + all.sentinels(1, "").getFirst();
        int node = stoppedNode("SET b 1");
        writeNodesFile(node, master(node, 0, ALL_SLOTS));
        all.startNode(node, "--cluster-enabled", "yes", "--cluster-sentinels", sentinel);

        await(node, "GET b", "$1");
        all.awaitEach("SENTINEL GET-MASTER-ADDR-BY-NAME shard-1", "$" + node);
    }

    /// Returns the port of a node whose directory has only an RDB file with the result of a command.
    private int stoppedNode(String command) throws Exception {
        int node = all.node("");
        ask(node, command);
        assertEquals("+OK", ask(node, "SAVE"));
        all.stopNode(node);
        var directory = all.directoryOf(node);
        Files.delete(directory.resolve("node.state"));
        Files.delete(directory.resolve("last-role"));
        return node;
    }

    private void start(int node, String... lines) throws Exception {
        writeNodesFile(node, lines);
        all.startNode(node, "--cluster-enabled", "yes");
    }

    private void restart(int node) throws Exception {
        all.stopNode(node);
        all.startNode(node, "--cluster-enabled", "yes");
    }

    private void writeNodesFile(int node, String... lines) throws IOException {
        var text = String.join("\n", lines).replaceAll("(?m)^(" + id(node) + " \\S+ )", "$1myself,");
        Files.writeString(
                all.directoryOf(node).resolve("nodes.conf"), text + "\nvars currentEpoch 9 lastVoteEpoch 0\n");
    }

    private static String id(int node) {
        return String.valueOf(1_000_000_000L + node).repeat(4);
    }

    private static String master(int node, int epoch, String slots) {
        return id(node) + " 127.0.0.1:" + node + "@1 master - 0 0 " + epoch + " connected " + slots;
    }

    private static String replica(int node, int master, int epoch) {
        return id(node) + " 127.0.0.1:" + node + "@1 slave " + id(master) + " 0 0 " + epoch + " connected";
    }

    private static String failed(String line) {
        return line.replace(" master ", " master,fail ");
    }

    /// The line with an address at which nothing listens.
    private static String moved(String line) {
        return line.replaceFirst(":[0-9]+@", ":1@");
    }
}
