package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.SharedCluster;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// CLUSTER MIGRATION of Redis 8.4. The errors are those of Redis 8.6.3.
@ExtendWith(SharedCluster.class)
@Tag("slow")
class SlotImportTest {
    /// A key in slot 12182, which the last of three masters owns.
    private static final String KEY = "foo";

    private static String migration(ClusterServer node, String... words) throws IOException {
        var command = Stream.concat(Stream.of("CLUSTER", "MIGRATION"), Stream.of(words));
        return String.valueOf(Wire.ask(node, command.toArray(String[]::new)));
    }

    private static ClusterServer owner(ClusterUnderTest cluster) throws IOException {
        for (var master : cluster.masters()) {
            if (!(Wire.ask(master, "GET", KEY) instanceof Wire.Failure)) {
                return master;
            }
        }
        throw new AssertionError("nobody serves " + KEY);
    }

    private static void importSlots(ClusterServer target) throws IOException {
        var id = migration(target, "IMPORT", "12180", "12181", "12182", "12185");
        assertTrue(id.matches("[0-9a-f]{40}"), id);
        Await.until(
                "the migration is completed",
                () -> migration(target, "STATUS", "ID", id).contains("state, completed"));
        var status = migration(target, "STATUS", "ID", id);
        assertTrue(status.startsWith("[[id, " + id + ", slots, 12180-12185, source, "), status);
        assertTrue(status.contains("operation, import, state, completed, last_error, , retries, "), status);
    }

    @Test
    void aMasterGetsSlotsWithTheirKeysAndGivesThemBack(ClusterUnderTest cluster) throws IOException {
        var source = owner(cluster);
        var target = cluster.masters().stream()
                .filter(master -> !master.equals(source))
                .findFirst()
                .orElseThrow();
        assertEquals("OK", Wire.ask(source, "SET", KEY, "1"));
        importSlots(target);
        assertEquals("1", Wire.ask(target, "GET", KEY));
        var atSource = migration(source, "STATUS", "ALL");
        assertTrue(atSource.contains("slots, 12180-12185") && atSource.contains("operation, migrate"), atSource);
        assertEquals("0", migration(target, "CANCEL", "ALL"));

        importSlots(source);
        assertEquals("1", Wire.ask(source, "GET", KEY));
        assertEquals(1L, assertInstanceOf(Long.class, Wire.ask(source, "DEL", KEY)));
    }

    @Test
    void invalidRequestsAreRefusedAsInRedis(ClusterUnderTest cluster) throws IOException {
        var node = owner(cluster);
        var other = cluster.masters().stream()
                .filter(master -> !master.equals(node))
                .findFirst()
                .orElseThrow();
        var replica = cluster.replicasOf(node).getFirst();
        var arity = "ERR wrong number of arguments for 'cluster|migration' command";
        assertEquals(arity, migration(node, "IMPORT", "5"));
        assertEquals(arity, migration(node, "IMPORT", "1", "2", "3"));
        assertEquals(arity, migration(node, "STATUS"));
        assertEquals(arity, migration(node, "STATUS", "ID"));
        assertEquals(arity, migration(node, "CANCEL", "ALL", "x"));
        assertEquals("ERR start slot number 5 is greater than end slot number 4", migration(node, "IMPORT", "5", "4"));
        assertEquals("ERR Invalid or out of range slot", migration(node, "IMPORT", "5", "16384"));
        assertEquals("ERR Slot 5 specified multiple times", migration(node, "IMPORT", "1", "5", "5", "9"));
        assertEquals(
                "ERR this node is already the owner of the slot range", migration(node, "IMPORT", "12182", "12182"));
        assertEquals("ERR slots belong to different source nodes", migration(other, "IMPORT", "0", "16383"));
        assertEquals("ERR slot migration not allowed on replica.", migration(replica, "IMPORT", "0", "1"));
        assertEquals("ERR unknown argument", migration(node, "FOO", "BAR"));
        assertEquals("ERR unknown argument", migration(node, "STATUS", "FOO"));
        assertEquals("[]", migration(node, "STATUS", "ID", "abc"));
        assertEquals("0", migration(node, "CANCEL", "ID", "abc"));
        assertEquals(
                "ERR I can only replicate a master, not a replica.",
                String.valueOf(
                        Wire.ask(other, "CLUSTER", "REPLICATE", String.valueOf(Wire.ask(replica, "CLUSTER", "MYID")))));
    }
}
