package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.TurnLimit;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.metrics.LoopCounters;
import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.ClientOptions;
import io.redpoll.node.session.HttpRequestGuard;
import io.redpoll.node.session.Runner;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.resp.Requests;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs commands: admit → route → lock slot → run → journal → release → reply. Each event loop has one dispatcher.
///
/// A batch of requests is processed in three passes. The first finds the command and the key of each request, and
/// computes hash and slot. The second prefetches the bucket of each key into the CPU cache, and then its record. These
/// loads do not depend on each other, so their cache misses overlap; commands that run one by one would wait for each
/// miss. The third pass runs the commands in order.
///
/// The class is long so that all steps of a command can be read in their order. [Admission], [Router] and [Execution]
/// have the rules of each step.
public final class Dispatcher implements Runner, ClientLoop {
    /// Prefetching is not worth it for a single command.
    private static final int PREFETCH_KEYS_MIN = 2;

    /// A batch ends early when its replies are larger than this, so that they are sent before more are made.
    private static final int BATCH_REPLY_BYTES_MAX = 256 * 1024;

    /// A batch ends early when it takes longer than this, so that the event loop can serve other clients.
    private static final long BATCH_NS_MAX = TimeUnit.MILLISECONDS.toNanos(1);

    /// The argument limit for commands that cannot move to a worker thread. CLUSTER ADDSLOTS needs one argument per
    /// slot.
    private static final int NON_OFFLOADABLE_ARGUMENTS_MAX = 20_000;

    /// Errors in the commands of another server are only logged, and no limit applies to all those of a transaction.
    private static final int LOGGED_ERROR_BYTES_MAX = 256;

    /// How long to wait before checking again for a newer cluster map, for the end of a MIGRATE, or for memory.
    private static final long ROUTE_RETRY_MS = 2;

    /// How long reads do not try to evict after an eviction has failed. A vain search takes far longer than a read.
    private static final long EVICTION_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final CommandFinder commandFinder;

    /// Ignores `rename-command`.
    private final CommandFinder originalNameFinder;

    private final ServingState state;
    private final Keyspace keyspace;
    private final Invalidator invalidator;
    private final Pauses pauses;
    private final LongCommands longCommands;
    private final Evictions evictions;
    private final Notifications notifications;
    private final Offloader offloader;
    private final Clock clock;
    private final Counters allCounters;
    private final CommandTimer timer;

    private final Access access;
    private final HeldSlots heldSlots;
    private final LoopHandoff loopHandoff;
    private final ReadyKeys readyKeys;
    private final Execution execution;
    private final BlockedClientWaker waker;
    private final DispatcherServices services;
    private final SessionWatches sessionWatches;
    private final TransactionDispatcher transactions;
    private final Router router;
    private final MemoryBackPressure memoryBackPressure;
    private final TurnLimit turnLimit = new TurnLimit();

    private @Nullable Call currentCall;

    /// Null except on a worker thread, while it runs a client's command.
    private @Nullable CommandOrigin origin;

    private boolean isExecuting;

    /// Whether there was enough memory for the current command's writes, as far as can be known before it runs.
    private boolean hasMemoryForWrites;

    /// Size of the reply buffer before the current command. Its reply can be removed by truncating the buffer to this
    /// size.
    private int replyStartOffset;

    private Command[] batchCommands = new Command[64];
    private Slice[] batchFirstKeys = new Slice[0];
    private Slice[] prefetchedKeys = new Slice[64];
    private long nowMs;
    private long batchStartedAtNs;
    private long evictionFailedAtNs = System.nanoTime() - EVICTION_RETRY_NS;

    /// The session's journal position before the current command. Only used in assertions.
    private long journalPositionBeforeCommand;

