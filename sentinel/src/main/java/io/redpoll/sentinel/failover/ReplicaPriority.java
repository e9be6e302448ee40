package io.redpoll.sentinel.failover;

import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.state.Shard;

/// The directive `replica-priority` of a node: the lowest is preferred as a new master, and 0 excludes a replica.
///
/// In strict mode, no replica is excluded: it may be the only one that has an acknowledged write.
public final class ReplicaPriority {
    private static final int DEFAULT_PRIORITY = 100;

    private ReplicaPriority() {}

    public static int of(StatusReply status) {
        return status.hasReplicaPriority() ? status.getReplicaPriority() : DEFAULT_PRIORITY;
    }

    static int of(PromiseReply promise) {
        return promise.hasReplicaPriority() ? promise.getReplicaPriority() : DEFAULT_PRIORITY;
    }

    /// Whether the sentinels may choose a replica.
    static boolean isEligibleForPromotion(StatusReply status, Shard shard) {
        return of(status) > 0 || shard.strictReplicaCount() > 0;
    }

    /// The higher, the more a node is preferred; lowest for priority 0.
    static int preferenceRank(int priority) {
        return priority == 0 ? Integer.MIN_VALUE : -priority;
    }
}
