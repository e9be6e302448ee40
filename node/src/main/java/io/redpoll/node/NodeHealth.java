package io.redpoll.node;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.platform.net.LoopWatch;
import java.util.ArrayList;
import java.util.List;

/// The health checks of a node for Kubernetes, load balancers and systemd: whether it works, whether clients should
/// use it, and in which role.
///
/// Each check returns the reasons why it fails; an empty list means success. No check asks another process, because the
/// failure of one node would then restart healthy ones.
final class NodeHealth {
    private final ServingState servingState;
    private final ShardMember shardMember;
    private final GracefulShutdown gracefulShutdown;
    private final LoopWatch eventLoopWatchdog;

    NodeHealth(
            ServingState servingState,
            ShardMember shardMember,
            GracefulShutdown gracefulShutdown,
            LoopWatch eventLoopWatchdog) {
        this.servingState = servingState;
        this.shardMember = shardMember;
        this.gracefulShutdown = gracefulShutdown;
        this.eventLoopWatchdog = eventLoopWatchdog;
    }

    /// Reasons why the process does not work and should be restarted; empty if it works.
    List<String> reasonsNotAlive() {
        return eventLoopWatchdog.checkResponsiveAndProbe()
                ? List.of()
                : List.of("an event loop has been blocked for 30 s");
    }

    /// Reasons not to send clients here; empty if there are none.
    List<String> reasonsNotReady() {
        var reasons = new ArrayList<String>();
        if (servingState.hasRestriction(ServingState.LOADING)) {
            reasons.add("the data is being loaded");
            return reasons; // it has no role yet
        }
        if (servingState.hasRestriction(ServingState.SAVE_FAILED)) {
            reasons.add("the last snapshot failed, writes are refused");
        }
        if (gracefulShutdown.isInProgress()) {
            reasons.add("the process is shutting down");
        }
        if (servingState.isClusterEnabled()) {
            var ownNodeEntry =
                    servingState.slotMap().node(servingState.slotMap().ownNodeId());
            if (ownNodeEntry == null) {
                reasons.add("the node is in no cluster");
                return reasons; // it has no master either
            } else if (ownNodeEntry.getFailing()) {
                reasons.add("the sentinels consider the node down");
            }
        }
        if (!shardMember.hasRecentData()) {
            reasons.add("a replica without its master");
        }
        return reasons;
    }

    /// Reasons not to send writes here; empty if there are none.
    ///
    /// A master that hands its shard over is still the master: it delays writes until the new master has taken
    /// over.
    List<String> reasonsNotMaster() {
        if (servingState.hasRestriction(ServingState.LOADING)) {
            return List.of("the data is being loaded");
        }
        return shardMember.isMaster() ? List.of() : List.of("a replica");
    }

    /// Reasons not to send reads for replicas here; empty if there are none.
    List<String> reasonsNotReplica() {
        return shardMember.isMaster() ? List.of("the master") : reasonsNotReady();
    }
}
