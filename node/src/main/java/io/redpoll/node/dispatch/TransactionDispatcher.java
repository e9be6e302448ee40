package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Transaction;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs transactions: commands are queued after MULTI, and run one after the other at EXEC, with all their keys locked.
/// Their changes become one journal record. Each event loop has one instance.
final class TransactionDispatcher {

    /// After this time, a transaction begins no further change of the cluster, as each keeps a worker waiting.
    private static final long CLUSTER_CHANGES_NS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final long WORK_STEPS_PER_ARGUMENT = 3;
    private static final long WORK_STEPS_PER_KEY = 2;
    private static final int BYTES_PER_WORK_STEP = 200;

    /// The most elements that SCAN and similar commands look at if no count is given.
    private static final long DEFAULT_SCAN_COUNT = 10;

    private final Dispatcher dispatcher;
    private final ServingState servingState;
    private final Notifications notifications;
    private final Access access;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff loopHandoff;
    private final CommandJournaller journaller;
    private final CommandTimer commandTimer;
    private final SessionWatches sessionWatches;
    private final MovingKeys movingKeys;
    private final KeyPositions keyPositions = new KeyPositions();
    private final Requests queuedRequests = new Requests();
    private final MemoryReservation queueMemoryReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private @Nullable Call reusableCommandCall;
    private boolean isExecRunning;

    TransactionDispatcher(
            Dispatcher dispatcher,
            ServingState servingState,
            Notifications notifications,
            Access access,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff loopHandoff,
            CommandJournaller journaller,
            CommandTimer commandTimer,
            SessionWatches sessionWatches,
            MovingKeys movingKeys) {
        this.dispatcher = dispatcher;
        this.servingState = servingState;
        this.notifications = notifications;
        this.access = access;
        this.heldSlots = heldSlots;
        this.router = router;
        this.loopHandoff = loopHandoff;
        this.journaller = journaller;
        this.commandTimer = commandTimer;
        this.sessionWatches = sessionWatches;
        this.movingKeys = movingKeys;
    }

    /// Whether EXEC is in progress.
    boolean isExecRunning() {
        return isExecRunning;
    }

    /// Queues a command that was admitted and routed to this node, and replies QUEUED.
    void queueCommand(Session session, Command command, Call commandCall, Requests requests, int requestIndex) {
        var transaction = session.transaction();
        if (transaction == null) {
            return;
        }
        if (!transaction.mayQueue(command)) {
            throw CommandException.error(
                    "A transaction that changes the cluster may contain only CLUSTER commands that use no keys");
        }
        transaction.noteQueuedCommand(command, command.mayWrite(commandCall));
        if (requests.isInline(requestIndex)) {
            transaction.queueRequest(ByteBufAllocator.DEFAULT, commandCall);
        } else {
            long requestAddress = requests.startAddress(requestIndex);
            int requestBytes = (int) (requests.endAddress(requestIndex) - requestAddress);
            try (queueMemoryReservation) {
                if (session.caller() == Caller.CLIENT
                        && !queueMemoryReservation.releaseAndTryReserve(
                                transaction.queueGrowthBytesFor(requestBytes))) {
                    throw CommandException.NEEDS_TOO_MUCH_MEMORY;
                }
                transaction.queueRequest(ByteBufAllocator.DEFAULT, requestAddress, requestBytes, commandCall.count());
            }
        }
        if (command.name.equals("select") && commandCall.at(1).isLong()) {
            transaction.noteQueuedSelect(Math.clamp(commandCall.at(1).toLong(), 0, Integer.MAX_VALUE));
        }
        session.reply().simple("QUEUED");
    }