    /// @param standbyFactory creates the dispatcher that serves the event loop while a slow command occupies this
    ///     one
    Dispatcher(
            DispatcherDependencies dependencies,
            Offloader offloader,
            Supplier<Dispatcher> standbyFactory,
            LoopCounters counters) {
        var table = dependencies.commands().get();
        var waits = dependencies.keyWaits();
        var inTransit = dependencies.keysInTransit();
        this.commandFinder = new CommandFinder(table, false);
        this.originalNameFinder = new CommandFinder(table, true);
        this.state = dependencies.state();
        this.keyspace = dependencies.keyspace();
        this.pauses = dependencies.pauses();
        this.longCommands = dependencies.longCommands();
        this.evictions = dependencies.evictions();
        this.notifications = dependencies.observers().notifications();
        this.offloader = offloader;
        this.clock = dependencies.clock();
        this.allCounters = dependencies.counters();

        this.readyKeys = new ReadyKeys(waits);
        var notifier = dependencies.observers().newNotifier(readyKeys);
        this.invalidator = notifier.invalidator();
        this.timer = new CommandTimer(counters, dependencies.logs(), dependencies.monitors(), table);
        this.access = keyspace.openAccess();
        var journaller = new CommandJournaller(dependencies.journal());
        this.heldSlots = new HeldSlots(keyspace.locks(), longCommands);
        this.loopHandoff = new LoopHandoff(longCommands, standbyFactory, heldSlots);
        var moving = new MovingKeys(access, inTransit);
        this.router = new Router(state, dependencies.journal(), heldSlots, moving, inTransit);
        this.memoryBackPressure = new MemoryBackPressure(keyspace.evictionLimit());
        this.execution = new Execution(
                state, keyspace, notifications, waits, longCommands, access, heldSlots, journaller, notifier, counters);
        this.sessionWatches = new SessionWatches(state, dependencies.observers().watches(), access, heldSlots);
        this.transactions = new TransactionDispatcher(
                this,
                state,
                notifications,
                access,
                heldSlots,
                router,
                loopHandoff,
                journaller,
                timer,
                sessionWatches,
                moving);
        var scripts = new ScriptDispatcher(
                this,
                timer,
                state,
                table,
                allCounters,
                longCommands,
                dependencies.mayScriptsRunDebug(),
                access,
                heldSlots,
                router,
                loopHandoff);
        this.services = new DispatcherServices(
                this,
                state,
                keyspace,
                waits,
                allCounters,
                dependencies.flushAndSwapCount(),
                timer,
                access,
                journaller,
                heldSlots,
                router,
                loopHandoff,
                execution,
                sessionWatches,
                transactions,
                scripts);
        this.waker = new BlockedClientWaker(
                state,
                waits,
                inTransit,
                longCommands,
                offloader,
                services,
                access,
                heldSlots,
                invalidator,
                timer,
                execution,
                readyKeys);
        growBatchArrays(64);
    }

    @Override
    public void releaseCachedBlocks() {
        currentLoopDispatcher().access.releaseCachedBlocks();
    }

    /// The dispatcher for calls from the event loop: another one while a slow command occupies this one.
    private Dispatcher currentLoopDispatcher() {
        return loopHandoff.isHandedOff() ? loopHandoff.standbyDispatcher() : this;
    }

    LoopHandoff loopHandoff() {
        return loopHandoff;
    }

    BlockedClientWaker waker() {
        return waker;
    }

    @Nullable
    CommandOrigin origin() {
        return origin;
    }

    void setOrigin(@Nullable CommandOrigin newOrigin) {
        origin = newOrigin;
    }

    Access access() {
        return access;
    }

    /// Frees the heap memory that was allocated for a command with very many keys.
    void releaseKeyPositions() {
        router.keyPositions().clear();
    }

    /// Makes this dispatcher wait for locks without a time limit. For a thread that serves no other client.
    public void disableLockTimeout() {
        heldSlots.disableTimeout();
    }

    /// Like [#disableLockTimeout()], for a worker thread.
    void configureForWorkerThread() {
        heldSlots.configureForWorkerThread();
    }

