package io.redpoll.sentinel.control;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.NewNodesRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.config.NewClusterSize;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Creates the cluster as soon as enough new nodes are connected to the sentinels: `sentinel create-cluster`.
///
/// All sentinels have the same configuration, and the leader of the group creates the cluster. This can happen only
/// once: the group refuses a second cluster, and nodes that have data or belong to a cluster are not used. So processes
/// may start in any order and at any time.
public final class ClusterCreation implements Runnable {
    private static final int REPLY_TIMEOUT_MS = 1_000;
    private static final long RETRY_DELAY_MS = 200;
    private static final long LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    private final NewClusterSize clusterSize;
    private final ControlGroup group;
    private final ControlService controlService;
    private final RpcChannels channels;
    private final Events events;
    private String lastLoggedWaitReason = "";
    private long lastLoggedAtNs;

    public ClusterCreation(
            NewClusterSize clusterSize,
            ControlGroup group,
            ControlService controlService,
            RpcChannels channels,
            Events events) {
        this.clusterSize = clusterSize;
        this.group = group;
        this.controlService = controlService;
        this.channels = channels;
        this.events = events;
    }

    /// Returns when there is a cluster, or when the thread is interrupted.
    @Override
    public void run() {
        try {
            while (group.state().map().getNodesCount() == 0) {
                if (group.isLeader()) {
                    tryCreateCluster();
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        } catch (InterruptedException interrupted) {
            // The process is shutting down.
        }
    }

    private void tryCreateCluster() {
        var newNodes = collectNewNodes();
        var shardPlan = new NewShards(clusterSize, newNodes);
        if (!shardPlan.describeMissingNodes().isEmpty()) {
            logWaitReason(
                    "waiting for nodes, " + newNodes.size() + " are connected: " + shardPlan.describeMissingNodes());
            return;
        }
        try {
            var reply = controlService.propose(
                    Proposal.newBuilder().setCreate(shardPlan.toCreateRequest()).build());
            if (reply.getAccepted()) {
                events.logNotice("Created a cluster of " + clusterSize.shardCount() + " shards with " + newNodes.size()
                        + " nodes");
            } else {
                logWaitReason(reply.getReason());
            }
        } catch (IOException consensusFailure) {
            logWaitReason(String.valueOf(consensusFailure.getMessage()));
        }
    }

    /// Collects the new nodes from all sentinels, because each node is connected to only one sentinel.
    private List<NodeEntry> collectNewNodes() {
        var nodesById = new HashMap<String, NodeEntry>();
        controlService.nodesOutsideMap().forEach(node -> nodesById.put(node.getId(), node));
        for (var member : group.memberAddresses()) {
            if (!member.equals(group.selfAddress())) {
                try {
                    channels
                            .sentinelPeerStub(member.host(), member.port(), REPLY_TIMEOUT_MS)
                            .newNodes(NewNodesRequest.getDefaultInstance())
                            .getNodesList()
                            .stream()
                            .filter(UnknownNodes::isWithinSizeLimit)
                            .limit(Math.max(0, 2 * StateLimits.PROCESS_WIDE.nodesMax() - nodesById.size()))
                            .forEach(node -> nodesById.put(node.getId(), node));
                } catch (StatusRuntimeException unanswered) {
                    // The nodes of a sentinel that does not answer will connect to another sentinel.
                }
            }
        }
        return new ArrayList<>(nodesById.values());
    }

    /// Logs the reason: at once if it is new, otherwise every ten seconds.
    private void logWaitReason(String reason) {
        long nowNs = System.nanoTime();
        if (!reason.equals(lastLoggedWaitReason) || nowNs - lastLoggedAtNs >= LOG_INTERVAL_NS) {
            lastLoggedWaitReason = reason;
            lastLoggedAtNs = nowNs;
            events.logNotice("Cannot create the cluster yet: " + reason);
        }
    }
}
