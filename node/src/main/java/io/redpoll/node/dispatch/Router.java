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
    private final ServingState state;
    private final Journal journal;
    private final HeldSlots held;
    private final MovingKeys moving;
    private final KeysInTransit inTransit;
    private final KeyPositions positions = new KeyPositions();

    /// The serial number of the map that was used to route the batch's commands. If it has changed since, a command
    /// is routed again when its slot is locked.
    private long mapSerial;

    Router(ServingState state, Journal journal, HeldSlots held, MovingKeys moving, KeysInTransit inTransit) {
        this.state = state;
        this.journal = journal;
        this.held = held;
        this.moving = moving;
        this.inTransit = inTransit;
    }

    void beginBatch() {
        mapSerial = state.slots().serial();
    }

    /// The keys that [#addSlots] has found last.
    KeyPositions positions() {
        return positions;
    }

    /// Locks the slot of a command with one key, after [#routeTo].
    void lockSlot(int slot, Call call) {
        requireKeysThawed(call);
        held.hold(slot);
        requireStillMaster(slot, call.command(), call.session());
        if (mayHaveMoved(slot)) {
            requireKeys(call.command(), call, call.session());
        }
    }

    /// Routes a command with several keys and locks their slots, after [#addSlots].
    void lockAdded(Call call) {
        var command = call.command();
        var session = call.session();
        route(command, session);
        requireKeysThawed(call);
        lock(command);
        requireStillMaster(held.onlySlot(), command, session);
        requireFoundKeys(call);
    }

    /// Replaces the locks of a script's keys by all locks. The keys may move to another node in between.
    void widenToAll(Call call) {
        held.holdAll();
        call.command().findKeys(call, positions);
        requireFoundKeys(call);
    }

    private void requireFoundKeys(Call call) {
        if (positions.count() > 0 && mayHaveMoved(call.at(positions.at(0)).slot())) {
            requireKeys(call.command(), call, call.session());
        }
    }

    /// Locks all slots, for a write without keys.
    void lockAll(Call call) {
        held.holdAll();
        requireStillMaster(Frame.NO_SLOT, call.command(), call.session());
        requireNothingFrozen();
    }

    /// Locks the slots that were added, or all slots if the command may use keys in other slots.
    private void lock(Command command) {
        if (command.looksElsewhere && !state.isClusterEnabled()) {
            held.holdAll();
        } else {
            held.lockAdded();
        }
    }

    void addSlots(Command command, Call call) {
        command.findKeys(call, positions);
        for (int i = 0; i < positions.count(); i++) {
            held.add(call.at(positions.at(i)).slot());
        }
    }

    /// In cluster mode: checks that all keys of the command are in one slot, and that this node serves it.
    private void route(Command command, Session session) {
        if (!state.isClusterEnabled() || positions.count() == 0) {
            return;
        }
        if (!held.isOneSlot()) {
            throw CommandException.CROSS_SLOT;
        }
        routeTo(held.firstAdded(), command, session);
    }

    void routeTo(int slot, Command command, Session session) {
        if (state.isClusterEnabled()) {
            var redirect = Route.check(slot, command, session, state);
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
        int restrictions = state.restrictions();
        if (!command.isWrite
                || (restrictions & (ServingState.REPLICA | ServingState.LOADING | ServingState.STANDS_STILL)) == 0) {
            return;
        }
        var refused = Route.checkMaster(restrictions, slot, command, session, state, journal);
        if (refused != null) {
            held.release();
            throw refused;
        }
    }

    /// Holds the command back if any slot is frozen. Called with all locks held, before a command that may change any
    /// key.
    void requireNothingFrozen() {
        int restrictions = state.restrictions();
        if ((restrictions & (ServingState.SLOTS_FROZEN | ServingState.SLOTS_IN_DOUBT)) != 0) {
            held.release();
            throw Route.frozenSlotOutcome(restrictions);
        }
    }

    /// Holds a client's write back while MIGRATE has frozen one of its keys. No lock is needed: MIGRATE notices a
    /// write that has just passed, and sends the key again.
    void requireKeysThawed(Call call) {
        if (inTransit.isAnyFrozen() && call.session().caller() == Caller.CLIENT && writesFrozenKey(call)) {
            throw Route.IN_TRANSIT;
        }
    }

    private boolean writesFrozenKey(Call call) {
        var command = call.command();
        if (!command.mayWrite(call) || Route.movesKeys(command, call.session())) {
            return false;
        }
        command.findKeys(call, positions);
        for (int i = 0; i < positions.count(); i++) {
            if (inTransit.isFrozen(call.session().db(), call.at(positions.at(i)))) {
                return true;
            }
        }
        return false;
    }

    /// Whether a command must be routed again now that its slot is locked. That is the case if the slot's keys are
    /// moving, if the map has changed since routing, or if this node has stepped down and the map does not show it
    /// yet.
    boolean mayHaveMoved(int slot) {
        if (!state.isClusterEnabled()) {
            return false;
        }
        var slots = state.slots();
        return slots.serial() != mapSerial
                || !slots.isSettled(slot)
                || (state.is(ServingState.REPLICA) && slots.isMaster());
    }

    /// Routes a command again with its slot locked. If the slot's keys are moving, the route depends on which keys are
    /// here.
    private void requireKeys(Command command, Call call, Session session) {
        moving.begin();
        moving.add(call);
        requireKeys(moving, command, session);
    }

    /// @param keys the keys of a command, or of all commands of a transaction
    void requireKeys(MovingKeys keys, Command command, Session session) {
        var redirect = Route.checkKeys(keys, command, session, state);
        if (redirect != null) {
            held.release();
            throw redirect;
        }
    }

    /// Adds the slots of a queued command to the set of slots to lock. In cluster mode, all commands of a transaction
    /// must work on one slot, which this node serves.
    ///
    /// @return that slot; [Frame#NO_SLOT] if cluster mode is off or the command has no keys
    int addRouted(Session session, Command command, Call call) {
        addSlots(command, call);
        route(command, session);
        return state.isClusterEnabled() && positions.count() > 0 ? held.firstAdded() : Frame.NO_SLOT;
    }
}
