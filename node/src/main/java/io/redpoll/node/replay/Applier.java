package io.redpoll.node.replay;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.changes.ChangeNotifier;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.DispatchControl;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.dispatch.HandlerErrors;
import io.redpoll.node.dispatch.HeldSlots;
import io.redpoll.node.dispatch.KeyWaits;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.dispatch.LoopLimits;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.KeyChangeListener;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.LoadTooLargeException;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Replays journal records: at startup from the append-only file, and on a replica from its master.
///
/// The same handlers run under the same slot locks as for clients, but without admission, routing or journalling,
/// because a record was accepted already. Nothing expires during replay, because the journal has a DEL for each expired
/// key. Used by one thread.
public final class Applier implements DispatchControl, KeyChangeListener, AutoCloseable {
    /// How many keys are prefetched into the CPU cache together.
    private static final int PREFETCH_KEYS_MAX = 64;

    /// Slices for more arguments than this are not kept for the next batch.
    private static final int RETAINED_ARGUMENTS_MAX = 1024;

    private static final int KEY_BYTES_SHOWN_MAX = 100;

    /// A longer record is parsed one command at a time, because each parsed argument takes heap memory.
    private static final int PARSED_IN_ONE_PASS_BYTES_MAX = 256 << 10;

    private final @Nullable Consumer<String> onCommandFailure;
    private final Clock clock;
    private final CommandFinder commandFinder;
    private final Keyspace keyspace;
    private final ChangeNotifier notifier;
    private final KeyWaits keyWaits;
    private final boolean isKeyspaceServedToClients;
    private final Access access;
    private final HeldSlots lockedSlots;
    private final LongCommands longRunningCommands;
    private final Call call;
    private final Session session;
    private final RespReader reader = new RespReader(RespLimits.FROM_MASTER);
    private final Requests requests = new Requests();
    private final KeyPositions keyPositions = new KeyPositions();
    private final Slice commandName = new Slice();
    private final Slice[] prefetchedKeys = new Slice[PREFETCH_KEYS_MAX];
    private final ReceivedLibraries receivedLibraries = new ReceivedLibraries();
    private Slice[] arguments = new Slice[0];
    private @Nullable ReplayedScript replayedScript;
    private boolean defersInvalidations;
    private Predicate<String> skipsFailedCommand = _ -> false;

    /// Set while a slow record holds locks.
    private LongCommands.@Nullable Running ongoingLongCommand;

    /// @param isKeyspaceServedToClients whether clients use the keyspace
    /// @param onCommandFailure see [Appliers#forFile]; null if every command must succeed
    Applier(
            CommandTable table,
            Keyspace keyspace,
            boolean isKeyspaceServedToClients,
            Clock clock,
            ChangeNotifier notifier,
            KeyWaits keyWaits,
            LongCommands longRunningCommands,
            @Nullable Consumer<String> onCommandFailure) {
        this.onCommandFailure = onCommandFailure;
        this.clock = clock;
        this.commandFinder = new CommandFinder(table, true);
        this.keyspace = keyspace;
        this.notifier = notifier;
        this.keyWaits = keyWaits;
        this.isKeyspaceServedToClients = isKeyspaceServedToClients;
        this.access = keyspace.openAccess();
        this.longRunningCommands = longRunningCommands;
        this.lockedSlots = new HeldSlots(keyspace.locks(), longRunningCommands);
        lockedSlots.disableLockTimeout();
        this.session = Session.withoutClient(
                Caller.REPLAY, DiscardingConnection.INSTANCE, new RespWriter(UnpooledByteBufAllocator.DEFAULT));
        this.call = new Call(this, access, session, Command.UNKNOWN);
        session.replyLimit().discardAllLargeReplies();
        call.discardLongJournalRecords();
        access.setListener(this);
        for (int i = 0; i < PREFETCH_KEYS_MAX; i++) {
            prefetchedKeys[i] = new Slice();
        }
    }

