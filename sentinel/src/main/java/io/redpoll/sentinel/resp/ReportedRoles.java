package io.redpoll.sentinel.resp;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.failover.Diagnosis;
import io.redpoll.sentinel.state.Shard;
import java.util.ArrayList;

/// Corrects what clients see by what the nodes report. A sentinel with a failing disk, or without a connection to the
/// others, misses failovers in its Raft log, but clients still ask it for the master.
final class ReportedRoles {
    private final ControlPlane plane;

    ReportedRoles(ControlPlane plane) {
        this.plane = plane;
    }

    /// The shard as it is, or with the replica that has replaced its master.
    Shard withActualMaster(Shard shard) {
        return Diagnosis.promotedReplica(shard, node -> plane.health().verdictFor(node, shard))
                .filter(successor -> isConfirmedSuccessor(successor, shard))
                .map(successor -> withMaster(successor, shard))
                .orElse(shard);
    }

    private boolean isConfirmedSuccessor(NodeEntry successor, Shard shard) {
        var former = plane.health().verdictFor(shard.master(), shard);
        var seen = former.observation();
        if (former.isSubjectivelyDown() || seen == null) {
            return plane.group().leaderAddress().isEmpty(); // a Raft leader may still elect another replica
        }
        return seen.status().getMasterId().equals(successor.getId());
    }

    private static Shard withMaster(NodeEntry master, Shard shard) {
        var nodes = new ArrayList<>(shard.nodes());
        nodes.remove(master);
        nodes.addFirst(master);
        return new Shard(shard.isStandalone(), shard.entry(), nodes, shard.directives());
    }
}
