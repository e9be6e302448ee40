package io.redpoll.sentinel.resp;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.ControlPlane;
import io.redpoll.sentinel.state.Shard;
import java.util.ArrayList;
import java.util.Optional;

/// Corrects what clients see by what the nodes report. A sentinel with a failing disk, or without a connection to the
/// others, misses failovers in its Raft log, but clients still ask it for the master.
final class ReportedRoles {
    private final ControlPlane plane;

    ReportedRoles(ControlPlane plane) {
        this.plane = plane;
    }

    /// The shard as it is, or with the replica that has replaced its master.
    Shard correct(Shard shard) {
        return shard.replicas().stream()
                .filter(replica -> hasReplacedMaster(replica, shard))
                .findFirst()
                .map(replica -> withMaster(replica, shard))
                .orElse(shard);
    }

    private boolean hasReplacedMaster(NodeEntry replica, Shard shard) {
        boolean isNewerMaster = status(replica, shard)
                .filter(status ->
                        status.getRole() == Role.LEADER && status.getPosition().getEpoch() > shard.epoch())
                .isPresent();
        if (!isNewerMaster) {
            return false;
        }
        if (plane.health().of(shard.master(), shard).down()) {
            return plane.group().leader().isEmpty(); // a Raft leader may still elect another replica
        }
        return status(shard.master(), shard)
                .filter(status -> status.getLeaderId().equals(replica.getId()))
                .isPresent();
    }

    private Optional<StatusReply> status(NodeEntry node, Shard shard) {
        var verdict = plane.health().of(node, shard);
        var observation = verdict.observation();
        return verdict.down() || observation == null ? Optional.empty() : Optional.of(observation.status());
    }

    private static Shard withMaster(NodeEntry master, Shard shard) {
        var nodes = new ArrayList<>(shard.nodes());
        nodes.remove(master);
        nodes.addFirst(master);
        return new Shard(shard.plain(), shard.entry(), nodes, shard.directives());
    }
}
