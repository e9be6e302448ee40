package io.redpoll.sentinel.channel;

import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.sentinel.state.Shard;

/// How a sentinel logs in at other processes. Each method is called often, by any thread.
public interface Logins {
    /// The login at the other sentinels.
    PeerLogin forSentinels();

    /// The login at the nodes of the cluster.
    PeerLogin forClusterNodes();

    /// The login at the nodes of a shard, which may be a monitored master with its replicas.
    PeerLogin forShard(Shard shard);

    /// The name under which the nodes of a master know a command (`sentinel rename-command`).
    default String renamedCommandName(String masterName, String command) {
        return command;
    }
}
