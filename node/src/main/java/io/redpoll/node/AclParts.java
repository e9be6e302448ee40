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
    final UserChanges userChangeProposer;
    private final UserAccounts userAccounts;
    private final @Nullable ClusterParts clusterParts;

    /// @param clusterParts null if cluster mode is off
    AclParts(Core core, PeerParts peerParts, ClientParts clientParts, @Nullable ClusterParts clusterParts) {
        this.clusterParts = clusterParts;
        userAccounts = clientParts.userAccounts;
        peerRights = new PeerRights(
                clusterParts == null ? PeerRights.ServerKind.NODE : PeerRights.ServerKind.CLUSTER_NODE,
                userAccounts.users(),
                core.commandTable());
        userAccounts.users().setChangeListener(peerParts.grpcServer::endCallsWithRevokedRights);
        userChangeProposer = userAccounts.newUserChanges(
                clientParts.sessions,
                clientParts.pubSubChannels,
                clusterParts == null ? UserChanges.Cluster.NONE : clusterParts.createUserChangeCluster(peerRights));
    }

    /// Loads the configured users, whose rules name commands. In a cluster, also follows the users in the cluster
    /// map.
    ///
    /// @throws IOException if the users are invalid
    void loadUsers(CommandTable commands, Path stateDirectory) throws IOException {
        userAccounts.loadUsers(commands);
        if (clusterParts != null) {
            var controlLink = clusterParts.controlLink();
            userAccounts.joinCluster(userChangeProposer, controlLink.savedMap().getUsers(), stateDirectory, commands);
            controlLink.setUsersValidator(next -> userChangeProposer.canLoad(next, commands));
            controlLink.addMapListener(
                    map -> userChangeProposer.applyClusterUsers(map.clusterMap().getUsers(), commands));
        }
    }
}