    /// Applies one record's payload.
    ///
    /// @param db the database in which the first command runs; a SELECT changes it for the following commands
    /// @throws IllegalStateException if the payload is not a command that can be run: the record is damaged, or
    ///     from a newer version
    public void applyRecord(int db, long address, int length) {
        long endAddress = address + length;
        long unparsedAddress = parseCommands(address, endAddress);
        session.selectDb(db);
        try {
            if (requests.count() == 1 && unparsedAddress == endAddress) {
                var command = findCommand(0);
                call.resetForRequest(session, command, requests, 0);
                lockAndRun(command);
            } else {
                runAtomically(address, unparsedAddress, endAddress);
            }
        } finally {
            requests.clearAndShrinkIfLarge();
        }
        keyspace.afterReplicatedWrite();
    }

    /// Lets commands of records fail, as they can on data that the master does not have.
    ///
    /// @param condition gets the name and the error of such a command, and returns whether to skip it
    public void skipFailedCommandsIf(Predicate<String> condition) {
        skipsFailedCommand = condition;
    }

    /// Lets records share their invalidations for clients in broadcast mode, as the commands of a client's
    /// batch do. The caller must call [#sendInvalidations()] soon after each one.
    public void deferInvalidations() {
        defersInvalidations = true;
    }

    /// Sends the invalidations that wait.
    public void sendInvalidations() {
        notifier.cacheInvalidator().endBatch();
    }

    public boolean hasPendingInvalidations() {
        return notifier.cacheInvalidator().hasPendingBroadcasts();
    }

    /// @param unparsedAddress the address after the commands that are parsed already
    private void runAtomically(long address, long unparsedAddress, long endAddress) {
        lockRecordSlots(unparsedAddress, endAddress);
        long beganNs = System.nanoTime();
        try {
            if (unparsedAddress == endAddress) {
                runParsedCommands(beganNs);
            } else {
                for (long parseAddress = address; parseAddress < endAddress; ) {
                    parseAddress = parseCommands(parseAddress, endAddress);
                    runParsedCommands(beganNs);
                }
            }
        } finally {
            releaseLocks();
        }
    }

    /// Tells the event loops not to wait for the locks of this record. They hold only its readers back.
    @Override
    public void handOffEventLoop() {
        if (ongoingLongCommand == null && isKeyspaceServedToClients && lockedSlots.holdsAny()) {
            ongoingLongCommand = longRunningCommands.registerRunningCommand(lockedSlots.holdsAll());
            lockedSlots.markHeldBySlowCommand();
        }
    }

    private void releaseLocks() {
        lockedSlots.release();
        if (!defersInvalidations) {
            sendInvalidations();
        }
        var endedLongCommand = ongoingLongCommand;
        if (endedLongCommand != null) {
            ongoingLongCommand = null;
            lockedSlots.unmarkHeldBySlowCommand();
            endedLongCommand.end();
        }
    }

    /// See [Access#releaseCachedBlocks()].
    public void releaseCachedBlocks() {
        access.releaseCachedBlocks();
    }

    /// Applies commands one by one instead of atomically, for snapshots. They begin in database 0.
    public void applySnapshotCommands(long address, int length) {
        begin();
        if (applyCompleteCommands(address, length) != length) {
            throw new IllegalStateException("%d bytes of a snapshot end within a command".formatted(length));
        }
    }

    /// Makes the next call of [#applyCompleteCommands(long, int)] begin in database 0.
    public void begin() {
        session.selectDb(0);
        reader.forgetIncompleteRequest();
    }

    /// Applies the complete commands of a snapshot that arrives in parts. FUNCTION LOAD is kept for
    /// [#librarySources()] if the keyspace is not served yet, because functions do not belong to a keyspace.
    ///
    /// @return the number of bytes consumed. The caller passes the remaining bytes again, together with the next
    ///     part.
    public int applyCompleteCommands(long address, int length) {
        int appliedBytes = 0;
        do {
            appliedBytes += applyNextCommand(address + appliedBytes, length - appliedBytes);
        } while (requests.count() > 0);
        return appliedBytes;
    }

