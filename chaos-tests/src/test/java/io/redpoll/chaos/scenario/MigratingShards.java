package io.redpoll.chaos.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ClusterUnderTest;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A cluster of two shards that move slots to each other, with keys that never change. The keys are lists, because a
/// list that is copied twice has each element twice.
record MigratingShards(ClusterUnderTest cluster) {
    static final Duration WAIT_MAX = Duration.ofMinutes(2);

    private static final int LISTS = 200;

    /// With this size, a quarter of the lists needs several messages.
    private static final int ELEMENT_BYTES = 5_000;

    /// A migration between two masters.
    record Move(ClusterServer source, ClusterServer target, BitSet slots) {
        void begin() throws IOException {
            var command = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"));
            for (var range : SlotRanges.fromBitSet(slots)) {
                command.add(Integer.toString(range.getFirst()));
                command.add(Integer.toString(range.getLast()));
            }
            command.addAll(List.of("NODE", String.valueOf(Wire.ask(target, "CLUSTER", "MYID"))));
            assertEquals("OK", Wire.ask(source, command.toArray(String[]::new)));
        }

        boolean isOver() throws IOException {
            var migrations = String.valueOf(Wire.ask(source, "CLUSTER", "GETSLOTMIGRATIONS"));
            return !migrations.contains("state, moving") && !migrations.contains("state, queued");
        }
    }

    private static String key(int number) {
        return "list:" + number;
    }

    private static List<String> elements(int number) {
        return IntStream.range(0, 3)
                .mapToObj(index -> number + ":" + index + "x".repeat(ELEMENT_BYTES))
                .toList();
    }

    /// Writes the lists, and returns when the replicas have them.
    void fill() throws IOException {
        for (var master : cluster.masters()) {
            var own = slots(master);
            awaitWrites(master, own);
            try (var wire = new Wire(master)) {
                for (int i = 0; i < LISTS; i++) {
                    if (own.get(Slice.of(key(i)).slot())) {
                        var command = Stream.concat(Stream.of("RPUSH", key(i)), elements(i).stream());
                        assertEquals(3L, wire.ask(command.toArray(String[]::new)), key(i) + " at " + master);
                    }
                }
            }
        }
        awaitKeys(LISTS);
    }

    /// In strict mode, a new master refuses writes until it counts its replicas.
    private static void awaitWrites(ClusterServer master, BitSet own) {
        var key = IntStream.range(0, LISTS)
                .mapToObj(MigratingShards::key)
                .filter(each -> own.get(Slice.of(each).slot()))
                .findFirst()
                .orElseThrow();
        Await.until(master + " accepts writes", () -> Long.valueOf(0).equals(Wire.ask(master, "DEL", key)));
    }

    /// The slots that a node claims for itself.
    private static BitSet slots(ClusterServer node) throws IOException {
        var nodes = Topology.parse(String.valueOf(Wire.ask(node, "CLUSTER", "NODES")));
        return new Topology(nodes.entries().stream()
                        .filter(entry -> entry.address().equals(node.address()))
                        .toList())
                .servedSlots();
    }

    /// Plans to move half of the slots of the larger shard to the other one.
    Move nextMove() throws IOException {
        var masters = cluster.masters();
        if (slots(masters.getFirst()).cardinality() < slots(masters.getLast()).cardinality()) {
            masters = masters.reversed();
        }
        var own = slots(masters.getFirst());
        var moving = new BitSet();
        own.stream().limit(own.cardinality() / 2).forEach(moving::set);
        return new Move(masters.getFirst(), masters.getLast(), moving);
    }

    /// The number of keys on all masters.
    long keys() throws IOException {
        long keys = 0;
        for (var master : cluster.masters()) {
            keys += keys(master);
        }
        return keys;
    }

    private static long keys(ClusterServer node) throws IOException {
        if (Wire.ask(node, "DBSIZE") instanceof Long keys) {
            return keys;
        }
        throw new IOException(node + " does not answer DBSIZE");
    }

    /// Waits until the masters together have this many keys, and each replica as many as its master. Old copies are
    /// deleted in the background.
    void awaitKeys(long expected) {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            long keys = keys();
            if (keys != expected) {
                return keys + " keys instead of " + expected;
            }
            for (var master : cluster.masters()) {
                for (var replica : cluster.replicasOf(master)) {
                    if (keys(replica) != keys(master)) {
                        return replica + " has " + keys(replica) + " keys, its master " + keys(master);
                    }
                }
            }
            return null;
        });
    }

    /// Checks that exactly one node claims each slot, that this node has the slot's lists, and that the other master
    /// redirects clients.
    void checkOwners() throws IOException {
        var claimed = new BitSet();
        for (var node : cluster.nodes()) {
            var own = slots(node);
            assertTrue(!own.intersects(claimed), node + " claims slots of another node");
            claimed.or(own);
            if (!own.isEmpty()) {
                checkLists(node, own);
            }
        }
        assertEquals(16_384, claimed.cardinality(), "slots with an owner");
    }

    private static void checkLists(ClusterServer master, BitSet own) throws IOException {
        try (var wire = new Wire(master)) {
            for (int i = 0; i < LISTS; i++) {
                var reply = wire.ask("LRANGE", key(i), "0", "-1");
                boolean isAsExpected = own.get(Slice.of(key(i)).slot())
                        ? elements(i).equals(reply)
                        : String.valueOf(reply).matches("(MOVED|ASK) .*");
                assertTrue(
                        isAsExpected,
                        key(i) + " at " + master + ": " + String.valueOf(reply).replace("x", ""));
            }
        }
    }
}
