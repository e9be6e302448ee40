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
    private static final long STEPS_PER_ARGUMENT = 3;
    private static final long STEPS_PER_KEY = 2;
    private static final int BYTES_PER_STEP = 200;

    /// The most elements that SCAN and similar commands look at if no count is given.
    private static final long DEFAULT_SCAN_COUNT = 10;

    private final Dispatcher dispatcher;
    private final ServingState state;
    private final Notifications notifications;
    private final Access access;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff handoff;
    private final CommandJournaller journaller;
    private final CommandTimer timer;
    private final SessionWatches sessionWatches;
    private final MovingKeys movingKeys;
    private final KeyPositions keyPositions = new KeyPositions();
    private final Requests queuedRequests = new Requests();
    private final MemoryReservation queueReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private @Nullable Call innerCall;
    private boolean isRunning;

    TransactionDispatcher(
            Dispatcher dispatcher,
            ServingState state,
            Notifications notifications,
            Access access,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff handoff,
            CommandJournaller journaller,
            CommandTimer timer,
            SessionWatches sessionWatches,
            MovingKeys movingKeys) {
        this.dispatcher = dispatcher;
        this.state = state;
        this.notifications = notifications;
        this.access = access;
        this.heldSlots = heldSlots;
        this.router = router;
        this.handoff = handoff;
        this.journaller = journaller;
        this.timer = timer;
        this.sessionWatches = sessionWatches;
        this.movingKeys = movingKeys;
    }

    /// Whether EXEC is in progress.
    boolean isRunning() {
        return isRunning;
    }

    /// Queues a command that was admitted and routed to this node, and replies QUEUED.
    void queueCommand(Session session, Command command, Call commandCall, Requests requests, int request) {
        var transaction = session.transaction();
        if (transaction == null) {
            return;
        }
        if (!transaction.mayQueue(command)) {
            throw CommandException.error(
                    "A transaction that changes the cluster may contain only CLUSTER commands that use no keys");
        }
        transaction.noteQueuedCommand(command, command.mayWrite(commandCall));
        if (requests.isInline(request)) {
            transaction.queueRequest(ByteBufAllocator.DEFAULT, commandCall);
        } else {
            long start = requests.startAddress(request);
            int length = (int) (requests.endAddress(request) - start);
            try (queueReservation) {
                if (session.caller() == Caller.CLIENT
                        && !queueReservation.releaseAndTryReserve(transaction.queueGrowthBytesFor(length))) {
                    throw CommandException.NEEDS_TOO_MUCH_MEMORY;
                }
                transaction.queueRequest(ByteBufAllocator.DEFAULT, start, length, commandCall.count());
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
        if (transaction == null || !transaction.isOpen()) {
            throw CommandException.EXEC_WITHOUT_MULTI;
        }
        if (transaction.hasQueueingError()) {
            sessionWatches.discardTransaction(session);
            throw CommandException.EXEC_ABORTED;
        }
        if (transaction.changesCluster()) {
            throw OffloadException.INSTANCE;
        }
        boolean isMovable = session.mayOffload();
        if (isMovable && handoff.isStandby()) {
            moveOffEventLoop(transaction); // it may take longer than estimated
        }
        if (isMovable && STEPS_PER_ARGUMENT * transaction.commandCount() > Call.EVENT_LOOP_WORK_MAX) {
            moveOffEventLoop(transaction); // first, because it takes long to read as many commands
        }
        if (!queuedRequests.tryClearAndReserve(transaction.commandCount(), transaction.argumentCount())) {
            if (session.caller() == Caller.CLIENT) {
                sessionWatches.discardTransaction(session);
                throw CommandException.execAborted(CommandException.NEEDS_TOO_MUCH_MEMORY);
            }
            access.requireHeapForMasterCommand(transaction.heapBytes());
        }
        var bytes = transaction.queue();
        if (bytes != null) {
            long from = bytes.memoryAddress();
            new RespReader(RespLimits.INTERNAL)
                    .read(from, from + bytes.writerIndex(), queuedRequests, Integer.MAX_VALUE);
        }
        if (queuedRequests.count() != transaction.commandCount()) {
            throw new IllegalStateException(
                    "of " + transaction.commandCount() + " queued commands " + queuedRequests.count() + " can be read");
        }
        boolean runsAgain = false;
        isRunning = true;
        try {
            lockTransactionSlots(session, transaction);
            dispatcher.refreshTimeAfterLocking();
            long nowMs = dispatcher.nowMs();
            if (transaction.hasWatchedKeyChanged(nowMs)
                    || sessionWatches.mayWatchedKeyHaveMoved(transaction.watchingTransaction())) {
                session.reply().nilArray();
            } else {
                if (isMovable && isTooSlowForLoop(session, transaction.queueBytes(), nowMs)) {
                    moveOffEventLoop(transaction);
                }
                runLocked(session);
                dispatcher.serveBlockedClients();
            }
        } catch (CommandException e) {
            runsAgain = Route.isRetrySignal(e);
            throw e;
        } catch (OffloadException e) {
            runsAgain = true;
            throw e;
        } finally {
            queuedRequests.clearAndShrinkIfLarge();
            isRunning = false;
            access.setHoldsAllLocks(false);
            heldSlots.release();
            if (!runsAgain) {
                sessionWatches.discardTransaction(session);
            }
        }
    }

    /// Restarts a slow transaction on a worker thread or, if it needs its connection, hands the event loop off.
    private void moveOffEventLoop(Transaction transaction) {
        if (!transaction.isBoundToConnection()) {
            throw OffloadException.INSTANCE;
        }
        if (handoff.isStandby()) {
            throw Route.RETRY_LATER;
        }
        handoff.handOffIfPossible();
    }

    /// Takes the locks of all queued and watched keys, or all locks if a command uses other keys as well.
    private void lockTransactionSlots(Session session, Transaction transaction) {
        heldSlots.beginSlotSet();
        boolean needsAllSlots = false;
        boolean mayReplicate = false;
        @Nullable Command write = null;
        int slot = Frame.NO_SLOT;
        for (int i = 0; i < queuedRequests.count(); i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            write = command.isWrite ? command : write;
            mayReplicate |= command.has(Flag.MAY_REPLICATE) && command.mayWrite(beginQueuedCall(session, command, i));
            needsAllSlots |= command.usesUndeclaredKeys || command.group() == Group.SCRIPTING;
            if (command.hasKeys()) {
                var queuedCall = beginQueuedCall(session, command, i);
                int first = router.addSlotsAndRoute(session, command, queuedCall);
                router.requireKeysNotFrozen(queuedCall);
                slot = first == Frame.NO_SLOT ? slot : first;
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
        if (mayReplicate && state.hasRestriction(ServingState.ANY_WRITE_PAUSE)) {
            // As for a write: the thread that stops writes takes and releases each lock afterwards.
            throw Route.RETRY_LATER;
        }
        if (write != null) {
            router.requireStillMaster(slot, write, session);
        }
        if (slot != Frame.NO_SLOT && router.maySlotHaveMoved(slot)) {
            requireKeysOnThisNode(session, write);
        }
    }

    /// Routes a transaction like a single command, using the keys of all its commands: while a slot is moving, the
    /// transaction runs on the node that has all its keys.
    ///
    /// @param write one of the transaction's write commands; null if it has none
    private void requireKeysOnThisNode(Session session, @Nullable Command write) {
        movingKeys.reset();
        @Nullable Command last = write;
        for (int i = 0; i < queuedRequests.count(); i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            if (command.usesKeys()) {
                movingKeys.add(beginQueuedCall(session, command, i));
                last = last == null ? command : last;
            }
        }
        if (last != null && movingKeys.slot() != Frame.NO_SLOT) {
            router.requireKeysOnThisNode(movingKeys, last, session);
        }
    }

    /// Whether the queued commands are too much work for an event loop. This is estimated from the sizes of their
    /// values before the first command runs, because a transaction cannot restart on another thread once it has
    /// changed something. A script always counts as too much: it may run for any length of time, and holds all
    /// slots meanwhile.
    private boolean isTooSlowForLoop(Session session, int bytes, long nowMs) {
        access.beginCommand(session.db(), nowMs);
        long steps = bytes / BYTES_PER_STEP;
        for (int i = 0; i < queuedRequests.count() && steps <= Call.EVENT_LOOP_WORK_MAX; i++) {
            var command = dispatcher.commandOf(session, queuedRequests, i);
            if (command.group() == Group.SCRIPTING) {
                return true;
            }
            var queuedCall = beginQueuedCall(session, command, i);
            steps += STEPS_PER_ARGUMENT * queuedCall.count() + estimateSteps(command, queuedCall);
            steps += notifications.patternMatchingCost(queuedCall);
        }
        return steps > Call.EVENT_LOOP_WORK_MAX;
    }

    /// Estimates the work of a command, in steps. A command without the flag FAST counts as if it read all
    /// elements of its keys, because the real number is not known yet.
    private long estimateSteps(Command command, Call queuedCall) {
        if (!command.hasKeys()) {
            boolean readsAllKeys = command.isRead && !command.has(Flag.FAST);
            return readsAllKeys
                    ? STEPS_PER_KEY
                            * elementsVisited(command, queuedCall, access.keys().count())
                    : 0;
        }
        long steps = 0;
        command.findKeys(queuedCall, keyPositions);
        for (int i = 0; i < keyPositions.count() && steps <= Call.EVENT_LOOP_WORK_MAX; i++) {
            var key = queuedCall.at(keyPositions.positionOf(i));
            if (!command.has(Flag.FAST) || access.keys().type(key) == Type.STRING) {
                steps += access.keys().estimateReadWork(key);
            } else if (command.syntax().takesCount()) {
                steps += STEPS_PER_ARGUMENT
                        * elementsVisited(command, queuedCall, access.keys().estimateReadWork(key));
            }
        }
        return steps
                + stepsForNegativeCount(command, queuedCall)
                + zeroFilledBytesMax(command, queuedCall) / BYTES_PER_STEP;
    }

    /// How many of `elements` elements a command looks at. It is limited by the command's count: the argument after
    /// COUNT, or the last argument of a command like LPOP.
    private static long elementsVisited(Command command, Call queuedCall, long elements) {
        if (!command.syntax().takesCount()) {
            return elements;
        }
        int last = queuedCall.count() - 1;
        boolean endsWithCount = command.syntax().endsWithCount();
        long count = command.has(Flag.FAST) ? 1 : DEFAULT_SCAN_COUNT;
        for (int i = 2; i <= last; i++) {
            var argument = queuedCall.at(i);
            if (((i == last && endsWithCount) || queuedCall.at(i - 1).is("COUNT")) && argument.isLong()) {
                count = Math.max(count, argument.toLong());
            }
        }
        return Math.min(count, elements);
    }

    /// The work for the elements that a command like SRANDMEMBER returns because of a negative count.
    private static long stepsForNegativeCount(Command command, Call queuedCall) {
        boolean mayRepeat = command.isRead && command.syntax().takesCount() && queuedCall.count() > 2;
        return mayRepeat && queuedCall.at(2).isLong()
                ? STEPS_PER_ARGUMENT * Math.clamp(-queuedCall.at(2).toLong(), 0, Integer.MAX_VALUE)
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
                long given = Math.clamp(number.toLong(), 0, Integer.MAX_VALUE * (long) Byte.SIZE);
                offset = Math.max(offset, isFieldIndex ? given * Long.SIZE : given);
            }
        }
        return isBitmapCommand ? offset / Byte.SIZE : offset;
    }

    private Call beginQueuedCall(Session session, Command command, int request) {
        var current = innerCall;
        if (current == null) {
            current = dispatcher.newCall(session, command);
            innerCall = current;
        }
        current.resetForRequest(session, command, queuedRequests, request);
        return current;
    }

    private void runLocked(Session session) {
        int replyStart = session.reply().size();
        int refusals = session.replyLimit().limitDisconnectionCount();
        session.reply().array(queuedRequests.count());
        dispatcher.beginTransactionOrScript();
        long entered = timer.enterNested();
        long beganNs = timer.measurementStartNs();
        try {
            for (int i = 0; i < queuedRequests.count(); i++) {
                long elapsedNs = timer.measurementStartNs() - beganNs;
                if (elapsedNs > LoopLimits.TRANSACTION_NS_MAX) {
                    handoff.handOffIfPossible();
                }
                runQueuedCommand(session, i, elapsedNs);
                if (session.replyLimit().limitDisconnectionCount() != refusals) {
                    session.reply().truncate(replyStart); // the client is closed, but all its commands must run
                }
            }
            if (session.replyLimit().limitDisconnectionCount() != refusals && session.isOffloaded()) {
                session.delegation()
                        .clientSession()
                        .connection()
                        .close(); // it is still open if only the process had no room
            }
        } finally {
            timer.leaveNested(entered, innerCall);
            long position = journaller.endTransaction();
            if (position > 0) {
                session.replyDependencies().noteLastWritePosition(position);
            }
        }
    }

    private void runQueuedCommand(Session session, int index, long elapsedNs) {
        var command = dispatcher.commandOf(session, queuedRequests, index);
        timer.beforeCommand(command, innerCall);
        var current = beginQueuedCall(session, command, index);
        int replyStart = session.reply().size();
        boolean failed = false;
        try {
            var forbidden = Admission.checkPermissions(current, Authorization.Context.EXEC);
            if (forbidden != null) {
                throw forbidden;
            }
            if (elapsedNs > CLUSTER_CHANGES_NS_MAX && command.has(Flag.CHANGES_CLUSTER)) {
                throw CommandException.error("skipped, because the transaction has waited too long for other nodes");
            }
            dispatcher.runQueuedCommand(session, command, current, queuedRequests, index);
        } catch (CommandException e) {
            failed = dispatcher.replyWithError(session, command, replyStart, e);
        }
        long bytes = queuedRequests.endAddress(index) - queuedRequests.startAddress(index);
        timer.afterCommand(command, current, bytes, session.reply().size() - replyStart, failed);
    }
}
