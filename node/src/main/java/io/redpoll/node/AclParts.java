package io.redpoll.node;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.security.PeerRights;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.server.UserAccounts;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The parts that apply changes of users: to this node's clients, to other nodes that call it, and in the cluster.
final class AclParts {
    final PeerRights peerRights;
    final UserChanges userChanges;
    private final UserAccounts accounts;
    private final @Nullable ClusterParts cluster;

    /// @param cluster null if cluster mode is off
    AclParts(Core core, PeerParts peers, ClientParts clients, @Nullable ClusterParts cluster) {
        this.cluster = cluster;
        accounts = clients.accounts;
        peerRights = new PeerRights(
                cluster == null ? PeerRights.ServerKind.NODE : PeerRights.ServerKind.CLUSTER_NODE,
                accounts.users(),
                core.commands());
        accounts.users().setChangeListener(peers.server::endCallsWithRevokedRights);
        userChanges = accounts.newUserChanges(
                clients.sessions,
                clients.channels,
                cluster == null ? UserChanges.Cluster.NONE : cluster.userChangePublisher(peerRights));
    }

    /// Loads the configured users, whose rules name commands. In a cluster, also follows the users in the cluster
    /// map.
    ///
    /// @throws IOException if the users are invalid
    void loadUsers(CommandTable commands, Path stateDirectory) throws IOException {
        accounts.load(commands);
        if (cluster != null) {
            var control = cluster.controlLink();
            accounts.joinCluster(userChanges, control.savedMap().getUsers(), stateDirectory, commands);
            control.setUsersValidator(next -> userChanges.canLoad(next, commands));
            control.addMapListener(
                    map -> userChanges.applyClusterUsers(map.clusterMap().getUsers(), commands));
        }
    }
}