    /// Runs what was queued, and replies with the array of replies; nil if a watched key was changed.
    void runTransaction(Session session) {
        var transaction = session.transaction();
        if (transaction == null || !transaction.isInMulti()) {
            throw CommandException.EXEC_WITHOUT_MULTI;
        }
        if (transaction.hasQueueingError()) {
            sessionWatches.discardTransaction(session);
            throw CommandException.EXEC_ABORTED;
        }
        if (transaction.changesCluster()) {
            throw OffloadException.INSTANCE;
        }
        boolean mayOffload = session.mayOffloadToWorker();
        if (mayOffload && loopHandoff.isStandby()) {
            moveOffEventLoop(transaction); // it may take longer than estimated
        }
        if (mayOffload && WORK_STEPS_PER_ARGUMENT * transaction.commandCount() > Call.EVENT_LOOP_WORK_STEPS_MAX) {
            moveOffEventLoop(transaction); // first, because it takes long to read as many commands
        }
        if (!queuedRequests.tryClearAndReserve(transaction.commandCount(), transaction.argumentCount())) {
            if (session.caller() == Caller.CLIENT) {
                sessionWatches.discardTransaction(session);
                throw CommandException.execAborted(CommandException.NEEDS_TOO_MUCH_MEMORY);
            }
            access.requireHeapForMasterCommand(transaction.heapBytes());
        }
        var queueBuffer = transaction.queuedRequests();
        if (queueBuffer != null) {
            long queueAddress = queueBuffer.memoryAddress();
            new RespReader(RespLimits.INTERNAL)
                    .read(queueAddress, queueAddress + queueBuffer.writerIndex(), queuedRequests, Integer.MAX_VALUE);
        }
        if (queuedRequests.count() != transaction.commandCount()) {
            throw new IllegalStateException(
                    "of " + transaction.commandCount() + " queued commands " + queuedRequests.count() + " can be read");
        }
        boolean willBeRetried = false;
        isExecRunning = true;
        try {
            lockTransactionSlots(session, transaction);
            dispatcher.refreshTimeAfterLocking();
            long nowMs = dispatcher.nowMs();
            if (transaction.hasWatchedKeyChanged(nowMs)
                    || sessionWatches.mayWatchedKeyHaveMoved(transaction.watchingTransaction())) {
                session.reply().nilArray();
            } else {
                if (mayOffload && isTooSlowForLoop(session, transaction.queueBytes(), nowMs)) {
                    moveOffEventLoop(transaction);
                }
                runQueuedCommands(session);
                dispatcher.serveBlockedClients();
            }
        } catch (CommandException e) {
            willBeRetried = Route.isRetrySignal(e);
            throw e;
        } catch (OffloadException e) {
            willBeRetried = true;
            throw e;
        } finally {
            queuedRequests.clearAndShrinkIfLarge();
            isExecRunning = false;
            access.setHoldsAllLocks(false);
            heldSlots.release();
            if (!willBeRetried) {
                sessionWatches.discardTransaction(session);
            }
        }
    }

    /// Restarts a slow transaction on a worker thread or, if it needs its connection, hands the event loop off.
    private void moveOffEventLoop(Transaction transaction) {
        if (!transaction.needsClientConnection()) {
            throw OffloadException.INSTANCE;
        }
        if (loopHandoff.isStandby()) {
            throw Route.RETRY_LATER;
        }
        loopHandoff.handOffIfPossible();
    }

    /// Takes the locks of all queued and watched keys, or all locks if a command uses other keys as well.
    private void lockTransactionSlots(Session session, Transaction transaction) {
        heldSlots.beginSlotSet();
        boolean needsAllSlots = false;
        boolean mayReplicate = false;
        @Nullable Command lastWriteCommand = null;
        int slot = Frame.NO_SLOT;
        for (int i = 0; i < queuedRequests.count(); i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            lastWriteCommand = command.isWrite ? command : lastWriteCommand;
            mayReplicate |= command.has(Flag.MAY_REPLICATE) && command.mayWrite(beginQueuedCall(session, command, i));
            needsAllSlots |= command.usesUndeclaredKeys || command.group() == Group.SCRIPTING;
            if (command.hasKeys()) {
                var queuedCall = beginQueuedCall(session, command, i);
                int firstSlot = router.addSlotsAndRoute(session, command, queuedCall);
                router.requireKeysNotFrozen(queuedCall);
                slot = firstSlot == Frame.NO_SLOT ? slot : firstSlot;
            } else {
                needsAllSlots |= command.isWrite || command.isRead;
            }
        }
        if (needsAllSlots) {
            heldSlots.lockAll();
            access.setHoldsAllLocks(true);
            router.requireNoFrozenSlots();
        } else {
            sessionWatches.addWatchedSlots(transaction.watchingTransaction());
            heldSlots.lockAddedSlots();
        }
        if (mayReplicate && servingState.hasRestriction(ServingState.ANY_WRITE_PAUSE)) {
            // As for a write: the thread that stops writes takes and releases each lock afterwards.
            throw Route.RETRY_LATER;
        }
        if (lastWriteCommand != null) {
            router.requireStillMaster(slot, lastWriteCommand, session);
        }
        if (slot != Frame.NO_SLOT && router.maySlotHaveMoved(slot)) {
            requireKeysOnThisNode(session, lastWriteCommand);
        }
    }

