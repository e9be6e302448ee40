package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.PendingOutcome;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.StreamCommands;
import io.redpoll.node.family.StreamGroupCommands;
import io.redpoll.node.family.StreamReadCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespCommands;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that wait keep little memory, and do not make an event loop or a worker wait.
class WaitingClientsTest {
    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final TestDispatch dispatch = TestDispatch.standalone(keyspace, slab);
    private final ManualLoop loop = new ManualLoop();

    private final CompletableFuture<Boolean> isServing = new CompletableFuture<>();

    /// The result of serving HELDWAIT.
    private final CompletableFuture<Boolean> isFound = new CompletableFuture<>();

    /// How often RETRYWAIT was asked for the time of its next retry.
    private final AtomicInteger retries = new AtomicInteger();

    @BeforeEach
    void declareCommands() {
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512 << 20),
                new ListCommands(),
                new BlockingListCommands(),
                new StreamCommands(),
                new StreamReadCommands(),
                new StreamGroupCommands(),
                new Waits()));
    }

    @AfterEach
    void close() {
        dispatch.close();
        keyspace.close();
    }

    @Test
    void longErrorOfABlockedClientIsTruncated() {
        var group = "g".repeat(60_000);
        apply("XGROUP CREATE s " + group + " 0 MKSTREAM");
        var reader = loop.client(dispatch);
        reader.ask("XREADGROUP GROUP " + group + " c BLOCK 0 STREAMS s >");

        apply("XGROUP DESTROY s " + group);

        var reply = reader.awaitReply();
        assertTrue(reply.startsWith("-NOGROUP "));
        assertEquals(1 + KeyWait.ERROR_BYTES_MAX, reply.length());
    }

    @Test
    void backgroundCommandCountsTowardsTheLimitUntilItReplies() {
        var client = loop.client(dispatch);
        var next = loop.client(dispatch);

        client.ask("REFUSED");

        assertTrue(next.ask("REFUSED").startsWith("-ERR too many administrative commands"));
        assertEquals("-ERR refused", client.awaitReply());
        next.ask("REFUSED");
        assertEquals("-ERR refused", next.awaitReply());
    }

    @Test
    void retriesOfABlockedClientShareTheirTasks() {
        loop.client(dispatch).ask("BLPOP a b c 0");
        var waits = dispatch.keyWaits();

        for (int i = 0; i < 3; i++) {
            waits.queuesOfDb(0).forEach(waits::scheduleDelayedRetry);
            waits.scheduleRetriesForDb(0);
        }

        assertEquals(1, loop.pendingTasks());
        assertEquals(1, loop.scheduledTasks());
    }

    @Test
    void nextBlockedClientInheritsTheRetryOfAServedClient() {
        var first = loop.client(dispatch);
        var second = loop.client(dispatch);
        first.ask("XREAD BLOCK 0 STREAMS a b 0 0");
        second.ask("XREAD BLOCK 0 STREAMS b 0");

        apply("XADD a 1-1 f v", "XADD b 2-1 f v");

        assertTrue(first.awaitReply().contains("1-1"));
        assertTrue(second.awaitReply().contains("2-1"));
    }

    @Test
    void timedRetriesEndWhenTheClientLeavesBetweenTwoKeys() {
        var client = loop.client(dispatch);
        client.ask("RETRYWAIT k");
        var wait = Objects.requireNonNull(client.session.currentWait());
        loop.runScheduledTasks();
        int retriesBefore = retries.get();

        wait.cancel();
        loop.runScheduledTasks();

        assertEquals(retriesBefore, retries.get());
    }

    @Test
    void pushOnAWorkerDoesNotWaitForTheDestinationOfABlockedClient() {
        var consumer = loop.client(dispatch);
        consumer.ask("BLMOVE jobs done LEFT LEFT 0");
        int slot = Slice.of("done").slot();
        var slowCommand = dispatch.longCommands().registerRunningCommand(false);
        keyspace.locks().forLongCommands().lock(slot);
        try {
            var producer = loop.client(dispatch);
            producer.allowWorkers();

            assertEquals("", producer.ask("RPUSH jobs" + " a".repeat(5_000)));
            assertEquals(":5000", producer.awaitReply());
        } finally {
            keyspace.locks().unlock(slot);
            slowCommand.end();
        }
        assertEquals("$1\r\na", consumer.awaitReply());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void timeoutDoesNotWaitWhileAWorkerServesItsClient(boolean finds) {
        var client = clientThatIsBeingServed();

        Objects.requireNonNull(client.session.currentWait()).tryUnblock(null);
        isFound.complete(finds);

        assertEquals(finds ? "+OK" : "*-1", client.awaitReply());
    }

    @Test
    void disconnectDoesNotWaitWhileAWorkerServesItsClient() {
        var client = clientThatIsBeingServed();

        Objects.requireNonNull(client.session.currentWait()).cancel();

        assertTrue(dispatch.longCommands().isAnyRunning());
        assertFalse(dispatch.keyWaits().isActive());
        isFound.complete(true);
    }

    private ManualLoop.Client clientThatIsBeingServed() {
        var client = loop.client(dispatch);
        client.ask("HELDWAIT k");
        loop.client(dispatch).ask("SET k v");
        Await.until("a worker serves it", isServing::isDone);
        return client;
    }

    private void apply(String... commands) {
        try (var applier = dispatch.appliers().forJournal(keyspace)) {
            var record = Slice.of(new String(RespCommands.encode(commands), StandardCharsets.US_ASCII));
            applier.applyRecord(0, record.address(), record.length());
        }
    }

    private final class Waits implements Family {
        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command heldWait = reads("heldwait key")
                .does("Waits for a string, and is served as slowly as the test wants.")
                .since("1.0.0", "O(1)")
                .by(this::heldWait);

        void heldWait(Call call) {
            call.control().blockOnKeys(call, new AwaitedKeys(1, 1, Type.STRING, 0, false, null, (retry, _) -> {
                retry.expectWork(Long.MAX_VALUE);
                isServing.complete(true);
                Await.until("the test continues", isFound::isDone);
                retry.reply().ok();
                return isFound.join();
            }));
        }

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command retryWait = reads("retrywait key")
                .does("Waits for ever, and is always due for a retry.")
                .since("1.0.0", "O(1)")
                .by(this::retryWait);

        void retryWait(Call call) {
            call.control()
                    .blockOnKeys(
                            call,
                            new AwaitedKeys(
                                    1, 1, Type.STRING, 0, false, () -> -retries.incrementAndGet(), (_, _) -> false));
        }

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command refused = runs("refused")
                .does("Takes all memory for background work, and is refused at once.")
                .since("1.0.0", "O(1)")
                .by(call -> PendingOutcome.startAndReplyWhenDone(
                        call,
                        HeapBudget.COMMANDS.bytesMax() / 8,
                        () -> CompletableFuture.<@Nullable String>completedFuture("refused"),
                        RespWriter::ok));
    }
}
