package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Flag;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.HashSlot;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Decides where a command on a slot runs in cluster mode: on this node, or on the one to which the client is
/// redirected.
@SuppressWarnings("StaticAssignmentOfThrowable") // without a stack trace, one instance is enough
final class Route {
    /// It is not known yet which node runs the command, for instance during a failover. The command is held back and
    /// tried again. Never sent to a client.
    static final CommandException RETRY_LATER = new CommandException("TRYAGAIN Held back");

    /// The client was redirected here, but according to this node's map the slot is not moving here. The map may be out
    /// of date, so the command is tried again soon. Never sent to a client.
    static final CommandException CLUSTER_MAP_OUTDATED = new CommandException("TRYAGAIN Held back");

    /// MIGRATE is sending the key, which is frozen or was deleted, so the command is tried again soon: see
    /// [KeysInTransit]. Never sent to a client.
    static final CommandException KEY_IN_TRANSIT = new CommandException("TRYAGAIN Held back");

    /// The command is tried again soon: see [MemoryBackPressure]. Never sent to a client.
    static final CommandException MEMORY_IS_SHORT = new CommandException("TRYAGAIN Held back");

    /// A lock stayed taken, but not by a slow command, so nobody announces its release. The command is tried again
    /// soon. Never sent to a client.
    static final CommandException LOCK_IS_TAKEN = new CommandException("TRYAGAIN Held back");

    /// How long a client that was redirected here by ASK waits for a newer map.
    private static final long NEWER_MAP_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /// The restrictions with which the cluster counts as down.
    private static final int CLUSTER_DOWN_MASK = ServingState.SLOTS_UNCOVERED | ServingState.LEASE_EXPIRED;

    private Route() {}

    /// Whether a command must be tried again instead of answered.
    static boolean isRetrySignal(CommandException error) {
        return error == RETRY_LATER
                || error == CLUSTER_MAP_OUTDATED
                || error == KEY_IN_TRANSIT
                || error == MEMORY_IS_SHORT
                || error == LOCK_IS_TAKEN;
    }

    /// Returns the redirect or the error for a command, or null if this node runs it. If [#isRetrySignal] is true
    /// for the result, the command must be tried again later.
    static @Nullable CommandException checkSlot(int slot, Command command, Session session, ServingState state) {
        // Restrictions are read first, because other threads change the map and then lift a restriction.
        int restrictions = state.restrictions();
        var slotMap = state.slotMap();
        if (session.options().isLimitedToMovedAwaySlots() && slotMap.stateOf(slot) != SlotState.MOVED_AWAY) {
            return CommandException.KEYS_MOVING_TRY_AGAIN;
        }
        if ((restrictions & CLUSTER_DOWN_MASK) != 0
                && session.caller() == Caller.CLIENT
                && slotMap.shardOfSlot(slot) != null) {
            var clusterDownError = checkClusterDown(restrictions, command, state);
            if (clusterDownError != null) {
                return clusterDownError;
            }
        }
        if (slotMap.isOwnedAndNotFrozen(slot) || belongsToThisShard(slot, command, session, slotMap)) {
            boolean isReplica = slotMap.isReplica() || (restrictions & ServingState.REPLICA) != 0;
            return isReplica ? checkOnReplica(restrictions, slot, command, session, state, slotMap) : null;
        }
        return slotMap.isFrozen(slot)
                ? checkFrozenSlot(restrictions, session)
                : redirectOrWait(slot, command, session, state, slotMap);
    }

    /// Whether this shard may run the command. On a slot that it does not own, it runs the commands of redirected
    /// clients, and those that move keys or delete stale copies. A cancelled move may leave keys in a foreign slot.
    private static boolean belongsToThisShard(int slot, Command command, Session session, SlotMap slotMap) {
        return switch (slotMap.stateOf(slot)) {
            case OWNED, MIGRATING -> !slotMap.isFrozen(slot);
            case IMPORTING ->
                slotMap.isMaster() && (isAskingRequest(command, session) || isKeyMigrationCommand(command, session));
            case IMPORTING_ATOMICALLY -> slotMap.isMaster() && session.caller() == Caller.INTERNAL;
            case MOVED_AWAY -> session.options().isLimitedToMovedAwaySlots();
            case FOREIGN -> slotMap.isMaster() && isKeyMigrationCommand(command, session);
        };
    }