    private void growBatchArrays(int count) {
        int old = batchFirstKeys.length;
        batchFirstKeys = java.util.Arrays.copyOf(batchFirstKeys, count);
        for (int i = old; i < count; i++) {
            batchFirstKeys[i] = new Slice();
        }
        batchCommands = java.util.Arrays.copyOf(batchCommands, count);
        prefetchedKeys = java.util.Arrays.copyOf(prefetchedKeys, count);
    }

    @Override
    public int run(Session session, Requests requests) {
        if (loopHandoff.isHandedOff()) {
            return loopHandoff.standbyDispatcher().run(session, requests);
        }
        try {
            return runBatch(session, requests);
        } finally {
            loopHandoff.endBatch();
        }
    }

    private int runBatch(Session session, Requests requests) {
        nowMs = clock.nowMs();
        router.beginBatch();
        memoryBackPressure.update(nowMs);
        int count = requests.count();
        prepareBatch(session, requests, count);
        invalidator.beginBatch(session);
        int wakeUps = pauses.wakeUpCount();
        int done = 0;
        timer.beginBatch();
        batchStartedAtNs = timer.measurementStartNs();
        try {
            while (done < count && mayContinueBatch(session, done) && runRequest(session, requests, done, wakeUps)) {
                done++;
            }
            serveBlockedClients();
        } finally {
            heldSlots.release();
            invalidator.endBatch();
        }
        timer.endBatch(currentCall);
        return done;
    }

    private boolean mayContinueBatch(Session session, int done) {
        return !session.isWaiting()
                && !session.isClosing()
                && !loopHandoff.isHandedOff()
                && (done == 0 || session.reply().size() <= BATCH_REPLY_BYTES_MAX)
                && timer.measurementStartNs() - batchStartedAtNs <= BATCH_NS_MAX;
    }

    private void prepareBatch(Session session, Requests requests, int count) {
        if (count > batchFirstKeys.length) {
            growBatchArrays(count);
        }
        access.beginCommand(session.db(), nowMs);
        int prefetchCount = 0;
        for (int i = 0; i < count; i++) {
            batchCommands[i] = commandOf(session, requests, i);
            int at = batchCommands[i].firstKey;
            if (at > 0 && at < requests.argumentCount(i)) {
                batchFirstKeys[i].point(requests.argumentAddress(i, at), requests.argumentLength(i, at));
                prefetchedKeys[prefetchCount++] = batchFirstKeys[i];
            }
        }
        if (prefetchCount >= PREFETCH_KEYS_MIN) {
            access.prefetch(prefetchedKeys, prefetchCount);
        }
    }

    public Command commandOf(Session session, Requests requests, int request) {
        return (session.caller() == Caller.INTERNAL ? originalNameFinder : commandFinder).find(requests, request);
    }

