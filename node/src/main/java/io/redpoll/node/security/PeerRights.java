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
    private static final int NAME_LENGTH_MAX = 64;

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
        private final Map<Right, List<String>> commands;

        ServerKind(Map<Right, List<String>> commands) {
            this.commands = commands;
        }

        private boolean isOnlyForMembers(Right right) {
            return right == Right.CLUSTER || right == Right.CONTROL || (right == Right.FAILOVER && this != NODE);
        }
    }

    private final ServerKind kind;
    private final Users users;
    private final Supplier<CommandTable> table;

    public PeerRights(ServerKind kind, Users users, Supplier<CommandTable> table) {
        this.kind = kind;
        this.users = users;
        this.table = table;
    }

    /// The rights of a user, which follow later changes of its rules.
    public PeerUser of(AclUser user) {
        return right -> refusal(user, right);
    }

    private @Nullable String refusal(AclUser user, Right right) {
        if (user.name().equals(PeerLogin.CLUSTER_USER)) {
            return users.hasClusterSecret() ? null : "NOPERM cluster-secret is no longer set there";
        }
        if (users.hasClusterSecret() && kind.isOnlyForMembers(right)) {
            return "NOPERM Only a process that knows cluster-secret may do this";
        }
        var names = kind.commands.get(right);
        if (names == null) {
            return kind == ServerKind.SENTINEL
                    ? "NOPERM This is a sentinel, not a node"
                    : "NOPERM This node has cluster support disabled";
        }
        boolean exists = users.find(user.name()) == user;
        return exists && mayRunAny(names, user.account()::mayRun)
                ? null
                : "NOPERM User " + Ascii.truncate(user.name(), NAME_LENGTH_MAX, "...")
                        + " has no permissions to run the '" + names.getFirst() + "' command";
    }

    private boolean mayRunAny(List<String> names, Predicate<Command> mayRun) {
        var commands = table.get();
        return names.stream().map(commands::find).anyMatch(command -> command != null && mayRun.test(command));
    }

    /// Whether the nodes of a cluster would still accept each other if these were their users. Also true if the present
    /// users do not accept the login: the nodes then log in by their certificates, or an operator is repairing it.
    ///
    /// @param lines each a name followed by its rules
    /// @param login how this node logs in at the others
    public boolean admitMember(List<String> lines, PeerLogin login) {
        var present = users.all().stream().map(AclUser::line).toList();
        return login.user().equals(PeerLogin.CLUSTER_USER) || admit(lines, login) || !admit(present, login);
    }

    private boolean admit(List<String> lines, PeerLogin login) {
        var words = lines.stream().map(line -> List.of(line.split(" ", -1))).toList();
        var accounts = users.accounts(words, table.get());
        var account = accounts.get(login.user().isEmpty() ? Users.DEFAULT : Users.latin(login.user()));
        if (login.password().isEmpty() || account == null || !account.acceptsPassword(Users.latin(login.password()))) {
            account = accounts.get(Users.DEFAULT);
            if (account == null || !account.isEnabled() || !account.takesAnyPassword()) {
                return false;
            }
        }
        return mayRunAny(List.of("psync"), account::mayRun);
    }
}
