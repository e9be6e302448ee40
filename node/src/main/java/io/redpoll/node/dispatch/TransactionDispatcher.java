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
    private static final long DEFAULT_COUNT = 10;

    private final Dispatcher dispatcher;
    private final ServingState state;
    private final Notifications notifications;
    private final Access access;
    private final HeldSlots held;
    private final Router router;
    private final LoopHandoff handoff;
    private final CommandJournaller journaller;
    private final CommandTimer timer;
    private final SessionWatches watchedKeys;
    private final MovingKeys moving;
    private final KeyPositions positions = new KeyPositions();
    private final Requests queued = new Requests();
    private final MemoryReservation queueReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private @Nullable Call call;
    private boolean running;

    TransactionDispatcher(
            Dispatcher dispatcher,
            ServingState state,
            Notifications notifications,
            Access access,
            HeldSlots held,
            Router router,
            LoopHandoff handoff,
            CommandJournaller journaller,
            CommandTimer timer,
            SessionWatches watchedKeys,
            MovingKeys moving) {
        this.dispatcher = dispatcher;
        this.state = state;
        this.notifications = notifications;
        this.access = access;
        this.held = held;
        this.router = router;
        this.handoff = handoff;
        this.journaller = journaller;
        this.timer = timer;
        this.watchedKeys = watchedKeys;
        this.moving = moving;
    }

    /// Whether EXEC is in progress.
    boolean isRunning() {
        return running;
    }

    /// Queues a command that was admitted and routed to this node, and replies QUEUED.
    void queue(Session session, Command command, Call outer, Requests requests, int request) {
        var transaction = session.transaction();
        if (transaction == null) {
            return;
        }
        if (!transaction.accepts(command)) {
            throw CommandException.error(
                    "A transaction that changes the cluster may contain only CLUSTER commands that use no keys");
        }
        transaction.note(command, command.mayWrite(outer));
        if (requests.isInline(request)) {
            transaction.add(ByteBufAllocator.DEFAULT, outer);
        } else {
            long start = requests.startAddress(request);
            int length = (int) (requests.endAddress(request) - start);
            try (queueReservation) {
                if (session.caller() == Caller.CLIENT
                        && !queueReservation.tryReserveNextStep(transaction.growthBytes(length))) {
                    throw CommandException.NEEDS_TOO_MUCH;
                }
                transaction.add(ByteBufAllocator.DEFAULT, start, length, outer.count());
            }
        }
        if (command.name.equals("select") && outer.at(1).isLong()) {
            transaction.select(Math.clamp(outer.at(1).toLong(), 0, Integer.MAX_VALUE));
        }
        session.reply().simple("QUEUED");
    }

    /// Runs what was queued, and replies with the array of replies; nil if a watched key was changed.
    void run(Session session) {
        var transaction = session.transaction();
        if (transaction == null || !transaction.isOpen()) {
            throw CommandException.EXEC_WITHOUT_MULTI;
        }
        if (transaction.isRefused()) {
            watchedKeys.discard(session);
            throw CommandException.EXEC_ABORTED;
        }
        if (transaction.changesCluster()) {
            throw OffloadException.INSTANCE;
        }
        boolean isMovable = session.mayMove();
        if (isMovable && handoff.isStandby()) {
            leaveLoop(transaction); // it may take longer than estimated
        }
        if (isMovable && STEPS_PER_ARGUMENT * transaction.count() > Call.STEPS_ON_LOOP_MAX) {
            leaveLoop(transaction); // first, because it takes long to read as many commands
        }
        if (!queued.tryClearAndReserve(transaction.count(), transaction.arguments())) {
            if (session.caller() == Caller.CLIENT) {
                watchedKeys.discard(session);
                throw CommandException.execAborted(CommandException.NEEDS_TOO_MUCH);
            }
            access.requireReplicaHeap(transaction.heapBytes());
        }
        var bytes = transaction.queue();
        if (bytes != null) {
            long from = bytes.memoryAddress();
            new RespReader(RespLimits.INTERNAL).read(from, from + bytes.writerIndex(), queued, Integer.MAX_VALUE);
        }
        if (queued.count() != transaction.count()) {
            throw new IllegalStateException(
                    "of " + transaction.count() + " queued commands " + queued.count() + " can be read");
        }
        boolean runsAgain = false;
        running = true;
        try {
            lock(session, transaction);
            dispatcher.afterLocking();
            long nowMs = dispatcher.nowMs();
            if (transaction.hasWatchedKeyChanged(nowMs) || watchedKeys.hasLostWatchedKey(transaction.watcher())) {
                session.reply().nilArray();
            } else {
                if (isMovable && isTooSlowForLoop(session, transaction.bytes(), nowMs)) {
                    leaveLoop(transaction);
                }
                runLocked(session);
                dispatcher.serveBlockedClients();
            }
        } catch (CommandException e) {
            runsAgain = Route.isHeldBack(e);
            throw e;
        } catch (OffloadException e) {
            runsAgain = true;
            throw e;
        } finally {
            queued.shrink();
            running = false;
            access.setHoldsAllLocks(false);
            held.release();
            if (!runsAgain) {
                watchedKeys.discard(session);
            }
        }
    }

    /// Restarts a slow transaction on a worker thread or, if it needs its connection, hands the event loop off.
    private void leaveLoop(Transaction transaction) {
        if (!transaction.needsConnection()) {
            throw OffloadException.INSTANCE;
        }
        if (handoff.isStandby()) {
            throw Route.LATER;
        }
        handoff.begin();
    }

    /// Takes the locks of all queued and watched keys, or all locks if a command uses other keys as well.
    private void lock(Session session, Transaction transaction) {
        held.begin();
        boolean needsAllSlots = false;
        boolean mayReplicate = false;
        @Nullable Command write = null;
        int slot = Frame.NO_SLOT;
        for (int i = 0; i < queued.count(); i++) {
            var command = dispatcher.commandOf(session, queued, i);
            write = command.isWrite ? command : write;
            mayReplicate |= command.has(Flag.MAY_REPLICATE) && command.mayWrite(callOf(session, command, i));
            needsAllSlots |= command.looksElsewhere || command.group() == Group.SCRIPTING;
            if (command.hasKeys()) {
                var queuedCall = callOf(session, command, i);
                int first = router.addRouted(session, command, queuedCall);
                router.requireKeysThawed(queuedCall);
                slot = first == Frame.NO_SLOT ? slot : first;
            } else {
                needsAllSlots |= command.isWrite || command.isRead;
            }
        }
        if (needsAllSlots) {
            held.holdAll();
            access.setHoldsAllLocks(true);
            router.requireNothingFrozen();
        } else {
            watchedKeys.addSlots(transaction.watcher());
            held.lockAdded();
        }
        if (mayReplicate && state.is(ServingState.STANDS_STILL)) {
            throw Route.LATER; // as for a write: the thread that stops writes takes and releases each lock afterwards
        }
        if (write != null) {
            router.requireStillMaster(slot, write, session);
        }
        if (slot != Frame.NO_SLOT && router.mayHaveMoved(slot)) {
            requireKeys(session, write);
        }
    }

    /// Routes a transaction like a single command, using the keys of all its commands: while a slot is moving, the
    /// transaction runs on the node that has all its keys.
    ///
    /// @param write one of the transaction's write commands; null if it has none
    private void requireKeys(Session session, @Nullable Command write) {
        moving.begin();
        @Nullable Command last = write;
        for (int i = 0; i < queued.count(); i++) {
            var command = dispatcher.commandOf(session, queued, i);
            if (command.usesKeys()) {
                moving.add(callOf(session, command, i));
                last = last == null ? command : last;
            }
        }
        if (last != null && moving.slot() != Frame.NO_SLOT) {
            router.requireKeys(moving, last, session);
        }
    }

    /// Whether the queued commands are too much work for an event loop. This is estimated from the sizes of their
    /// values before the first command runs, because a transaction cannot restart on another thread once it has
    /// changed something. A script always counts as too much: it may run for any length of time, and holds all
    /// slots meanwhile.
    private boolean isTooSlowForLoop(Session session, int bytes, long nowMs) {
        access.begin(session.db(), nowMs);
        long steps = bytes / BYTES_PER_STEP;
        for (int i = 0; i < queued.count() && steps <= Call.STEPS_ON_LOOP_MAX; i++) {
            var command = dispatcher.commandOf(session, queued, i);
            if (command.group() == Group.SCRIPTING) {
                return true;
            }
            var queuedCall = callOf(session, command, i);
            steps += STEPS_PER_ARGUMENT * queuedCall.count() + estimateSteps(command, queuedCall);
            steps += notifications.matchingSteps(queuedCall);
        }
        return steps > Call.STEPS_ON_LOOP_MAX;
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
        command.findKeys(queuedCall, positions);
        for (int i = 0; i < positions.count() && steps <= Call.STEPS_ON_LOOP_MAX; i++) {
            var key = queuedCall.at(positions.at(i));
            if (!command.has(Flag.FAST) || access.keys().type(key) == Type.STRING) {
                steps += access.keys().estimateReadWork(key);
            } else if (command.syntax().takesCount()) {
                steps += STEPS_PER_ARGUMENT
                        * elementsVisited(command, queuedCall, access.keys().estimateReadWork(key));
            }
        }
        return steps + repetitions(command, queuedCall) + bytesFilled(command, queuedCall) / BYTES_PER_STEP;
    }

    /// How many of `elements` elements a command looks at. It is limited by the command's count: the argument after
    /// COUNT, or the last argument of a command like LPOP.
    private static long elementsVisited(Command command, Call queuedCall, long elements) {
        if (!command.syntax().takesCount()) {
            return elements;
        }
        int last = queuedCall.count() - 1;
        boolean endsWithCount = command.syntax().endsWithCount();
        long count = command.has(Flag.FAST) ? 1 : DEFAULT_COUNT;
        for (int i = 2; i <= last; i++) {
            var argument = queuedCall.at(i);
            if (((i == last && endsWithCount) || queuedCall.at(i - 1).is("COUNT")) && argument.isLong()) {
                count = Math.max(count, argument.toLong());
            }
        }
        return Math.min(count, elements);
    }

    /// The work for the elements that a command like SRANDMEMBER returns because of a negative count.
    private static long repetitions(Command command, Call queuedCall) {
        boolean mayRepeat = command.isRead && command.syntax().takesCount() && queuedCall.count() > 2;
        return mayRepeat && queuedCall.at(2).isLong()
                ? STEPS_PER_ARGUMENT * Math.clamp(-queuedCall.at(2).toLong(), 0, Integer.MAX_VALUE)
                : 0;
    }

    /// How many bytes SETRANGE, SETBIT or BITFIELD may fill with zeros, because of a large offset.
    private static long bytesFilled(Command command, Call queuedCall) {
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

    private Call callOf(Session session, Command command, int request) {
        var current = call;
        if (current == null) {
            current = dispatcher.newCall(session, command);
            call = current;
        }
        current.begin(session, command, queued, request);
        return current;
    }

    private void runLocked(Session session) {
        int replyStart = session.reply().size();
        int refusals = session.replyLimit().refusalCount();
        session.reply().array(queued.count());
        dispatcher.beginGroup();
        long entered = timer.enter();
        long beganNs = timer.sinceNs();
        try {
            for (int i = 0; i < queued.count(); i++) {
                long elapsedNs = timer.sinceNs() - beganNs;
                if (elapsedNs > LoopLimits.TRANSACTION_NS_MAX) {
                    handoff.begin();
                }
                runOne(session, i, elapsedNs);
                if (session.replyLimit().refusalCount() != refusals) {
                    session.reply().truncate(replyStart); // the client is closed, but all its commands must run
                }
            }
            if (session.replyLimit().refusalCount() != refusals && session.isOffloaded()) {
                session.delegation().client().connection().close(); // it is still open if only the process had no room
            }
        } finally {
            timer.leave(entered, call);
            long position = journaller.endGroup();
            if (position > 0) {
                session.dependencies().writtenPosition(position);
            }
        }
    }

    private void runOne(Session session, int index, long elapsedNs) {
        var command = dispatcher.commandOf(session, queued, index);
        timer.next(command, call);
        var current = callOf(session, command, index);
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
            dispatcher.runQueued(session, command, current, queued, index);
        } catch (CommandException e) {
            failed = dispatcher.refuse(session, command, replyStart, e);
        }
        long bytes = queued.endAddress(index) - queued.startAddress(index);
        timer.ran(command, current, bytes, session.reply().size() - replyStart, failed);
    }
}