    /// Runs one request; false if it must be tried again later.
    ///
    /// @param wakeUps the result of [Pauses#wakeUpCount()] when the batch began
    private boolean runRequest(Session session, Requests requests, int request, int wakeUps) {
        var command = batchCommands[request];
        if (turnLimit.deferIfOverLimit(session, command)) {
            return false;
        }
        if (!loopHandoff.prepareForCommand(session, command)) {
            return false;
        }
        timer.beforeCommand(command, currentCall);
        var reply = session.reply();
        replyStartOffset = reply.size();
        session.info().countCommand(command.name);
        var call = beginCall(session, command, requests, request);
        if (command == Command.UNKNOWN && HttpRequestGuard.closeIfHttp(call.at(0), session)) {
            return true;
        }
        isExecuting = false;
        execution.beginCommand();
        boolean failed = false;
        boolean isRefused = false;
        boolean wasOffloaded = false;
        assert rememberJournalPosition(session);
        try {
            var refused = Admission.checkClientCommand(call, state);
            if (refused != null) {
                throw refused;
            }
            if (Admission.isPaused(command, call, session, state)) {
                throw Route.RETRY_LATER;
            }
            if (session.isInMulti() && !isTransactionControl(command)) {
                queueInTransaction(session, command, call, requests, request);
            } else {
                execute(session, command, call, requests, request);
            }
        } catch (CommandException e) {
            if (Route.isRetrySignal(e)) {
                assert hasWrittenNothing(session) : command + " has written and is to run again";
                heldSlots.release();
                invalidator.endCommand();
                if (e == Route.RETRY_LATER) {
                    pauses.pauseSession(session, heldSlots.takeSlotThatCausedRetry(), wakeUps);
                } else {
                    scheduleRouteRetry(session);
                }
                return false;
            }
            failed = replyWithError(session, command, replyStartOffset, e);
            isRefused = !failed;
        } catch (OffloadException e) {
            reply.truncate(replyStartOffset);
            heldSlots.release();
            offloader.offload(call, this);
            wasOffloaded = true;
        }
        if (session.isOffloaded()) {
            recordOffloadedCallStats(session, command, call, failed);
        } else if (wasOffloaded || execution.hasHandlerRun()) {
            recordCallStats(session, command, call, requests, request, replyStartOffset, failed);
        } else if (isRefused) {
            long beganNs = timer.measurementStartNs();
            turnLimit.recordElapsedTime(
                    session, command, timer.restartMeasurement() - beganNs); // checking the user's patterns may be slow
        }
        if (session.options().isAsking() && !command.name.equals("asking") && !session.isInMulti()) {
            session.options().setAsking(false);
        }
        if (session.options().replyMode() != ClientOptions.ReplyMode.ON) {
            session.applyReplyMode(replyStartOffset, Admission.repliesByPush(command));
        }
        invalidator.endCommand();
        resetClientCaching(session, command);
        return true;
    }

    private static void scheduleRouteRetry(Session session) {
        session.beginWait(() -> {});
        if (session.caller() == Caller.CLIENT && !session.isOffloaded()) { // others try again by themselves
            session.connection().schedule(session::wake, ROUTE_RETRY_MS);
        }
    }

    private boolean rememberJournalPosition(Session session) {
        journalPositionBeforeCommand = session.replyDependencies().lastWritePosition();
        return true;
    }

    private boolean hasWrittenNothing(Session session) {
        return session.replyDependencies().lastWritePosition() == journalPositionBeforeCommand;
    }

    /// Resets CLIENT CACHING, which applies to only one command or transaction (networking.c, resetClient).
    private static void resetClientCaching(Session session, Command command) {
        var mode = session.subscriptions().tracking();
        if (mode != null && mode.hasCachingFlag() && !session.isInMulti() && !command.name.startsWith("client|")) {
            mode.setCachingFlag(false);
        }
    }

    /// Replies with the error. If the command was refused before it ran, the open transaction fails, because the
    /// command should have been part of it. A nested MULTI, which runs and fails, does not have this effect.
    ///
    /// @return whether the command ran
    boolean replyWithError(Session session, Command command, int replyStart, CommandException error) {
        boolean ran = execution.hasHandlerRun();
        if (!ran) {
            timer.countRejection(command);
        }
        if (!error.isCountedInStats()) {
            allCounters.countErrorReply(error.code());
        }
        session.reply().truncate(replyStart);
        var transaction = session.transaction();
        if (transaction == null || !transaction.isOpen() || isExecuting) {
            var text = error.wireBytes();
            boolean isCut = session.ignoresResults() && text.length > LOGGED_ERROR_BYTES_MAX;
            session.reply().error(isCut ? Arrays.copyOf(text, LOGGED_ERROR_BYTES_MAX) : text);
        } else if (command.name.equals("exec")) {
            // As in Redis: an EXEC that is refused ends the transaction (server.c, rejectCommand).
            sessionWatches.discardTransaction(session);
            session.reply().error(CommandException.execAborted(error).wireBytes());
        } else {
            session.reply().error(error.wireBytes());
            transaction.markQueueingError();
        }
        return ran;
    }