    private static boolean isAskingRequest(Command command, Session session) {
        return (session.options().isAsking() && !session.options().hasAwaitedClusterMap()) || command.has(Flag.ASKING);
    }

    /// Routes a command that belongs to this shard, on a node that is not its master, or not yet.
    private static @Nullable CommandException checkOnReplica(
            int restrictions, int slot, Command command, Session session, ServingState state, SlotMap slotMap) {
        if (slotMap.isFrozen(slot)) {
            return checkFrozenSlot(restrictions, session);
        }
        // As in Redis, whose replicas serve the channels of their shard (cluster.c, getNodeByQuery).
        boolean mayRunOnReplica = command.has(Flag.PUBSUB) || (session.options().isReadonly() && !command.isWrite);
        if (mayRunOnReplica && !slotMap.isMaster()) {
            return null;
        }
        return routeToMaster(restrictions, slot, command, session, state, slotMap);
    }

    /// Routes a script as a write if it is declared as one. [#checkSlot] lets a replica run all scripts of a READONLY
    /// client.
    static @Nullable CommandException checkScriptOfReadonlyClient(int slot, Call call, ServingState state) {
        int restrictions = state.restrictions();
        var slotMap = state.slotMap();
        boolean isReplica = slotMap.isReplica() || (restrictions & ServingState.REPLICA) != 0;
        return isReplica && call.command().runsScriptDeclaredToWrite(call)
                ? routeToMaster(restrictions, slot, call.command(), call.session(), state, slotMap)
                : null;
    }

    private static CommandException routeToMaster(
            int restrictions, int slot, Command command, Session session, ServingState state, SlotMap slotMap) {
        if ((restrictions & ServingState.MASTER_CHANGING) != 0) {
            return RETRY_LATER;
        }
        return redirectOrWait(slot, command, session, state, slotMap);
    }

    /// A script that holds the slot's lock may continue, because the last copy begins only after it has ended. A script
    /// that does not hold it yet is refused when it tries to take it.
    private static @Nullable CommandException checkFrozenSlot(int restrictions, Session session) {
        return session.caller() == Caller.SCRIPT ? null : frozenSlotError(restrictions);
    }

    /// Redirects a command, unless the next map may bring its slot here.
    private static CommandException redirectOrWait(
            int slot, Command command, Session session, ServingState state, SlotMap slotMap) {
        boolean mayOwnSlotSoon = shouldAwaitNewerMap(slot, command, session, slotMap)
                || shouldAwaitSlotMigration(slot, session, slotMap, state);
        return mayOwnSlotSoon ? CLUSTER_MAP_OUTDATED : redirectToOwner(slot, slotMap, session, state);
    }

    /// The error for a command on keys or shard channels while the cluster is down; null if it may run. [Admission]
    /// refuses the writes of a master that is cut off.
    static @Nullable CommandException checkClusterDown(int restrictions, Command command, ServingState state) {
        boolean hasUncoveredSlots = (restrictions & ServingState.SLOTS_UNCOVERED) != 0;
        if (!hasUncoveredSlots
                && (restrictions & (ServingState.LEASE_EXPIRED | ServingState.REPLICA)) != ServingState.LEASE_EXPIRED) {
            return null;
        }
        var config = state.clusterDownConfig();
        if (command.has(Flag.PUBSUB) ? !config.allowsShardChannelsWhenDown() : !config.allowsReadsWhenDown()) {
            return CommandException.CLUSTER_DOWN;
        }
        return hasUncoveredSlots && command.isWrite ? CommandException.CLUSTER_READ_ONLY : null;
    }

    /// The outcome of a command that needs a frozen slot.
    static CommandException frozenSlotError(int restrictions) {
        return (restrictions & ServingState.SLOT_OWNER_UNKNOWN) == 0
                ? RETRY_LATER
                : CommandException.SLOT_OWNER_UNKNOWN;
    }