    /// Parses only one command, because each parsed argument takes heap memory.
    private int applyNextCommand(long address, int length) {
        if (!CommandMemory.heapHasRoomFor(reader.parsedArgumentCount())) {
            throw new IllegalStateException("the snapshot has a command with too many arguments for the heap");
        }
        requests.clear();
        long endAddress = reader.read(address, address + length, requests, 1);
        var error = reader.protocolError();
        if (error != null) {
            throw new IllegalStateException("the snapshot has data that is not a command: " + error);
        }
        if (requests.count() > 0) {
            var command = findCommand(0);
            if (!command.isJournalled()) {
                throw new IllegalStateException("the snapshot holds '" + command.name + "', which is not a write");
            }
            call.resetForRequest(session, command, requests, 0);
            if (!isKeyspaceServedToClients && command.name.equals("function|load")) {
                receivedLibraries.add(call.at(call.count() - 1));
            } else {
                access.requireRoomUnderLoadLimit(endAddress - address);
                lockAndRun(command);
            }
        }
        return (int) (endAddress - address);
    }

    /// The source code of the function libraries that were in the applied data.
    public List<byte[]> librarySources() {
        return receivedLibraries.sources();
    }

    /// Finds the command that the arguments name.
    ///
    /// @param argumentCount the number of arguments, including the command name, which comes first
    /// @throws IllegalArgumentException if the command is unknown or has the wrong number of arguments
    Command findCommand(Slice[] arguments, int argumentCount) {
        var command = commandFinder.find(arguments, argumentCount);
        if (command == Command.UNKNOWN || command.hasSubcommands()) {
            var subject = argumentCount > 1 ? " for '" + arguments[1].prefixAsText(KEY_BYTES_SHOWN_MAX) + "'" : "";
            throw new IllegalArgumentException("unknown command '" + arguments[0] + "'" + subject);
        }
        if (!command.acceptsArgumentCount(argumentCount)) {
            throw new IllegalArgumentException("wrong number of arguments for '" + command.name + "'");
        }
        return command;
    }

    /// Applies one command of a file.
    void applyCommand(Command command, int db, Slice[] arguments, int argumentCount) {
        session.selectDb(db);
        call.resetForArguments(session, command, arguments, argumentCount);
        lockAndRun(command);
    }

    /// Applies commands of a file that have one key each.
    void applyBatch(CommandBatch batch, Runnable afterCommand) {
        for (int i = 0; i < batch.commandCount(); i++) {
            if (i % PREFETCH_KEYS_MAX == 0) {
                prefetch(batch, i);
            }
            int argumentCount = batch.argumentCount(i);
            if (argumentCount > arguments.length) {
                growArguments(argumentCount);
            }
            for (int argument = 0; argument < argumentCount; argument++) {
                batch.argument(i, argument, arguments[argument]);
            }
            applyCommand(batch.command(i), batch.database(i), arguments, argumentCount);
            afterCommand.run();
        }
        if (arguments.length > RETAINED_ARGUMENTS_MAX) {
            arguments = Arrays.copyOf(arguments, RETAINED_ARGUMENTS_MAX);
        }
    }

    /// Prefetches the keys of the commands from index `firstCommandIndex` on into the CPU cache.
    private void prefetch(CommandBatch batch, int firstCommandIndex) {
        int keyCount = 0;
        for (int i = firstCommandIndex;
                i < Math.min(batch.commandCount(), firstCommandIndex + PREFETCH_KEYS_MAX);
                i++) {
            if (batch.database(i) == batch.database(firstCommandIndex)) {
                batch.argument(i, batch.command(i).firstKeyIndex, prefetchedKeys[keyCount]);
                keyCount++;
            }
        }
        access.beginCommand(batch.database(firstCommandIndex), Access.BEFORE_ANY_EXPIRY);
        access.prefetch(prefetchedKeys, keyCount);
    }

    private void growArguments(int argumentCount) {
        int oldLength = arguments.length;
        arguments = Arrays.copyOf(arguments, argumentCount);
        for (int i = oldLength; i < arguments.length; i++) {
            arguments[i] = new Slice();
        }
    }

    private void lockAndRun(Command command) {
        requireArity(command);
        var handler = command.prepareBeforeLocking(call); // without locks, so that a slow library delays no reader
        if (command.usesUndeclaredKeys) {
            lockedSlots.lockAll();
        } else if (command.hasOneKey() && call.count() > command.firstKeyIndex) {
            lockedSlots.lockOnly(call.at(command.firstKeyIndex).slot());
        } else if (command.hasKeys()) {
            lockedSlots.beginSlotSet();
            command.findKeys(call, keyPositions);
            for (int k = 0; k < keyPositions.count(); k++) {
                lockedSlots.addSlotToLock(call.at(keyPositions.positionOf(k)).slot());
            }
            lockedSlots.lockAddedSlots();
        } else if (command.isWrite) {
            lockedSlots.lockAll();
        }
        try {
            runHeld(command, handler);
        } finally {
            releaseLocks();
        }
    }

