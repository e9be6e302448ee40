package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ClusterCommands;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.StreamCommands;
import io.redpoll.node.family.StreamGroupCommands;
import io.redpoll.node.family.StreamReadCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.scripting.EvalCommands;
import io.redpoll.node.scripting.ScriptCache;
import io.redpoll.node.scripting.Scripts;
import io.redpoll.node.server.Info;
import io.redpoll.node.server.ServerCommands;
import io.redpoll.node.server.Shutdown;
import io.redpoll.node.store.Keyspace;
import io.redpoll.proto.rpc.ClientAddress;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.testing.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The replies to clients while the keys of a slot move one by one. They are the same in Redis 7.0.15 and Valkey 9.1.2,
/// unless a test says otherwise.
class MovingSlotTest {
    private static final String SELF = "a".repeat(40);
    private static final String OTHER = "b".repeat(40);

    private static final NodeEntry OTHER_NODE = NodeEntry.newBuilder()
            .setId(OTHER)
            .setHost("there")
            .setHostname("there.example")
            .setPort(2)
            .build();

    /// The slot of `{k}`.
    private static final int SLOT = 7629;

    private static final String ASK = "-ASK 7629 there:2";
    private static final String MOVED = "-MOVED 7629 there:2";
    private static final String TRYAGAIN = "-TRYAGAIN Multiple keys request during rehashing of slot";

    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ManualLoop loop = new ManualLoop();
    private final List<AutoCloseable> open = new ArrayList<>(List.of(keyspace::close, timer::shutdownNow));
    private final ServingState state = new ServingState(true, SELF);
    private final TestDispatch dispatch = dispatch();
    private final ManualLoop.Client client;

    MovingSlotTest() {
        state.setSlotMap(map(SELF, null));
        client = loop.client(dispatch);
        assertEquals("+OK", client.ask("MSET {k}1 one {k}2 two"));
    }

    @AfterEach
    void close() throws Exception {
        for (var each : open.reversed()) {
            each.close();
        }
    }

    private TestDispatch dispatch() {
        var made = new TestDispatch(
                state, keyspace, new Journal(JournalConfig.defaults(Path.of("."))), slab, Clock.SYSTEM);
        var scripts = new Scripts(made.longCommands(), timer, () -> 5000, Dialect.COMMON);
        made.commands(CommandTable.of(
                new StringCommands(() -> 512L << 20),
                new KeyCommands(() -> 16, () -> true),
                new ListCommands(),
                new BlockingListCommands(),
                new StreamCommands(),
                new StreamGroupCommands(),
                new StreamReadCommands(),
                new TransactionCommands(),
                new ClusterCommands(state, NodeEntry::getDefaultInstance, keyspace, () -> 0),
                new ServerCommands(new Info(List.of()), keyspace, Clock.SYSTEM, new NoShutdown()),
                new EvalCommands(scripts, new ScriptCache(new LongAdder()), () -> 64L << 20)));
        open.add(made);
        open.add(scripts);
        return made;
    }

    private static final class NoShutdown implements Shutdown {
        @Override
        public void begin(Saving saving, boolean now, boolean force, Runnable refused) {}

        @Override
        public boolean tryAbort() {
            return false;
        }
    }

    /// @param target the node to which the slot's keys are moving; null if they are not moving
    private static SlotMap map(String owner, @Nullable String target) {
        return map(owner, target, OTHER_NODE);
    }

    private static SlotMap map(String owner, @Nullable String target, NodeEntry other) {
        var map = ClusterMap.newBuilder()
                .addNodes(NodeEntry.newBuilder().setId(SELF).setHost("here").setPort(1))
                .addNodes(other)
                .addShards(shard(SELF, owner))
                .addShards(shard(OTHER, owner));
        if (target != null) {
            map.addMoves(SlotMove.newBuilder().setSlot(SLOT).setSource(owner).setTarget(target));
        }
        return new SlotMap(map.build(), SELF);
    }

    /// The id of a shard is that of its only node.
    private static ShardEntry shard(String node, String owner) {
        var shard = ShardEntry.newBuilder().setId(node).setMaster(node);
        if (node.equals(owner)) {
            shard.addSlots(SlotRange.newBuilder().setLast(16_383));
        }
        return shard.build();
    }

