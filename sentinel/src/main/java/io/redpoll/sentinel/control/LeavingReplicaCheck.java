package io.redpoll.sentinel.control;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusReply;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/// Checks whether a running replica may leave its shard. A replica that leaves deletes its data, which may be the only
/// copy while the master is down. In strict mode, it may also be the only replica with the last acknowledged writes,
/// and once it has left, the next election needs one answer fewer. So the master is first told to ignore the
/// replica's acknowledgements. Otherwise it could rely on them after the check, until it gets the new map.
///
/// This check is not in the state machine, because sentinels of older versions accept such a change, and all sentinels
/// must reach the same state.
final class LeavingReplicaCheck {
    /// How often a replica is asked for its position. While clients are writing, the replica may still lag behind at
    /// the first request and have caught up at the second.
    private static final int QUESTIONS = 2;

    private final Function<NodeEntry, StatusReply> statuses;
    private final BiConsumer<NodeEntry, AgreeRequest> agreements;

    /// Both functions throw a [StatusRuntimeException] if the node does not answer.
    ///
    /// @param statuses asks a node for its status
    /// @param agreements tells a master which nodes count for strict replication
    LeavingReplicaCheck(Function<NodeEntry, StatusReply> statuses, BiConsumer<NodeEntry, AgreeRequest> agreements) {
        this.statuses = statuses;
        this.agreements = agreements;
    }

    /// The reason to refuse a proposal; empty if there is none, or if the decision is left to the state machine. If the
    /// proposal is refused, for whatever reason, call [#cancel(Proposal, ClusterMap)].
    Optional<String> objection(Proposal proposal, ClusterMap map) {
        return shardOfLeaving(proposal, map)
                .flatMap(shard -> shard.getStrictReplicas() == 0
                        ? objectionWithoutMaster(shard, map)
                        : objectionIfStrict(shard, leaving(proposal), map));
    }

    /// Lets the master count the replica again. If the master does not answer, the sentinels' leader tells it later.
    void cancel(Proposal proposal, ClusterMap map) {
        strictShardOfLeaving(proposal, map).ifPresent(shard -> countOnly(shard.getReplicasList(), shard, map));
    }

    /// Whether the check makes a master ignore a replica, which may stop its writes until the proposal is decided.
    static boolean affectsWrites(Proposal proposal, ClusterMap map) {
        return strictShardOfLeaving(proposal, map).isPresent();
    }

    private static Optional<ShardEntry> strictShardOfLeaving(Proposal proposal, ClusterMap map) {
        return shardOfLeaving(proposal, map).filter(shard -> shard.getStrictReplicas() > 0);
    }

    private static String leaving(Proposal proposal) {
        return proposal.hasForget()
                ? proposal.getForget().getNodeId()
                : proposal.getReplicate().getNodeId();
    }

    /// The shard with slots that a running replica would leave.
    private static Optional<ShardEntry> shardOfLeaving(Proposal proposal, ClusterMap map) {
        var leaving = leaving(proposal);
        return map.getShardsList().stream()
                .filter(shard -> shard.getReplicasList().contains(leaving)
                        && !node(map, leaving).getFailing()
                        && !shard.getMaster().equals(proposal.getReplicate().getMasterId())
                        && shard.getSlotsCount() > 0)
                .findFirst();
    }

    private static Optional<String> objectionWithoutMaster(ShardEntry shard, ClusterMap map) {
        return node(map, shard.getMaster()).getFailing()
                ? Optional.of("the master of " + shard.getName()
                        + " is down, and this node may have the only copy of its data. Try again when the shard has a"
                        + " master")
                : Optional.empty();
    }

    /// Checks that enough of the other replicas have every acknowledged write. If the master is down, the decision is
    /// left to the state machine.
    private Optional<String> objectionIfStrict(ShardEntry shard, String leaving, ClusterMap map) {
        var master = node(map, shard.getMaster());
        List<NodeEntry> others = shard.getReplicasList().stream()
                .filter(id -> !id.equals(leaving))
                .map(id -> node(map, id))
                .toList();
        if (master.getFailing() || others.isEmpty()) {
            return Optional.empty();
        }
        Optional<Position> written =
                countOnly(others.stream().map(NodeEntry::getId).toList(), shard, map)
                        ? status(master).map(StatusReply::getPosition)
                        : Optional.empty();
        if (written.isEmpty()) {
            return Optional.of("replication-mode strict: the master of " + shard.getName()
                    + " does not answer, and this node may be the only replica with its last writes. Try again when it"
                    + " answers");
        }
        var behind = others.stream()
                .filter(other -> IntStream.range(0, QUESTIONS).noneMatch(_ -> hasAll(other, written.get())))
                .toList();
        return behind.isEmpty() || others.size() - behind.size() >= shard.getStrictReplicas()
                ? Optional.empty()
                : Optional.of("replication-mode strict: this node may be the only replica with the last writes of "
                        + shard.getName() + ". Try again when "
                        + behind.getFirst().getHost() + ":"
                        + behind.getFirst().getPort() + " has all data of the master");
    }

    /// Tells the master to count only the acknowledgements of these replicas.
    ///
    /// @return whether the master has answered
    private boolean countOnly(List<String> replicas, ShardEntry shard, ClusterMap map) {
        var request = AgreeRequest.newBuilder()
                .setStrictReplicas(shard.getStrictReplicas())
                .addNodes(shard.getMaster())
                .addAllNodes(replicas);
        try {
            agreements.accept(node(map, shard.getMaster()), request.build());
            return true;
        } catch (StatusRuntimeException unanswered) {
            return false;
        }
    }

    /// Whether a replica has all writes up to `written`. Being connected is not enough: the link is up as soon as the
    /// master has accepted a partial resynchronization, before the replica has the data.
    private boolean hasAll(NodeEntry replica, Position written) {
        return status(replica)
                .filter(StatusReply::getLinkUp)
                .map(StatusReply::getPosition)
                .filter(here -> here.getEpoch() == written.getEpoch() && here.getOffset() >= written.getOffset())
                .isPresent();
    }

    private Optional<StatusReply> status(NodeEntry node) {
        try {
            return node.getFailing() ? Optional.empty() : Optional.of(statuses.apply(node));
        } catch (StatusRuntimeException unanswered) {
            return Optional.empty();
        }
    }

    private static NodeEntry node(ClusterMap map, String id) {
        return map.getNodesList().stream()
                .filter(node -> node.getId().equals(id))
                .findFirst()
                .orElseThrow();
    }
}
