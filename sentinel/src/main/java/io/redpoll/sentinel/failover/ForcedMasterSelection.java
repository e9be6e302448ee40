package io.redpoll.sentinel.failover;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.sentinel.state.Shard;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Chooses the new master of a forced failover, and describes which writes may be lost.
///
/// A forced failover is needed when no node is known to have all data, for instance because the master's machine is
/// lost and the replica has restarted from a snapshot. A node with incomplete data is never preferred to a node with
/// complete data.
///
/// @param successor the new master; null if there is none
/// @param explanation describes which writes may be lost or, if there is no successor, why there is none
record ForcedMasterSelection(@Nullable NodeEntry successor, String explanation) {
    /// @param answers replies of the shard's nodes, by id, without nodes that do not answer
    /// @param requestedNodeId id of the requested node; null for the best one except the master
    static ForcedMasterSelection choose(
            Shard shard, Map<String, StatusReply> answers, @Nullable String requestedNodeId) {
        var best = answers.values().stream()
                .filter(status -> requestedNodeId != null
                        || !status.getNodeId().equals(shard.master().getId()))
                .max(Comparator.<StatusReply, Boolean>comparing(
                                status -> !shard.isUnrelatedShardId(status.getShardId()))
                        .thenComparing(StatusReply::getCaughtUp)
                        .thenComparing(status -> status.getKeys() > 0)
                        .thenComparing(StatusReply::getPosition, MasterSelection.BY_POSITION)
                        .thenComparingInt(status -> ReplicaPriority.preferenceRank(ReplicaPriority.of(status))));
        var id = requestedNodeId == null ? best.map(StatusReply::getNodeId).orElse("") : requestedNodeId;
        var successor = shard.node(id);
        var status = answers.get(id);
        if (successor.isEmpty() || status == null) {
            return new ForcedMasterSelection(
                    null,
                    successor.map(node -> address(node) + " does not answer").orElse("no replica answers"));
        }
        var objection = refusalReason(successor.get(), status, best.orElse(status));
        return objection
                .map(reason -> new ForcedMasterSelection(null, reason))
                .orElseGet(
                        () -> new ForcedMasterSelection(successor.get(), describeLostWrites(shard, answers, status)));
    }

    private static Optional<String> refusalReason(NodeEntry node, StatusReply status, StatusReply best) {
        var other = best.getHost() + ":" + best.getPort();
        if (best.getCaughtUp() && !status.getCaughtUp()) {
            return Optional.of(address(node) + " does not have all data of the shard, and " + other + " has");
        }
        if (best.getKeys() > 0 && status.getKeys() == 0 && !status.getCaughtUp()) {
            return Optional.of(address(node) + " is empty, and " + other + " has " + best.getKeys() + " keys");
        }
        return Optional.empty();
    }

    private static String describeLostWrites(Shard shard, Map<String, StatusReply> answers, StatusReply chosen) {
        var losses = new ArrayList<String>();
        if (!chosen.getCaughtUp()) {
            losses.add("the data of " + chosen.getHost() + ":" + chosen.getPort()
                    + " is that of its last snapshot; later writes are lost");
        }
        for (var node : shard.nodes()) {
            var status = answers.get(node.getId());
            if (status == null) {
                losses.add("writes that only " + address(node) + " has are lost, and it does not answer");
            } else if (MasterSelection.BY_POSITION.compare(status.getPosition(), chosen.getPosition()) > 0) {
                losses.add("writes that only " + address(node) + " has are lost: its journal reaches further, to "
                        + describePosition(status) + " instead of " + describePosition(chosen));
            }
        }
        return String.join("; ", losses);
    }

    private static String describePosition(StatusReply status) {
        return "byte " + status.getPosition().getOffset() + " of epoch "
                + status.getPosition().getEpoch();
    }

    private static String address(NodeEntry node) {
        return node.getHost() + ":" + node.getPort();
    }
}