    /// `{k}1` and `{k}2` exist here, `{k}3` and `{k}4` do not. The result `value` means any reply except an error.
    @ParameterizedTest(name = "{0}, ASKING {1}: {2} key(s) here, {3} missing: {4}")
    @CsvSource(textBlock = """
            STAYS,    false, 1, 0, value
            STAYS,    false, 0, 1, value
            STAYS,    false, 1, 1, value
            LEAVING,  false, 1, 0, value
            LEAVING,  false, 2, 0, value
            LEAVING,  false, 0, 1, ASK
            LEAVING,  false, 0, 2, ASK
            LEAVING,  false, 1, 1, TRYAGAIN
            LEAVING,  true,  0, 1, ASK
            LEAVING,  true,  1, 1, TRYAGAIN
            ARRIVING, false, 1, 0, MOVED
            ARRIVING, false, 0, 1, MOVED
            ARRIVING, true,  1, 0, value
            ARRIVING, true,  0, 1, value
            ARRIVING, true,  2, 0, value
            ARRIVING, true,  0, 2, TRYAGAIN
            ARRIVING, true,  1, 1, TRYAGAIN
            GONE,     false, 1, 0, MOVED
            """)
    void commandRunsOnTheNodeThatHasItsKeys(String slot, boolean isAsking, int present, int missing, String outcome) {
        state.setSlotMap(
                switch (slot) {
                    case "LEAVING" -> map(SELF, OTHER);
                    case "ARRIVING" -> map(OTHER, SELF);
                    case "GONE" -> map(OTHER, null);
                    default -> map(SELF, null);
                });
        var keys = new ArrayList<String>();
        for (int i = 1; i <= present; i++) {
            keys.add("{k}" + i);
        }
        for (int i = 3; i < 3 + missing; i++) {
            keys.add("{k}" + i);
        }
        var expected = switch (outcome) {
            case "ASK" -> ASK;
            case "MOVED" -> MOVED;
            case "TRYAGAIN" -> TRYAGAIN;
            default -> "";
        };
        var names = String.join(" ", keys);
        check(expected, isAsking, "MGET " + names);
        if (keys.size() == 1) {
            check(expected, isAsking, "GET " + names);
        }
        check(expected, isAsking, "EVAL \"return redis.call('MGET',unpack(KEYS))\" " + keys.size() + " " + names);
        check(expected, isAsking, "MULTI", "MGET " + names, "EXEC");
        var single = keys.stream().map(key -> "GET " + key).toList();
        var transaction = new ArrayList<>(single);
        transaction.addFirst("MULTI");
        transaction.add("EXEC");
        check(expected, isAsking, transaction.toArray(String[]::new));
        // ASKING applies to one command or transaction.
        assertEquals(
                slot.equals("ARRIVING") || slot.equals("GONE"),
                client.ask("GET {k}1").equals(MOVED));
    }

    private void check(String expected, boolean isAsking, String... lines) {
        if (isAsking) {
            assertEquals("+OK", client.ask("ASKING"));
        }
        var replies = new ArrayList<String>();
        for (var line : lines) {
            replies.add(client.ask(line));
        }
        if (expected.isEmpty()) {
            assertTrue(replies.stream().noneMatch(reply -> reply.startsWith("-")), replies::toString);
        } else {
            assertTrue(replies.contains(expected), () -> String.join("; ", lines) + ": " + replies);
        }
    }

    /// Otherwise a key could remain when the slot gets its new owner.
    @Test
    void noKeyIsCreatedInAMigratingSlot() {
        state.setSlotMap(map(SELF, OTHER));
        assertEquals(ASK, client.ask("SET {k}new 1"));
        assertEquals(ASK, client.ask("LPUSH {k}new 1"));
        assertEquals(TRYAGAIN, client.ask("COPY {k}1 {k}new"));
        assertEquals(TRYAGAIN, client.ask("RENAME {k}1 {k}new"));
        assertTrue(client.ask("EVAL \"return redis.call('SET','{k}new',1)\" 1 {k}1")
                .contains("non local key"));
        assertEquals(2, keyspace.keyCount(0, SLOT));
    }

    /// Otherwise the client would see the deleted value on the target, or MIGRATE would delete the client's new value.
    /// Redis avoids this by blocking all clients during a MIGRATE.
    @Test
    void redirectWaitsUntilMigrateHasDeletedTheCopy() {
        state.setSlotMap(map(SELF, OTHER));
        var name = "{k}1".getBytes(StandardCharsets.US_ASCII);
        dispatch.keysInTransit().add(0, name);
        assertEquals("$3\r\none", client.ask("GET {k}1"));
        assertEquals(":1", client.ask("DEL {k}1"));
        assertEquals("", client.ask("SET {k}1 new"));
        client.session.endWaitAndResume();
        assertEquals(ASK, client.ask("SET {k}3 new"));
        dispatch.keysInTransit().remove(0, name);
        assertEquals(ASK, client.ask("SET {k}1 new"));
    }

