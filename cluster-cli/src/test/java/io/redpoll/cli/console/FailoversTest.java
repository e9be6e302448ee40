package io.redpoll.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailoversTest {
    private static final StatusReply MASTER =
            StatusReply.newBuilder().setRole(Role.MASTER).build();

    private final Failovers failovers = new Failovers();

    @Test
    void theTimeWithoutAMasterDoesNotDependOnTheClock() {
        long hourMs = TimeUnit.HOURS.toMillis(1);
        failovers.detectFailovers(view("a", "a"), 5 * hourMs, TimeUnit.SECONDS.toNanos(1));
        failovers.detectFailovers(view("a", ""), 5 * hourMs, TimeUnit.SECONDS.toNanos(2));
        var after = view("b", "b");
        failovers.detectFailovers(after, 4 * hourMs, TimeUnit.SECONDS.toNanos(4));
        var shown = failovers.toJson().get(0);
        assertEquals(4 * hourMs, shown.get("at").asLong());
        assertEquals(3000, shown.get("withoutMasterMs").asLong());
    }

    @Test
    void plannedFailoverDoesNotReportEarlierLosses() {
        failovers.detectFailovers(view("a", Map.of("a", MASTER)), 0, 0);
        failovers.detectFailovers(view("b", Map.of("b", MASTER)), 0, 0);
        assertFalse(failovers.toJson().get(0).has("undoneBytes"));
        failovers.detectFailovers(view("b", Map.of("b", MASTER, "a", replica(5000))), 0, 0);
        assertEquals(5000, failovers.toJson().get(0).get("undoneBytes").asLong());

        var again = MASTER.toBuilder().setUndoneBytes(5000).build();
        failovers.detectFailovers(view("a", Map.of("a", again, "b", replica(0))), 0, 0);
        failovers.detectFailovers(view("b", Map.of("b", MASTER, "a", replica(5000))), 0, 0);
        var shown = failovers.toJson();
        assertEquals(
                List.of(0L, 0L, 5000L),
                List.of(
                        shown.get(0).get("undoneBytes").asLong(),
                        shown.get(1).get("undoneBytes").asLong(),
                        shown.get(2).get("undoneBytes").asLong()));
    }

    private static StatusReply replica(long undoneBytes) {
        return StatusReply.newBuilder()
                .setRole(Role.REPLICA)
                .setLinkUp(true)
                .setUndoneBytes(undoneBytes)
                .build();
    }

    /// A cluster of two nodes and one shard.
    ///
    /// @param actualMaster the node that is the master; empty if there is none
    private static ClusterView view(String master, String actualMaster) {
        return view(master, actualMaster.isEmpty() ? Map.of() : Map.of(actualMaster, MASTER));
    }

    private static ClusterView view(String master, Map<String, StatusReply> statuses) {
        var map = ClusterMap.newBuilder()
                .addNodes(NodeEntry.newBuilder().setId("a").setHost("h").setPort(1))
                .addNodes(NodeEntry.newBuilder().setId("b").setHost("h").setPort(2))
                .addShards(ShardEntry.newBuilder().setMaster(master))
                .build();
        return new ClusterView(map, statuses, Map.of());
    }
}
