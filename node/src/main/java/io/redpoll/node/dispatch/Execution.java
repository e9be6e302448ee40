package io.redpoll.node.dispatch;

import io.redpoll.node.changes.ChangeNotifier;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.ArgumentMemory;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.LoopCounters;
import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.KeyChangeListener;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import org.jspecify.annotations.Nullable;

/// Runs one command whose slots are locked. This is the last part of the command path, and is the same for a client, a
/// transaction, a script and a client that was blocked.
///
/// Whatever the command changed is in the journal when [#run] ends, even if the command fails. The exception is a
/// failure with [very large keys][CommandJournaller#journalKeyContents]. The writes of a replica's own clients are
/// never journalled. Each thread that runs commands has one instance.
final class Execution implements KeyChangeListener {
    /// A longer write moves to a worker thread, because its bytes are copied several times.
    private static final int EVENT_LOOP_WRITE_BYTES_MAX = 32 << 20;

    /// A transaction or script that adds less data is not stopped half-way because others have filled the process.
    private static final int SMALL_TRANSACTION_BYTES_MAX = 1 << 20;

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Access access;
    private final HeldSlots heldSlots;
    private final CommandJournaller journaller;
    private final ChangeNotifier notifier;
    private final Notifications notifications;
    private final Invalidator invalidator;

    private final KeyWaits keyWaits;
    private final LongCommands longRunningCommands;
    private final LoopCounters counters;
    private final KeyPositions keyPositions = new KeyPositions();
    private @Nullable Call runningCall;
    private boolean hasHandlerRun;
    private boolean hasNonKeyChange;

    /// The length of the names of the expired keys and fields that the running command has removed.
    private long expiredKeyAndFieldNameBytes;

    /// The [ceiling][Keyspace#commandMemoryCeilingBytes()] of the last transaction or script that began.
    private long transactionMemoryLimitBytes = Long.MAX_VALUE;

    /// The size of the data at that time.
    private long usedBytesAtTransactionStart;

    /// What TIME has replied in that transaction or script; 0 if it was not called.
    private long frozenTimeUs;

    Execution(
            ServingState servingState,
            Keyspace keyspace,
            Notifications notifications,
            KeyWaits keyWaits,
            LongCommands longRunningCommands,
            Access access,
            HeldSlots heldSlots,
            CommandJournaller journaller,
            ChangeNotifier notifier,
            LoopCounters counters) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.access = access;
        this.heldSlots = heldSlots;
        this.journaller = journaller;
        this.notifier = notifier;
        this.notifications = notifications;
        this.invalidator = notifier.cacheInvalidator();

