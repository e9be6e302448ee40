package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.peer.PeerUser;
import io.redpoll.proto.peer.Right;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides what a user may do over gRPC: the same as with commands. Safe for any thread.
///
/// The built-in user of `cluster-secret` has all rights. If that secret is set, no other user may use the services that
/// are only for the members of a cluster.
public final class PeerRights {
    /// A refusal is not charged while it waits for the peer.
    private static final int SHOWN_NAME_LENGTH_MAX = 64;

    /// The kind of process, with the commands of which a user must have one for each right.
    public enum ServerKind {
        NODE(Map.of(
                Right.STATUS, List.of("ping", "psync", "replicaof", "slaveof"),
                Right.TOPOLOGY, List.of("cluster|nodes", "psync"),
                Right.REPLICATION, List.of("psync"),
                Right.FAILOVER, List.of("replicaof", "slaveof"))),
        /// PSYNC is enough for everything, because Redis's cluster bus has no login, and existing clusters have only a
        /// user for replication.
        CLUSTER_NODE(Map.of(
                Right.STATUS, List.of("ping", "psync", "replicaof", "slaveof"),
                Right.TOPOLOGY, List.of("cluster|nodes", "psync"),
                Right.REPLICATION, List.of("psync"),
                Right.FAILOVER, List.of("psync", "replicaof", "slaveof"),
                Right.CLUSTER, List.of("psync"),
                Right.CONTROL, List.of("psync"))),
        SENTINEL(Map.of(Right.CONTROL, List.of("sentinel|failover")));

        // Map.of and List.of are immutable.
        @SuppressWarnings("ImmutableEnumChecker")
        private final Map<Right, List<String>> commandsByRight;

        ServerKind(Map<Right, List<String>> commandsByRight) {
            this.commandsByRight = commandsByRight;
        }

        private boolean requiresClusterMembership(Right right) {
            return right == Right.CLUSTER || right == Right.CONTROL || (right == Right.FAILOVER && this != NODE);
        }
    }

    private final ServerKind serverKind;
    private final Users users;
    private final Supplier<CommandTable> commandTable;

    public PeerRights(ServerKind serverKind, Users users, Supplier<CommandTable> commandTable) {
        this.serverKind = serverKind;
        this.users = users;
        this.commandTable = commandTable;
    }

    /// The rights of a user, which follow later changes of its rules.
    public PeerUser toPeerUser(AclUser user) {
        return right -> refusalReason(user, right);
    }

    private @Nullable String refusalReason(AclUser user, Right right) {
        if (user.name().equals(PeerLogin.CLUSTER_USER)) {
            return users.hasClusterSecret() ? null : "NOPERM cluster-secret is no longer set there";
        }
        if (users.hasClusterSecret() && serverKind.requiresClusterMembership(right)) {
            return "NOPERM Only a process that knows cluster-secret may do this";
        }
        var commandNames = serverKind.commandsByRight.get(right);
        if (commandNames == null) {
            return serverKind == ServerKind.SENTINEL
                    ? "NOPERM This is a sentinel, not a node"
                    : "NOPERM This node has cluster support disabled";
        }
        boolean userStillExists = users.find(user.name()) == user;
        return userStillExists && mayRunAny(commandNames, user.account()::mayRun)
                ? null
                : "NOPERM User " + Ascii.truncate(user.name(), SHOWN_NAME_LENGTH_MAX, "...")
                        + " has no permissions to run the '" + commandNames.getFirst() + "' command";
    }

    private boolean mayRunAny(List<String> commandNames, Predicate<Command> mayRun) {
        var commands = commandTable.get();
        return commandNames.stream().map(commands::find).anyMatch(command -> command != null && mayRun.test(command));
    }

    /// Whether the nodes of a cluster would still accept each other if these were their users. Also true if the present
    /// users do not accept the login: the nodes then log in by their certificates, or an operator is repairing it.
    ///
    /// @param aclLines each a name followed by its rules
    /// @param login how this node logs in at the others
    public boolean wouldNodesStillAuthenticate(List<String> aclLines, PeerLogin login) {
        var currentAclLines = users.all().stream().map(AclUser::nameAndRules).toList();
        return login.user().equals(PeerLogin.CLUSTER_USER)
                || acceptsNodeLogin(aclLines, login)
                || !acceptsNodeLogin(currentAclLines, login);
    }

    private boolean acceptsNodeLogin(List<String> aclLines, PeerLogin login) {
        var words = aclLines.stream().map(line -> List.of(line.split(" ", -1))).toList();
        var accounts = users.parseAccounts(words, commandTable.get());
        var account = accounts.get(login.user().isEmpty() ? Users.DEFAULT_USER_NAME : Users.toLatin1(login.user()));
        if (login.password().isEmpty()
                || account == null
                || !account.acceptsPassword(Users.toLatin1(login.password()))) {
            account = accounts.get(Users.DEFAULT_USER_NAME);
            if (account == null || !account.isEnabled() || !account.takesAnyPassword()) {
                return false;
            }
        }
        return mayRunAny(List.of("psync"), account::mayRun);
    }
}