    /// Parses the next commands of a record into `requests`, and returns the address after them.
    private long parseCommands(long startAddress, long endAddress) {
        requests.clear();
        reader.forgetIncompleteRequest();
        long unparsedAddress = reader.read(
                startAddress,
                endAddress,
                requests,
                endAddress - startAddress > PARSED_IN_ONE_PASS_BYTES_MAX ? 1 : Integer.MAX_VALUE);
        if (unparsedAddress == startAddress && startAddress < endAddress) {
            throw new IllegalStateException("a record is not a sequence of complete commands: "
                    + (reader.protocolError() == null ? "it ends too early" : reader.protocolError()));
        }
        return unparsedAddress;
    }

    private Command findCommand(int requestIndex) {
        return requireKnownCommand(
                commandFinder.find(requests, requestIndex),
                commandName.point(requests.argumentAddress(requestIndex, 0), requests.argumentLength(requestIndex, 0)));
    }

    private static Command requireKnownCommand(Command foundCommand, Slice name) {
        if (foundCommand == Command.UNKNOWN || foundCommand.hasSubcommands()) {
            throw new IllegalStateException("a record holds the unknown command '" + name + "'");
        }
        return foundCommand;
    }

    /// Locks the slots of the parsed commands, and of those from `unparsedAddress` on, which it parses in their
    /// place.
    private void lockRecordSlots(long unparsedAddress, long endAddress) {
        lockedSlots.beginSlotSet();
        boolean needsAllSlots = addSlotsOfParsedCommands();
        for (long parseAddress = unparsedAddress; parseAddress < endAddress; ) {
            parseAddress = parseCommands(parseAddress, endAddress);
            needsAllSlots |= addSlotsOfParsedCommands();
        }
        if (needsAllSlots) {
            lockedSlots.lockAll();
        } else {
            lockedSlots.lockAddedSlots();
        }
    }

    /// Returns whether a command needs all slots.
    private boolean addSlotsOfParsedCommands() {
        boolean needsAllSlots = false;
        for (int i = 0; i < requests.count(); i++) {
            var command = findCommand(i);
            call.resetForRequest(session, command, requests, i);
            command.findKeys(call, keyPositions);
            for (int k = 0; k < keyPositions.count(); k++) {
                lockedSlots.addSlotToLock(call.at(keyPositions.positionOf(k)).slot());
            }
            needsAllSlots |= command.usesUndeclaredKeys || (!command.hasKeys() && command.isWrite);
        }
        return needsAllSlots;
    }

    private void runParsedCommands(long beganNs) {
        for (int i = 0; i < requests.count(); i++) {
            if (System.nanoTime() - beganNs > LoopLimits.TRANSACTION_NS_MAX) {
                handOffEventLoop();
            }
            run(i);
        }
    }

    private void run(int requestIndex) {
        var command = findCommand(requestIndex);
        call.resetForRequest(session, command, requests, requestIndex);
        requireArity(command);
        runHeld(command, command.handler);
    }

    private void requireArity(Command command) {
        if (!command.acceptsArgumentCount(call.count())) {
            throw new IllegalStateException("a record holds '" + command.name + "' with " + call.count()
                    + " arguments, which is the wrong number");
        }
    }