    /// Routes a transaction like a single command, using the keys of all its commands: while a slot is moving, the
    /// transaction runs on the node that has all its keys.
    ///
    /// @param lastWriteCommand one of the transaction's write commands; null if it has none
    private void requireKeysOnThisNode(Session session, @Nullable Command lastWriteCommand) {
        movingKeys.reset();
        @Nullable Command routingCommand = lastWriteCommand;
        for (int i = 0; i < queuedRequests.count(); i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            if (command.usesKeys()) {
                movingKeys.addKeysOf(beginQueuedCall(session, command, i));
                routingCommand = routingCommand == null ? command : routingCommand;
            }
        }
        if (routingCommand != null && movingKeys.slot() != Frame.NO_SLOT) {
            router.requireKeysOnThisNode(movingKeys, routingCommand, session);
        }
    }

    /// Whether the queued commands are too much work for an event loop. This is estimated from the sizes of their
    /// values before the first command runs, because a transaction cannot restart on another thread once it has
    /// changed something. A script always counts as too much: it may run for any length of time, and holds all
    /// slots meanwhile.
    private boolean isTooSlowForLoop(Session session, int queuedBytes, long nowMs) {
        access.beginCommand(session.db(), nowMs);
        long workSteps = queuedBytes / BYTES_PER_WORK_STEP;
        for (int i = 0; i < queuedRequests.count() && workSteps <= Call.EVENT_LOOP_WORK_STEPS_MAX; i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            if (command.group() == Group.SCRIPTING) {
                return true;
            }
            var queuedCall = beginQueuedCall(session, command, i);
            workSteps += WORK_STEPS_PER_ARGUMENT * queuedCall.count() + estimateWorkSteps(command, queuedCall);
            workSteps += notifications.patternMatchingCost(queuedCall);
        }
        return workSteps > Call.EVENT_LOOP_WORK_STEPS_MAX;
    }

    /// Estimates the work of a command, in steps. A command without the flag FAST counts as if it read all
    /// elements of its keys, because the real number is not known yet.
    private long estimateWorkSteps(Command command, Call queuedCall) {
        if (!command.hasKeys()) {
            boolean readsAllKeys = command.isRead && !command.has(Flag.FAST);
            return readsAllKeys
                    ? WORK_STEPS_PER_KEY
                            * estimateVisitedElements(
                                    command, queuedCall, access.keys().count())
                    : 0;
        }
        long workSteps = 0;
        command.findKeys(queuedCall, keyPositions);
        for (int i = 0; i < keyPositions.count() && workSteps <= Call.EVENT_LOOP_WORK_STEPS_MAX; i++) {
            var key = queuedCall.at(keyPositions.positionOf(i));
            if (!command.has(Flag.FAST) || access.keys().type(key) == Type.STRING) {
                workSteps += access.keys().estimateReadWork(key);
            } else if (command.syntax().hasCountArgument()) {
                workSteps += WORK_STEPS_PER_ARGUMENT
                        * estimateVisitedElements(
                                command, queuedCall, access.keys().estimateReadWork(key));
            }
        }
        return workSteps
                + stepsForNegativeCount(command, queuedCall)
                + zeroFilledBytesMax(command, queuedCall) / BYTES_PER_WORK_STEP;
    }

    /// How many of `totalElementCount` elements a command looks at. It is limited by the command's count: the
    /// argument after COUNT, or the last argument of a command like LPOP.
    private static long estimateVisitedElements(Command command, Call queuedCall, long totalElementCount) {
        if (!command.syntax().hasCountArgument()) {
            return totalElementCount;
        }
        int lastIndex = queuedCall.count() - 1;
        boolean endsWithCount = command.syntax().endsWithOptionalCount();
        long count = command.has(Flag.FAST) ? 1 : DEFAULT_SCAN_COUNT;
        for (int i = 2; i <= lastIndex; i++) {
            var argument = queuedCall.at(i);
            if (((i == lastIndex && endsWithCount) || queuedCall.at(i - 1).is("COUNT")) && argument.isLong()) {
                count = Math.max(count, argument.toLong());
            }
        }
        return Math.min(count, totalElementCount);
    }

