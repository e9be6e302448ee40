package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;

/// Locks the slots of a command, and checks before and after that whether this node may run it. A check that fails
/// throws the redirection or error of [Route]. Each dispatcher has one instance.
final class Router {
    private final ServingState servingState;
    private final Journal journal;
    private final HeldSlots heldSlots;
    private final MovingKeys movingKeys;
    private final KeysInTransit keysInTransit;
    private final KeyPositions keyPositions = new KeyPositions();

    /// The serial number of the map that was used to route the batch's commands. If it has changed since, a command
    /// is routed again when its slot is locked.
    private long slotMapIdAtBatchStart;

    Router(
            ServingState servingState,
            Journal journal,
            HeldSlots heldSlots,
            MovingKeys movingKeys,
            KeysInTransit keysInTransit) {
        this.servingState = servingState;
        this.journal = journal;
        this.heldSlots = heldSlots;
        this.movingKeys = movingKeys;
        this.keysInTransit = keysInTransit;
    }

    void beginBatch() {
        slotMapIdAtBatchStart = servingState.slotMap().instanceId();
    }

    /// The keys that [#addKeySlots] has found last.
    KeyPositions keyPositions() {
        return keyPositions;
    }

    /// Locks the slot of a command with one key, after [#requireSlotServedHere].
    void lockSlot(int slot, Call call) {
        requireKeysNotFrozen(call);
        heldSlots.lockOnly(slot);
        requireStillMaster(slot, call.command(), call.session());
        if (maySlotHaveMoved(slot)) {
            requireKeysOnThisNode(call.command(), call, call.session());
        }
    }

    /// Routes a command with several keys and locks their slots, after [#addKeySlots].
    void routeAndLockAddedSlots(Call call) {
        var command = call.command();
        var session = call.session();
        routeAddedSlots(command, session, call);
        requireKeysNotFrozen(call);
        lockAddedOrAllSlots(command);
        requireStillMaster(heldSlots.soleSlotOrNone(), command, session);
        rerouteIfKeysMayHaveMoved(call);
    }

    /// Replaces the locks of a script's keys by all locks. The keys may move to another node in between.
    void widenLocksToAllSlots(Call call) {
        heldSlots.lockAll();
        call.command().findKeys(call, keyPositions);
        rerouteIfKeysMayHaveMoved(call);
    }

    private void rerouteIfKeysMayHaveMoved(Call call) {
        if (keyPositions.count() > 0
                && maySlotHaveMoved(call.at(keyPositions.positionOf(0)).slot())) {
            requireKeysOnThisNode(call.command(), call, call.session());
        }
    }

    /// Locks all slots, for a write without keys.
    void lockAll(Call call) {
        heldSlots.lockAll();
        requireStillMaster(Frame.NO_SLOT, call.command(), call.session());
        requireNoFrozenSlots();
    }

    /// Locks the slots that were added, or all slots if the command may use keys in other slots.
    private void lockAddedOrAllSlots(Command command) {
        if (command.usesUndeclaredKeys && !servingState.isClusterEnabled()) {
            heldSlots.lockAll();
        } else {
            heldSlots.lockAddedSlots();
        }
    }