    /// A client that has waited goes back to the owner when the slot begins to move here. Its redirect may be from
    /// an earlier move, and its key still at the source.
    private static boolean shouldAwaitNewerMap(int slot, Command command, Session session, SlotMap slotMap) {
        if (command.has(Flag.ASKING) && !session.options().isAsking()) {
            session.options().setAsking(true);
        }
        if (!session.options().isAsking()
                || !slotMap.isMaster()
                || slotMap.stateOf(slot) == SlotState.IMPORTING
                || System.nanoTime() - session.options().askingReceivedAtNs() >= NEWER_MAP_WAIT_NS) {
            return false;
        }
        session.options().markClusterMapAwaited();
        return true;
    }

    /// A script cannot wait, because it may have written already.
    private static boolean shouldAwaitSlotMigration(int slot, Session session, SlotMap slotMap, ServingState state) {
        return slotMap.stateOf(slot) == SlotState.IMPORTING_ATOMICALLY
                && state.isAwaitingMigratedSlots()
                && session.caller() == Caller.CLIENT;
    }

    /// Whether the command is MIGRATE or one of its internal commands. These work on the keys that are on this node.
    static boolean isKeyMigrationCommand(Command command, Session session) {
        return command.name.equals("migrate") || (session.caller() == Caller.INTERNAL && !command.has(Flag.GROWS));
    }

    /// Like [#checkSlot(int, Command, Session, ServingState)], for a client that waits for keys. If it was
    /// admitted by ASKING, it may continue to wait.
    static @Nullable CommandException checkBlockedClient(
            int slot, Command command, Session session, ServingState state) {
        var slotMap = state.slotMap();
        boolean isImporting = slotMap.stateOf(slot) == SlotState.IMPORTING && slotMap.isMaster();
        return isImporting ? null : checkSlot(slot, command, session, state);
    }

    /// Routes a command on a slot whose keys are moving, depending on which of its keys are here. The slot's lock
    /// is held, so that no key can move meanwhile. As in Redis, keys that have moved and new keys belong to the
    /// target, and a command on several keys must wait until all of them are on one node.
    ///
    /// @param slotMap the map that was used to find the keys
    /// @param presentKeyCount how many of the keys are here
    /// @param missingKeyCount how many are not here
    static @Nullable CommandException checkMovingKeys(
            int slot,
            Command command,
            Session session,
            ServingState state,
            SlotMap slotMap,
            int presentKeyCount,
            int missingKeyCount) {
        if (missingKeyCount == 0 || !command.usesKeys() || isKeyMigrationCommand(command, session)) {
            return null;
        }
        if (slotMap.stateOf(slot).isImporting()) {
            return presentKeyCount + missingKeyCount > 1 ? CommandException.KEYS_MOVING_TRY_AGAIN : null;
        }
        if (isKeyMigratedBackToOwner(command, session) && !state.isMovingSlotEmpty(slot)) {
            return null;
        }
        return presentKeyCount > 0
                ? CommandException.KEYS_MOVING_TRY_AGAIN
                : askRedirect(slot, session, state, slotMap);
    }

    /// Whether another node's MIGRATE brings a key back to the owner of a moving slot, as `redis-cli --cluster fix`
    /// does.
    private static boolean isKeyMigratedBackToOwner(Command command, Session session) {
        return command.has(Flag.ASKING) && !session.isInMulti() && !session.isScriptSession();
    }

