package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A master gives slots away, and the next step comes before it has deleted its old copies of their keys.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
@Rotates
class ReturningSlotsTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    /// The slot of `{k}`.
    private static final String SLOT = "7629";

    /// A script that creates so many keys that deleting them takes a while.
    private static final String FILL =
            "for i = 1, 30000 do redis.call('SET', '{k}' .. i, i) end return redis.status_reply('OK')";

    private static ClusterServer node(LocalServers servers) {
        return servers.addNode(List.of("--cluster-enabled", "yes"));
    }

    private static void awaitOk(ClusterServer node, String... command) {
        Await.until(
                node + " answers " + String.join(" ", command) + " with OK",
                WAIT_MAX,
                () -> "OK".equals(Wire.ask(node, command)));
    }

    /// Creates a cluster of two masters. The first master has all slots, and keys in one slot.
    private static void begin(LocalServers servers, ClusterServer first, ClusterServer second) throws IOException {
        servers.start();
        awaitOk(first, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        awaitOk(second, "CLUSTER", "MEET", first.host(), "" + first.port());
        awaitOk(first, "EVAL", FILL, "1", "{k}");
        Await.until(
                "both know each other",
                WAIT_MAX,
                () -> String.valueOf(Wire.ask(first, "CLUSTER", "NODES")).contains(id(second))
                        && String.valueOf(Wire.ask(second, "CLUSTER", "NODES")).contains(id(first)));
    }

    private static String id(ClusterServer node) throws IOException {
        return String.valueOf(Wire.ask(node, "CLUSTER", "MYID"));
    }

    /// Moves a range of whole slots; returns as soon as the target has them.
    private static void migrate(ClusterServer source, ClusterServer target, String first, String last)
            throws IOException {
        awaitOk(source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", id(target));
        Await.until("the slots have moved", WAIT_MAX, () -> "30000".equals(Wire.ask(target, "GET", "{k}30000")));
    }

    @Test
    void deletedKeysDoNotComeBackWithTheirSlot(LocalServers servers) throws Exception {
        var first = node(servers);
        var second = node(servers);
        var replica = node(servers);
        begin(servers, first, second);
        awaitOk(replica, "CLUSTER", "MEET", first.host(), "" + first.port());
        awaitOk(replica, "CLUSTER", "REPLICATE", id(first));
        migrate(first, second, SLOT, SLOT);
        assertEquals("OK", Wire.ask(second, "FLUSHALL"));
        assertEquals("OK", Wire.ask(second, "SET", "{k}1", "new"));

        // Retried, because redis-cli refuses to begin while a node still has an older map than the others.
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var outcome = Programs.run(
                    WAIT_MAX,
                    "redis-cli",
                    "--cluster",
                    "reshard",
                    second.address(),
                    "--cluster-from",
                    id(second),
                    "--cluster-to",
                    id(first),
                    "--cluster-slots",
                    "1",
                    "--cluster-yes");
            return outcome.code() == 0 ? null : outcome.output();
        });
        assertEquals("new", Wire.ask(first, "GET", "{k}1"));
        assertNull(Wire.ask(first, "GET", "{k}30000"));
        assertEquals(1L, Wire.ask(first, "DBSIZE"));
        Await.until("the replica has the same", WAIT_MAX, () -> Long.valueOf(1).equals(Wire.ask(replica, "DBSIZE")));
    }

    @Test
    void aMasterWithoutSlotsBecomesAReplicaAtOnce(LocalServers servers) throws Exception {
        var first = node(servers);
        var second = node(servers);
        begin(servers, first, second);
        assertEquals(
                "ERR To set a master the node must be empty and without assigned slots.",
                String.valueOf(Wire.ask(first, "CLUSTER", "REPLICATE", id(second))));
        migrate(first, second, "0", "16383");
        awaitOk(first, "CLUSTER", "REPLICATE", id(second));
        Await.until("it has the data of its new master", WAIT_MAX, () -> {
            var replication = String.valueOf(Wire.ask(first, "INFO", "replication"));
            return replication.contains("master_link_status:up")
                    && Long.valueOf(30_000).equals(Wire.ask(first, "DBSIZE"));
        });
    }
}
