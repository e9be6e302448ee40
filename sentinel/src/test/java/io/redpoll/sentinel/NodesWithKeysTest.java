package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nodes of a cluster change their shard while they have keys, or are getting some.
@Tag("slow")
class NodesWithKeysTest {
    /// The slot of the key `b`.
    private static final int SLOT = 3300;

    private Deployment all;
    private String options = "";
    private int owner;
    private int other;

    @BeforeEach
    void createCluster(@TempDir Path directory) throws Exception {
        all = new Deployment(directory);
        int sentinel = all.sentinels(1, "").getFirst();
        options = " --appendonly yes --cluster-enabled yes --cluster-sentinels 127.0.0.1:" + sentinel;
        owner = all.node(options);
        other = all.node(options);
        assertEquals("+OK", ask(owner, "CLUSTER ADDSLOTSRANGE 0 16383"));
        meet(other);
        await(owner, "SET b first", "+OK");
        await(other, "ROLE", "master");
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @Test
    @Needs(TIME)
    void forgottenReplicaReturnsToItsMaster() throws IOException {
        assertEquals("+OK", ask(other, "CLUSTER REPLICATE " + id(owner)));
        await(other, "DBSIZE", ":1");

        forget();
        meet(other);

        assertTrue(ask(owner, "CLUSTER REPLICAS " + id(owner)).contains(id(other)));
        ask(owner, "SET c second");
        await(other, "DBSIZE", ":2");
    }

    @Test
    @Needs(TIME)
    void forgottenReplicaAcceptsFunctionsOnlyAfterAReset() throws IOException {
        assertEquals("+OK", ask(other, "CLUSTER REPLICATE " + id(owner)));
        await(other, "DBSIZE", ":1");
        forget();
        Await.until("it is forgotten", () -> !ask(other, "CLUSTER NODES").contains("myself,slave"));

        assertEquals("-READONLY You can't write against a read only replica.", ask(other, "FUNCTION FLUSH"));

        assertEquals("+OK", ask(other, "CLUSTER RESET"));
        assertEquals("+OK", ask(other, "FUNCTION FLUSH"));
    }

    @Test
    @Needs(TIME)
    void forgottenMasterKeepsItsKeyAndIsElectedAfterARestart() throws Exception {
        assertEquals("+OK", ask(other, "CLUSTER SETSLOT " + SLOT + " IMPORTING " + id(owner)));
        assertEquals("+OK", ask(owner, "CLUSTER SETSLOT " + SLOT + " MIGRATING " + id(other)));
        await(owner, "MIGRATE 127.0.0.1 " + other + " b 0 10000", "+OK");

        forget();
        meet(other);
        all.restartNode(other);

        await(other, "ROLE", "master");
        assertEquals(":1", ask(other, "DBSIZE"));
    }

    /// The old files stand in for a crash before the rewrite that follows a full resynchronization.
    @Test
    @Needs(TIME)
    void movedReplicaFollowsNewMasterDespiteFilesOfItsFormerShard() throws Exception {
        int moved = all.node(options);
        meet(moved);
        await(moved, "CLUSTER REPLICATE " + id(owner), "+OK");
        await(moved, "DBSIZE", ":1");
        all.awaitFirstRewrite(moved);
        var files = all.directoryOf(moved).resolve("appendonlydir");
        var former = Files.createDirectory(files.resolveSibling("former"));
        all.stopNode(moved);
        try (var each = Files.list(files)) {
            for (var file : each.toList()) {
                Files.copy(file, former.resolve(file.getFileName()));
            }
        }
        all.startNode(moved);
        await(moved, "CLUSTER REPLICATE " + id(other), "+OK");
        await(moved, "DBSIZE", ":0");
        await(moved, "INFO replication", "master_link_status:up");

        all.stopNode(moved);
        Files.move(files, files.resolveSibling("newer"));
        Files.move(former, files);
        all.startNode(moved);

        await(moved, "INFO replication", "master_link_status:up");
        assertEquals(":0", ask(moved, "DBSIZE"));
    }

    @Test
    @Needs(TIME)
    void masterThatBeganWithAnRdbFileIsElectedAfterAnotherRestart() throws Exception {
        assertEquals("+OK", ask(owner, "SAVE"));
        all.stopNode(owner);
        var files = all.directoryOf(owner).resolve("appendonlydir");
        Files.move(files, files.resolveSibling("former"));
        all.startNode(owner);
        await(owner, "SET c second", "+OK");

        all.awaitFirstRewrite(owner);
        all.restartNode(owner);

        await(owner, "GET c", "$second");
    }

    @Test
    @Needs(TIME)
    void rdbPositionIsKeptWhenNodeStartsWithAofEnabled() throws Exception {
        assertEquals("+OK", ask(other, "CLUSTER REPLICATE " + id(owner)));
        await(other, "DBSIZE", ":1");
        all.awaitFirstRewrite(other);
        all.stopNode(other);
        assertEquals("+OK", ask(owner, "SET c second"));
        assertEquals("+OK", ask(owner, "SAVE"));
        all.stopNode(owner);
        var files = all.directoryOf(owner).resolve("appendonlydir");
        Files.move(files, files.resolveSibling("former"));
        all.startNode(owner);
        assertEquals("+OK", ask(owner, "SAVE"));
        all.stopNode(owner);

        all.startNode(owner, "--appendonly", "no");
        all.startNode(other);

        await(owner, "GET c", "$second");
    }

    @Test
    @Needs(TIME)
    void replicaDoesNotSaveItsFormerPositionAfterAReset() throws Exception {
        int replica = all.node(options + " --appendonly no");
        meet(replica);
        var replicate = "CLUSTER REPLICATE " + id(owner);
        await(replica, replicate, "+OK");
        await(replica, "DBSIZE", ":1");
        assertEquals("+OK", ask(replica, "SAVE"));
        all.restartNode(replica);
        await(replica, "INFO replication", "master_link_status:up");
        assertEquals("+OK", ask(replica, "CLUSTER RESET"));
        meet(replica);

        all.stopNode(owner);
        await(replica, replicate, "+OK");
        await(replica, "INFO replication", "role:slave");
        assertEquals("+OK", ask(replica, "SAVE"));
        all.stopNode(replica);
        all.startNode(owner);
        all.startNode(replica);

        await(replica, "DBSIZE", ":1");
    }

    @Test
    void masterThatImportsASlotCannotBecomeAReplica() throws IOException {
        assertEquals("+OK", ask(other, "CLUSTER SETSLOT " + SLOT + " IMPORTING " + id(owner)));

        assertEquals(
                "-ERR To set a master the node must be empty and without assigned slots.",
                ask(other, "CLUSTER REPLICATE " + id(owner)));
    }

    private void forget() throws IOException {
        assertEquals("+OK", ask(owner, "CLUSTER FORGET " + id(other)));
    }

    /// Repeats the command, because a node ignores it until it has learned that it was forgotten.
    private void meet(int node) throws IOException {
        var id = id(node);
        Await.until(
                "the node has joined",
                () -> ask(node, "CLUSTER MEET 127.0.0.1 " + owner).equals("+OK")
                        && ask(owner, "CLUSTER NODES").contains(id));
    }

    private static String id(int node) throws IOException {
        return ask(node, "CLUSTER MYID").substring(1);
    }
}
