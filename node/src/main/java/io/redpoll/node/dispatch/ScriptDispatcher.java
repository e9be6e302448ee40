package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.command.UndeclaredKeyException;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Runs the commands of a script: the locks are held already, and the changes of all commands become one journal
/// record. Each event loop has one instance.
///
/// A script that has used only its declared keys in earlier runs locks only their slots. If it then uses another key
/// before it has changed anything, it restarts with all slots locked, which has no visible effect. Otherwise it
/// waits for the extra lock with a timeout, because two such scripts could deadlock.
final class ScriptDispatcher implements ScriptCalls {
    static final long UNDECLARED_LOCK_TIMEOUT_NS = 100_000_000;
    private static final Bounds NO_SCRIPT_BOUNDS = new Bounds(ScriptFlags.UNDECLARED, false, false, () -> true);

    /// Decides the race between a script's first write and a thread that wants to kill the script.
    private enum Writes {
        ALLOWED,
        BEGUN,
        FORBIDDEN
    }

    private final Dispatcher dispatcher;
    private final CommandTimer commandTimer;
    private final Counters counters;
    private final LongCommands longRunningCommands;
    private final AtomicBoolean mayScriptsRunDebug;
    private final CommandFinder commandFinder;
    private final ServingState servingState;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff loopHandoff;
    private final Session scriptSession;
    private final KeyPositions keyPositions = new KeyPositions();
    private final KeyPositions declaredKeyPositions = new KeyPositions();
    private final Access access;

    private @Nullable Call reusableCommandCall;
    private @Nullable Call scriptCall;
    private Bounds scriptBounds = NO_SCRIPT_BOUNDS;
    private final BitSet declaredSlots = new BitSet();
    private int restrictionsAtStart;
    private boolean hasMemoryForWrites;
    private long startedAtNs;
    private final AtomicReference<Writes> writeState = new AtomicReference<>(Writes.ALLOWED);

    /// Whether a write has run. Unlike in [#writeState], one that may still move to a worker thread does not
    /// count.
    private boolean hasWritten;
    private boolean hasPublished;
    private boolean mayMoveToWorker;
    private boolean usedOnlyDeclaredKeys;
    private boolean propagatesWrites;
    private int firstUsedSlot;

    /// Set if writes were stopped before the script had their locks. It lasts until the script ends.
    private @Nullable CommandException writeRefusalError;

    ScriptDispatcher(
            Dispatcher dispatcher,
            CommandTimer commandTimer,
            ServingState servingState,
            CommandTable table,
            Counters counters,
            LongCommands longRunningCommands,
            AtomicBoolean mayScriptsRunDebug,
            Access access,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff loopHandoff) {
        this.dispatcher = dispatcher;
        this.commandTimer = commandTimer;
        this.counters = counters;
        this.longRunningCommands = longRunningCommands;
        this.mayScriptsRunDebug = mayScriptsRunDebug;
        this.commandFinder = new CommandFinder(table, false);
        this.servingState = servingState;
        this.access = access;
        this.heldSlots = heldSlots;
        this.router = router;
        this.loopHandoff = loopHandoff;
        this.scriptSession = Session.forScripts(
                new RespWriter(ByteBufAllocator.DEFAULT),
                () -> mayMoveToWorker && mayRestartScript(),
                access::tryMakeRoomForMasterData);
    }

