package io.redpoll.node.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.SlotLocks;
import io.redpoll.proto.resp.RespWriter;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LongCommandsTest {
    private final ServingState state = new ServingState(false, "self");
    private final LongCommands scripts = new LongCommands(state, new Pauses(state, new SlotLocks(), () -> {}));

    @Test
    void serverIsBusyWhileAnOverdueScriptLocksAllSlots() {
        var one = scripts.registerRunningCommand(false);
        var other = scripts.registerRunningCommand(true);
        one.markOverdue();
        assertFalse(state.hasRestriction(ServingState.SCRIPT_BUSY), "its keys alone are held");
        other.markOverdue();
        assertTrue(state.hasRestriction(ServingState.SCRIPT_BUSY));
        other.end();
        assertFalse(state.hasRestriction(ServingState.SCRIPT_BUSY));
        assertTrue(state.hasRestriction(ServingState.SLOW_COMMAND_RUNNING));
        one.end();
        assertFalse(state.hasRestriction(ServingState.SLOW_COMMAND_RUNNING));
    }

    /// The script's timeout may fire while the script is ending.
    @Test
    void finishedScriptCannotBecomeOverdue() {
        var script = scripts.registerRunningCommand(true);
        script.end();
        script.markOverdue();
        assertFalse(state.hasRestriction(ServingState.SCRIPT_BUSY));
        assertFalse(scripts.isAnyRunning());
    }

    @Test
    void endOfALongCommandWakesClientsWaitingForItsSlots() {
        var locks = new SlotLocks();
        var workers = locks.forLongCommands();
        var pauses = new Pauses(state, locks, () -> {});
        var commands = new LongCommands(state, pauses);
        var one = commands.registerRunningCommand(false);
        var other = commands.registerRunningCommand(false);
        workers.lock(1);
        workers.lock(2);
        var waitsForOne = client();
        var waitsForOther = client();
        pauses.pauseSession(waitsForOne, 1, pauses.wakeUpCount());
        pauses.pauseSession(waitsForOther, 2, pauses.wakeUpCount());
        workers.unlock(1);
        one.end();
        assertFalse(waitsForOne.isWaiting());
        assertTrue(waitsForOther.isWaiting());
        workers.unlock(2);
        other.end();
        assertFalse(waitsForOther.isWaiting());
    }

    /// The slow command may release the slot just before the client begins to wait.
    @Test
    void clientDoesNotWaitForAFreeSlot() {
        scripts.registerRunningCommand(false);
        var client = client();
        var pauses = new Pauses(state, new SlotLocks(), () -> {});
        pauses.pauseSession(client, 1, pauses.wakeUpCount());
        assertFalse(client.isWaiting());
    }

    private static Session client() {
        return new Session(1, new DiscardingConnection("here"), new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
    }

    @Test
    void taskRegisteredTwiceRunsOnce() {
        var runs = new AtomicInteger();
        Runnable task = runs::incrementAndGet;
        var script = scripts.registerRunningCommand(false);
        scripts.runAfterNextCommandEnds(task);
        scripts.runAfterNextCommandEnds(task);
        script.end();
        assertEquals(1, runs.get());
    }
}
