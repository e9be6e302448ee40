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
    Shard correct(Shard shard) {
        return Diagnosis.successor(shard, node -> plane.health().of(node, shard))
                .filter(successor -> isAccepted(successor, shard))
                .map(successor -> withMaster(successor, shard))
                .orElse(shard);
    }

    private boolean isAccepted(NodeEntry successor, Shard shard) {
        var former = plane.health().of(shard.master(), shard);
        var seen = former.observation();
        if (former.down() || seen == null) {
            return plane.group().leader().isEmpty(); // a Raft leader may still elect another replica
        }
        return seen.status().getMasterId().equals(successor.getId());
    }

    private static Shard withMaster(NodeEntry master, Shard shard) {
        var nodes = new ArrayList<>(shard.nodes());
        nodes.remove(master);
        nodes.addFirst(master);
        return new Shard(shard.plain(), shard.entry(), nodes, shard.directives());
    }
}
