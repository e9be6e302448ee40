package io.redpoll.node.dispatch;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.Group;
import io.redpoll.node.session.Connection;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Frees an event loop from a slow command that cannot restart on a worker thread: a script that has written, or a
/// transaction that has begun or has a connection command. The command keeps its thread, its dispatcher and its locks.
/// A standby thread runs the loop meanwhile, with a second dispatcher. Each dispatcher has one instance.
///
/// The standby thread cannot hand the loop off again. It sends scripts and transactions to worker threads, and holds
/// transactions with a connection command back.
final class LoopHandoff {
    private final LongCommands longRunningCommands;
    private final Supplier<Dispatcher> standbyDispatcherFactory;
    private final HeldSlots heldSlots;

    /// The connection of the batch in progress, if it has a command that may hand off the loop.
    private Connection connection = DiscardingConnection.INSTANCE;

    /// The slow command; null unless the loop is handed off.
    private LongCommands.@Nullable Running handedOffCommand;

    private @Nullable Dispatcher standbyDispatcher;
    private boolean isStandby;
    private boolean hasNoEventLoop;

    /// @param standbyDispatcherFactory creates the second dispatcher, when it is first needed
    LoopHandoff(LongCommands longRunningCommands, Supplier<Dispatcher> standbyDispatcherFactory, HeldSlots heldSlots) {
        this.longRunningCommands = longRunningCommands;
        this.standbyDispatcherFactory = standbyDispatcherFactory;
        this.heldSlots = heldSlots;
    }

    /// For the dispatcher of an [InternalClient]. Its slow commands only tell others not to wait for their locks.
    void markWithoutEventLoop() {
        hasNoEventLoop = true;
    }

    /// Called before each command.
    ///
    /// @return false if the batch must end before it: see [Connection#prepareHandoff()]
    boolean prepareForCommand(Session session, Command nextCommand) {
        var transaction = session.transaction();
        boolean mayHandOff = (transaction != null && transaction.isInMulti())
                ? transaction.needsClientConnection() || nextCommand.name.equals("exec")
                : nextCommand.group() == Group.SCRIPTING;
        if (!mayHandOff) {
            return true;
        }
        connection = session.connection();
        return connection.prepareHandoff();
    }

    /// Hands the event loop off until [#endBatch()], if that is possible and has not happened yet.
    void handOffIfPossible() {
        if (handedOffCommand == null && (hasNoEventLoop || connection.mayHandOffLoop())) {
            handedOffCommand = longRunningCommands.registerRunningCommand(heldSlots.holdsAll());
            heldSlots.markHeldBySlowCommand();
            connection.handOffLoop();
        }
    }

    /// Called after each batch, when its locks have been released.
    void endBatch() {
        var endedCommand = handedOffCommand;
        if (endedCommand != null) {
            heldSlots.unmarkHeldBySlowCommand();
            connection.takeLoopBack();
            handedOffCommand = null;
            endedCommand.end();
            if (standbyDispatcher != null) {
                standbyDispatcher.releaseCachedBlocks();
            }
        }
        connection = DiscardingConnection.INSTANCE;
    }

    boolean isHandedOff() {
        return handedOffCommand != null;
    }

    /// The dispatcher that the event loop must use while the handoff [is active][#isHandedOff()].
    Dispatcher standbyDispatcher() {
        if (standbyDispatcher == null) {
            standbyDispatcher = standbyDispatcherFactory.get();
            standbyDispatcher.loopHandoff().isStandby = true;
        }
        return standbyDispatcher;
    }

    /// Whether this object belongs to such a dispatcher.
    boolean isStandby() {
        return isStandby;
    }
}