    void addKeySlots(Command command, Call call) {
        command.findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            heldSlots.addSlotToLock(call.at(keyPositions.positionOf(i)).slot());
        }
    }

    /// In cluster mode: checks that all keys of the command are in one slot, and that this node serves it.
    private void routeAddedSlots(Command command, Session session, Call call) {
        if (!servingState.isClusterEnabled() || keyPositions.count() == 0) {
            return;
        }
        if (!heldSlots.hasSingleAddedSlot()) {
            throw CommandException.CROSS_SLOT;
        }
        requireSlotServedHere(heldSlots.firstAddedSlot(), command, session);
        if (session.options().isReadonly()) {
            var redirect = Route.checkScriptOfReadonlyClient(heldSlots.firstAddedSlot(), call, servingState);
            if (redirect != null) {
                throw redirect;
            }
        }
    }

    void requireSlotServedHere(int slot, Command command, Session session) {
        if (servingState.isClusterEnabled()) {
            var redirect = Route.checkSlot(slot, command, session, servingState);
            if (redirect != null) {
                throw redirect;
            }
        }
    }

    /// Checks again, with the lock held, that this node may write. This is needed because a thread that stops writes
    /// first sets the restriction, and then takes and releases each lock.
    ///
    /// @param slot the command's slot; [Frame#NO_SLOT] if the command works on more than one
    void requireStillMaster(int slot, Command command, Session session) {
        int restrictions = servingState.restrictions();
        if (!command.isWrite
                || (restrictions & (ServingState.REPLICA | ServingState.LOADING | ServingState.ANY_WRITE_PAUSE)) == 0) {
            return;
        }
        var refusalError = Route.checkStillMaster(restrictions, slot, command, session, servingState, journal);
        if (refusalError != null) {
            heldSlots.release();
            throw refusalError;
        }
    }

    /// Holds the command back if any slot is frozen. Called with all locks held, before a command that may change any
    /// key.
    void requireNoFrozenSlots() {
        int restrictions = servingState.restrictions();
        if ((restrictions & (ServingState.SLOTS_FROZEN | ServingState.SLOT_OWNER_UNKNOWN)) != 0) {
            heldSlots.release();
            throw Route.frozenSlotError(restrictions);
        }
    }

    /// Holds a client's write back while MIGRATE has frozen one of its keys. No lock is needed: MIGRATE notices a
    /// write that has just passed, and sends the key again.
    void requireKeysNotFrozen(Call call) {
        if (keysInTransit.isAnyFrozen() && call.session().caller() == Caller.CLIENT && writesFrozenKey(call)) {
            throw Route.KEY_IN_TRANSIT;
        }
    }

    private boolean writesFrozenKey(Call call) {
        var command = call.command();
        if (!command.mayWrite(call) || Route.isKeyMigrationCommand(command, call.session())) {
            return false;
        }
        command.findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            if (keysInTransit.isFrozen(call.session().db(), call.at(keyPositions.positionOf(i)))) {
                return true;
            }
        }
        return false;
    }

    /// Whether a command must be routed again now that its slot is locked. That is the case if the slot's keys are
    /// moving, if the map has changed since routing, or if this node has stepped down and the map does not show it
    /// yet.
    boolean maySlotHaveMoved(int slot) {
        if (!servingState.isClusterEnabled()) {
            return false;
        }
        var slotMap = servingState.slotMap();
        return slotMap.instanceId() != slotMapIdAtBatchStart
                || !slotMap.isOwnedAndNotFrozen(slot)
                || (servingState.hasRestriction(ServingState.REPLICA) && slotMap.isMaster());
    }

    /// Routes a command again with its slot locked. If the slot's keys are moving, the route depends on which keys are
    /// here.
    private void requireKeysOnThisNode(Command command, Call call, Session session) {
        movingKeys.reset();
        movingKeys.addKeysOf(call);
        requireKeysOnThisNode(movingKeys, command, session);
    }

    /// @param movingKeys the keys of a command, or of all commands of a transaction
    void requireKeysOnThisNode(MovingKeys movingKeys, Command command, Session session) {
        var redirect = Route.checkKeys(movingKeys, command, session, servingState);
        if (redirect != null) {
            heldSlots.release();
            throw redirect;
        }
    }

    /// Adds the slots of a queued command to the set of slots to lock. In cluster mode, all commands of a transaction
    /// must work on one slot, which this node serves.
    ///
    /// @return that slot; [Frame#NO_SLOT] if cluster mode is off or the command has no keys
    int addSlotsAndRoute(Session session, Command command, Call call) {
        addKeySlots(command, call);
        routeAddedSlots(command, session, call);
        return servingState.isClusterEnabled() && keyPositions.count() > 0 ? heldSlots.firstAddedSlot() : Frame.NO_SLOT;
    }
}
