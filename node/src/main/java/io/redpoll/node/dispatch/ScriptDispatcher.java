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
    static final long EXTRA_LOCK_TIMEOUT_NS = 100_000_000;
    private static final Bounds NO_SCRIPT_BOUNDS = new Bounds(ScriptFlags.UNDECLARED, false, false, () -> true);

    /// Decides the race between a script's first write and a thread that wants to kill the script.
    private enum Writes {
        ALLOWED,
        BEGUN,
        FORBIDDEN
    }

    private final Dispatcher dispatcher;
    private final CommandTimer timer;
    private final Counters counters;
    private final LongCommands longCommands;
    private final AtomicBoolean mayScriptsRunDebug;
    private final CommandFinder commandFinder;
    private final ServingState state;
    private final HeldSlots heldSlots;
    private final Router router;
    private final LoopHandoff handoff;
    private final Session session;
    private final KeyPositions keyPositions = new KeyPositions();
    private final KeyPositions declaredKeyPositions = new KeyPositions();
    private final Access access;

    private @Nullable Call innerCall;
    private @Nullable Call scriptCall;
    private Bounds bounds = NO_SCRIPT_BOUNDS;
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
            CommandTimer timer,
            ServingState state,
            CommandTable table,
            Counters counters,
            LongCommands longCommands,
            AtomicBoolean mayScriptsRunDebug,
            Access access,
            HeldSlots heldSlots,
            Router router,
            LoopHandoff handoff) {
        this.dispatcher = dispatcher;
        this.timer = timer;
        this.counters = counters;
        this.longCommands = longCommands;
        this.mayScriptsRunDebug = mayScriptsRunDebug;
        this.commandFinder = new CommandFinder(table, false);
        this.state = state;
        this.access = access;
        this.heldSlots = heldSlots;
        this.router = router;
        this.handoff = handoff;
        this.session = Session.forScripts(
                new RespWriter(ByteBufAllocator.DEFAULT),
                () -> mayMoveToWorker && mayRestart(),
                access::tryMakeRoomForMasterData);
    }

    /// Begins a script. Its time is measured from now on. Either the locks of its declared keys or all locks are held.
    ///
    /// @param hasEnoughMemory whether there is memory for writes
    void beginScript(Call newScriptCall, Bounds newBounds, boolean hasEnoughMemory) {
        scriptCall = newScriptCall;
        bounds = newBounds;
        hasMemoryForWrites = hasEnoughMemory;
        startedAtNs = timer.measurementStartNs();
        restrictionsAtStart = isFromMaster() ? 0 : state.restrictions();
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
        session.copyContextFrom(newScriptCall.session());
        session.delegation().chargeRepliesTo(newScriptCall.session());
        session.reply().setProtocol(2);
        session.replyDependencies().noteLastWritePosition(0);
    }

    private boolean isFromMaster() {
        return scriptCall != null && scriptCall.session().caller() == Caller.MASTER;
    }

    void endScript() {
        bounds = NO_SCRIPT_BOUNDS; // they refer to the script or its library, which may be removed
        session.reply().clear();
    }

    @Override
    public RespWriter reply() {
        return session.reply();
    }

    @Override
    public boolean tryForbidWrites() {
        return writeState.compareAndExchange(Writes.ALLOWED, Writes.FORBIDDEN) != Writes.BEGUN;
    }

    @Override
    public boolean mayRestart() {
        return !hasWritten && !hasPublished && bounds.variables().areUnchanged();
    }

    @Override
    public void setPropagating(boolean isEnabled) {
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
        return timer.restartMeasurement() - startedAtNs;
    }

    @Override
    public void run(Slice[] arguments, int count) {
        try {
            runCommand(arguments, count);
        } catch (CommandException e) {
            counters.countErrorReply(e.code());
            throw e;
        }
    }

    @Override
    public boolean mayRun(Slice[] arguments, int count) {
        var command = commandFinder.find(arguments, count);
        if (command == Command.UNKNOWN || !command.acceptsArgumentCount(count)) {
            throw CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        var current = reusableCallFor(command);
        current.resetForArguments(session, command, arguments, count);
        return Authorization.mayRun(current);
    }

    private void runCommand(Slice[] arguments, int count) {
        session.reply().clear();
        var command = commandFinder.find(arguments, count);
        if (command == Command.UNKNOWN || (command.hasSubcommands() && count > 1)) {
            throw CommandException.SCRIPT_UNKNOWN_COMMAND;
        }
        boolean isExempt =
                mayScriptsRunDebug.get() && command.name.equals("debug") && count > 1 && arguments[1].is("PROTOCOL");
        var refused = Admission.checkScriptCommand(
                command, count, bounds, restrictionsAtStart, hasMemoryForWrites || hasWritten, isExempt);
        if (refused != null) {
            timer.countRejection(command);
            throw refused;
        }
        var current = reusableCallFor(command);
        current.resetForArguments(session, command, arguments, count);
        if (!propagatesWrites) {
            current.journalNothing();
        }
        var forbidden = Admission.checkPermissions(current, Authorization.Context.LUA);
        if (forbidden != null) {
            timer.countRejection(command);
            throw forbidden;
        }
        boolean hadLock = heldSlots.holdsAny();
        try {
            requireLocks(command, current);
        } finally { // the script may catch the error, and keeps the lock
            if (!hadLock && heldSlots.holdsAny() && !isFromMaster()) {
                checkWritesAfterFirstLock();
            }
        }
        if (command.isWrite && writeRefusalError != null) {
            timer.countRejection(command);
            throw writeRefusalError;
        }
        if (command.isWrite
                && !hasWritten
                && writeState.compareAndExchange(Writes.ALLOWED, Writes.BEGUN) == Writes.FORBIDDEN) {
            throw CommandException.error("Script killed by user");
        }
        try {
            dispatcher.runInScript(session, command, current, Dispatcher.slotOf(command, current));
        } catch (CommandException e) {
            hasWritten |=
                    command.isWrite && (access.changeCount() > 0 || e == CommandException.REPLY_EXCEEDS_OUTPUT_LIMIT);
            throw e;
        }
        if (command.isRead) {
            trackReads(current);
        }
        if (command.isWrite) {
            hasWritten = true;
        }
        hasPublished |= command.group() == Group.PUBSUB && command.has(Flag.MAY_REPLICATE);
    }

    /// Whoever stops writes waits only for commands that hold a lock, and a script without keys begins with none.
    private void checkWritesAfterFirstLock() {
        if (state.hasRestriction(ServingState.REPLICA)) {
            writeRefusalError = CommandException.READ_ONLY;
        } else if (state.hasRestriction(Admission.WRITES_STOPPED_MASK | ServingState.MASTER_CHANGING)) {
            writeRefusalError = CommandException.SCRIPT_WRITES_STOPPED;
        }
    }

    /// Tracks the keys of a command for client-side caching. The keys that a script actually reads are tracked, not its
    /// declared keys.
    private void trackReads(Call read) {
        var script = scriptCall;
        if (script != null && script.session().tracksReadKeys()) {
            dispatcher.trackReads(read, script.session());
        }
    }

    private Call reusableCallFor(Command command) {
        var current = innerCall;
        if (current == null) {
            current = dispatcher.newCall(session, command);
            innerCall = current;
        }
        return current;
    }

    private void requireLocks(Command command, Call current) {
        if (!command.hasKeys()) {
            if (command.isRead || command.isWrite) {
                lockAllSlots();
            }
            return;
        }
        command.findKeys(current, keyPositions);
        if (state.isClusterEnabled() && !isFromMaster()) {
            requireOneSlot(command, current);
        }
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = current.at(keyPositions.positionOf(i));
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
        if (command.usesUndeclaredKeys && !state.isClusterEnabled()) {
            lockAllSlots();
        }
    }

    /// A script may use several slots, but each of its commands only one. A slot migration could not repeat it
    /// otherwise.
    private void requireOneSlot(Command command, Call current) {
        for (int i = 1; i < keyPositions.count(); i++) {
            if (current.at(keyPositions.positionOf(i)).slot()
                    != current.at(keyPositions.positionOf(0)).slot()) {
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
        if (mayRestart()) {
            throw UndeclaredKeyException.INSTANCE;
        }
        handOffLoopBeforeWaiting();
        if (!heldSlots.tryLockAllOtherSlots(EXTRA_LOCK_TIMEOUT_NS)) {
            throw CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
        }
        access.setHoldsAllLocks(true); // until the script ends
        if (state.hasRestriction(ServingState.SLOTS_FROZEN | ServingState.SLOT_OWNER_UNKNOWN)) {
            writeRefusalError = CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
            throw writeRefusalError; // another node may have the final copy of some keys
        }
    }

    private void lockUndeclaredSlot(int slot, Command command) {
        if (mayRestart()) {
            throw UndeclaredKeyException.INSTANCE;
        }
        handOffLoopBeforeWaiting();
        if (!heldSlots.tryLockExtraSlot(slot, EXTRA_LOCK_TIMEOUT_NS, () -> stillServesSlot(slot, command))) {
            throw CommandException.SCRIPT_UNDECLARED_KEY_LOCKED;
        }
    }

    /// Hands the event loop off if the script may have to wait for the lock of a slow command.
    private void handOffLoopBeforeWaiting() {
        if (longCommands.isAnyRunning()) {
            handoff.handOffIfPossible();
        }
    }

    /// Whether this node still serves a slot that the running script has just locked. If the slot is frozen, its next
    /// owner may already have the final copy.
    private boolean stillServesSlot(int slot, Command command) {
        return !state.isClusterEnabled()
                || (!state.slotMap().isFrozen(slot) && Route.checkSlot(slot, command, session, state) == null);
    }

    /// While a slot is moving, a script may use its declared keys, which were checked before it began, and other keys
    /// only if they are on this node.
    private void requireKeyOnThisNode(Slice key, Command command) {
        if (isDeclaredKey(key)) {
            return;
        }
        var slots = state.slotMap();
        boolean isHere =
                !slots.stateOf(key.slot()).isMovingKeyByKey() || access.keys().existsIn(session.db(), key);
        if (!isHere && Route.checkMovingKeys(key.slot(), command, session, state, slots, 0, 1) != null) {
            throw CommandException.SCRIPT_NON_LOCAL_KEY;
        }
    }

    private boolean isDeclaredKey(Slice key) {
        var script = scriptCall;
        if (script == null) {
            return false;
        }
        script.command().findKeys(script, declaredKeyPositions);
        for (int i = 0; i < declaredKeyPositions.count(); i++) {
            if (script.at(declaredKeyPositions.positionOf(i)).sameAs(key)) {
                return true;
            }
        }
        return false;
    }

    private void requireServedHere(int slot, Command command) {
        if (!state.isClusterEnabled()) {
            return;
        }
        if (Route.checkSlot(slot, command, session, state) != null) {
            throw CommandException.SCRIPT_NON_LOCAL_KEY;
        }
        var down = Route.checkClusterDown(restrictionsAtStart, command, state);
        if (down != null) {
            throw down;
        }
        if (firstUsedSlot == -1) {
            firstUsedSlot = slot;
        } else if (slot != firstUsedSlot && !bounds.flags().allowCrossSlotKeys()) {
            throw CommandException.SCRIPT_CROSS_SLOT;
        }
    }
}
