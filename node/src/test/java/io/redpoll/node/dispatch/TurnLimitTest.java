package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.runs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.time.ThreadCpuMeter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TurnLimitTest {
    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final TestDispatch dispatch = TestDispatch.standalone(keyspace, slab);
    private final ManualLoop loop = new ManualLoop();

    @AfterEach
    void close() {
        dispatch.close();
        keyspace.close();
    }

    @Test
    void floodOfOneCommandIsThrottledWithoutDelayingOthers() {
        dispatch.commands(CommandTable.of(new Reports()));
        var dispatcher = dispatch.dispatcher();
        var flood = Stream.generate(() -> client(dispatcher)).limit(20).toList();

        flood.forEach(client -> client.ask("LONGREPORT"));

        var waiting =
                flood.stream().filter(client -> client.session.isWaiting()).toList();
        assertTrue(waiting.size() >= 14, waiting.size() + " clients wait");
        assertEquals("+OK", client(dispatcher).ask("SHORTREPORT"));
        loop.runScheduledTasks();
        assertFalse(waiting.getFirst().session.isWaiting());
        assertEquals("+OK", waiting.getFirst().ask("LONGREPORT"), "it is sent again, as the connection does");
    }

    @Test
    void floodOfTransactionsIsSpreadOverLoopIterations() {
        dispatch.commands(CommandTable.of(new Reports(), new TransactionCommands()));
        var dispatcher = dispatch.dispatcher();
        var flood = Stream.generate(() -> client(dispatcher)).limit(20).toList();
        flood.forEach(client -> Stream.of("MULTI", "LONGREPORT").forEach(client::ask));

        flood.forEach(client -> client.ask("EXEC"));

        long waiting =
                flood.stream().filter(client -> client.session.isWaiting()).count();
        assertTrue(waiting >= 14, waiting + " clients wait");
    }

    @Test
    void floodOfAnUnderestimatedCommandIsSpreadOverLoopIterations() {
        dispatch.commands(CommandTable.of(new Reports()));
        var dispatcher = dispatch.dispatcher();
        var flood = Stream.generate(() -> client(dispatcher)).limit(20).toList();

        flood.forEach(client -> client.ask("FASTREPORT"));

        assertTrue(flood.getLast().session.isWaiting());
    }

    @Test
    void pausesOfTheThreadDoNotDeferFastCommands() {
        dispatch.commands(CommandTable.of(new Reports()));
        var client = client(dispatch.dispatcher());

        for (int i = 0; i < 10; i++) {
            client.ask("PAUSEDREPORT");
            assertFalse(client.session.isWaiting());
        }
    }

    private ManualLoop.Client client(Dispatcher dispatcher) {
        var client = loop.client(dispatcher);
        client.allowWorkers();
        return client;
    }

    private static final class Reports implements Family {
        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command longReport = runs("longreport")
                .does("Keeps its thread for 10 ms.")
                .since("1.0.0", "O(1)")
                .by(this::longReport);

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command shortReport = runs("shortreport")
                .does("Replies at once.")
                .since("1.0.0", "O(1)")
                .by(call -> call.reply().ok());

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command fastReport = runs("fastreport", Flag.FAST)
                .does("Keeps its thread for 10 ms, although it counts as fast.")
                .since("1.0.0", "O(1)")
                .by(this::longReport);

        @Override
        public Group group() {
            return Group.SERVER;
        }

        void longReport(Call call) {
            var cpuMeter = new ThreadCpuMeter();
            cpuMeter.restart();
            while (cpuMeter.usedNs() < TimeUnit.MILLISECONDS.toNanos(10)) {
                Thread.onSpinWait();
            }
            call.reply().ok();
        }

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command pausedReport = runs("pausedreport", Flag.FAST)
                .does("Is fast, but its thread is paused for 10 ms.")
                .since("1.0.0", "O(1)")
                .by(call -> {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                    call.reply().ok();
                });
    }
}