        this.keyWaits = keyWaits;
        this.longRunningCommands = longRunningCommands;
        this.counters = counters;
        access.setListener(this);
    }

    ChangeNotifier notifier() {
        return notifier;
    }

    /// Whether a handler was called since [#beginCommand()]. If not, the command was refused.
    boolean hasHandlerRun() {
        return hasHandlerRun;
    }

    /// Called before each command.
    void beginCommand() {
        hasHandlerRun = false;
    }

    /// Runs a command's handler and journals what it changed.
    ///
    /// @param slot the slot of the command's keys; [Frame#NO_SLOT] if they are in several slots
    /// @param requestAddress the address of the request as received in RESP; 0 if it was not received as RESP
    /// @param requestBytes the size of the request in bytes
    /// @throws CommandException the error for the caller, or [Route#RETRY_LATER] from a command that runs others
    /// @throws OffloadException if the command must start again on another thread
    void run(Call call, int slot, long requestAddress, int requestBytes, long nowMs) {
        run(call, call.command().handler, slot, requestAddress, requestBytes, nowMs);
    }

    /// Begins a transaction or script. Its commands become one record, and share one limit for their memory.
    void beginTransactionOrScript() {
        frozenTimeUs = 0;
        journaller.beginTransaction();
        transactionMemoryLimitBytes = keyspace.commandMemoryCeilingBytes();
        usedBytesAtTransactionStart = keyspace.usedMemory();
    }

    /// See [io.redpoll.node.command.DispatchControl#frozenTimeUs].
    long frozenTimeUs(Clock clock) {
        if (frozenTimeUs == 0) {
            frozenTimeUs = clock.nowUs();
        }
        return frozenTimeUs;
    }

    /// Like [#run(Call, int, long, int, long)], for a command of a transaction or script.
    void runInTransactionOrScript(Call call, int slot, long requestAddress, int requestBytes, long nowMs) {
        try {
            journaller.requireFitsInTransaction(call);
        } catch (CommandException tooLong) {
            access.refuseIfApplyingMasterData(); // skipping the command would leave the replica different
            throw tooLong;
        }
        if (call.command().has(Flag.GROWS)
                && keyspace.wouldExceedCeiling(transactionMemoryLimitBytes, 0)
                && !call.isReplicatedOrReplayed()) {
            throw CommandException.OUT_OF_MEMORY;
        }
        if (call.command().mayAddData
                && keyspace.usedMemory() - usedBytesAtTransactionStart > SMALL_TRANSACTION_BYTES_MAX) {
            call.memory().requireRoomForData();
        } else if (call.command().mayAllocateMemory && MemoryCeiling.PROCESS.isExhausted()) {
            call.memory().requireOffHeapRoom(0);
        }
        run(call, slot, requestAddress, requestBytes, nowMs);
    }

    /// Like [#run(Call, int, long, int, long)], with another handler: the one that retries a blocked command.
    void run(Call call, Handler handler, int slot, long requestAddress, int requestBytes, long nowMs) {
        try {
            runAndJournal(call, handler, slot, requestAddress, requestBytes, nowMs);
        } finally {
            call.clearJournalRecord();
            call.memory().release();
            notifier.reportChangedKeys();
        }
    }

    private void runAndJournal(
            Call call, Handler handler, int slot, long requestAddress, int requestBytes, long nowMs) {
        if (runningCall != call) { // written only then: a dispatcher has few calls
            runningCall = call;
        }
        var session = call.session();
        var command = call.command();
        if (session.options().isImportSource() && !call.isReplicatedOrReplayed()) {
            access.beginImportCommand(session.db());
        } else {
            access.beginCommand(session.db(), session.options().isImportSource() ? Access.BEFORE_ANY_EXPIRY : nowMs);
        }
        boolean isLocalWrite = command.isWrite && isLocalWrite();
        access.setReportsChanges(notifier.isAnyObserverActive() || keyWaits.isActive() || isLocalWrite);
        access.setReadCommand(command.isRead);
        expiredKeyAndFieldNameBytes = 0;
        access.setReadsRemoveExpiredKeys(
                command.hasKeys() && (servingState.restrictions() & Admission.WRITES_STOPPED_MASK) == 0);
        access.setMarksKeysUsed(!session.options().isNoTouch());
        invalidator.beginCommand();
        CommandException failure = null;
        hasHandlerRun = true;
        int replyStartIndex = session.reply().size();
        boolean isReplyOverLimit = false;
        session.replyLimit().beginReply(!command.isWrite, replyStartIndex);
        boolean isResultIgnored =
                session.ignoresResults() && (command.isWrite || command.isRead || command.group() == Group.SCRIPTING);
        if (isResultIgnored) {
            session.replyLimit().discardCurrentReply();
        }
        try {
            if (command.isWrite && access.keys().isSnapshotRunning() && command.mayMoveToWorker()) {
                expectSnapshotCopyWork(call);
            }
            if (requestBytes > EVENT_LOOP_WRITE_BYTES_MAX
                    && command.isWrite
                    && command.mayMoveToWorker()
                    && !command.has(Flag.BLOCKING)) {
                call.expectBytesCopied(requestBytes);
            }
            if (notifications.isEnabled()) {
                expectEventMatchingWork(call);
            }
            ArgumentMemory.reserveForArguments(call, requestBytes);
            handler.run(call);
        } catch (OffloadException restartOnWorker) {
            assert access.changeCount() == 0 : command + " has changed data and is to begin again";
            throw restartOnWorker;
        } catch (RuntimeException | StackOverflowError | AssertionError e) {
            failure = HandlerErrors.toErrorReply(command, e);
        } finally {
            isReplyOverLimit = session.replyLimit().endReplyAndReportIfDropped(replyStartIndex);
            if (call.count() > LoopLimits.ARGUMENTS_MAX) {
                access.shrinkSourceKeyArrays();
            }
        }
        hasHandlerRun = true; // even if the commands that it ran were refused
        if (command.replyDependsOnData()) {
            session.replyDependencies().noteDataRead(servingState.masterGeneration());
        }
        if (command.isRead) {
            counters.clearIfStatsWereReset();
            counters.keyspaceHits += access.hits();
            counters.keyspaceMisses += access.misses();
            if (session.tracksReadKeys() && command.group() != Group.SCRIPTING) {
                invalidator.trackReadKeys(call, session);
            }
        }
        boolean mayHaveDamagedKeys = failure == CommandException.INTERNAL_ERROR && command.hasKeys();
        if (command.isWrite && (access.changeCount() > 0 || hasNonKeyChange || mayHaveDamagedKeys)) {
            hasNonKeyChange = false;
            long journalPosition = 0;
            if (isLocalWrite) {
                servingState.localWrites().noteWrite();
            } else {
                journalPosition = failure == null || call.isJournalRecordComplete()
                        ? journaller.journalCall(call, session.db(), slot, requestAddress, requestBytes)
                        : journalKeysAfterFailure(call, failure, slot);
            }
            if (journalPosition > 0) {
                session.replyDependencies().noteLastWritePosition(journalPosition);
            }
        }
        if (failure != null) {
            throw failure;
        }
        if (isResultIgnored) {
            session.reply().ok();
        } else if (isReplyOverLimit) {
            throw CommandException.REPLY_EXCEEDS_OUTPUT_LIMIT;
        }
    }

    /// Whether the changes of the running command stay out of the journal, because a client makes them on a
    /// replica.
    private boolean isLocalWrite() {
        return servingState.isJournalReservedForMaster() && runningCall != null && !runningCall.cannotBeRefused();
    }

    /// Announces the work of comparing the command's events with patterns.
    private void expectEventMatchingWork(Call call) {
        boolean isBlocking = call.command().has(Flag.BLOCKING);
        notifier.setBlockingCommand(isBlocking);
        if (call.command().mayMoveToWorker() && !isBlocking) {
            call.expectWork(notifications.patternMatchingCost(call));
        }
    }

    /// Announces the work of copying the command's values. During a snapshot, the first change of a value copies it,
    /// which is slow if the value is large.
    private void expectSnapshotCopyWork(Call call) {
        call.command().findKeys(call, keyPositions);
        long workSteps = 0;
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = call.at(keyPositions.positionOf(i));
            if (isKeyLocked(call.command(), key)) {
                workSteps += access.keys().estimateSnapshotWork(key);
                call.expectWork(workSteps);
            }
        }
    }

    /// Whether a key of the command may be read. A blocked client is served without the locks of its other keys.
    private boolean isKeyLocked(Command command, Slice key) {
        return !command.has(Flag.BLOCKING) || heldSlots.holds(key.slot());
    }

    /// Journals and reports the current state of the keys of a command that failed half-way.
    private long journalKeysAfterFailure(Call call, CommandException failure, int slot) {
        var command = call.command();
        int db = call.session().db();
        command.findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = call.at(keyPositions.positionOf(i));
            if (isKeyLocked(command, key)) {
                notifier.recordChangedKey(db, key);
            }
        }
        return journaller.journalKeyContents(call, failure, keyPositions, key -> isKeyLocked(command, key), db, slot);
    }

    /// Notes that the command in progress has changed something other than keys.
    void noteNonKeyChange() {
        hasNonKeyChange = true;
    }

    // Called by the store for each key that the command changes.

    @Override
    public void beforeSlowExpiryWork() {
        if (runningCall != null && access.changeCount() == 0) {
            runningCall.expectWork(Long.MAX_VALUE);
        }
    }

    /// An event loop does not wait. A worker thread does, until other clients get BUSY.
    @Override
    public void onAwaitingLock(int slot) {
        if (longRunningCommands.isAnyOverdue() && keyspace.locks().isHeldForLong(slot)) {
            throw CommandException.BUSY_SCRIPT;
        }
        if (runningCall != null) {
            runningCall.expectWork(Long.MAX_VALUE);
        }
    }

    @Override
    public void beforeStringCopy(long bytes) {
        if (runningCall != null && access.changeCount() == 0) {
            runningCall.expectBytesCopied(bytes);
            runningCall.memory().reserveOffHeap(bytes);
        }
    }

    @Override
    public void beforeResultGrows(long bytes, long laterBytes) {
        if (runningCall != null && access.changeCount() == 0) {
            runningCall.memory().requireRoomForResult(bytes, laterBytes);
        }
    }

    @Override
    public void onChanged(int database, Slice key, Event event) {
        if (isLocalWrite()) {
            servingState.localWrites().noteWrittenKey(key);
        }
        notifier.onWrite(database, key, event);
    }

    @Override
    public void onSilentChange(int database, Slice key) {
        notifier.onWriteWithoutEvent(database, key);
    }

    @Override
    public void onAdditionalEvent(int database, Slice key, Event event) {
        notifier.onEvent(database, key, event);
    }

    @Override
    public void onFieldsOfEvent(int database, Slice key, Event event, FieldNames fields) {
        notifier.onFieldsOfEvent(database, key, event, fields);
    }

    @Override
    public void onExpiredAtOnce(int keyCount, int fieldCount) {
        notifier.countExpired(keyCount, fieldCount);
    }

    @Override
    public void onLookupByWrite(boolean isHit) {
        counters.clearIfStatsWereReset();
        counters.keyspaceHits += isHit ? 1 : 0;
        counters.keyspaceMisses += isHit ? 0 : 1;
    }

    @Override
    public boolean needsBackPressure() {
        return notifications.isDeliveryBehind();
    }

    @Override
    public boolean mustReadsAvoidChanges() {
        return Math.max(journaller.transactionBytes(), expiredKeyAndFieldNameBytes) > SMALL_TRANSACTION_BYTES_MAX;
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        expiredKeyAndFieldNameBytes += key.length();
        if (isLocalWrite()) {
            servingState.localWrites().noteWrite();
        } else {
            journaller.recordRemoval(database, key);
        }
        notifier.beforeRemoval(database, key, cause);
    }

    @Override
    public void onResultCached(int database, Slice key, int offset, Slice cachedBytes) {
        journaller.journalSetRange(database, key, offset, cachedBytes);
        notifier.recordChangedKey(database, key);
    }

    @Override
    public void fieldsExpired(int database, Slice key, FieldNames fields, boolean areAllFieldsExpired) {
        expiredKeyAndFieldNameBytes += key.length();
        for (int i = 0; i < fields.count(); i++) {
            expiredKeyAndFieldNameBytes += fields.name(i).length();
        }
        if (isLocalWrite()) {
            servingState.localWrites().noteWrite();
        } else {
            journaller.recordRemoval(database, key, fields);
        }
        notifier.beforeFieldExpiry(database, key, fields, areAllFieldsExpired);
    }
}
