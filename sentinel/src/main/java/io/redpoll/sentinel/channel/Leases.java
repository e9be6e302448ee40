package io.redpoll.sentinel.channel;

import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.sentinel.state.Shard;
import java.util.Optional;

/// Decides on the write leases of masters, whose messages travel on the connections for health checks.
public interface Leases {
    /// The terms that a node must keep while it is the master; empty if another sentinel sets them. Never blocks.
    Optional<LeaseTerms> termsFor(Shard shard, String nodeId);

    /// Whether a node gets the lease for which it has just asked. May block.
    boolean tryGrant(String shardName, String nodeId);
}
