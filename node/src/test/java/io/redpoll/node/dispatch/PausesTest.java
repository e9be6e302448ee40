package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.reads;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The reason to hold a command back can end on another thread before its client begins to wait. An unrelated slow
/// command runs in each test, so some restriction always remains.
class PausesTest {
    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final TestDispatch dispatch = TestDispatch.standalone(keyspace, slab);
    private final LongCommands.Running unrelated = dispatch.longCommands().registerRunningCommand(false);

    @AfterEach
    void close() {
        unrelated.end();
        dispatch.close();
        keyspace.close();
    }

    @Test
    void clientContinuesIfThePauseHasJustEnded() {
        dispatch.pauses().beginPause(ServingState.SLOTS_FROZEN);

        assertFalse(waitsAfter(() -> dispatch.pauses().endPause(ServingState.SLOTS_FROZEN)));
    }

    @Test
    void clientContinuesIfTheSlowCommandHasJustEnded() {
        var awaited = dispatch.longCommands().registerRunningCommand(true);

        assertFalse(waitsAfter(awaited::end));
    }

    @Test
    void clientContinuesIfTheSlowCommandHasJustBecomeOverdue() {
        var awaited = dispatch.longCommands().registerRunningCommand(true);

        assertFalse(waitsAfter(awaited::markOverdue));
    }

    @Test
    void clientWaitsIfNothingHasEndedDuringItsCommand() {
        dispatch.longCommands().registerRunningCommand(true).end();

        assertTrue(waitsAfter(() -> {}));
    }

    private boolean waitsAfter(Runnable meanwhile) {
        dispatch.commands(CommandTable.of(new HeldBack(meanwhile)));
        var loop = new ManualLoop();
        var client = loop.client(dispatch);
        client.ask("HELDBACK k");
        loop.runTasks();
        return client.session.isWaiting();
    }

    private static final class HeldBack implements Family {
        private final Runnable meanwhile;

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command heldBack = reads("heldback key")
                .does("Runs a task of the test, and is then held back.")
                .since("1.0.0", "O(1)")
                .by(this::heldBack);

        HeldBack(Runnable meanwhile) {
            this.meanwhile = meanwhile;
        }

        @Override
        public Group group() {
            return Group.STRING;
        }

        void heldBack(Call call) {
            meanwhile.run();
            throw Route.RETRY_LATER;
        }
    }
}