    private void recordCallStats(
            Session session,
            Command command,
            Call call,
            Requests requests,
            int request,
            int replyStart,
            boolean failed) {
        long bytes = requests.endAddress(request) - requests.startAddress(request);
        long beganNs = timer.measurementStartNs();
        timer.afterCommand(command, call, bytes, session.reply().size() - replyStart, failed);
        turnLimit.recordElapsedTime(session, command, timer.measurementStartNs() - beganNs);
    }

    @Override
    public void onUnblocked(Command command) {
        currentLoopDispatcher().timer.countUnblocked(command);
    }

    /// Records failure and latency of a call that was moved to this thread. The call itself has been counted already.
    private void recordOffloadedCallStats(Session session, Command command, Call call, boolean failed) {
        if (failed) {
            timer.countFailure(command);
        }
        timer.recordDeferredCallLatency(
                command, call, session.delegation().clientSession(), timer.nanosSinceBatchStart());
    }

    private Call beginCall(Session session, Command command, Requests requests, int request) {
        var call = currentCall;
        if (call == null) {
            call = newCall(session, command);
            currentCall = call;
        }
        call.resetForRequest(session, command, requests, request);
        return call;
    }

    private static boolean isTransactionControl(Command command) {
        return switch (command.name) {
            case "exec", "discard", "multi", "watch", "quit", "reset" -> true;
            default -> false;
        };
    }

    /// Runs a command that was admitted.
    private void execute(Session session, Command command, Call call, Requests requests, int request) {
        isExecuting = true;
        if (call.count() > LoopLimits.ARGUMENTS_MAX) {
            refuseTooManyArguments(command, call);
            if (call.count() > CommandMemory.ARGUMENTS_MAX && !call.isReplicatedOrReplayed()) {
                throw CommandException
                        .NEEDS_TOO_MUCH_MEMORY; // before a worker thread keeps them while it waits for a lock
            }
            if (command.mayMoveToWorker() && !command.has(Flag.BLOCKING)) {
                call.expectWork(Long.MAX_VALUE);
            }
        }
        if (command.has(Flag.BLOCKING)) {
            deferWhileEventsAreBacklogged();
        }
        if (command.hasOneKey()) {
            var key = batchFirstKeys[request];
            call.at(command.firstKey).point(key);
            int slot = key.slot();
            router.requireSlotServedHere(slot, command, session);
            evictIfNeeded(call);
            router.lockSlot(slot, call);
            runLocked(call, command.handler, slot, requests, request);
            serveBlockedClients();
            return;
        }
        var handler = command.prepareBeforeLocking(call);
        if (!command.hasKeys()) {
            heldSlots.release();
            if (command.isWrite) {
                evictIfNeeded(call);
                router.lockAll(call);
            }
            runLocked(call, handler, Frame.NO_SLOT, requests, request);
            serveBlockedClients();
            heldSlots.release();
            return;
        }
        heldSlots.beginSlotSet();
        evictIfNeeded(call);
        router.addKeySlots(command, call);
        prefetchKeys(call);
        router.routeAndLockAddedSlots(call);
        runLocked(call, handler, heldSlots.onlySlot(), requests, request);
        serveBlockedClients();
        heldSlots.release();
    }

    /// Prefetches the records of several keys together, so that their cache misses overlap.
    private void prefetchKeys(Call call) {
        var positions = router.keyPositions();
        int count = Math.min(positions.count(), prefetchedKeys.length);
        if (count >= PREFETCH_KEYS_MIN) {
            for (int i = 0; i < count; i++) {
                prefetchedKeys[i] = call.at(positions.positionOf(i));
            }
            access.prefetch(prefetchedKeys, count);
        }
    }

    /// Refuses a command that has too many arguments to run on the event loop and cannot move to a worker thread.
    /// Scripts are exempt, and so are Pub/Sub commands, because clients subscribe to all their channels at once
    /// after a reconnect.
    private static void refuseTooManyArguments(Command command, Call call) {
        if (call.count() <= NON_OFFLOADABLE_ARGUMENTS_MAX || command.has(Flag.PUBSUB)) {
            return;
        }
        boolean isMovable = command.hasKeys() && (command.mayMoveToWorker() || command.group() == Group.SCRIPTING);
        if (!isMovable || command.has(Flag.BLOCKING)) {
            throw CommandException.tooManyArguments(command.name, NON_OFFLOADABLE_ARGUMENTS_MAX);
        }
    }

