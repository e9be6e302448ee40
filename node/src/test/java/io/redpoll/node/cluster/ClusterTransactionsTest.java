package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Commands that change the cluster, in transactions and scripts.
class ClusterTransactionsTest {
    private static final String MIXED =
            "-ERR A transaction that changes the cluster may contain only CLUSTER commands that use no keys";

    private final Node node = TestServers.start("--cluster-enabled", "yes");
    private final RespClient client = new RespClient(node.port());

    ClusterTransactionsTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        client.close();
        node.close();
    }

    private void queue(String... commands) throws IOException {
        assertEquals("+OK", client.ask("MULTI"));
        for (var command : commands) {
            assertEquals("+QUEUED", client.ask(command));
        }
    }

    @Test
    void clusterChangesInATransactionApplyAndReplyInOrder() throws IOException {
        queue("CLUSTER DELSLOTS 7", "CLUSTER ADDSLOTS 7", "CLUSTER RESET", "CLUSTER KEYSLOT foo", "CLUSTER ADDSLOTS 7");
        assertEquals("[-ERR Slot 7 is already unassigned, +OK, +OK, :12182, +OK]", client.ask("EXEC"));
        assertTrue(client.ask("CLUSTER INFO").contains("cluster_slots_assigned:1\\r"));
    }

    @Test
    void watchedKeyDoesNotBlockAClusterChange() throws IOException {
        assertEquals("+OK", client.ask("CLUSTER ADDSLOTSRANGE 0 16383"));
        Await.until("it serves its slots", () -> client.ask("WATCH key").equals("+OK"));

        queue("CLUSTER RESET");

        assertEquals("[+OK]", client.ask("EXEC"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"DBSIZE", "CLUSTER FLUSHSLOT 1"})
    void mixingClusterChangesWithOtherCommandsIsRefused(String other) throws IOException {
        queue("CLUSTER ADDSLOTS 7");
        assertEquals(MIXED, client.ask(other));
        assertTrue(client.ask("EXEC").startsWith("-EXECABORT"));
        queue(other);
        assertEquals(MIXED, client.ask("CLUSTER ADDSLOTS 7"));
        assertTrue(client.ask("EXEC").startsWith("-EXECABORT"));
        assertTrue(client.ask("CLUSTER INFO").contains("cluster_slots_assigned:0"));
    }

    @Test
    void scriptCannotChangeTheCluster() throws IOException {
        var reply = client.ask("EVAL \"return redis.call('CLUSTER', 'ADDSLOTS', 7)\" 0");
        assertTrue(reply.contains("not allowed from script"), reply);
    }
}