    /// The work for the elements that a command like SRANDMEMBER returns because of a negative count.
    private static long stepsForNegativeCount(Command command, Call queuedCall) {
        boolean mayRepeat = command.isRead && command.syntax().hasCountArgument() && queuedCall.count() > 2;
        return mayRepeat && queuedCall.at(2).isLong()
                ? WORK_STEPS_PER_ARGUMENT * Math.clamp(-queuedCall.at(2).toLong(), 0, Integer.MAX_VALUE)
                : 0;
    }

    /// How many bytes SETRANGE, SETBIT or BITFIELD may fill with zeros, because of a large offset.
    private static long zeroFilledBytesMax(Command command, Call queuedCall) {
        boolean isBitmapCommand = command.group() == Group.BITMAP;
        if (!command.isWrite || !(isBitmapCommand || command.name.equals("setrange"))) {
            return 0;
        }
        long offset = 0;
        for (int i = 2; i < queuedCall.count(); i++) {
            var argument = queuedCall.at(i);
            boolean isFieldIndex = argument.length() > 1 && argument.at(0) == '#'; // of BITFIELD
            var number = isFieldIndex ? new Slice().point(argument.address() + 1, argument.length() - 1) : argument;
            if (number.isLong()) {
                long requestedOffset = Math.clamp(number.toLong(), 0, Integer.MAX_VALUE * (long) Byte.SIZE);
                offset = Math.max(offset, isFieldIndex ? requestedOffset * Long.SIZE : requestedOffset);
            }
        }
        return isBitmapCommand ? offset / Byte.SIZE : offset;
    }

    private Call beginQueuedCall(Session session, Command command, int requestIndex) {
        var commandCall = reusableCommandCall;
        if (commandCall == null) {
            commandCall = dispatcher.newCall(session, command);
            reusableCommandCall = commandCall;
        }
        commandCall.resetForRequest(session, command, queuedRequests, requestIndex);
        return commandCall;
    }

    private void runQueuedCommands(Session session) {
        int replyStartIndex = session.reply().size();
        int disconnectionCountAtStart = session.replyLimit().limitDisconnectionCount();
        session.reply().array(queuedRequests.count());
        dispatcher.beginTransactionOrScript();
        long outerStartNs = commandTimer.beginNestedCommands();
        long beganNs = commandTimer.measurementStartNs();
        try {
            for (int i = 0; i < queuedRequests.count(); i++) {
                long elapsedNs = commandTimer.measurementStartNs() - beganNs;
                if (elapsedNs > LoopLimits.TRANSACTION_NS_MAX) {
                    loopHandoff.handOffIfPossible();
                }
                runQueuedCommand(session, i, elapsedNs);
                if (session.replyLimit().limitDisconnectionCount() != disconnectionCountAtStart) {
                    session.reply().truncate(replyStartIndex); // the client is closed, but all its commands must run
                }
            }
            if (session.replyLimit().limitDisconnectionCount() != disconnectionCountAtStart && session.isOffloaded()) {
                session.delegation()
                        .clientSession()
                        .connection()
                        .close(); // it is still open if only the process had no room
            }
        } finally {
            commandTimer.endNestedCommands(outerStartNs, reusableCommandCall);
            long journalPosition = journaller.endTransaction();
            if (journalPosition > 0) {
                session.replyDependencies().noteLastWritePosition(journalPosition);
            }
        }
    }

    private void runQueuedCommand(Session session, int index, long elapsedNs) {
        var command = dispatcher.commandOf(session, queuedRequests, index);
        commandTimer.beforeCommand(command, reusableCommandCall);
        var commandCall = beginQueuedCall(session, command, index);
        int replyStartIndex = session.reply().size();
        boolean hasFailed = false;
        try {
            var permissionError = Admission.checkPermissions(commandCall, Authorization.Context.EXEC);
            if (permissionError != null) {
                throw permissionError;
            }
            if (elapsedNs > CLUSTER_CHANGES_NS_MAX && command.has(Flag.CHANGES_CLUSTER)) {
                throw CommandException.error("skipped, because the transaction has waited too long for other nodes");
            }
            dispatcher.runQueuedCommand(session, command, commandCall, queuedRequests, index);
        } catch (CommandException e) {
            hasFailed = dispatcher.replyWithError(session, command, replyStartIndex, e);
        }
        long requestBytes = queuedRequests.endAddress(index) - queuedRequests.startAddress(index);
        commandTimer.afterCommand(
                command, commandCall, requestBytes, session.reply().size() - replyStartIndex, hasFailed);
    }
}