    /// Reads the clock again if this thread may have waited long for its locks.
    void refreshTimeAfterLocking() {
        if (heldSlots.waitsWithoutTimeout()) {
            nowMs = clock.nowMs();
        }
    }

    /// When the batch in progress began; see also [#refreshTimeAfterLocking()].
    long nowMs() {
        return nowMs;
    }

    /// Whether there was enough memory for the current command's writes, as far as can be known before it runs.
    boolean hasMemoryForWrites() {
        return hasMemoryForWrites;
    }

    /// Evicts keys until memory is below its limit, also before a read, as in Redis.
    ///
    /// @throws CommandException if there is no memory for a write that may need some
    private void evictIfNeeded(Call call) {
        var command = call.command();
        var session = call.session();
        boolean isMemoryShort = isMemoryShort(session);
        if (command.group() == Group.SCRIPTING) {
            if (keyspace.isOverEvictionLimit()) {
                deferWhileEventsAreBacklogged();
            }
        } else if (batchStartedAtNs - evictionFailedAtNs < EVICTION_RETRY_NS && command.isRead && !isMemoryShort) {
            return;
        }
        evictIfNeeded((command.isWrite && command.has(Flag.GROWS)) || (isMemoryShort && needsMemory(command)), session);
        if (isMemoryShort && command.isWrite) {
            deferWhileMemoryIsReserved(session);
        }
        if (isMemoryShort && command.group() == Group.SCRIPTING && !command.isWrite && command.mayWrite(call)) {
            memoryBackPressure.deferCommandUnlessTimedOut();
            deferWhileMemoryIsReserved(session);
        }
    }

    /// @param grows whether the command needs memory, so that it is refused if none can be freed
    void evictIfNeeded(boolean grows, Session session) {
        hasMemoryForWrites = true;
        boolean isMemoryShort = isMemoryShort(session);
        if (!keyspace.isOverEvictionLimit() && !isMemoryShort) {
            return;
        }
        if (grows) {
            deferWhileEventsAreBacklogged();
        }
        heldSlots.release();
        access.beginCommand(0, nowMs);
        boolean hasEvicted = evictions.evictForWrite(access);
        if (!hasEvicted) {
            evictionFailedAtNs = batchStartedAtNs;
        }
        hasMemoryForWrites = hasEvicted && !isMemoryShort;
        // Invalidations of evicted keys precede the reply, and are sent even if the command fails.
        replyStartOffset = session.reply().size();
        if (!hasMemoryForWrites && grows) {
            if (isMemoryShort) {
                memoryBackPressure.deferCommandUnlessTimedOut();
            }
            if (!hasEvicted && access.slotBlockingEviction() >= 0) {
                heldSlots.lockOnly(access.slotBlockingEviction()); // holds the command back until that slot is free
                throw Route.LOCK_IS_TAKEN;
            }
            throw longCommands.areAllSlotsHeld() && !session.isOffloaded()
                    ? longCommands.lockConflictError()
                    : CommandException.OUT_OF_MEMORY;
        }
    }

    private static boolean needsMemory(Command command) {
        return command.mayAddData || (command.mayAllocate && MemoryCeiling.PROCESS.isExhausted());
    }

    /// Holds a write back while running commands have reserved the memory. Even a deletion needs some for the journal.
    void deferWhileMemoryIsReserved(Session session) {
        if (isMemoryShort(session) && MemoryCeiling.PROCESS.isOvercommitted()) {
            throw Route.MEMORY_IS_SHORT;
        }
    }

