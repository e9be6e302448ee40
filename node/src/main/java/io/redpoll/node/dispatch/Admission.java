package io.redpoll.node.dispatch;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.ScriptCalls.Bounds;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;
import org.jspecify.annotations.Nullable;

/// Decides whether a command may run now. Each rule is written once, and holds for commands of clients, transactions,
/// scripts and clients that were blocked.
///
/// Methods return the error for the caller, null if the command may run, or [Route#RETRY_LATER] if the command must be
/// tried again later. They check the rules in Redis's order (server.c, processCommand; script.c, scriptPrepareForRun
/// and scriptCall), so that a command to which several rules apply gets the error that clients know.
public final class Admission {
    /// While one of these restrictions is set, only replay changes data: keys do not expire, and blocked clients are
    /// not served.
    static final int WRITES_STOPPED_MASK =
            ServingState.REPLICA | ServingState.LOADING | ServingState.ANY_WRITE_PAUSE | ServingState.DISK_FULL;

    private Admission() {}

    /// Whether clients may not write at the moment. Unlike [#WRITES_STOPPED_MASK], this considers writable
    /// replicas.
    static boolean areClientWritesStopped(ServingState state) {
        return state.hasRestriction(WRITES_STOPPED_MASK & ~ServingState.REPLICA) || isReadOnlyReplica(state);
    }

    static boolean isReadOnlyReplica(ServingState state) {
        return state.hasRestriction(ServingState.REPLICA) && !state.acceptsLocalWrites();
    }

    /// The rules for a client's command that need neither routing nor a lock.
    public static @Nullable CommandException checkClientCommand(Call call, ServingState state) {
        var command = call.command();
        var session = call.session();
        boolean needsLogin = !session.isAuthenticated() && !command.has(Flag.NO_AUTH);
        if (needsLogin && call.dialect().has(Behavior.AUTHENTICATION_IS_CHECKED_FIRST)) {
            return CommandException.NO_AUTH;
        }
        if (command == Command.UNKNOWN) {
            return CommandException.unknownCommand(call);
        }
        if (command.hasSubcommands() && call.count() > 1) {
            return CommandException.unknownSubcommand(command.name, call.at(1));
        }
        if (!command.acceptsArgumentCount(call.count())) {
            return CommandException.wrongNumberOfArguments(command.name);
        }
        if (needsLogin) {
            return CommandException.NO_AUTH;
        }
        var permissionError = checkPermissions(
                call, session.isInMulti() ? Authorization.Context.MULTI : Authorization.Context.TOPLEVEL);
        if (permissionError != null) {
            return permissionError;
        }
        if (session.isInMulti() && command.has(Flag.NO_MULTI)) {
            return call.dialect().has(Behavior.MULTI_ERROR_NAMES_COMMAND)
                    ? CommandException.error("Command '" + command.name + "' not allowed inside a transaction")
                    : CommandException.NOT_ALLOWED_IN_MULTI;
        }
        if (session.subscriptions().isSubscriber()) {
            var refusalError = checkAllowedWhileSubscribed(command, session);
            if (refusalError != null) {
                return refusalError;
            }
        }
        // As in Redis, which treats a monitor as a kind of replica (server.c, processCommand).
        if (session.subscriptions().isMonitor()
                && (command.isRead || command.isWrite || command.has(Flag.MAY_REPLICATE))) {
            return CommandException.MONITOR_ACCESSES_KEYS;
        }
        return (state.restrictions() & ~ServingState.CLUSTER_MODE) == 0 || session.caller() == Caller.MASTER
                ? null
                : checkRestrictions(command, session, state);
    }

    /// Whether the session's user lacks the permission to run the command on these keys and channels. Checked when the
    /// command is received, and again if it runs later, as in EXEC or after blocking.
    static @Nullable CommandException checkPermissions(Call call, Authorization.Context context) {
        return Authorization.permissionError(call, context);
    }