    /// In Redis this script fails half-way, because the second call does not find the key.
    @Test
    void aScriptMayReplaceAKeyThatItDeclared() {
        state.setSlotMap(map(SELF, OTHER));
        assertEquals("+OK", client.ask("EVAL \"redis.call('DEL',KEYS[1]) return redis.call('SET',KEYS[1],1)\" 1 {k}1"));
    }

    /// The copy of a frozen slot is complete, so its next owner would not get the write.
    @Test
    void aScriptWritesNothingToASlotThatIsHandedOver() {
        var script = "EVAL \"redis.call('SET',KEYS[1],1) for i = 1, 2 do pcall(redis.call,'SET',ARGV[1],'late') end"
                + " return redis.call('SET',ARGV[1],'late')\" 1 other ";
        assertEquals("+OK", client.ask(script + "other"));
        state.addRestrictions(ServingState.SLOTS_FROZEN);
        state.setFrozenSlots(
                List.of(SlotRange.newBuilder().setFirst(SLOT).setLast(SLOT).build()));
        assertTrue(client.ask(script + "{k}1").startsWith("-ERR Script has written and now needs an undeclared key"));
        state.setFrozenSlots(List.of());
        assertEquals("$3\r\none", client.ask("GET {k}1"));
    }

    @Test
    void repeatedKeyCountsOnce() {
        state.setSlotMap(map(OTHER, SELF));
        client.ask("ASKING");
        assertEquals("*2\r\n$-1\r\n$-1", client.ask("MGET {k}9 {k}9"));
    }

    @Test
    void expiredKeyCountsAsMissing() {
        assertEquals("+OK", client.ask("SET {k}1 1 PX 1"));
        long setMs = Clock.SYSTEM.nowMs();
        Await.until("the key has expired", () -> Clock.SYSTEM.nowMs() > setMs + 1);
        state.setSlotMap(map(SELF, OTHER));
        assertEquals(ASK, client.ask("GET {k}1"));
    }

    @Test
    void blockedClientIsRedirectedToTheNewOwner() {
        var blocked = loop.client(dispatch);
        assertEquals("", blocked.ask("BLPOP {k}list 0"));
        state.setSlotMap(map(SELF, OTHER));
        dispatch.keyWaits().redirectWaitsOnMovedSlots();
        loop.runTasks();
        assertEquals("", blocked.takeReplies());
        state.setSlotMap(map(OTHER, null));
        dispatch.keyWaits().redirectWaitsOnMovedSlots();
        loop.runTasks();
        assertEquals(MOVED, blocked.takeReplies());
    }

    @Test
    void clientAdmittedByAskingStaysBlocked() {
        state.setSlotMap(map(OTHER, SELF));
        var blocked = loop.client(dispatch);
        assertEquals("+OK", blocked.ask("ASKING"));
        assertEquals("", blocked.ask("BLPOP {k}list 0"));
        loop.runTasks();
        assertEquals("", blocked.takeReplies());
        state.setSlotMap(map(SELF, null));
        dispatch.keyWaits().redirectWaitsOnMovedSlots();
        loop.runTasks();
        assertEquals(":1", client.ask("LPUSH {k}list x"));
        loop.runTasks();
        assertEquals("*2\r\n$7\r\n{k}list\r\n$1\r\nx", blocked.takeReplies());
    }

    /// The target may get the map slightly later than the source. It must not redirect clients back before it has
    /// the map, or they would run out of attempts. Nor may it admit them then, because the redirect may be from an
    /// earlier move.
    @Test
    void redirectedClientWaitsForTheNewClusterMap() {
        state.setSlotMap(map(OTHER, null));
        assertEquals("+OK", client.ask("ASKING"));
        assertEquals("", client.ask("SET {k}1 1"));
        state.setSlotMap(map(OTHER, SELF));
        client.session.endWaitAndResume();
        assertEquals(MOVED, client.ask("SET {k}1 1"), "it is sent again, as the connection does");
        assertEquals("+OK", client.ask("ASKING"));
        assertEquals("+OK", client.ask("SET {k}1 1"));
        assertEquals(MOVED, client.ask("SET {k}1 1"));
    }

