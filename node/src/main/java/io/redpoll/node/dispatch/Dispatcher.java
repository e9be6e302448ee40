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

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Invalidator invalidator;
    private final Pauses pauses;
    private final LongCommands longRunningCommands;
    private final Evictions evictions;
    private final Notifications notifications;
    private final Offloader offloader;
    private final Clock clock;
    private final Counters nodeCounters;
    private final CommandTimer commandTimer;

    private final Access access;
    private final HeldSlots heldSlots;
    private final LoopHandoff loopHandoff;
    private final ReadyKeys readyKeys;
    private final Execution execution;
    private final BlockedClientWaker blockedClientWaker;
    private final DispatcherServices services;
    private final SessionWatches sessionWatches;
    private final TransactionDispatcher transactionDispatcher;
    private final Router router;
    private final MemoryBackPressure memoryBackPressure;
    private final TurnLimit turnLimit = new TurnLimit();

    private @Nullable Call currentCall;

    /// Null except on a worker thread, while it runs a client's command.
    private @Nullable CommandOrigin commandOrigin;

    private boolean hasPassedAdmission;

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
        var table = dependencies.commandTableSupplier().get();
        var waits = dependencies.keyWaits();
        var keysInTransit = dependencies.keysInTransit();
        this.commandFinder = new CommandFinder(table, false);
        this.originalNameFinder = new CommandFinder(table, true);
        this.servingState = dependencies.servingState();
        this.keyspace = dependencies.keyspace();
        this.pauses = dependencies.pauses();
        this.longRunningCommands = dependencies.longRunningCommands();
        this.evictions = dependencies.evictions();
        this.notifications = dependencies.observers().notifications();
        this.offloader = offloader;
        this.clock = dependencies.clock();
        this.nodeCounters = dependencies.counters();

        this.readyKeys = new ReadyKeys(waits);
        var notifier = dependencies.observers().newNotifier(readyKeys);
        this.invalidator = notifier.cacheInvalidator();
        this.commandTimer = new CommandTimer(counters, dependencies.commandLogs(), dependencies.monitors(), table);
        this.access = keyspace.openAccess();
        var journaller = new CommandJournaller(dependencies.journal());
        this.heldSlots = new HeldSlots(keyspace.locks(), longRunningCommands);
        this.loopHandoff = new LoopHandoff(longRunningCommands, standbyFactory, heldSlots);
        var movingKeys = new MovingKeys(access, keysInTransit);
        this.router = new Router(servingState, dependencies.journal(), heldSlots, movingKeys, keysInTransit);
        this.memoryBackPressure = new MemoryBackPressure(keyspace.evictionLimit());
        this.execution = new Execution(
                servingState,
                keyspace,
                notifications,
                waits,
                longRunningCommands,
                access,
                heldSlots,
                journaller,
                notifier,
                counters);
        this.sessionWatches =
                new SessionWatches(servingState, dependencies.observers().watches(), access, heldSlots);
        this.transactionDispatcher = new TransactionDispatcher(
                this,
                servingState,
                notifications,
                access,
                heldSlots,
                router,
                loopHandoff,
                journaller,
                commandTimer,
                sessionWatches,
                movingKeys);
        var scriptDispatcher = new ScriptDispatcher(
                this,
                commandTimer,
                servingState,
                table,
                nodeCounters,
                longRunningCommands,
                dependencies.mayScriptsRunDebug(),
                access,
                heldSlots,
                router,
                loopHandoff);
        this.services = new DispatcherServices(
                this,
                servingState,
                keyspace,
                waits,
                nodeCounters,
                dependencies.flushAndSwapCount(),
                commandTimer,
                access,
                journaller,
                heldSlots,
                router,
                loopHandoff,
                execution,
                sessionWatches,
                transactionDispatcher,
                scriptDispatcher);
        this.blockedClientWaker = new BlockedClientWaker(
                servingState,
                waits,
                keysInTransit,
                longRunningCommands,
                offloader,
                services,
                access,
                heldSlots,
                invalidator,
                commandTimer,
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

    BlockedClientWaker blockedClientWaker() {
        return blockedClientWaker;
    }

    @Nullable
    CommandOrigin commandOrigin() {
        return commandOrigin;
    }

    void setCommandOrigin(@Nullable CommandOrigin newOrigin) {
        commandOrigin = newOrigin;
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
        heldSlots.disableLockTimeout();
    }

    /// Like [#disableLockTimeout()], for a worker thread.
    void configureForWorkerThread() {
        heldSlots.configureForWorkerThread();
    }

    private void growBatchArrays(int capacity) {
        int oldCapacity = batchFirstKeys.length;
        batchFirstKeys = java.util.Arrays.copyOf(batchFirstKeys, capacity);
        for (int i = oldCapacity; i < capacity; i++) {
            batchFirstKeys[i] = new Slice();
        }
        batchCommands = java.util.Arrays.copyOf(batchCommands, capacity);
        prefetchedKeys = java.util.Arrays.copyOf(prefetchedKeys, capacity);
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
        memoryBackPressure.updateShortageState(nowMs);
        int count = requests.count();
        prepareBatch(session, requests, count);
        invalidator.beginBatch(session);
        int wakeUpCountAtStart = pauses.wakeUpCount();
        int completedCount = 0;
        commandTimer.beginBatch();
        batchStartedAtNs = commandTimer.measurementStartNs();
        turnLimit.beginBatch(batchStartedAtNs);
        try {
            while (completedCount < count
                    && mayContinueBatch(session, completedCount)
                    && runRequest(session, requests, completedCount, wakeUpCountAtStart)) {
                completedCount++;
            }
            serveBlockedClients();
        } finally {
            heldSlots.release();
            invalidator.endBatch();
        }
        commandTimer.endBatch(currentCall);
        return completedCount;
    }

    private boolean mayContinueBatch(Session session, int completedCount) {
        return !session.isWaiting()
                && !session.isClosing()
                && !loopHandoff.isHandedOff()
                && (completedCount == 0 || session.reply().size() <= BATCH_REPLY_BYTES_MAX)
                && commandTimer.measurementStartNs() - batchStartedAtNs <= BATCH_NS_MAX;
    }

    private void prepareBatch(Session session, Requests requests, int count) {
        if (count > batchFirstKeys.length) {
            growBatchArrays(count);
        }
        access.beginCommand(session.db(), nowMs);
        int prefetchCount = 0;
        for (int i = 0; i < count; i++) {
            batchCommands[i] = commandOf(session, requests, i);
            int firstKeyIndex = batchCommands[i].firstKeyIndex;
            if (firstKeyIndex > 0 && firstKeyIndex < requests.argumentCount(i)) {
                batchFirstKeys[i].point(
                        requests.argumentAddress(i, firstKeyIndex), requests.argumentLength(i, firstKeyIndex));
                prefetchedKeys[prefetchCount++] = batchFirstKeys[i];
            }
        }
        if (prefetchCount >= PREFETCH_KEYS_MIN) {
            access.prefetch(prefetchedKeys, prefetchCount);
        }
    }

    public Command commandOf(Session session, Requests requests, int requestIndex) {
        return (session.caller() == Caller.INTERNAL ? originalNameFinder : commandFinder).find(requests, requestIndex);
    }

    /// Runs one request; false if it must be tried again later.
    ///
    /// @param wakeUpCountAtStart the result of [Pauses#wakeUpCount()] when the batch began
    private boolean runRequest(Session session, Requests requests, int requestIndex, int wakeUpCountAtStart) {
        var command = batchCommands[requestIndex];
        if (turnLimit.deferIfOverLimit(session, command)) {
            return false;
        }
        if (!loopHandoff.prepareForCommand(session, command)) {
            return false;
        }
        commandTimer.beforeCommand(command, currentCall);
        var reply = session.reply();
        replyStartOffset = reply.size();
        session.info().recordCommand(command.name);
        var call = beginCall(session, command, requests, requestIndex);
        if (command == Command.UNKNOWN && HttpRequestGuard.closeIfHttpRequest(call.at(0), session)) {
            return true;
        }
        hasPassedAdmission = false;
        execution.beginCommand();
        boolean hasFailed = false;
        boolean isRefused = false;
        boolean wasOffloaded = false;
        assert rememberJournalPosition(session);
        try {
            var refusalError = Admission.checkClientCommand(call, servingState);
            if (refusalError != null) {
                throw refusalError;
            }
            if (Admission.isPaused(command, call, session, servingState)) {
                throw Route.RETRY_LATER;
            }
            if (session.isInMulti() && !isTransactionControl(command)) {
                queueInTransaction(session, command, call, requests, requestIndex);
            } else {
                execute(session, command, call, requests, requestIndex);
            }
        } catch (CommandException e) {
            if (Route.isRetrySignal(e)) {
                assert hasWrittenNothing(session) : command + " has written and is to run again";
                heldSlots.release();
                invalidator.endCommand();
                if (e == Route.RETRY_LATER) {
                    pauses.pauseSession(session, heldSlots.takeSlotThatCausedRetry(), wakeUpCountAtStart);
                } else {
                    scheduleRouteRetry(session);
                }
                return false;
            }
            hasFailed = replyWithError(session, command, replyStartOffset, e);
            isRefused = !hasFailed;
        } catch (OffloadException e) {
            reply.truncate(replyStartOffset);
            heldSlots.release();
            offloader.offload(call, this);
            wasOffloaded = true;
        }
        if (session.isOffloaded()) {
            recordOffloadedCallStats(session, command, call, hasFailed);
        } else if (wasOffloaded || execution.hasHandlerRun()) {
            recordCallStats(session, command, call, requests, requestIndex, replyStartOffset, hasFailed);
        } else if (isRefused) {
            long beganNs = commandTimer.measurementStartNs();
            turnLimit.recordElapsedTime(
                    session,
                    command,
                    commandTimer.restartMeasurement() - beganNs); // checking the user's patterns may be slow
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
            session.connection().schedule(session::endWaitAndResume, ROUTE_RETRY_MS);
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
        var trackingMode = session.subscriptions().tracking();
        if (trackingMode != null
                && trackingMode.hasCachingFlag()
                && !session.isInMulti()
                && !command.name.startsWith("client|")) {
            trackingMode.setCachingFlag(false);
        }
    }

    /// Replies with the error. If the command was refused before it ran, the open transaction fails, because the
    /// command should have been part of it. A nested MULTI, which runs and fails, does not have this effect.
    ///
    /// @return whether the command ran
    boolean replyWithError(Session session, Command command, int replyStartIndex, CommandException error) {
        boolean hasHandlerRun = execution.hasHandlerRun();
        if (!hasHandlerRun) {
            commandTimer.countRejection(command);
        }
        if (!error.isCountedInStats()) {
            nodeCounters.countErrorReply(error.errorCode());
        }
        session.reply().truncate(replyStartIndex);
        var transaction = session.transaction();
        if (!hasPassedAdmission && command.name.equals("exec")) {
            // As in Redis: an EXEC that is refused ends the transaction (server.c, rejectCommand).
            sessionWatches.discardTransaction(session);
            session.reply().error(textOf(CommandException.execAborted(error)));
        } else if (transaction == null || !transaction.isInMulti() || hasPassedAdmission) {
            var text = textOf(error);
            boolean isCut = session.ignoresResults() && text.length > LOGGED_ERROR_BYTES_MAX;
            session.reply().error(isCut ? Arrays.copyOf(text, LOGGED_ERROR_BYTES_MAX) : text);
        } else {
            session.reply().error(textOf(error));
            transaction.markQueueingError();
        }
        return hasHandlerRun;
    }

    private byte[] textOf(CommandException error) {
        return access.reportedDialect().brand(access.dialect().reword(error.wireBytes()));
    }

    private void recordCallStats(
            Session session,
            Command command,
            Call call,
            Requests requests,
            int requestIndex,
            int replyStartIndex,
            boolean hasFailed) {
        long requestBytes = requests.endAddress(requestIndex) - requests.startAddress(requestIndex);
        long beganNs = commandTimer.measurementStartNs();
        commandTimer.afterCommand(command, call, requestBytes, session.reply().size() - replyStartIndex, hasFailed);
        turnLimit.recordElapsedTime(session, command, commandTimer.measurementStartNs() - beganNs);
    }

    @Override
    public void onUnblocked(Command command) {
        currentLoopDispatcher().commandTimer.countUnblockedCall(command);
    }

    /// Records failure and latency of a call that was moved to this thread. The call itself has been counted already.
    private void recordOffloadedCallStats(Session session, Command command, Call call, boolean hasFailed) {
        if (hasFailed) {
            commandTimer.countFailure(command);
        }
        commandTimer.recordDeferredCallLatency(
                command, call, session.delegation().clientSession(), commandTimer.nanosSinceBatchStart());
    }

    private Call beginCall(Session session, Command command, Requests requests, int requestIndex) {
        var call = currentCall;
        if (call == null) {
            call = newCall(session, command);
            currentCall = call;
        }
        call.resetForRequest(session, command, requests, requestIndex);
        return call;
    }

    private static boolean isTransactionControl(Command command) {
        return switch (command.name) {
            case "exec", "discard", "multi", "watch", "quit", "reset" -> true;
            default -> false;
        };
    }

    /// Runs a command that was admitted.
    private void execute(Session session, Command command, Call call, Requests requests, int requestIndex) {
        hasPassedAdmission = true;
        if (call.count() > LoopLimits.ARGUMENTS_MAX) {
            rejectIfTooManyArguments(command, call);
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
            var key = batchFirstKeys[requestIndex];
            call.at(command.firstKeyIndex).point(key);
            int slot = key.slot();
            router.requireSlotServedHere(slot, command, session);
            evictIfNeeded(call);
            router.lockSlot(slot, call);
            runWithLocksHeld(call, command.handler, slot, requests, requestIndex);
            serveBlockedClients();
            return;
        }
        var handler = command.prepareBeforeLocking(call);
        if (!command.hasKeys()) {
            heldSlots.release();
            if (command.isWrite || command.has(Flag.GROWS)) {
                evictIfNeeded(call);
            }
            if (command.isWrite) {
                router.lockAll(call);
            }
            runWithLocksHeld(call, handler, Frame.NO_SLOT, requests, requestIndex);
            serveBlockedClients();
            heldSlots.release();
            return;
        }
        heldSlots.beginSlotSet();
        evictIfNeeded(call);
        router.addKeySlots(command, call);
        prefetchKeys(call);
        router.routeAndLockAddedSlots(call);
        runWithLocksHeld(call, handler, heldSlots.soleSlotOrNone(), requests, requestIndex);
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
    private static void rejectIfTooManyArguments(Command command, Call call) {
        if (call.count() <= NON_OFFLOADABLE_ARGUMENTS_MAX || command.has(Flag.PUBSUB)) {
            return;
        }
        boolean mayOffload = command.hasKeys() && (command.mayMoveToWorker() || command.group() == Group.SCRIPTING);
        if (!mayOffload || command.has(Flag.BLOCKING)) {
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
        evictIfNeeded(command.has(Flag.GROWS) || (isMemoryShort && needsMemory(command)), session);
        if (isMemoryShort && command.isWrite) {
            deferWhileMemoryIsReserved(session);
        }
        if (isMemoryShort && command.group() == Group.SCRIPTING && !command.isWrite && command.mayWrite(call)) {
            memoryBackPressure.deferCommandUnlessTimedOut();
            deferWhileMemoryIsReserved(session);
        }
    }

    /// @param mayUseMoreMemory whether the command needs memory, so that it is refused if none can be freed
    void evictIfNeeded(boolean mayUseMoreMemory, Session session) {
        hasMemoryForWrites = true;
        boolean isMemoryShort = isMemoryShort(session);
        if (!keyspace.isOverEvictionLimit() && !isMemoryShort) {
            return;
        }
        if (mayUseMoreMemory) {
            deferWhileEventsAreBacklogged();
        }
        heldSlots.release();
        access.beginCommand(0, nowMs);
        boolean hasFreedEnough = evictions.evictForWrite(access);
        if (!hasFreedEnough) {
            evictionFailedAtNs = batchStartedAtNs;
        }
        hasMemoryForWrites = hasFreedEnough && !isMemoryShort;
        // Invalidations of evicted keys precede the reply, and are sent even if the command fails.
        replyStartOffset = session.reply().size();
        if (!hasMemoryForWrites && mayUseMoreMemory) {
            if (isMemoryShort) {
                memoryBackPressure.deferCommandUnlessTimedOut();
            }
            if (!hasFreedEnough && access.slotBlockingEviction() >= 0) {
                heldSlots.lockOnly(access.slotBlockingEviction()); // holds the command back until that slot is free
                throw Route.LOCK_IS_TAKEN;
            }
            throw longRunningCommands.areAllSlotsHeld() && !session.isOffloaded()
                    ? longRunningCommands.lockConflictError()
                    : CommandException.OUT_OF_MEMORY;
        }
    }

    private static boolean needsMemory(Command command) {
        return command.mayAddData || (command.mayAllocateMemory && MemoryCeiling.PROCESS.isExhausted());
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
                && !Admission.isReadOnlyReplica(servingState);
    }

    /// Runs a handler with the locks held, then records what it changed.
    private void runWithLocksHeld(Call call, Handler handler, int slot, Requests requests, int requestIndex) {
        refreshTimeAfterLocking();
        long requestAddress = requests.isInline(requestIndex) ? 0 : requests.startAddress(requestIndex);
        execution.run(
                call,
                handler,
                slot,
                requestAddress,
                (int) (requests.endAddress(requestIndex) - requests.startAddress(requestIndex)),
                nowMs);
    }

    /// Queues a command of a transaction.
    private void queueInTransaction(Session session, Command command, Call call, Requests requests, int requestIndex) {
        rejectIfTooManyArguments(command, call);
        if (command.hasKeys() && servingState.isClusterEnabled()) {
            heldSlots.beginSlotSet();
            router.addSlotsAndRoute(session, command, call);
            heldSlots.release();
        }
        // Queueing itself needs memory, so a client is refused if there is none. The node's own transactions may still
        // delete keys. Near the ceiling, which may pass in a moment, only commands that add data wait.
        boolean mayUseMoreMemory = isMemoryShort(session) ? needsMemory(command) : session.caller() != Caller.INTERNAL;
        evictIfNeeded(mayUseMoreMemory || command.has(Flag.GROWS), session);
        transactionDispatcher.queueCommand(session, command, call, requests, requestIndex);
    }

    /// Begins a transaction, or a script outside of one.
    void beginTransactionOrScript() {
        execution.beginTransactionOrScript();
    }

    /// Runs a command of the transaction in progress, whose keys are locked.
    void runQueuedCommand(Session session, Command command, Call call, Requests queuedRequests, int index) {
        execution.beginCommand();
        long requestAddress = queuedRequests.isInline(index) ? 0 : queuedRequests.startAddress(index);
        int requestBytes = (int) (queuedRequests.endAddress(index) - queuedRequests.startAddress(index));
        execution.runInTransactionOrScript(call, slotOf(command, call), requestAddress, requestBytes, nowMs);
    }

    static int slotOf(Command command, Call call) {
        return command.hasOneKey() ? call.at(command.firstKeyIndex).slot() : Frame.NO_SLOT;
    }

    /// Notes that a session's script has read keys, for client-side caching. The keys are locked.
    void trackReads(Call call, Session trackingSession) {
        invalidator.trackReadKeys(call, trackingSession);
    }

    /// Runs a command of the script in progress, whose keys are locked.
    void runInScript(Session session, Command command, Call call, int slot) {
        commandTimer.beforeCommand(command, null);
        try {
            execution.runInTransactionOrScript(call, slot, 0, 0, nowMs);
        } catch (CommandException e) {
            commandTimer.afterCommand(command, call, 0, session.reply().size(), true);
            throw e;
        }
        commandTimer.afterCommand(command, call, 0, session.reply().size(), false);
    }

    Call newCall(Session session, Command command) {
        return new Call(services, access, session, command);
    }

    /// Serves clients blocked on keys that the command in progress changed, unless the keys have expired meanwhile.
    void serveBlockedClients() {
        if (readyKeys.hasAny()) {
            blockedClientWaker.serveReadyKeys(clock.nowMs());
        }
    }

    @Override
    public void retryBlockedClients(KeyWaits.Queue queue, @Nullable KeyWait deferredWait) {
        if (loopHandoff.isHandedOff()) {
            loopHandoff.standbyDispatcher().retryBlockedClients(queue, deferredWait);
            return;
        }
        nowMs = clock.nowMs();
        try {
            if (deferredWait == null) {
                readyKeys.add(queue);
            } else {
                blockedClientWaker.serveDeferredClient(deferredWait, queue, nowMs);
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
