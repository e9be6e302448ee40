package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.ClusterDownConfig;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.scripting.EvalCommands;
import io.redpoll.node.scripting.FunctionCommands;
import io.redpoll.node.scripting.Functions;
import io.redpoll.node.scripting.ScriptCache;
import io.redpoll.node.scripting.Scripts;
import io.redpoll.node.store.Keyspace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Every rule that can refuse a write, for every way in which a write can be sent: the result is always the same.
class AdmissionTest {
    private static final long MEMORY_BYTES = 8L << 20;

    /// A reason to refuse writes, with the code of its error.
    enum Rule {
        SAVE_FAILED("MISCONF", ServingState.SAVE_FAILED),
        DISK_FULL("MISCONF", ServingState.DISK_FULL),
        FEW_REPLICAS("NOREPLICAS", ServingState.TOO_FEW_REPLICAS),
        CUT_OFF("NOREPLICAS", ServingState.LEASE_EXPIRED),
        CUT_OFF_IN_CLUSTER("CLUSTERDOWN", ServingState.LEASE_EXPIRED | ServingState.CLUSTER_MODE),
        REPLICA("READONLY", ServingState.REPLICA),
        LOADING("LOADING", ServingState.LOADING),
        BUSY_SCRIPT("BUSY", ServingState.SCRIPT_BUSY),
        NO_MEMORY("OOM", 0);

        private final String code;
        private final int restriction;

        Rule(String code, int restriction) {
            this.code = code;
            this.restriction = restriction;
        }
    }

    /// How the write `SET {k} new` is sent.
    enum Way {
        ALONE("SET {k} new"),
        TRANSACTION("MULTI", "SET {k} new", "EXEC"),
        SCRIPT("EVAL \"return redis.call('SET',KEYS[1],'new')\" 1 {k}"),
        SCRIPT_WITH_FLAGS("EVAL \"#!lua\\nreturn redis.call('SET',KEYS[1],'new')\" 1 {k}"),
        SCRIPT_IN_TRANSACTION("MULTI", "EVAL \"return redis.call('SET',KEYS[1],'new')\" 1 {k}", "EXEC"),
        FUNCTION("FCALL write 1 {k}");

        private final String text;

        Way(String... lines) {
            this.text = String.join("\n", lines);
        }

        List<String> lines() {
            return text.lines().toList();
        }
    }

    private final Slab slab = new Slab(1L << 34);
    private final KeyspaceConfig config = new KeyspaceConfig();
    private final Keyspace keyspace = new Keyspace(config, slab, Clock.SYSTEM);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ManualLoop loop = new ManualLoop();
    private final List<AutoCloseable> open = new ArrayList<>(List.of(keyspace::close, timer::shutdownNow));

    @AfterEach
    void close() throws Exception {
        for (var each : open.reversed()) {
            each.close();
        }
    }