    /// After MOVED, a target that does not know yet that it is the owner would redirect the client back.
    @Test
    void formerOwnerRedirectsWithAskAtFirst() {
        state.setSlotMap(map(SELF, OTHER));
        var after = map(OTHER, null).clusterMap().toBuilder();
        after.getShardsBuilder(0)
                .addMovedAway(SlotRange.newBuilder().setFirst(SLOT).setLast(SLOT));
        state.setSlotMap(new SlotMap(after.build(), SELF));
        assertEquals(ASK, client.ask("GET {k}1"));
        assertTrue(client.ask("GET other").startsWith("-MOVED "));
    }

    @Test
    void aTransactionFailsIfAWatchedKeyMayHaveChangedElsewhere() {
        assertEquals("+OK", client.ask("WATCH {k}new"));
        var next = map(SELF, OTHER).clusterMap().toBuilder().setVersion(2);
        state.setSlotMap(new SlotMap(next.build(), SELF));
        assertEquals("+OK", client.ask("MULTI"));
        assertEquals("+QUEUED", client.ask("GET {k}1"));
        assertEquals("*-1", client.ask("EXEC"), "another client may have made the key at the target");
        assertEquals("+OK", client.ask("WATCH {k}1"));
        assertEquals("+OK", client.ask("MULTI"));
        assertEquals("+QUEUED", client.ask("GET {k}1"));
        assertEquals("*1\r\n$3\r\none", client.ask("EXEC"));
    }

    /// While a slot's last changes are sent to the new owner, all commands that could read or change its keys are held
    /// back. They run afterwards.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET {k}1",
                "SET {k}1 x",
                "MGET {k}1 {k}2",
                "DEL {k}1 {k}2",
                "BLPOP {k}1 0",
                "EVAL \"return redis.call('SET',KEYS[1],1)\" 1 {k}1",
                "EVAL \"return redis.call('SET','{k}1',1)\" 0",
                "FLUSHALL",
                "EXEC"
            })
    void commandsOnAFrozenSlotWait(String command) {
        if (command.equals("EXEC")) {
            client.ask("MULTI");
            assertEquals("+QUEUED", client.ask("SET {k}1 x"));
        }
        dispatch.pauses().beginPause(ServingState.SLOTS_FROZEN);
        state.setFrozenSlots(
                List.of(SlotRange.newBuilder().setFirst(SLOT).setLast(SLOT).build()));
        assertEquals("", client.ask(command));
        assertTrue(client.session.isWaiting());
        assertEquals("+OK", loop.client(dispatch).ask("SET other 1"));
        state.setFrozenSlots(List.of());
        dispatch.pauses().endPause(ServingState.SLOTS_FROZEN);
        loop.runTasks();
        assertFalse(client.session.isWaiting());
        assertNotEquals("", client.ask(command), "it is sent again, as the connection does");
    }

    /// The same as Valkey 9.1.2 with cluster-announce-client-ipv4 and -port.
    @Test
    void redirectNamesTheAnnouncedClientAddress() {
        var entry = OTHER_NODE.toBuilder()
                .setClientAddress(ClientAddress.newBuilder().setHost("outside").setPort(3))
                .build();
        state.setSlotMap(map(OTHER, null, entry));
        assertEquals("-MOVED 7629 outside:3", client.ask("GET {k}1"));
        state.setSlotMap(map(SELF, OTHER, entry));
        assertEquals("-ASK 7629 outside:3", client.ask("GET {k}new"));
    }

    /// The same as in Redis 7.0.15.
    @ParameterizedTest
    @CsvSource({"IP, there", "HOSTNAME, there.example", "UNKNOWN_ENDPOINT, ''"})
    void clientsAreSentToThePreferredEndpoint(ClusterConfig.Endpoint type, String endpoint) {
        state.setPreferredEndpoint(type);
        state.setSlotMap(map(OTHER, null));
        assertEquals("-MOVED 7629 " + endpoint + ":2", client.ask("GET {k}1"));
        state.setSlotMap(map(SELF, OTHER));
        assertEquals("-ASK 7629 " + endpoint + ":2", client.ask("GET {k}new"));
    }

    @Test
    void askingGivesNoAccessDuringAnAtomicMigration() {
        var transfer = SlotTransfer.newBuilder()
                .setSource(OTHER)
                .setTarget(SELF)
                .addSlots(SlotRange.newBuilder().setFirst(SLOT).setLast(SLOT));
        state.setSlotMap(new SlotMap(
                map(OTHER, null).clusterMap().toBuilder().addTransfers(transfer).build(), SELF));

        client.ask("ASKING");
        var reply = client.ask("GET {k}1");

        assertTrue(reply.isEmpty() || reply.equals(MOVED), reply); // it waits a moment for a newer map
    }
}
