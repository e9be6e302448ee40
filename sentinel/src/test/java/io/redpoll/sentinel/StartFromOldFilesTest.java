package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master and its replica start from RDB files, or from append-only files that were edited or switched off.
@Tag("slow")
@Needs(TIME)
class StartFromOldFilesTest {
    private static final String WITH_LOG = " --appendonly yes";

    private Deployment all;
    private int master;
    private int replica;

    @BeforeEach
    void create(@TempDir Path directory) {
        all = new Deployment(directory);
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    void masterWithItsRdbFileWinsAgainstAnOutdatedReplica() throws Exception {
        startPair("", WITH_LOG);
        int sentinel = startSentinel();
        all.stopNode(replica);
        assertEquals("+OK", ask(master, "SET key second"));
        assertEquals("+OK", ask(master, "SAVE"));
        all.stop(List.of(sentinel));
        all.stopNode(master);

        all.startNode(master, "--appendonly", "yes");
        all.startNode(replica);
        all.sentinel(sentinel, "only", monitoring(master, 1));

        await(replica, "GET key", "$second");
    }

    @Test
    void replicaWithoutEpochsFollowsAMasterThatBeganWithAnRdbFile() throws Exception {
        startPair("", "");
        all.stop(List.of(startSentinel()));
        assertEquals("+OK", ask(master, "SAVE"));
        assertEquals("+OK", ask(replica, "SAVE"));
        all.stopNode(replica);
        all.restartNode(master);
        await(master, "SET key second", "+OK");

        all.startNode(replica, "--appendonly", "yes");

        await(replica, "GET key", "$second");
        assertEquals(1, countSavedCopies(replica));

        all.stopNode(replica);
        var files = all.directoryOf(replica).resolve("appendonlydir");
        Files.move(files, files.resolveSibling("former"));
        all.startNode(replica, "--appendonly", "yes");

        await(replica, "GET key", "$second");
        assertEquals(1, countSavedCopies(replica), "the copies do not fill the disk");
    }

    @Test
    void formerMasterWithAnEditedAofFollowsItsSuccessor() throws Exception {
        startPair(WITH_LOG, WITH_LOG);
        startSentinel();
        assertEquals("+OK", ask(all.running().getFirst(), "SENTINEL SET mymaster down-after-milliseconds 500"));
        all.stopNode(master);
        await(replica, "SET key second", "+OK");
        Files.writeString(
                all.directoryOf(master).resolve("appendonlydir/appendonly.aof.1.incr.aof"),
                "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$6\r\nedited\r\n",
                StandardOpenOption.APPEND);

        all.startNode(master);

        await(master, "GET key", "$second");
        all.awaitMaster(replica);
        assertEquals(1, countSavedCopies(master));
    }

    @Test
    void replicaRefusesAMasterWhoseAofWasSwitchedOff() throws Exception {
        startPair(WITH_LOG, WITH_LOG + " --replica-on-master-data-loss refuse");
        assertEquals("+OK", ask(master, "CONFIG SET appendonly no"));
        assertEquals("+OK", ask(master, "SET key second"));
        await(replica, "GET key", "$second");

        all.restartNode(master);

        await(replica, "INFO replication", "older than the data here");
    }

    @Test
    void outdatedAofIsNotRewrittenBeforeTheElection() throws Exception {
        startPair(WITH_LOG, "");
        all.stop(List.of(startSentinel()));
        assertEquals("+OK", ask(master, "CONFIG SET appendonly no"));
        all.restartNode(master);

        ask(master, "BGREWRITEAOF");

        await(master, "INFO persistence", "aof_last_bgrewrite_status:err");
    }

    @Test
    void aofEnabledBeforeTheElectionIsWrittenRightAfterIt() throws Exception {
        startPair(WITH_LOG, "");
        int sentinel = startSentinel();
        all.stop(List.of(sentinel));
        assertEquals("+OK", ask(master, "CONFIG SET appendonly no"));
        all.restartNode(master);
        assertEquals("+OK", ask(master, "CONFIG SET appendonly no"));
        assertEquals("+OK", ask(master, "CONFIG SET appendonly yes"));

        all.sentinel(sentinel, "only", monitoring(master, 1));

        all.awaitFirstRewrite(master);
    }

    @Test
    void aofFromAnRdbFileIsNotRewrittenWhileTheMasterIsDown() throws Exception {
        startPair("", "");
        assertEquals("+OK", ask(replica, "SAVE"));
        all.stopNode(master);
        all.stopNode(replica);
        all.startNode(replica, "--appendonly", "yes");

        ask(replica, "BGREWRITEAOF");

        await(replica, "INFO persistence", "aof_last_bgrewrite_status:err");
    }

    @Test
    void replicaFollowsItsMasterDespiteAnOutdatedAofOfOtherData() throws Exception {
        master = all.node(WITH_LOG);
        assertEquals("+OK", ask(master, "SET key first"));
        replica = all.node(WITH_LOG);
        assertEquals("+OK", ask(replica, "SET key unrelated"));
        assertEquals("+OK", ask(replica, "CONFIG SET appendonly no"));
        assertEquals("+OK", ask(replica, "REPLICAOF 127.0.0.1 " + master));
        startSentinel();
        all.awaitKnownSentinel(replica);

        all.restartNode(replica);

        await(replica, "GET key", "$first");
    }

    @Test
    void formerMasterWaitsForItsSuccessorAfterBothWereDown() throws Exception {
        startPair(WITH_LOG, WITH_LOG);
        failOverAndStopBoth();

        all.startNode(master);
        Await.until("the sentinel waits", () -> all.countInLog("waits for its master") > 0);
        all.startNode(replica);

        await(master, "GET key", "$second");
    }

    @Test
    void sentinelWaitsForTheMasterAgainAfterASecondShardOutage() throws Exception {
        startPair(WITH_LOG, WITH_LOG);
        failOverAndStopBoth();
        all.startNode(master);
        Await.until("the sentinel waits", () -> all.countInLog("waits for its master") > 0);
        long waits = all.countInLog("waits for its master");
        long failures = all.countInLog("+sdown slave");
        all.stopNode(master);
        Await.until("both are down", () -> all.countInLog("+sdown slave") > failures);

        all.startNode(master);

        Await.until("the sentinel waits again", () -> all.countInLog("waits for its master") > waits);
    }

    @Test
    void emptyFormerMasterDoesNotReplaceItsSuccessor() throws Exception {
        startPair("", WITH_LOG);
        failOverAndStopBoth();

        long aborts = all.countInLog("-failover-abort-no-good-slave");
        all.startNode(master);
        Await.until("a failover is cancelled", () -> all.countInLog("-failover-abort-no-good-slave") > aborts);
        all.startNode(replica);

        await(master, "GET key", "$second");
    }

    @Test
    void replicaOfARestartedMasterDoesNotWinAgainstANewerRdbFile() throws Exception {
        startPair("", "");
        int outdated = all.replicaOf(master, " --replica-priority 200");
        await(outdated, "INFO replication", "master_link_status:up");
        int sentinel = startSentinel();
        all.awaitEach("INFO sentinel", "slaves=2");
        assertEquals("+OK", ask(replica, "SAVE"));
        assertEquals("+OK", ask(outdated, "SAVE"));
        assertEquals("+OK", ask(master, "SET key second"));
        assertEquals("+OK", ask(master, "SAVE"));
        await(replica, "GET key", "$second");
        assertEquals("+OK", ask(sentinel, "SENTINEL FAILOVER mymaster"));
        for (int node : List.of(master, outdated)) {
            await(node, "INFO replication", "master_port:" + replica + "\\r\\nmaster_link_status:up");
        }
        all.awaitKnownSentinel(replica);
        all.stop(List.of(sentinel));
        List.of(master, replica, outdated).forEach(all::stopNode);

        all.startNode(replica);
        all.startNode(outdated);
        await(outdated, "INFO replication", "master_link_status:up");
        all.startNode(master);
        all.sentinel(sentinel, "only", monitoring(master, 1));

        await(outdated, "GET key", "$second");
    }

    @Test
    void electionWaitsForTheReplicaThatMadeItsMasterStepDown() throws Exception {
        startPair("", WITH_LOG);
        int outdated = all.replicaOf(master, "");
        await(outdated, "GET key", "$first");
        int sentinel = startSentinel();
        all.awaitEach("INFO sentinel", "slaves=2");
        all.awaitKnownSentinel(replica);
        all.awaitKnownSentinel(outdated);
        assertEquals("+OK", ask(sentinel, "SENTINEL SET mymaster down-after-milliseconds 500"));
        assertEquals("+OK", ask(master, "SAVE"));
        assertEquals("+OK", ask(outdated, "SAVE"));
        all.stopNode(outdated);
        assertEquals("+OK", ask(master, "SET key second"));
        await(replica, "GET key", "$second");
        all.stop(List.of(sentinel));
        all.stopNode(master);

        all.startNode(master);
        all.startNode(outdated);
        Await.until("the master steps down", () -> all.countInLog("has lost in its restart") > 0);
        all.stopNode(replica);
        all.sentinel(sentinel, "only", monitoring(master, 1));
        Await.until("the sentinel waits", () -> all.countInLog("waits for its replicas") > 0);
        all.startNode(replica);

        await(outdated, "GET key", "$second");
    }

    private void failOverAndStopBoth() throws Exception {
        assertEquals("+OK", ask(startSentinel(), "SENTINEL SET mymaster down-after-milliseconds 500"));
        all.stopNode(master);
        await(replica, "SET key second", "+OK");
        all.stopNode(replica);
        all.awaitEach("SENTINEL MASTER mymaster", "o_down");
    }

    private void startPair(String ofMaster, String ofReplica) throws Exception {
        master = all.node(ofMaster);
        replica = all.replicaOf(master, ofReplica);
        assertEquals("+OK", ask(master, "SET key first"));
        await(replica, "INFO replication", "master_link_status:up");
        await(replica, "GET key", "$first");
        if (ofReplica.contains(WITH_LOG)) {
            all.awaitFirstRewrite(replica);
        }
    }

    private int startSentinel() throws Exception {
        int port = all.sentinel(Ports.take(), "only", monitoring(master, 1));
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        all.awaitKnownSentinel(master);
        return port;
    }

    private long countSavedCopies(int node) throws IOException {
        try (var files = Files.list(all.directoryOf(node))) {
            return files.filter(file -> file.getFileName().toString().startsWith("before-resync-"))
                    .count();
        }
    }
}