    private TestDispatch dispatch(ServingState state) {
        var dispatch = new TestDispatch(
                state, keyspace, new Journal(JournalConfig.defaults(Path.of("."))), slab, Clock.SYSTEM);
        var scripts = new Scripts(dispatch.longCommands(), timer, () -> 5000, Dialect.COMMON);
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512L << 20),
                new KeyCommands(() -> 16, () -> false),
                new ListCommands(),
                new BlockingListCommands(),
                new TransactionCommands(),
                new EvalCommands(scripts, new ScriptCache(new LongAdder()), () -> 64L << 20),
                new FunctionCommands(
                        scripts,
                        new Functions(),
                        texts -> new byte[0],
                        (bytes, max, visitor) -> {},
                        () -> 64L << 20,
                        timer)));
        open.add(dispatch);
        open.add(scripts);
        return dispatch;
    }

    private ManualLoop.Client begin(TestDispatch dispatch) {
        var client = loop.client(dispatch);
        assertEquals("+OK", client.ask("SET {k} old"));
        assertTrue(client.ask("FUNCTION LOAD \"#!lua name=library\\nredis.register_function('write',"
                        + " function(keys) return redis.call('SET',keys[1],'new') end)\"")
                .endsWith("library"));
        return client;
    }

    private static Stream<Arguments> rulesAndWays() {
        return Arrays.stream(Rule.values())
                .flatMap(rule -> Arrays.stream(Way.values()).map(way -> Arguments.of(rule, way)));
    }

    @ParameterizedTest
    @MethodSource("rulesAndWays")
    void writeIsRefusedOnEveryPath(Rule rule, Way way) {
        var state = new ServingState(false, TwoNodes.SELF);
        var client = begin(dispatch(state));
        config.setMaxmemoryBytes(rule == Rule.NO_MEMORY ? 1 : 0);
        state.addRestrictions(rule.restriction);
        var replies = way.lines().stream().map(client::ask).toList();
        assertTrue(replies.stream().anyMatch(reply -> reply.contains(rule.code + " ")), replies::toString);
        state.liftRestrictions(rule.restriction);
        config.setMaxmemoryBytes(0);
        assertEquals("$3\r\nold", client.ask("GET {k}"));
        assertEquals("+OK", client.ask("SET {k} next"), "it goes on as before");
    }

    @Test
    void scriptsCanBeKilledWhileStrictModeLacksReplicas() {
        var state = new ServingState(false, TwoNodes.SELF);
        var client = begin(dispatch(state));

        state.addRestrictions(ServingState.NO_QUORUM);

        assertTrue(client.ask("EVAL \"return 1\" 0").startsWith("-NOREPLICAS "));
        assertTrue(client.ask("SCRIPT KILL").startsWith("-NOTBUSY "));
        assertTrue(client.ask("FUNCTION KILL").startsWith("-NOTBUSY "));
    }

    /// The rule begins to apply after the commands were queued.
    @ParameterizedTest
    @EnumSource(Rule.class)
    void execIsRefusedIfWritesAreRefused(Rule rule) {
        var state = new ServingState(false, TwoNodes.SELF);
        var client = begin(dispatch(state));
        client.ask("MULTI");
        assertEquals("+QUEUED", client.ask("SET {k} new"));
        config.setMaxmemoryBytes(rule == Rule.NO_MEMORY ? 1 : 0);
        state.addRestrictions(rule.restriction);
        var reply = client.ask("EXEC");
        assertTrue(reply.startsWith("-") && reply.contains(rule.code + " "), reply);
        state.liftRestrictions(rule.restriction);
        config.setMaxmemoryBytes(0);
        assertEquals("$3\r\nold", client.ask("GET {k}"));
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void writeEvictsOldKeysOnEveryPath(Way way) {
        var client = begin(dispatch(new ServingState(false, TwoNodes.SELF)));
        var value = "x".repeat(4096);
        for (int i = 0; i < 2 * MEMORY_BYTES / value.length(); i++) {
            client.ask("SET other:" + i + " " + value);
        }
        config.setEvictionPolicy(EvictionPolicy.ALLKEYS_LRU).setMaxmemoryBytes(MEMORY_BYTES);
        for (int i = 0; i < 5; i++) {
            var replies = way.lines().stream().map(client::ask).toList();
            assertTrue(replies.getLast().endsWith("+OK"), replies::toString);
        }
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void pausedWriteWaitsOnEveryPath(Way way) {
        var state = new ServingState(false, TwoNodes.SELF);
        var dispatch = dispatch(state);
        var client = begin(dispatch);
        dispatch.pauses().beginPause(ServingState.PAUSED_FOR_HAND_OVER);
        var replies = way.lines().stream().map(client::ask).toList();
        assertEquals("", replies.getLast());
        assertEquals("$3\r\nold", loop.client(dispatch).ask("GET {k}"));
        dispatch.pauses().endPause(ServingState.PAUSED_FOR_HAND_OVER);
        loop.runTasks();
        assertTrue(client.ask(way.lines().getLast()).endsWith("OK"), "it is sent again, as the connection does");
    }

    @Test
    void clientIsClosedIfAWorkerDropsItsTransactionReplies() {
        var client = begin(dispatch(new ServingState(false, TwoNodes.SELF)));
        client.ask("SETRANGE {k} 4000000 x");
        client.allowWorkers();
        client.refuseLargeReplies();

        Stream.of("MULTI", "GET {k}", "SET {k} new", "EXEC").forEach(client::ask);
        var reply = client.awaitReply();

        assertFalse(client.isOpen(), () -> "the reply to EXEC is " + reply);
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    void writeIsRedirectedOnEveryPath(Way way) {
        var state = new ServingState(true, TwoNodes.SELF);
        state.setSlotMap(TwoNodes.map(TwoNodes.SELF));
        var client = begin(dispatch(state));
        state.setSlotMap(TwoNodes.map(TwoNodes.OTHER));
        var replies = way.lines().stream().map(client::ask).toList();
        assertTrue(replies.stream().anyMatch(reply -> reply.startsWith("-MOVED ")), replies::toString);
    }

    @ParameterizedTest
    @EnumSource(Rule.class)
    void blockedClientStaysBlockedWhileWritesAreRefused(Rule rule) {
        var state = new ServingState(false, TwoNodes.SELF);
        var dispatch = dispatch(state);
        var writer = begin(dispatch);
        var blocked = loop.client(dispatch);
        assertEquals("", blocked.ask("BLMOVE from to LEFT LEFT 0"));
        config.setMaxmemoryBytes(rule == Rule.NO_MEMORY ? 1 : 0);
        state.addRestrictions(rule.restriction);
        assertTrue(writer.ask("LPUSH from x").startsWith("-" + rule.code));
        dispatch.keyWaits().redirectOrRetryAll();
        loop.runTasks();
        assertEquals("", blocked.takeReplies());
        state.liftRestrictions(rule.restriction);
        config.setMaxmemoryBytes(0);
        assertEquals(":1", writer.ask("LPUSH from x"));
        loop.runTasks();
        assertEquals("$1\r\nx", blocked.takeReplies());
    }

    @Test
    void isolatedMasterRefusesReadsIfConfigured() {
        var state = new ServingState(true, TwoNodes.SELF);
        state.setSlotMap(TwoNodes.map(TwoNodes.SELF));
        var client = begin(dispatch(state));
        state.addRestrictions(ServingState.LEASE_EXPIRED);
        assertEquals("$3\r\nold", client.ask("GET {k}"));
        state.setClusterDownConfig(new ClusterDownConfig(ClusterDownConfig.Coverage.NO, false, true));
        assertEquals("-CLUSTERDOWN The cluster is down", client.ask("GET {k}"));
        assertEquals("-CLUSTERDOWN The cluster is down", client.ask("SET {k} new"));
    }

    /// As in Redis, even if this node serves both slots now, because that may change.
    @Test
    void transactionOnTwoSlotsIsRefused() {
        var state = new ServingState(true, TwoNodes.SELF);
        state.setSlotMap(TwoNodes.map(TwoNodes.SELF));
        var client = begin(dispatch(state));
        client.ask("MULTI");
        client.ask("SET a 1");
        assertEquals("+QUEUED", client.ask("SET b 1"));
        assertEquals("-CROSSSLOT Keys in request don't hash to the same slot", client.ask("EXEC"));
        assertEquals("$-1", client.ask("GET a"));
    }
}
