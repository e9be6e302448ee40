package io.redpoll.cli;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `rebalance` with fake masters, while others move slots, too, and when it is interrupted.
@Tag("slow")
class RebalanceInterruptionTest {
    private static final String BALANCED = "0-5460 5461-10922 10923-16383";

    private final FakeSentinel sentinel = new FakeSentinel();
    private final Master first = new Master('a');
    private final Master second = new Master('b');
    private final Master third = new Master('c');
    private String screen = "";

    RebalanceInterruptionTest() throws IOException {}

    /// A master whose migrations make progress only if the test says so.
    private static final class Master {
        final FakeNode node;
        final List<List<String>> asked = new CopyOnWriteArrayList<>();
        final List<Migration> migrations = new CopyOnWriteArrayList<>();

        /// Called each time the tool asks for the progress.
        volatile Runnable onLook = () -> {};

        private record Migration(String name, String slots, String target, String state, long left) {
            List<Object> reply() {
                return List.of(
                        "name",
                        name,
                        "slot_ranges",
                        slots,
                        "target_node",
                        target,
                        "state",
                        state,
                        "message",
                        "because",
                        "remaining_slots",
                        left);
            }
        }

        Master(char id) throws IOException {
            node = new FakeNode(id);
            node.onCommand = this::reply;
        }

        private Object reply(List<String> words) {
            if (words.get(1).equals("GETSLOTMIGRATIONS")) {
                var reply = migrations.stream().map(Migration::reply).toList();
                onLook.run();
                return reply;
            }
            asked.add(words);
            if (words.get(1).equals("MIGRATESLOTS")) {
                begin("own", words.get(3) + "-" + words.get(4), words.get(6));
            }
            return "OK";
        }

        void begin(String name, String slots, String target) {
            migrations.addFirst(new Migration(name, slots, target, "moving", 7));
        }

        void end(String name, String state) {
            migrations.replaceAll(each -> each.name.equals(name)
                    ? new Migration(name, each.slots, each.target, state, state.equals("success") ? 0 : 7)
                    : each);
        }
    }

    @BeforeEach
    void createCluster() {
        sentinel.map = map("0-8191 8192-16383 -");
        for (var master : List.of(first, second, third)) {
            master.node.sentinels = sentinel.address().displayText();
        }
    }

    private ClusterMap map(String slots) {
        var map = ClusterMap.newBuilder().setVersion(sentinel.map.getVersion() + 1);
        var masters = List.of(first, second, third).iterator();
        for (var range : slots.split(" ", -1)) {
            var node = masters.next().node;
            map.addNodes(NodeEntry.newBuilder()
                    .setId(node.id())
                    .setHost("127.0.0.1")
                    .setPort(node.address().port())
                    .setPeerPort(node.status.getPeerPort()));
            var shard = ShardEntry.newBuilder()
                    .setId(node.id())
                    .setName("shard-" + map.getNodesCount())
                    .setMaster(node.id());
            if (!range.equals("-")) {
                var ends = range.split("-", -1);
                shard.addSlots(SlotRange.newBuilder()
                        .setFirst(Integer.parseInt(ends[0]))
                        .setLast(Integer.parseInt(ends[1])));
            }
            map.addShards(shard);
        }
        return map.build();
    }

    @AfterEach
    void close() throws IOException {
        sentinel.close();
        for (var master : List.of(first, second, third)) {
            master.node.close();
        }
    }

    private int rebalance() {
        var out = new StringWriter();
        var writer = new PrintWriter(out);
        int code = ClusterCli.run(
                new Terminal(writer, writer, new StringReader(""), false),
                "rebalance",
                address().displayText(),
                "--yes");
        screen = out.toString();
        return code;
    }

    private HostAndPort address() {
        return first.node.address();
    }

    /// For instance, slots that an earlier run of the same command had started to move before it was killed.
    @Test
    void slotsAlreadyInMigrationAreMovedFirst() {
        first.begin("other", "5461-8191", third.node.id());
        first.onLook = () -> {
            first.end("other", "success");
            sentinel.map = map(BALANCED);
        };
        assertEquals(0, rebalance(), () -> screen);
        assertTrue(screen.contains("7 slots are moving already"), screen);
        assertTrue(screen.contains("No slot has to move"), screen);
        assertEquals(List.of(), first.asked);
    }

    @Test
    void theFailureOfAnotherMigrationIsNotReported() {
        for (var master : List.of(first, second)) {
            master.onLook = () -> {
                if (!master.migrations.isEmpty()) {
                    master.begin("other", "1-1", third.node.id());
                    master.end("other", "failed");
                    master.end("own", "success");
                }
            };
        }
        assertEquals(0, rebalance(), () -> screen);
        assertTrue(screen.contains("[OK] 5,461 slots"), screen);
    }

    @Test
    void failureOfOneMasterStopsTheOtherMigrations() {
        first.onLook = () -> {
            if (!second.migrations.isEmpty()) {
                first.end("own", "failed");
            }
        };
        assertEquals(1, rebalance());
        assertTrue(screen.contains("shard-1 still has some of the slots: because"), screen);
        assertEquals(List.of("CLUSTER", "MIGRATION", "CANCEL", "ID", "own"), second.asked.getLast());
    }

    @Test
    @Needs(PROCESS)
    void aCommandThatIsInterruptedStopsItsMigrations() throws Exception {
        var command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ClusterCli.class.getName(),
                        "rebalance",
                        address().displayText(),
                        "--yes")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            var looked = new CopyOnWriteArrayList<Boolean>();
            first.onLook = () -> looked.add(!first.migrations.isEmpty());
            // Wait for the tool's second progress request, because by then it knows which migration is its own.
            Await.until(
                    "slots move",
                    () -> looked.stream().filter(isMoving -> isMoving).count() > 1);
            command.destroy(); // the same as Ctrl-C
            assertTrue(command.waitFor(1, TimeUnit.MINUTES));
            assertEquals(List.of("CLUSTER", "MIGRATION", "CANCEL", "ID", "own"), first.asked.getLast());
        } finally {
            command.destroyForcibly();
        }
    }
}
