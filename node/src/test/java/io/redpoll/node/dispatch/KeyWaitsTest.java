package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.reads;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Await;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What happens to clients that wait for keys when something other than a command ends their wait. The test runs the
/// event loops itself.
class KeyWaitsTest {

    @SuppressWarnings("StaticAssignmentOfThrowable") // it carries no stack trace
    private static final CommandException GONE = CommandException.error("it is gone");

    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final ManualLoop loop = new ManualLoop();

    @AfterEach
    void close() {
        keyspace.close();
    }

    private TestDispatch dispatch(ServingState state) {
        var dispatch = new TestDispatch(
                state, keyspace, new Journal(JournalConfig.defaults(Path.of("."))), slab, Clock.SYSTEM);
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512L << 20),
                new KeyCommands(() -> 16, () -> false),
                new ListCommands(),
                new BlockingListCommands(),
                new TransactionCommands(),
                new Watching()));
        return dispatch;
    }

    /// A test command that blocks until a key has the value `ready`, and fails if the key is deleted.
    private static final class Watching implements Family {
        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command watching = reads("watching key")
                .does("Waits until a key is ready.")
                .since("1.0.0", "O(1)")
                .by(this::watching);

        void watching(Call call) {
            if (!look(call, call.at(1))) {
                call.control()
                        .blockOnKeys(call, new AwaitedKeys(1, 1, Type.STRING, 0, true, null, Watching::lookAgain));
            }
        }

        private static boolean look(Call call, Slice key) {
            var value = call.strings().get(key);
            boolean isReady = value != null && value.is("ready");
            if (isReady) {
                call.reply().ok();
            }
            return isReady;
        }

        private static boolean lookAgain(Call call, Slice key) {
            if (call.strings().get(key) == null) {
                throw GONE;
            }
            return look(call, key);
        }
    }

    /// A thread that serves the clients of a key may stay at one of them for long.
    @Test
    void finishedWaitDoesNotRetainLaterWaits() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var waits = dispatch.keyWaits();
        for (int i = 0; i < 3; i++) {
            loop.client(dispatch).ask("BLPOP foo 0");
        }
        var current =
                Objects.requireNonNull(waits.firstEntry(waits.queuesOfDb(0).getFirst()));
        var later = new WeakReference<>(waits.nextEntry(current));

        waits.allWaits().subList(0, 2).forEach(KeyWait::cancel);

        Await.until("the later one is collected", () -> {
            System.gc();
            return later.refersTo(null);
        });
        assertEquals(waits.allWaits().getFirst(), Objects.requireNonNull(waits.nextEntry(current)).wait);
    }

    @Test
    void retriesDoNotPileUp() {
        var state = new ServingState(true, TwoNodes.SELF);
        state.setSlotMap(TwoNodes.map(TwoNodes.SELF));
        var dispatch = dispatch(state);
        loop.client(dispatch).ask("BLPOP foo 0");
        loop.runTasks();
        for (int i = 0; i < 100; i++) {
            dispatch.keyWaits().redirectOrRetryAll();
        }
        assertEquals(2, loop.pendingTasks());
    }

    @Test
    void waitQueueReleasesItsKeyWhenItsLastClientLeaves() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        loop.client(dispatch).ask("BLPOP foo 0");
        var queue = dispatch.keyWaits().queuesOfDb(0).getFirst();
        dispatch.keyWaits().failAllAfterRoleChange();
        assertEquals(0, queue.key.length);
    }

    @Test
    void blockedClientIsRedirectedWhenItsSlotMoves() {
        var state = new ServingState(true, TwoNodes.SELF);
        state.setSlotMap(TwoNodes.map(TwoNodes.SELF));
        var dispatch = dispatch(state);
        var client = loop.client(dispatch);
        assertEquals("", client.ask("BLPOP foo 0"));
        dispatch.keyWaits().redirectWaitsOnMovedSlots();
        loop.runTasks();
        assertTrue(client.session.isWaiting());
        state.setSlotMap(TwoNodes.map(TwoNodes.OTHER));
        dispatch.keyWaits().redirectWaitsOnMovedSlots();
        loop.runTasks();
        assertEquals("-MOVED 12182 there:2", client.takeReplies());
        assertFalse(client.session.isWaiting());
        assertEquals(0, dispatch.keyWaits().awaitedKeyCount());
    }

    @Test
    void blockedClientGetsAnErrorWhenTheMasterStepsDown() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var client = loop.client(dispatch);
        assertEquals("", client.ask("BLPOP foo bar 0"));
        assertEquals(2, dispatch.keyWaits().awaitedKeyCount());
        dispatch.keyWaits().failAllAfterRoleChange();
        loop.runTasks();
        assertEquals(
                "-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)",
                client.takeReplies());
        assertEquals(0, dispatch.keyWaits().awaitedKeyCount());
    }

    @Test
    void blockedClientGetsAnErrorIfItsRequiredKeyIsDeleted() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var watching = loop.client(dispatch);
        var other = loop.client(dispatch);
        var wrongType = "-" + CommandException.WRONG_TYPE.getMessage();
        var errors = Map.of(
                "DEL foo", "-ERR it is gone",
                "RPUSH other x\r\nRENAME other foo", wrongType,
                "SWAPDB 0 1", "-ERR it is gone");
        for (var loss : errors.keySet()) {
            assertEquals("+OK", other.ask("SET foo x"));
            assertEquals("", watching.ask("WATCHING foo"));
            assertEquals("+OK", other.ask("SET foo y"));
            loop.runTasks();
            assertTrue(watching.session.isWaiting());
            assertEquals(1, dispatch.keyWaits().failOnDeletionKeyCount());
            loss.lines().forEach(other::ask);
            loop.runTasks();
            assertEquals(errors.get(loss), watching.takeReplies(), loss);
            other.ask("DEL foo");
        }
    }

    @Test
    void replayedWriteWakesBlockedClient() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var watching = loop.client(dispatch);
        assertEquals("", watching.ask("WATCHING foo"));
        try (var applier = dispatch.appliers().forJournal(keyspace)) {
            var record = Slice.of("*3\r\n$3\r\nSET\r\n$3\r\nfoo\r\n$5\r\nready\r\n");
            applier.applyRecord(0, record.address(), record.length());
        }
        loop.runTasks();
        assertEquals("+OK", watching.takeReplies());
    }

    @Test
    void blockedClientIsServedWhenWritesResume() {
        var state = new ServingState(false, TwoNodes.SELF);
        var dispatch = dispatch(state);
        var waiting = loop.client(dispatch);
        assertEquals("", waiting.ask("BLPOP foo 0"));
        state.addRestrictions(ServingState.PAUSED_FOR_HAND_OVER);
        try (var applier = dispatch.appliers().forJournal(keyspace)) {
            var record = Slice.of("*3\r\n$5\r\nRPUSH\r\n$3\r\nfoo\r\n$1\r\nx\r\n");
            applier.applyRecord(0, record.address(), record.length());
        }
        loop.runTasks();
        assertEquals("", waiting.takeReplies());
        dispatch.pauses().endPause(ServingState.PAUSED_FOR_HAND_OVER);
        loop.runTasks();
        assertEquals("*2\r\n$3\r\nfoo\r\n$1\r\nx", waiting.takeReplies());
    }

    /// The write has already run when it turns out that the blocked client needs a lock that another thread holds.
    @ParameterizedTest
    @ValueSource(strings = {"LPUSH foo x", "MULTI\r\nLPUSH foo x\r\nEXEC"})
    void writeRunsOnceIfTheClientItWakesMustWaitForALock(String write) {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var blocked = loop.client(dispatch);
        var writer = loop.client(dispatch);
        assertEquals("", blocked.ask("BLMOVE foo bar LEFT LEFT 0"));
        var slow = dispatch.longCommands().registerRunningCommand(false);
        int slot = Slice.of("bar").slot();
        keyspace.locks().lock(slot);
        var replies = write.lines().map(writer::ask).toList();
        assertTrue(List.of(":1", "*1\r\n:1").contains(replies.getLast()), replies::toString);
        loop.runTasks();
        assertEquals("", blocked.takeReplies());
        assertEquals(":1", writer.ask("LLEN foo"));
        keyspace.locks().unlock(slot);
        slow.end();
        loop.runTasks();
        assertEquals("$1\r\nx", blocked.takeReplies());
        assertEquals(":0", writer.ask("LLEN foo"));
        assertEquals(":1", writer.ask("LLEN bar"));
    }

    @Test
    void blockedClientDoesNotWaitForAnUnrelatedSlowCommand() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var blocked = loop.client(dispatch);
        blocked.ask("BLMOVE foo bar LEFT LEFT 0");
        var slow = dispatch.longCommands().registerRunningCommand(false);
        int slot = Slice.of("bar").slot();
        keyspace.locks().lock(slot);
        loop.client(dispatch).ask("LPUSH foo x");
        assertEquals(0, loop.pendingTasks(), "the event loop must not spin");
        keyspace.locks().unlock(slot);
        loop.runScheduledTasks();
        assertEquals("$1\r\nx", blocked.takeReplies());
        slow.end();
    }

    @Test
    void disconnectedClientIsRemovedFromTheQueues() {
        var dispatch = dispatch(new ServingState(false, TwoNodes.SELF));
        var waiting = loop.client(dispatch);
        assertEquals("", waiting.ask("BLPOP foo 1"));
        assertEquals(1, dispatch.keyWaits().waitCountWithTimeout());
        var reason = waiting.session.currentWait();
        assertTrue(reason != null);
        reason.cancel();
        assertEquals(0, dispatch.keyWaits().waitCountWithTimeout());
        assertEquals(0, dispatch.keyWaits().awaitedKeyCount());
        var other = loop.client(dispatch);
        assertEquals(":1", other.ask("RPUSH foo x"));
        assertEquals("$1\r\nx", other.ask("LPOP foo"));
    }
}
