package io.redpoll.node.replication;

import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.shard.WriteLease;
import java.util.HashMap;
import java.util.Map;

/// Connects the [WriteLease] to this node's replicas and sentinels. Safe for any thread.
final class LeaseGrantors implements WriteLease.Grantors {
    private final ConnectedReplicas replicas;
    private final WatchingSentinels sentinels;

    LeaseGrantors(ConnectedReplicas replicas, WatchingSentinels sentinels) {
        this.replicas = replicas;
        this.sentinels = sentinels;
    }

    @Override
    public Map<String, Long> confirmedAtNsByReplica() {
        var confirmedAtNsByNodeId = new HashMap<String, Long>();
        for (var replica : replicas.grpcReplicas()) {
            if (replica.isOnline()) {
                confirmedAtNsByNodeId.put(replica.nodeId(), replica.progress().masterConfirmedAsOfNs());
            }
        }
        return confirmedAtNsByNodeId;
    }

    @Override
    public void askReplicasToRenew(long nowNs) {
        replicas.quorum().requestConfirmations(nowNs);
    }

    @Override
    public void askSentinelsToRenew(long nowNs) {
        sentinels.askForLease(nowNs);
    }
}
