package io.redpoll.sentinel;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/// Finds the replicas of a master that the group has never reached, by `sentinel known-replica`. Without that, a master
/// that is down when the sentinels start without their data would never be replaced.
///
/// The lines may be outdated, and the group does not know whether the shard is strict. So they are used only if all of
/// those nodes answer, and all have lost the same master.
///
/// @param replicasByMaster the addresses by the name of the master
record KnownReplicas(Map<String, List<HostAndPort>> replicasByMaster, ControlPlane controlPlane, Events events)
        implements Runnable {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
    private static final int ANSWER_TIMEOUT_MS = 1_000;

    /// Runs until the group knows the id of every master, or until it is interrupted.
    @Override
    public void run() {
        var replicasOfUnreachedMasters = new HashMap<>(replicasByMaster);
        try {
            while (!replicasOfUnreachedMasters.isEmpty()) {
                Thread.sleep(RETRY_PAUSE);
                for (var shard : controlPlane.controlGroup().state().shards()) {
                    var replicaAddresses = replicasOfUnreachedMasters.get(shard.name());
                    if (!shard.master().getId().isEmpty()) {
                        replicasOfUnreachedMasters.remove(shard.name());
                    } else if (replicaAddresses != null
                            && controlPlane
                                    .healthMonitor()
                                    .verdictFor(shard.master(), shard)
                                    .isSubjectivelyDown()) {
                        tryDiscoverReplicas(shard, replicaAddresses);
                    }
                }
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    private void tryDiscoverReplicas(Shard shard, List<HostAndPort> replicaAddresses) {
        var replicas = new ArrayList<NodeEntry>();
        var statusReplies = new ArrayList<StatusReply>();
        try {
            for (var address : new LinkedHashSet<>(replicaAddresses)) {
                var node = NodeEntry.newBuilder()
                        .setHost(address.host())
                        .setPort(address.port())
                        .setPeerPort(address.port());
                var status = controlPlane
                        .channels()
                        .shardNodeStub(shard, node.build(), ANSWER_TIMEOUT_MS)
                        .status(StatusRequest.getDefaultInstance());
                statusReplies.add(status);
                replicas.add(node.setId(status.getNodeId()).build());
            }
        } catch (StatusRuntimeException unanswered) {
            return;
        }
        var masterId = statusReplies.getFirst().getMasterId();
        boolean areNodeIdsDistinct =
                replicas.stream().map(NodeEntry::getId).distinct().count() == replicas.size();
        if (!masterId.isEmpty()
                && areNodeIdsDistinct
                && statusReplies.stream().allMatch(status -> hasLostMaster(status, masterId))) {
            proposeReplicas(shard, shard.master().toBuilder().setId(masterId).build(), replicas);
        }
    }

    private static boolean hasLostMaster(StatusReply status, String masterId) {
        return status.getRole() != Role.MASTER
                && !status.getClusterEnabled()
                && !status.getLinkUp()
                && status.getMasterId().equals(masterId)
                && !status.getNodeId().equals(masterId);
    }

    private void proposeReplicas(Shard shard, NodeEntry master, List<NodeEntry> replicas) {
        var learnChange = Learn.newBuilder()
                .setShard(shard.name())
                .setNode(master)
                .setReplacesSeed(true)
                .addAllReplicas(replicas);
        try {
            if (controlPlane
                    .controlGroup()
                    .commitAndAwaitApplied(ControlEntry.newBuilder().setLearn(learnChange))
                    .getAccepted()) {
                events.logNotice(shard.name() + " is down, and its replicas are those of sentinel known-replica");
            }
        } catch (IOException noMajority) {
            // The next round tries again.
        }
    }
}
