package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// MIGRATE brings a key back to the owner of its slot after an interrupted move.
class ReturningKeysTest {
    /// The slot of `k`.
    private static final int SLOT = 7629;

    private final TwoMasterCluster cluster = new TwoMasterCluster();

    ReturningKeysTest() throws IOException {}

    private static String migrateTo(Node node) {
        return "MIGRATE 127.0.0.1 " + node.port() + " k 0 60000";
    }

    @BeforeEach
    void moveTheKey() throws IOException {
        assertEquals("+OK", cluster.atSource.ask("SET k v"));
        cluster.beginToMove(SLOT);
        assertEquals("+OK", cluster.atSource.ask(migrateTo(cluster.target)));
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void keyCanMigrateBackWhileItsSlotIsMigrating() throws IOException {
        assertEquals("+OK", cluster.atTarget.ask(migrateTo(cluster.source)));
        assertEquals("$v", cluster.atSource.ask("GET k"));
    }

    @Test
    void keyCanMigrateBackAfterTheSlotMigrationIsCancelled() throws IOException {
        cluster.endMoves();
        assertEquals("+OK", cluster.atTarget.ask(migrateTo(cluster.source)));
        assertEquals("$v", cluster.atSource.ask("GET k"));
        assertEquals(
                "-MOVED " + SLOT + " 127.0.0.1:" + cluster.source.port(),
                cluster.atTarget.ask(migrateTo(cluster.source)));
    }

    /// The sentinels may commit the change of owner at any moment, and the key would then be deleted as an old copy.
    @Test
    void keyCannotMigrateBackOnceTheSlotHandoverIsProposed() throws IOException {
        cluster.atSource.ask("CLUSTER SETSLOT " + SLOT + " NODE " + cluster.targetId);
        var reply = cluster.atTarget.ask(migrateTo(cluster.source));
        assertTrue(reply.contains("ASK " + SLOT), reply);
        assertEquals(":0", cluster.atSource.ask("DBSIZE"));
        assertEquals(":1", cluster.atTarget.ask("DBSIZE"));
    }
}