    /// Begins a script. Its time is measured from now on. Either the locks of its declared keys or all locks are held.
    ///
    /// @param hasEnoughMemory whether there is memory for writes
    void beginScript(Call newScriptCall, Bounds newBounds, boolean hasEnoughMemory) {
        scriptCall = newScriptCall;
        scriptBounds = newBounds;
        hasMemoryForWrites = hasEnoughMemory;
        startedAtNs = commandTimer.measurementStartNs();
        restrictionsAtStart = isFromMaster() ? 0 : servingState.restrictions();
        if (servingState.acceptsLocalWrites()) {
            restrictionsAtStart &= ServingState.STALE_REPLICA; // the others concern the journal
        }
        writeRefusalError = null;
        writeState.setRelease(Writes.ALLOWED);
        hasWritten = false;
        hasPublished = false;
        usedOnlyDeclaredKeys = true;
        propagatesWrites = true;
        declaredSlots.clear();
        newScriptCall.command().findKeys(newScriptCall, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            declaredSlots.set(newScriptCall.at(keyPositions.positionOf(i)).slot());
        }
        firstUsedSlot = keyPositions.count() > 0
                ? newScriptCall.at(keyPositions.positionOf(0)).slot()
                : -1;
        mayMoveToWorker = newScriptCall.mayMoveToWorker();
        scriptSession.copyContextFrom(newScriptCall.session());
        scriptSession.delegation().chargeRepliesTo(newScriptCall.session());
        scriptSession.reply().setProtocol(2);
        scriptSession.replyDependencies().noteLastWritePosition(0);
    }

    private boolean isFromMaster() {
        return scriptCall != null && scriptCall.session().caller() == Caller.MASTER;
    }

    void endScript() {
        scriptBounds = NO_SCRIPT_BOUNDS; // they refer to the script or its library, which may be removed
        scriptSession.reply().clear();
    }

    @Override
    public RespWriter commandReply() {
        return scriptSession.reply();
    }

    @Override
    public boolean tryForbidWrites() {
        return writeState.compareAndExchange(Writes.ALLOWED, Writes.FORBIDDEN) != Writes.BEGUN;
    }

    @Override
    public boolean mayRestartScript() {
        return !hasWritten && !hasPublished && scriptBounds.scriptVariables().areUnchanged();
    }

    @Override
    public void setWritesReplicated(boolean isEnabled) {
        propagatesWrites = isEnabled;
    }

    @Override
    public boolean usedOnlyDeclaredKeys() {
        return usedOnlyDeclaredKeys;
    }

    @Override
    public long startedAtNs() {
        return startedAtNs;
    }

    @Override
    public long elapsedNs() {
        return commandTimer.restartMeasurement() - startedAtNs;
    }

    @Override
    public void run(Slice[] arguments, int count) {
        try {
            runCommand(arguments, count);
        } catch (CommandException e) {
            counters.countErrorReply(e.errorCode());
            throw e;
        }
    }

