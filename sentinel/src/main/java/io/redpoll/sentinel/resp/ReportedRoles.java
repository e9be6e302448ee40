package io.redpoll.sentinel.resp;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.failover.Diagnosis;
import io.redpoll.sentinel.state.Shard;
import java.util.ArrayList;

/// Corrects what clients see by what the nodes report. A sentinel with a failing disk, or without a connection to the
/// others, misses failovers in its Raft log, but clients still ask it for the master.
final class ReportedRoles {
    private final ControlPlane controlPlane;

    ReportedRoles(ControlPlane controlPlane) {
        this.controlPlane = controlPlane;
    }

    /// The shard as it is, or with the replica that has replaced its master.
    Shard withActualMaster(Shard shard) {
        return Diagnosis.promotedReplica(
                        shard, node -> controlPlane.healthMonitor().verdictFor(node, shard))
                .filter(successor -> isConfirmedSuccessor(successor, shard))
                .map(successor -> withMaster(successor, shard))
                .orElse(shard);
    }

    private boolean isConfirmedSuccessor(NodeEntry successor, Shard shard) {
        var formerMasterVerdict = controlPlane.healthMonitor().verdictFor(shard.master(), shard);
        var formerMasterObservation = formerMasterVerdict.freshObservation();
        if (formerMasterVerdict.isSubjectivelyDown() || formerMasterObservation == null) {
            return controlPlane
                    .controlGroup()
                    .leaderAddress()
                    .isEmpty(); // a Raft leader may still elect another replica
        }
        return formerMasterObservation.status().getMasterId().equals(successor.getId());
    }

    private static Shard withMaster(NodeEntry master, Shard shard) {
        var nodes = new ArrayList<>(shard.nodes());
        nodes.remove(master);
        nodes.addFirst(master);
        return new Shard(shard.isStandalone(), shard.entry(), nodes, shard.directives());
    }
}