    private void runHeld(Command command, Handler handler) {
        access.beginCommand(session.db(), Access.BEFORE_ANY_EXPIRY);
        if (MemoryCeiling.PROCESS.isOvercommitted()) {
            handOffEventLoop();
        }
        call.memory().awaitAndForceReservation(0);
        // Clients may have taken the heap while the command waited for its locks.
        access.requireHeapForMasterCommand((long) CommandMemory.OVERHEAD_BYTES_PER_ARGUMENT * call.count());
        access.setReportsChanges(isKeyspaceServedToClients && (notifier.isAnyObserverActive() || keyWaits.isActive()));
        if (call.count() > LoopLimits.ARGUMENTS_MAX) {
            handOffEventLoop();
        }
        try {
            run(command, handler, call);
        } catch (CommandException e) {
            if (onCommandFailure != null) {
                onCommandFailure.accept(command.name + ": " + e.getMessage());
                return;
            }
            if (!skipsFailedCommand.test(command.name + ": " + e.getMessage())) {
                throw new IllegalStateException("a record's '" + command.name + "' fails: " + e.getMessage(), e);
            }
        } finally {
            notifier.reportChangedKeys();
            session.reply().clear();
            if (call.count() > RETAINED_ARGUMENTS_MAX) {
                keyPositions.clear();
                access.shrinkSourceKeyArrays();
            }
        }
    }

    /// Runs the handler. An exception of the store becomes the error that a client would get.
    static void run(Command command, Handler handler, Call call) {
        try {
            handler.run(call);
        } catch (LoadTooLargeException e) {
            throw e; // as an error, it would only skip the command
        } catch (RuntimeException e) {
            var error = HandlerErrors.toErrorReply(command, e);
            throw error == CommandException.INTERNAL_ERROR ? e : error;
        } finally {
            call.memory().release();
        }
    }

    @Override
    public void onChanged(int database, Slice key, Event event) {
        notifier.onWrite(database, key, event);
    }

    @Override
    public void onSilentChange(int database, Slice key) {
        notifier.recordChangedKey(database, key);
    }

    @Override
    public void beforeSlowExpiryWork() {
        handOffEventLoop();
    }

    @Override
    public void beforeStringCopy(long bytes) {
        call.expectBytesCopied(bytes);
        call.memory().awaitAndForceReservation(bytes);
    }

    @Override
    public void beforeResultGrows(long bytes, long laterBytes) {
        call.memory().awaitAndForceReservation(bytes + laterBytes);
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
    public void beforeRemoval(int database, Slice key, Removal cause) {
        throw new IllegalStateException("nothing expires while records are applied");
    }

    @Override
    public void fieldsExpired(int database, Slice key, FieldNames fields, boolean removesKey) {
        throw new IllegalStateException("nothing expires while records are applied");
    }

    @Override
    public void flush(int database) {
        if (isKeyspaceServedToClients) {
            notifier.flushDatabaseAndNotify(database, this::keyExists);
        } else {
            keyspace.flushLocked(database);
        }
    }

    private boolean keyExists(int database, Slice key) {
        access.beginCommand(database, access.nowMs());
        return access.keys().encodingName(key) != null;
    }

    @Override
    public void swapDatabases(int one, int other) {
        if (isKeyspaceServedToClients) {
            notifier.swapDatabasesAndNotify(one, other, this::keyExists);
        } else {
            keyspace.swapDatabasesLocked(one, other);
        }
    }

    @Override
    public void blockOnKeys(Call blockedCall, AwaitedKeys awaited) {
        throw new IllegalStateException("a record holds a command that waits");
    }

    @Override
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> body) {
        if (onCommandFailure == null) {
            throw new IllegalStateException("a record holds a script");
        }
        lockedSlots.release();
        lockedSlots.lockAll();
        if (replayedScript == null) {
            replayedScript = new ReplayedScript(this, session, commandFinder, access);
        }
        replayedScript.begin(session.db(), clock.nowMs());
        body.accept(replayedScript);
    }

    @Override
    public void markNonKeyChange() {
        keyspace.countChange();
    }

    @Override
    public void runTransaction(Session queueing) {
        throw new IllegalStateException("a record holds EXEC");
    }

    @Override
    public void discardTransaction(Session queueing) {
        throw new IllegalStateException("a record holds DISCARD");
    }

    @Override
    public void watch(Session watching, Slice key) {
        throw new IllegalStateException("a record holds WATCH");
    }

    @Override
    public void unwatch(Session watching) {
        throw new IllegalStateException("a record holds UNWATCH");
    }

    @Override
    public void close() {
        access.close();
        if (replayedScript != null) {
            replayedScript.close();
        }
        call.release();
        notifier.release();
        session.reply().release();
    }
}
