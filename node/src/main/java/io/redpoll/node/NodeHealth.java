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
    private final ServingState state;
    private final ShardMember shardMember;
    private final GracefulShutdown shutdown;
    private final LoopWatch loopWatch;

    NodeHealth(ServingState state, ShardMember shardMember, GracefulShutdown shutdown, LoopWatch loopWatch) {
        this.state = state;
        this.shardMember = shardMember;
        this.shutdown = shutdown;
        this.loopWatch = loopWatch;
    }

    /// Reasons why the process does not work and should be restarted; empty if it works.
    List<String> reasonsNotAlive() {
        return loopWatch.checkResponsiveAndProbe() ? List.of() : List.of("an event loop has been blocked for 30 s");
    }

    /// Reasons not to send clients here; empty if there are none.
    List<String> reasonsNotReady() {
        var obstacles = new ArrayList<String>();
        if (state.hasRestriction(ServingState.LOADING)) {
            obstacles.add("the data is being loaded");
            return obstacles; // it has no role yet
        }
        if (state.hasRestriction(ServingState.SAVE_FAILED)) {
            obstacles.add("the last snapshot failed, writes are refused");
        }
        if (shutdown.isInProgress()) {
            obstacles.add("the process is shutting down");
        }
        if (state.isClusterEnabled()) {
            var self = state.slotMap().node(state.slotMap().ownNodeId());
            if (self == null) {
                obstacles.add("the node is in no cluster");
                return obstacles; // it has no master either
            } else if (self.getFailing()) {
                obstacles.add("the sentinels consider the node down");
            }
        }
        if (!shardMember.hasRecentData()) {
            obstacles.add("a replica without its master");
        }
        return obstacles;
    }

    /// Reasons not to send writes here; empty if there are none.
    ///
    /// A master that hands its shard over is still the master: it delays writes until the new master has taken
    /// over.
    List<String> reasonsNotMaster() {
        if (state.hasRestriction(ServingState.LOADING)) {
            return List.of("the data is being loaded");
        }
        return shardMember.isMaster() ? List.of() : List.of("a replica");
    }

    /// Reasons not to send reads for replicas here; empty if there are none.
    List<String> reasonsNotReplica() {
        return shardMember.isMaster() ? List.of("the master") : reasonsNotReady();
    }
}