    /// Holds the command back while too many keyspace events wait to be compared with patterns.
    private void deferWhileEventsAreBacklogged() {
        if (notifications.isDeliveryBehind()) {
            throw Route.MEMORY_IS_SHORT;
        }
    }

    private boolean isMemoryShort(Session session) {
        return memoryBackPressure.isMemoryShort()
                && (session.caller() == Caller.CLIENT || session.isSlotMigration())
                && !state.hasRestriction(ServingState.REPLICA);
    }

    /// Runs a handler with the locks held, then records what it changed.
    private void runLocked(Call call, Handler handler, int slot, Requests requests, int request) {
        refreshTimeAfterLocking();
        long start = requests.isInline(request) ? 0 : requests.startAddress(request);
        execution.run(
                call,
                handler,
                slot,
                start,
                (int) (requests.endAddress(request) - requests.startAddress(request)),
                nowMs);
    }

    /// Queues a command of a transaction.
    private void queueInTransaction(Session session, Command command, Call call, Requests requests, int request) {
        refuseTooManyArguments(command, call);
        if (command.hasKeys() && state.isClusterEnabled()) {
            heldSlots.beginSlotSet();
            router.addSlotsAndRoute(session, command, call);
            heldSlots.release();
        }
        // Queueing itself needs memory, so a client is refused if there is none. The node's own transactions may still
        // delete keys. Near the ceiling, which may pass in a moment, only commands that add data wait.
        boolean grows = isMemoryShort(session) ? needsMemory(command) : session.caller() != Caller.INTERNAL;
        evictIfNeeded(grows || command.has(Flag.GROWS), session);
        transactions.queueCommand(session, command, call, requests, request);
    }

    /// Begins a transaction, or a script outside of one.
    void beginTransactionOrScript() {
        execution.beginTransactionOrScript();
    }

    /// Runs a command of the transaction in progress, whose keys are locked.
    void runQueuedCommand(Session session, Command command, Call call, Requests queued, int index) {
        execution.beginCommand();
        long start = queued.isInline(index) ? 0 : queued.startAddress(index);
        int length = (int) (queued.endAddress(index) - queued.startAddress(index));
        execution.runInTransactionOrScript(call, slotOf(command, call), start, length, nowMs);
    }

    static int slotOf(Command command, Call call) {
        return command.hasOneKey() ? call.at(command.firstKey).slot() : Frame.NO_SLOT;
    }

    /// Notes that a session's script has read keys, for client-side caching. The keys are locked.
    void trackReads(Call call, Session reader) {
        invalidator.trackReadKeys(call, reader);
    }

    /// Runs a command of the script in progress, whose keys are locked.
    void runInScript(Session session, Command command, Call call, int slot) {
        timer.beforeCommand(command, null);
        try {
            execution.runInTransactionOrScript(call, slot, 0, 0, nowMs);
        } catch (CommandException e) {
            timer.afterCommand(command, call, 0, session.reply().size(), true);
            throw e;
        }
        timer.afterCommand(command, call, 0, session.reply().size(), false);
    }

    Call newCall(Session session, Command command) {
        return new Call(services, access, session, command);
    }

    /// Serves clients blocked on keys that the command in progress changed, unless the keys have expired meanwhile.
    void serveBlockedClients() {
        if (readyKeys.hasAny()) {
            waker.serveReadyKeys(clock.nowMs());
        }
    }

    @Override
    public void retryBlockedClients(KeyWaits.Queue queue, @Nullable KeyWait only) {
        if (loopHandoff.isHandedOff()) {
            loopHandoff.standbyDispatcher().retryBlockedClients(queue, only);
            return;
        }
        nowMs = clock.nowMs();
        try {
            if (only == null) {
                readyKeys.add(queue);
            } else {
                waker.serveDeferredClient(only, queue, nowMs);
            }
            serveBlockedClients();
        } finally {
            heldSlots.release();
            invalidator.endBatch();
        }
    }

    @Override
    public void onSessionClosed(Session session) {
        currentLoopDispatcher().sessionWatches.discardTransaction(session);
    }
}
