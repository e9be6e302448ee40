package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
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
    private int owner;
    private int other;

    @BeforeEach
    void createCluster(@TempDir Path directory) throws Exception {
        all = new Deployment(directory);
        int sentinel = all.sentinels(1, "").getFirst();
        var options = " --appendonly yes --cluster-enabled yes --cluster-sentinels 127.0.0.1:" + sentinel;
        owner = all.node(options);
        other = all.node(options);
        assertEquals("+OK", ask(owner, "CLUSTER ADDSLOTSRANGE 0 16383"));
        meet();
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
        meet();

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
        meet();
        all.restartNode(other);

        await(other, "ROLE", "master");
        assertEquals(":1", ask(other, "DBSIZE"));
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
    private void meet() throws IOException {
        var id = id(other);
        Await.until(
                "the node has joined",
                () -> ask(other, "CLUSTER MEET 127.0.0.1 " + owner).equals("+OK")
                        && ask(owner, "CLUSTER NODES").contains(id));
    }

    private static String id(int node) throws IOException {
        return ask(node, "CLUSTER MYID").substring(1);
    }
}