    private static @Nullable CommandException checkRestrictions(Command command, Session session, ServingState state) {
        if (state.hasRestriction(ServingState.SCRIPT_BUSY) && !command.has(Flag.ALLOW_BUSY) && !session.isOffloaded()) {
            return CommandException.BUSY_SCRIPT;
        }
        boolean isWrite = command.isWrite || isExecWithQueuedWrites(command, session);
        // As in Redis, PING fails as well, so that health checks notice.
        if (isWrite || command.name.equals("ping")) {
            var refusalError = checkWriteRestrictions(state.restrictions(), isWrite);
            if (refusalError == CommandException.CLUSTER_READ_ONLY
                    && !state.clusterDownConfig().allowsReadsWhenDown()) {
                return CommandException.CLUSTER_DOWN;
            }
            if (refusalError != null) {
                return refusalError;
            }
        }
        if (state.hasRestriction(ServingState.NO_QUORUM)
                && command.replyDependsOnData()
                && session.replyDependencies().usesStrictMode()) {
            return CommandException.NO_QUORUM;
        }
        // A node has no role while it loads its files at the start.
        if (state.hasRestriction(ServingState.REPLICA)
                && !(state.hasRestriction(ServingState.LOADING)
                        && state.masterAddress().isEmpty())) {
            var refusalError = checkOnReplica(command, session, state);
            if (refusalError != null) {
                return refusalError;
            }
        }
        if (command.has(Flag.ALLOW_BUSY) && state.hasRestriction(ServingState.SLOW_COMMAND_RUNNING)) {
            return null; // a load or the link to the master may wait for the script that this command kills
        }
        var transaction = command.name.equals("exec") ? session.transaction() : null;
        boolean needsFreshData =
                !command.has(Flag.STALE) || (transaction != null && transaction.isDeniedOnStaleReplica());
        if (state.hasRestriction(ServingState.STALE_REPLICA) && needsFreshData) {
            return CommandException.MASTER_DOWN;
        }
        boolean needsLoadedData =
                !command.has(Flag.LOADING) || (transaction != null && transaction.isDeniedWhileLoading());
        if (state.hasRestriction(ServingState.LOADING) && needsLoadedData) {
            return CommandException.LOADING;
        }
        return null;
    }

    /// The error with which a master currently refuses writes. Null if it accepts them, and null on a replica, which
    /// has other rules.
    ///
    /// @param isWrite false for PING, which fails after a disk error, but not if replicas are missing
    private static @Nullable CommandException checkWriteRestrictions(int restrictions, boolean isWrite) {
        if ((restrictions & ServingState.REPLICA) != 0) {
            return null;
        }
        if ((restrictions & ServingState.DISK_FULL) != 0) {
            return CommandException.DISK_FULL;
        }
        if ((restrictions & ServingState.SAVE_FAILED) != 0) {
            return CommandException.SAVE_FAILED;
        }
        if (isWrite && (restrictions & ServingState.LEASE_EXPIRED) != 0) {
            return (restrictions & ServingState.CLUSTER_MODE) != 0
                    ? CommandException.CLUSTER_READ_ONLY
                    : CommandException.NO_REPLICAS;
        }
        return isWrite && (restrictions & ServingState.TOO_FEW_REPLICAS) != 0 ? CommandException.NO_REPLICAS : null;
    }

    /// On a replica outside a cluster: redirects clients that announced CLIENT CAPA redirect, also for reads unless
    /// they sent READONLY, and refuses writes of other clients unless it is writable. In a cluster, routing
    /// redirects clients to the master.
    private static @Nullable CommandException checkOnReplica(Command command, Session session, ServingState state) {
        boolean isRedirected = session.options().followsRedirects()
                && command.isRead
                && !session.options().isReadonly();
        if ((!command.isWrite && !isRedirected) || state.isClusterEnabled()) {
            return null;
        }
        if (state.hasRestriction(ServingState.MASTER_CHANGING)) {
            return Route.RETRY_LATER;
        }
        var masterAddress = state.masterAddress();
        return session.options().followsRedirects() && !masterAddress.isEmpty()
                ? CommandException.redirect(masterAddress)
                : command.isWrite && !state.acceptsLocalWrites() ? CommandException.READ_ONLY : null;
    }

    /// Refuses ordinary commands of a RESP2 subscriber, which could not distinguish their replies from messages.
    private static @Nullable CommandException checkAllowedWhileSubscribed(Command command, Session session) {
        if (session.reply().protocol() >= 3) {
            return null;
        }
        return switch (command.name) {
            case "ping", "quit", "reset" -> null;
            default -> repliesByPush(command) ? null : CommandException.notAllowedWhileSubscribed(command.name);
        };
    }

    /// Whether the command replies with messages, which are pushes in RESP3 and which CLIENT REPLY OFF does not
    /// suppress.
    public static boolean repliesByPush(Command command) {
        return switch (command.name) {
            case "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe" -> true;
            default -> false;
        };
    }