    /// Like [#checkSlot(int, Command, Session, ServingState)]. If the slot's keys are moving, the result also
    /// depends on which keys are here.
    static @Nullable CommandException checkKeys(
            MovingKeys movingKeys, Command command, Session session, ServingState state) {
        var slotMap = state.slotMap();
        var redirect = checkSlot(movingKeys.slot(), command, session, state);
        if (redirect != null) {
            return redirect;
        }
        if (!slotMap.stateOf(movingKeys.slot()).isMovingKeyByKey()) {
            boolean isAtWrongNode = !slotMap.belongsToOwnShard(movingKeys.slot()) && movingKeys.presentKeyCount() == 0;
            return isAtWrongNode && command.name.equals("migrate")
                    ? redirectToOwner(movingKeys.slot(), slotMap, session, state)
                    : null;
        }
        var routingError = checkMovingKeys(
                movingKeys.slot(),
                command,
                session,
                state,
                slotMap,
                movingKeys.presentKeyCount(),
                movingKeys.missingKeyCount());
        if (routingError != null && movingKeys.hasKeyInTransit()) {
            return KEY_IN_TRANSIT;
        }
        if (routingError != null) {
            // Replicas must have the deletion of the keys first: see StrictGate.
            session.replyDependencies().noteDataRead(state.masterGeneration());
        }
        return routingError;
    }

    /// Checks again whether this node may write, with the slot locked.
    ///
    /// @param restrictions the current restrictions, at least one of which stops writes
    /// @param slot the command's slot; [Frame#NO_SLOT] if the command works on more than one
    static @Nullable CommandException checkStillMaster(
            int restrictions, int slot, Command command, Session session, ServingState state, Journal journal) {
        if (session.caller() == Caller.MASTER) {
            return (restrictions & ServingState.ANY_WRITE_PAUSE) == 0 ? null : RETRY_LATER;
        }
        int relevantRestrictions = restrictions
                & ~ServingState.SLOW_COMMAND_RUNNING; // a command that loads a library is a long command itself
        if (relevantRestrictions == (ServingState.CLUSTER_MODE | ServingState.REPLICA)
                && isFunctionCommandOnNewNode(command, state, journal)) {
            return null;
        }
        if ((restrictions & (ServingState.ANY_WRITE_PAUSE | ServingState.MASTER_CHANGING)) != 0) {
            return RETRY_LATER;
        }
        if ((restrictions & ServingState.REPLICA) == 0) {
            return CommandException.LOADING;
        }
        if (state.acceptsLocalWrites()) {
            return (restrictions & ServingState.LOADING) == 0 ? null : CommandException.LOADING;
        }
        if (!state.isClusterEnabled() || slot == Frame.NO_SLOT) {
            return CommandException.READ_ONLY;
        }
        var redirect = checkSlot(slot, command, session, state);
        return redirect == null ? RETRY_LATER : redirect; // this node has become the master again
    }

    /// Whether this is a FUNCTION command on a node that is in no shard yet. `redis-cli --cluster add-node` copies the
    /// cluster's functions to a new node before the node joins.
    ///
    /// A forgotten node is not new. It would write in the epoch of its former master, whose own records it would
    /// then skip.
    private static boolean isFunctionCommandOnNewNode(Command command, ServingState state, Journal journal) {
        var slotMap = state.slotMap();
        return command.name.startsWith("function|")
                && slotMap.shardOfNode(slotMap.ownNodeId()) == null
                && journal.epochHistory().epoch() == 0;
    }

    private static @Nullable CommandException askRedirect(
            int slot, Session session, ServingState state, SlotMap slotMap) {
        var slotMove = slotMap.ongoingMoveOfSlot(slot);
        var targetShard = slotMove == null ? null : slotMap.shard(slotMove.getTarget());
        var master = targetShard == null ? null : slotMap.masterOf(targetShard);
        return master == null ? null : CommandException.ask(slot, state.redirectAddress(master, session));
    }

    private static CommandException redirectToOwner(int slot, SlotMap slotMap, Session session, ServingState state) {
        var shard = slotMap.shardOfSlot(slot);
        if (shard == null) {
            return slotMap.assignedSlotCount() == HashSlot.COUNT
                    ? CommandException.CLUSTER_DOWN
                    : CommandException.SLOT_NOT_SERVED;
        }
        var master = slotMap.masterOf(shard);
        if (master == null || master.getId().equals(slotMap.ownNodeId())) {
            // The map names this node as the master, but no epoch has made it the master yet.
            return CommandException.CLUSTER_DOWN;
        }
        var address = state.redirectAddress(master, session);
        return state.hasSlotRecentlyLeft(slot)
                ? CommandException.ask(slot, address)
                : CommandException.moved(slot, address);
    }
}