    @Override
    public boolean isCommandPermitted(Slice[] arguments, int count) {
        var command = commandFinder.find(arguments, count);
        if (command == Command.UNKNOWN || (command.hasSubcommands() && count > 1)) {
            throw CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        if (!command.acceptsArgumentCount(count)) {
            throw CommandException.SCRIPT_WRONG_ARITY;
        }
        var commandCall = reusableCallFor(command);
        commandCall.resetForArguments(scriptSession, command, arguments, count);
        return Authorization.mayRun(commandCall);
    }

    private void runCommand(Slice[] arguments, int count) {
        scriptSession.reply().clear();
        var command = commandFinder.find(arguments, count);
        if (command == Command.UNKNOWN) {
            throw CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        if (command.hasSubcommands() && count > 1) {
            throw access.dialect().has(Behavior.SCRIPT_ERROR_NAMES_UNKNOWN_SUBCOMMAND)
                    ? CommandException.unknownSubcommand(command.name, arguments[1])
                    : CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        boolean isExemptFromNoScript =
                mayScriptsRunDebug.get() && command.name.equals("debug") && count > 1 && arguments[1].is("PROTOCOL");
        var refusalError = Admission.checkScriptCommand(
                command,
                count,
                scriptBounds,
                restrictionsAtStart,
                hasMemoryForWrites || hasWritten,
                isExemptFromNoScript);
        if (refusalError == CommandException.READ_ONLY
                && command.hasKeys()
                && servingState.isClusterEnabled()
                && access.dialect().has(Behavior.SCRIPT_WRITE_ON_CLUSTER_REPLICA_IS_NON_LOCAL)) {
            refusalError = CommandException.SCRIPT_NON_LOCAL_KEY;
        }
        if (refusalError != null) {
            commandTimer.countRejection(command);
            throw refusalError;
        }
        var commandCall = reusableCallFor(command);
        commandCall.resetForArguments(scriptSession, command, arguments, count);
        if (!propagatesWrites) {
            commandCall.journalNothing();
        }
        var permissionError = Admission.checkPermissions(commandCall, Authorization.Context.LUA);
        if (permissionError != null) {
            commandTimer.countRejection(command);
            throw permissionError;
        }
        boolean hadLock = heldSlots.holdsAny();
        try {
            acquireLocksFor(command, commandCall);
        } finally { // the script may catch the error, and keeps the lock
            if (!hadLock && heldSlots.holdsAny() && !isFromMaster()) {
                updateWriteRefusalAfterLock();
            }
        }
        if (command.isWrite && writeRefusalError != null) {
            commandTimer.countRejection(command);
            throw writeRefusalError;
        }
        if (command.isWrite
                && !hasWritten
                && writeState.compareAndExchange(Writes.ALLOWED, Writes.BEGUN) == Writes.FORBIDDEN) {
            throw CommandException.error("Script killed by user");
        }
        try {
            dispatcher.runInScript(scriptSession, command, commandCall, Dispatcher.slotOf(command, commandCall));
        } catch (CommandException e) {
            hasWritten |=
                    command.isWrite && (access.changeCount() > 0 || e == CommandException.REPLY_EXCEEDS_OUTPUT_LIMIT);
            throw e;
        }
        if (command.isRead) {
            trackReads(commandCall);
        }
        if (command.isWrite) {
            hasWritten = true;
        }
        hasPublished |= command.group() == Group.PUBSUB && command.has(Flag.MAY_REPLICATE);
    }

    /// Whoever stops writes waits only for commands that hold a lock, and a script without keys begins with none.
    private void updateWriteRefusalAfterLock() {
        if (Admission.isReadOnlyReplica(servingState)) {
            writeRefusalError = CommandException.READ_ONLY;
        } else if (Admission.areClientWritesStopped(servingState)
                || servingState.hasRestriction(ServingState.MASTER_CHANGING)) {
            writeRefusalError = CommandException.SCRIPT_WRITES_STOPPED;
        }
    }

    /// Tracks the keys of a command for client-side caching. The keys that a script actually reads are tracked, not its
    /// declared keys.
    private void trackReads(Call readCall) {
        var runningScriptCall = scriptCall;
        if (runningScriptCall != null && runningScriptCall.session().tracksReadKeys()) {
            dispatcher.trackReads(readCall, runningScriptCall.session());
        }
    }

    private Call reusableCallFor(Command command) {
        var commandCall = reusableCommandCall;
        if (commandCall == null) {
            commandCall = dispatcher.newCall(scriptSession, command);
            reusableCommandCall = commandCall;
        }
        return commandCall;
    }

    private void acquireLocksFor(Command command, Call commandCall) {
        if (!command.hasKeys()) {
            if (command.isRead || command.isWrite) {
                lockAllSlots();
            }
            return;
        }
        command.findKeys(commandCall, keyPositions);
        if (servingState.isClusterEnabled() && !isFromMaster()) {
            requireOneSlot(command, commandCall);
        }
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = commandCall.at(keyPositions.positionOf(i));
            int slot = key.slot();
            requireServedHere(slot, command);
            usedOnlyDeclaredKeys &= declaredSlots.get(slot);
            if (!heldSlots.holds(slot)) {
                lockUndeclaredSlot(slot, command);
            }
            if (router.maySlotHaveMoved(slot)) {
                requireKeyOnThisNode(key, command);
            }
        }
        if (command.usesUndeclaredKeys && !servingState.isClusterEnabled()) {
            lockAllSlots();
        }
    }

    /// A script may use several slots, but each of its commands only one. A slot migration could not repeat it
    /// otherwise.
    private void requireOneSlot(Command command, Call commandCall) {
        for (int i = 1; i < keyPositions.count(); i++) {
            if (commandCall.at(keyPositions.positionOf(i)).slot()
                    != commandCall.at(keyPositions.positionOf(0)).slot()) {
                throw CommandException.error("Command '" + command.name
                        + "' in script attempted to access keys that don't hash to the same slot");
            }
        }
    }

    private void lockAllSlots() {
        usedOnlyDeclaredKeys = false;
        if (heldSlots.holdsAll()) {
            return;
        }
        if (mayRestartScript()) {
            throw UndeclaredKeyException.INSTANCE;
        }
        handOffLoopBeforeWaiting();
        if (!heldSlots.tryLockAllOtherSlots(UNDECLARED_LOCK_TIMEOUT_NS)) {
            throw CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
        }
        access.setHoldsAllLocks(true); // until the script ends
        if (servingState.hasRestriction(ServingState.SLOTS_FROZEN | ServingState.SLOT_OWNER_UNKNOWN)) {
            writeRefusalError = CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
            throw writeRefusalError; // another node may have the final copy of some keys
        }
    }

    private void lockUndeclaredSlot(int slot, Command command) {
        if (mayRestartScript()) {
            throw UndeclaredKeyException.INSTANCE;
        }
        handOffLoopBeforeWaiting();
        if (!heldSlots.tryLockExtraSlot(slot, UNDECLARED_LOCK_TIMEOUT_NS, () -> stillServesSlot(slot, command))) {
            throw CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
        }
    }

    /// Hands the event loop off if the script may have to wait for the lock of a slow command.
    private void handOffLoopBeforeWaiting() {
        if (longRunningCommands.isAnyRunning()) {
            loopHandoff.handOffIfPossible();
        }
    }

    /// Whether this node still serves a slot that the running script has just locked. If the slot is frozen, its next
    /// owner may already have the final copy.
    private boolean stillServesSlot(int slot, Command command) {
        return !servingState.isClusterEnabled()
                || (!servingState.slotMap().isFrozen(slot)
                        && Route.checkSlot(slot, command, scriptSession, servingState) == null);
    }

    /// While a slot is moving, a script may use its declared keys, which were checked before it began, and other keys
    /// only if they are on this node.
    private void requireKeyOnThisNode(Slice key, Command command) {
        if (isDeclaredKey(key)) {
            return;
        }
        var slotMap = servingState.slotMap();
        boolean isKeyOnThisNode =
                !slotMap.stateOf(key.slot()).isMovingKeyByKey() || access.keys().existsIn(scriptSession.db(), key);
        if (!isKeyOnThisNode
                && Route.checkMovingKeys(key.slot(), command, scriptSession, servingState, slotMap, 0, 1) != null) {
            throw CommandException.SCRIPT_NON_LOCAL_KEY;
        }
    }

    private boolean isDeclaredKey(Slice key) {
        var runningScriptCall = scriptCall;
        if (runningScriptCall == null) {
            return false;
        }
        runningScriptCall.command().findKeys(runningScriptCall, declaredKeyPositions);
        for (int i = 0; i < declaredKeyPositions.count(); i++) {
            if (runningScriptCall.at(declaredKeyPositions.positionOf(i)).sameAs(key)) {
                return true;
            }
        }
        return false;
    }

    private void requireServedHere(int slot, Command command) {
        if (!servingState.isClusterEnabled()) {
            return;
        }
        if (Route.checkSlot(slot, command, scriptSession, servingState) != null) {
            throw CommandException.SCRIPT_NON_LOCAL_KEY;
        }
        var clusterDownError = Route.checkClusterDown(restrictionsAtStart, command, servingState);
        if (clusterDownError != null) {
            throw clusterDownError;
        }
        if (firstUsedSlot == -1) {
            firstUsedSlot = slot;
        } else if (slot != firstUsedSlot && !scriptBounds.flags().allowCrossSlotKeys()) {
            throw CommandException.SCRIPT_CROSS_SLOT;
        }
    }
}
