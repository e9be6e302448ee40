package io.redpoll.sentinel.control;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.state.StateLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/// Checks whether a node may join the cluster, in particular whether it is empty. The state machine cannot ask a
/// node whether it has data, because it has no access to the network, so this is done before the proposal.
final class NewNodeCheck {
    /// Long, because these may be the first calls of both processes. Shorter than a tool waits for a proposal.
    private static final int REPLY_TIMEOUT_MS = 15_000;

    private final RpcChannels channels;

    /// One permit for each node that is being asked, which takes a thread and a connection.
    private final Semaphore statusRequestPermits = new Semaphore(StateLimits.PROCESS_WIDE.nodesMax());

    NewNodeCheck(RpcChannels channels) {
        this.channels = channels;
    }

    /// Why a proposal cannot be made; empty if it can.
    Optional<String> refusalReason(Proposal proposal) {
        var nodes = new ArrayList<NodeEntry>();
        for (var shard : proposal.getCreate().getShardsList()) {
            nodes.add(shard.getMaster());
            nodes.addAll(shard.getReplicasList());
        }
        if (!statusRequestPermits.tryAcquire(nodes.size())) {
            return Optional.of("the heap of the sentinels is too small for so many nodes");
        }
        try {
            return firstRefusalReason(nodes);
        } finally {
            statusRequestPermits.release(nodes.size());
        }
    }

    /// Why an empty node cannot join; empty if it can.
    Optional<String> refusalReason(NodeEntry node) {
        return fetchRefusalReason(node);
    }

    private Optional<String> firstRefusalReason(List<NodeEntry> nodes) {
        var refusalFutures = new ArrayList<CompletableFuture<Optional<String>>>();
        for (var node : nodes) {
            refusalFutures.add(
                    CompletableFuture.supplyAsync(() -> fetchRefusalReason(node), Thread::startVirtualThread));
        }
        refusalFutures.forEach(CompletableFuture::join); // no request may outlive its permit
        return refusalFutures.stream()
                .map(CompletableFuture::join)
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<String> fetchRefusalReason(NodeEntry node) {
        String nodeDescription = "node " + node.getHost() + ":" + node.getPort();
        try {
            return statusProblem(
                            node,
                            channels.clusterNodeStub(node, REPLY_TIMEOUT_MS).status(StatusRequest.getDefaultInstance()))
                    .map(fault -> nodeDescription + " " + fault);
        } catch (StatusRuntimeException unanswered) {
            return Optional.of(nodeDescription + " does not answer: " + PeerErrors.describe(unanswered));
        }
    }

    private static Optional<String> statusProblem(NodeEntry node, StatusReply status) {
        if (!status.getNodeId().equals(node.getId())) {
            return Optional.of("has the id " + status.getNodeId() + ", not " + node.getId());
        }
        if (!status.getClusterEnabled()) {
            return Optional.of("was not started with cluster-enabled yes");
        }
        if (!status.getShardId().isEmpty()) {
            return Optional.of("is in a cluster already");
        }
        if (status.getKeys() > 0) {
            return Optional.of("is not empty: it holds " + status.getKeys() + " keys");
        }
        return Optional.empty();
    }
}