    /// Whether a command must be tried again later, because all commands are paused, or because writes are paused and
    /// it may write. As in Redis, a command that CLIENT PAUSE holds back is not queued either (server.c,
    /// processCommand).
    static boolean isPaused(Command command, Call call, Session session, ServingState state) {
        int restrictions = state.restrictions();
        if ((restrictions & (ServingState.ANY_WRITE_PAUSE | ServingState.ALL_PAUSED)) == 0) {
            return false;
        }
        if ((restrictions & ServingState.ALL_PAUSED) != 0) {
            // Other processes must still be able to connect.
            return !command.name.equals("auth") && !command.name.equals("upgrade");
        }
        // During a hand-over commands may be queued: only EXEC must wait.
        boolean mayQueue =
                session.isInMulti() && (restrictions & (ServingState.WRITES_PAUSED | ServingState.SHUTTING_DOWN)) == 0;
        if (areReadsPaused(restrictions)
                && command.replyDependsOnData()
                && (!mayQueue || command.name.equals("exec"))) {
            return true;
        }
        return (!mayQueue && command.mayWrite(call)) || isExecWithQueuedWrites(command, session);
    }

    /// In strict mode, a master that is about to hand over delays reads, too.
    private static boolean areReadsPaused(int restrictions) {
        int handOverMask = ServingState.PAUSED_FOR_HAND_OVER | ServingState.MASTER_CHANGING;
        return (restrictions & (handOverMask | ServingState.REPLICA)) == handOverMask;
    }

    private static boolean isExecWithQueuedWrites(Command command, Session session) {
        var transaction = session.transaction();
        return transaction != null && transaction.hasWrites() && command.name.equals("exec");
    }

    /// The rules for a script as a whole. They apply only to scripts that declare their flags.
    ///
    /// @param hasRoom whether there is memory for writes
    static @Nullable CommandException checkScript(Bounds bounds, ServingState state, boolean hasRoom) {
        var flags = bounds.flags();
        if (!flags.areFlagsDeclared()) {
            return null;
        }
        if (flags.noCluster() && state.isClusterEnabled()) {
            return CommandException.NO_CLUSTER_SCRIPT_IN_CLUSTER;
        }
        int restrictions = state.restrictions();
        if ((restrictions & ServingState.STALE_REPLICA) != 0 && !flags.allowStale()) {
            return CommandException.MASTER_DOWN;
        }
        if (flags.noWrites()) {
            return null;
        }
        if (bounds.isReadOnlyCommand()) {
            return CommandException.WRITE_SCRIPT_IN_RO_COMMAND;
        }
        if (isReadOnlyReplica(state)) {
            return CommandException.SCRIPT_WRITES_ON_REPLICA;
        }
        var refusalError = checkWriteRestrictions(restrictions, true);
        if (refusalError != null) {
            return refusalError;
        }
        return hasRoom || flags.allowOom() ? null : CommandException.OUT_OF_MEMORY;
    }

    /// The rules for a command that a script calls.
    ///
    /// @param restrictions the restrictions at the time when the script began, so that a change of the node's state
    ///     does not stop it half-way
    /// @param hasRoom whether there is memory for writes, or the script has written already
    /// @param isExemptFromNoScript whether to allow the command although it is forbidden in scripts (DEBUG
    ///     SET-DISABLE-DENY-SCRIPTS)
    static @Nullable CommandException checkScriptCommand(
            Command command,
            int argumentCount,
            Bounds bounds,
            int restrictions,
            boolean hasRoom,
            boolean isExemptFromNoScript) {
        if (!command.acceptsArgumentCount(argumentCount)) {
            return CommandException.SCRIPT_WRONG_ARITY;
        }
        if ((command.has(Flag.NOSCRIPT) && !isExemptFromNoScript) || command.has(Flag.CHANGES_CLUSTER)) {
            return CommandException.NOT_ALLOWED_IN_SCRIPT;
        }
        if (bounds.isReadOnly() && (command.isWrite || command.has(Flag.MAY_REPLICATE))) {
            return CommandException.WRITE_FROM_READ_ONLY_SCRIPT;
        }
        if (command.isWrite) {
            var refusalError = (restrictions & ServingState.REPLICA) != 0
                    ? CommandException.READ_ONLY
                    : checkWriteRestrictions(restrictions, true);
            if (refusalError != null) {
                return refusalError;
            }
        }
        if (command.has(Flag.GROWS) && !hasRoom && !bounds.allowsOom()) {
            return CommandException.OUT_OF_MEMORY;
        }
        return (restrictions & ServingState.STALE_REPLICA) != 0 && !command.has(Flag.STALE)
                ? CommandException.SCRIPT_ON_STALE_REPLICA
                : null;
    }
}
