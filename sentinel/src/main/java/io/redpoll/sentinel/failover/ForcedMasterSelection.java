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
/// @param refusalOrDataLossWarning describes which writes may be lost or, if there is no successor, why there is none
record ForcedMasterSelection(@Nullable NodeEntry successor, String refusalOrDataLossWarning) {
    /// @param statusByNodeId replies of the shard's nodes, by id, without nodes that do not answer
    /// @param requestedNodeId id of the requested node; null for the best one except the master
    static ForcedMasterSelection choose(
            Shard shard, Map<String, StatusReply> statusByNodeId, @Nullable String requestedNodeId) {
        var bestStatus = statusByNodeId.values().stream()
                .filter(status -> requestedNodeId != null
                        || !status.getNodeId().equals(shard.master().getId()))
                .max(Comparator.<StatusReply, Boolean>comparing(
                                status -> !shard.isUnrelatedShardId(status.getShardId()))
                        .thenComparing(StatusReply::getCaughtUp)
                        .thenComparing(status -> status.getKeys() > 0)
                        .thenComparing(StatusReply::getPosition, MasterSelection.BY_POSITION)
                        .thenComparingInt(status -> ReplicaPriority.preferenceRank(ReplicaPriority.of(status))));
        var successorId =
                requestedNodeId == null ? bestStatus.map(StatusReply::getNodeId).orElse("") : requestedNodeId;
        var successor = shard.node(successorId);
        var status = statusByNodeId.get(successorId);
        if (successor.isEmpty() || status == null) {
            return new ForcedMasterSelection(
                    null,
                    successor.map(node -> address(node) + " does not answer").orElse("no replica answers"));
        }
        var refusal = refusalReason(successor.get(), status, bestStatus.orElse(status));
        return refusal.map(reason -> new ForcedMasterSelection(null, reason))
                .orElseGet(() ->
                        new ForcedMasterSelection(successor.get(), describeLostWrites(shard, statusByNodeId, status)));
    }

    private static Optional<String> refusalReason(NodeEntry node, StatusReply status, StatusReply bestStatus) {
        var bestNodeAddress = bestStatus.getHost() + ":" + bestStatus.getPort();
        if (bestStatus.getCaughtUp() && !status.getCaughtUp()) {
            return Optional.of(address(node) + " does not have all data of the shard, and " + bestNodeAddress + " has");
        }
        if (bestStatus.getKeys() > 0 && status.getKeys() == 0 && !status.getCaughtUp()) {
            return Optional.of(
                    address(node) + " is empty, and " + bestNodeAddress + " has " + bestStatus.getKeys() + " keys");
        }
        return Optional.empty();
    }

    private static String describeLostWrites(
            Shard shard, Map<String, StatusReply> statusByNodeId, StatusReply chosenStatus) {
        var lossDescriptions = new ArrayList<String>();
        if (!chosenStatus.getCaughtUp()) {
            lossDescriptions.add("the data of " + chosenStatus.getHost() + ":" + chosenStatus.getPort()
                    + " is that of its last snapshot; later writes are lost");
        }
        for (var node : shard.nodes()) {
            var status = statusByNodeId.get(node.getId());
            if (status == null) {
                lossDescriptions.add("writes that only " + address(node) + " has are lost, and it does not answer");
            } else if (MasterSelection.BY_POSITION.compare(status.getPosition(), chosenStatus.getPosition()) > 0) {
                lossDescriptions.add(
                        "writes that only " + address(node) + " has are lost: its journal reaches further, to "
                                + describePosition(status) + " instead of " + describePosition(chosenStatus));
            }
        }
        return String.join("; ", lossDescriptions);
    }

    private static String describePosition(StatusReply status) {
        return "byte " + status.getPosition().getOffset() + " of epoch "
                + status.getPosition().getEpoch();
    }

    private static String address(NodeEntry node) {
        return node.getHost() + ":" + node.getPort();
    }
}
