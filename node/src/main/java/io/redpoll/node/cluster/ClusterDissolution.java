package io.redpoll.node.cluster;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DissolveReply;
import io.redpoll.proto.rpc.DissolveRequest;
import io.redpoll.proto.rpc.DissolveRequest.Step;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Turns an unused cluster back into single nodes with their slots, so that they can join another cluster.
///
/// Two Raft groups cannot merge, but CLUSTER MEET between pairs of new nodes creates several. So one of two
/// clusters that meet is dissolved. Each step is completed on all its nodes before the next one begins:
///
/// 1. Lock the nodes, in the order of their ids to avoid deadlocks. If all have the same map, none is missing.
/// 2. Stop the sentinels. Otherwise they would send their map or their log to nodes that have already left.
/// 3. Replace the maps by drafts.
///
/// No step deletes keys. If the caller crashes before the last step, the cluster continues as it was.
/// [DissolveCall] is the other side of the protocol.
final class ClusterDissolution {
    /// Each node takes a connection.
    static final int DISSOLVABLE_NODES_MAX = 32;

    private static final int TIMEOUT_SECONDS = 60;
    private static final int REPLY_BYTES_MAX = 1 << 10;

    /// The same on all nodes, so that two clusters do not dissolve each other.
    private static final Comparator<ClusterMap> SMALLER_CLUSTER_FIRST = Comparator.<ClusterMap>comparingInt(
                    map -> assignedSlots(map).cardinality())
            .thenComparingInt(ClusterMap::getNodesCount)
            .thenComparing(map -> nodesSortedById(map).getFirst().getId());

    private ClusterDissolution() {}

    /// Chooses which of two clusters to dissolve; empty if they cannot become one.
    static Optional<ClusterMap> chooseClusterToDissolve(ClusterMap one, ClusterMap other) {
        if (assignedSlots(one).intersects(assignedSlots(other))) {
            return Optional.empty();
        }
        return Stream.of(one, other).filter(ClusterDissolution::canDissolve).min(SMALLER_CLUSTER_FIRST);
    }

    /// Whether the drafts of the nodes can hold everything that was configured in this cluster.
    static boolean canDissolve(ClusterMap map) {
        return map.getNodesCount() <= DISSOLVABLE_NODES_MAX
                && map.getSentinelsList().stream().allMatch(SentinelEntry::getInNode)
                && map.getShardsList().stream().allMatch(shard -> shard.getReplicasCount() == 0)
                && map.getUsers().getVersion() == 0
                && map.getMovesCount() == 0
                && map.getTransfersCount() == 0;
    }

    private static BitSet assignedSlots(ClusterMap map) {
        var slots = new BitSet();
        map.getShardsList().forEach(shard -> slots.or(SlotRanges.of(shard.getSlotsList())));
        return slots;
    }

    private static List<NodeEntry> nodesSortedById(ClusterMap map) {
        return map.getNodesList().stream()
                .sorted(Comparator.comparing(NodeEntry::getId))
                .toList();
    }

    /// Returns when all nodes have left the cluster.
    ///
    /// @throws StatusException if a node refuses or does not answer
    static void dissolve(ClusterMap map, PeerChannels peerChannels) throws StatusException, InterruptedException {
        var request = DissolveRequest.newBuilder().setMapChecksum(MapChanges.checksum(map));
        var channels = new ArrayList<ManagedChannel>();
        var dissolveCalls = new ArrayList<BlockingClientCall<DissolveRequest, DissolveReply>>();
        try {
            for (var node : nodesSortedById(map)) {
                channels.add(peerChannels.builderFor(node).build());
                dissolveCalls.add(JoiningGrpc.newBlockingV2Stub(channels.getLast())
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .withMaxInboundMessageSize(REPLY_BYTES_MAX)
                        .dissolve());
                runStepOnAllNodes(
                        List.of(dissolveCalls.getLast()),
                        request.setStep(Step.LOCK).build());
            }
            runStepOnAllNodes(dissolveCalls, request.setStep(Step.STOP_SENTINEL).build());
            runStepOnAllNodes(dissolveCalls, request.setStep(Step.LEAVE).build());
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
            for (var call : dissolveCalls) {
                drainReplies(call);
            }
        }
    }

    /// A blocking call frees its buffers and its timer only while it is read.
    private static void drainReplies(BlockingClientCall<?, ?> call) throws InterruptedException {
        try {
            while (call.read() != null) {
                // Nobody needs the reply.
            }
        } catch (StatusException ended) {
            // Expected, because its channel was shut down.
        }
    }

    private static void runStepOnAllNodes(
            List<BlockingClientCall<DissolveRequest, DissolveReply>> dissolveCalls, DissolveRequest request)
            throws StatusException, InterruptedException {
        for (var call : dissolveCalls) {
            call.write(request);
        }
        for (var call : dissolveCalls) {
            if (call.read() == null) {
                throw Status.UNAVAILABLE
                        .withDescription("a node has ended the call")
                        .asException();
            }
        }
    }
}
