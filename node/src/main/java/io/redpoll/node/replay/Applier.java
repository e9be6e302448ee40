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

    /// A longer record is parsed one command at a time, because each parsed argument takes heap memory.
    private static final int PARSE_AT_ONCE_BYTES_MAX = 256 << 10;

    private final @Nullable Consumer<String> onCommandFailure;
    private final Clock clock;
    private final CommandFinder commandFinder;
    private final Keyspace keyspace;
    private final ChangeNotifier notifier;
    private final KeyWaits keyWaits;
    private final boolean servesClients;
    private final Access access;
    private final HeldSlots lockedSlots;
    private final LongCommands longCommands;
    private final Call call;
    private final Session session;
    private final RespReader reader = new RespReader(RespLimits.FROM_MASTER);
    private final Requests requests = new Requests();
    private final KeyPositions keyPositions = new KeyPositions();
    private final Slice commandName = new Slice();
    private final Slice[] prefetchedKeys = new Slice[PREFETCH_KEYS_MAX];
    private final ReceivedLibraries libraries = new ReceivedLibraries();
    private Slice[] arguments = new Slice[0];
    private @Nullable ReplayedScript script;
    private boolean defersInvalidations;

    /// Set while a slow record holds locks.
    private LongCommands.@Nullable Running longCommand;

    /// @param servesClients whether clients use the keyspace
    /// @param onCommandFailure see [Appliers#forFile]; null if every command must succeed
    Applier(
            CommandTable table,
            Keyspace keyspace,
            boolean servesClients,
            Clock clock,
            ChangeNotifier notifier,
            KeyWaits keyWaits,
            LongCommands longCommands,
            @Nullable Consumer<String> onCommandFailure) {
        this.onCommandFailure = onCommandFailure;
        this.clock = clock;
        this.commandFinder = new CommandFinder(table, true);
        this.keyspace = keyspace;
        this.notifier = notifier;
        this.keyWaits = keyWaits;
        this.servesClients = servesClients;
        this.access = keyspace.openAccess();
        this.longCommands = longCommands;
        this.lockedSlots = new HeldSlots(keyspace.locks(), longCommands);
        lockedSlots.disableTimeout();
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
        long end = address + length;
        long next = parseCommands(address, end);
        session.selectDb(db);
        try {
            if (requests.count() == 1 && next == end) {
                var command = findCommand(0);
                call.resetForRequest(session, command, requests, 0);
                lockAndRun(command);
            } else {
                runAtomically(address, next, end);
            }
        } finally {
            requests.clearAndShrinkIfLarge();
        }
        keyspace.afterReplicatedWrite();
    }

    /// Lets records share their invalidations for clients in broadcast mode, as the commands of a client's
    /// batch do. The caller must call [#sendInvalidations()] soon after each one.
    public void deferInvalidations() {
        defersInvalidations = true;
    }

    /// Sends the invalidations that wait.
    public void sendInvalidations() {
        notifier.invalidator().endBatch();
    }

    public boolean hasPendingInvalidations() {
        return notifier.invalidator().hasPendingBroadcasts();
    }

    /// @param next the address after the commands that are parsed already
    private void runAtomically(long address, long next, long end) {
        lockRecordSlots(next, end);
        long beganNs = System.nanoTime();
        try {
            if (next == end) {
                runParsedCommands(beganNs);
            } else {
                for (long at = address; at < end; ) {
                    at = parseCommands(at, end);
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
        if (longCommand == null && servesClients && lockedSlots.holdsAny()) {
            longCommand = longCommands.begin(lockedSlots.holdsAll());
            lockedSlots.markHeldBySlowCommand();
        }
    }

    private void releaseLocks() {
        lockedSlots.release();
        if (!defersInvalidations) {
            sendInvalidations();
        }
        var ended = longCommand;
        if (ended != null) {
            longCommand = null;
            lockedSlots.unmarkHeldBySlowCommand();
            ended.end();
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
        int done = 0;
        do {
            done += applyNextCommand(address + done, length - done);
        } while (requests.count() > 0);
        return done;
    }

    /// Parses only one command, because each parsed argument takes heap memory.
    private int applyNextCommand(long address, int length) {
        if (!CommandMemory.heapHasRoomFor(reader.parsedArgumentCount())) {
            throw new IllegalStateException("the snapshot has a command with too many arguments for the heap");
        }
        requests.clear();
        long end = reader.read(address, address + length, requests, 1);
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
            if (!servesClients && command.name.equals("function|load")) {
                libraries.add(call.at(call.count() - 1));
            } else {
                access.requireRoomUnderLoadLimit(end - address);
                lockAndRun(command);
            }
        }
        return (int) (end - address);
    }

    /// The source code of the function libraries that were in the applied data.
    public List<byte[]> librarySources() {
        return libraries.sources();
    }

    /// Finds the command that the arguments name.
    ///
    /// @param count the number of arguments, including the command name, which comes first
    /// @throws IllegalArgumentException if the command is unknown or has the wrong number of arguments
    Command findCommand(Slice[] arguments, int count) {
        var command = commandFinder.find(arguments, count);
        if (command == Command.UNKNOWN || command.hasSubcommands()) {
            throw new IllegalArgumentException("unknown command '" + arguments[0] + "'");
        }
        if (!command.acceptsArgumentCount(count)) {
            throw new IllegalArgumentException("wrong number of arguments for '" + command.name + "'");
        }
        return command;
    }

    /// Applies one command of a file.
    void applyCommand(Command command, int db, Slice[] arguments, int count) {
        session.selectDb(db);
        call.resetForArguments(session, command, arguments, count);
        lockAndRun(command);
    }

    /// Applies commands of a file that have one key each.
    void applyBatch(CommandBatch batch, Runnable afterCommand) {
        for (int i = 0; i < batch.count(); i++) {
            if (i % PREFETCH_KEYS_MAX == 0) {
                prefetch(batch, i);
            }
            int count = batch.argumentCount(i);
            if (count > arguments.length) {
                growArguments(count);
            }
            for (int argument = 0; argument < count; argument++) {
                batch.argument(i, argument, arguments[argument]);
            }
            applyCommand(batch.command(i), batch.database(i), arguments, count);
            afterCommand.run();
        }
        if (arguments.length > RETAINED_ARGUMENTS_MAX) {
            arguments = Arrays.copyOf(arguments, RETAINED_ARGUMENTS_MAX);
        }
    }

    /// Prefetches the keys of the commands from index `first` on into the CPU cache.
    private void prefetch(CommandBatch batch, int first) {
        int count = 0;
        for (int i = first; i < Math.min(batch.count(), first + PREFETCH_KEYS_MAX); i++) {
            if (batch.database(i) == batch.database(first)) {
                batch.argument(i, batch.command(i).firstKey, prefetchedKeys[count]);
                count++;
            }
        }
        access.beginCommand(batch.database(first), Access.BEFORE_ANY_EXPIRY);
        access.prefetch(prefetchedKeys, count);
    }

    private void growArguments(int count) {
        int length = arguments.length;
        arguments = Arrays.copyOf(arguments, count);
        for (int i = length; i < arguments.length; i++) {
            arguments[i] = new Slice();
        }
    }

    private void lockAndRun(Command command) {
        requireArity(command);
        var handler = command.prepareBeforeLocking(call); // without locks, so that a slow library delays no reader
        if (command.usesUndeclaredKeys) {
            lockedSlots.lockAll();
        } else if (command.hasOneKey() && call.count() > command.firstKey) {
            lockedSlots.lockOnly(call.at(command.firstKey).slot());
        } else if (command.hasKeys()) {
            lockedSlots.beginSlotSet();
            command.findKeys(call, keyPositions);
            for (int k = 0; k < keyPositions.count(); k++) {
                lockedSlots.add(call.at(keyPositions.positionOf(k)).slot());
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
    private long parseCommands(long from, long end) {
        requests.clear();
        reader.forgetIncompleteRequest();
        long next = reader.read(from, end, requests, end - from > PARSE_AT_ONCE_BYTES_MAX ? 1 : Integer.MAX_VALUE);
        if (next == from && from < end) {
            throw new IllegalStateException("a record is not a sequence of complete commands: "
                    + (reader.protocolError() == null ? "it ends too early" : reader.protocolError()));
        }
        return next;
    }

    private Command findCommand(int request) {
        return requireKnownCommand(
                commandFinder.find(requests, request),
                commandName.point(requests.argumentAddress(request, 0), requests.argumentLength(request, 0)));
    }

    private static Command requireKnownCommand(Command found, Slice name) {
        if (found == Command.UNKNOWN || found.hasSubcommands()) {
            throw new IllegalStateException("a record holds the unknown command '" + name + "'");
        }
        return found;
    }

    /// Locks the slots of the parsed commands, and of those from `next` on, which it parses in their place.
    private void lockRecordSlots(long next, long end) {
        lockedSlots.beginSlotSet();
        boolean needsAllSlots = addSlotsOfParsedCommands();
        for (long at = next; at < end; ) {
            at = parseCommands(at, end);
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
                lockedSlots.add(call.at(keyPositions.positionOf(k)).slot());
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

    private void run(int request) {
        var command = findCommand(request);
        call.resetForRequest(session, command, requests, request);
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
        call.memory().awaitRoom(0);
        // Clients may have taken the heap while the command waited for its locks.
        access.requireHeapForMasterCommand((long) CommandMemory.BYTES_PER_ARGUMENT * call.count());
        access.setReportsChanges(servesClients && (notifier.isAnyObserverActive() || keyWaits.isActive()));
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
            throw new IllegalStateException("a record's '" + command.name + "' fails: " + e.getMessage(), e);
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
        call.memory().awaitRoom(bytes);
    }

    @Override
    public void beforeResultGrows(long bytes, long laterBytes) {
        call.memory().awaitRoom(bytes + laterBytes);
    }

    @Override
    public void onAdditionalEvent(int database, Slice key, Event event) {
        notifier.onEvent(database, key, event);
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal why) {
        throw new IllegalStateException("nothing expires while records are applied");
    }

    @Override
    public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {
        throw new IllegalStateException("nothing expires while records are applied");
    }

    @Override
    public void flush(int database) {
        if (servesClients) {
            notifier.flushDatabase(database, this::keyExists);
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
        if (servesClients) {
            notifier.swapDatabases(one, other, this::keyExists);
        } else {
            keyspace.swapDatabasesLocked(one, other);
        }
    }

    @Override
    public void blockOnKeys(Call waiting, AwaitedKeys awaited) {
        throw new IllegalStateException("a record holds a command that waits");
    }

    @Override
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> body) {
        if (onCommandFailure == null) {
            throw new IllegalStateException("a record holds a script");
        }
        lockedSlots.release();
        lockedSlots.lockAll();
        if (script == null) {
            script = new ReplayedScript(this, session, commandFinder, access);
        }
        script.begin(session.db(), clock.nowMs());
        body.accept(script);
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
        if (script != null) {
            script.close();
        }
        call.release();
        notifier.release();
        session.reply().release();
    }
}
