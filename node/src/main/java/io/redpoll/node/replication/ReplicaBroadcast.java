package io.redpoll.node.replication;

import io.redpoll.node.bus.Publications;
import io.redpoll.node.pubsub.Broadcast;
import io.redpoll.node.replication.psync.PsyncReplicas;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.rpc.Publication;

/// Sends messages that are published on a master to the clients of its replicas, as Redis does without a cluster. They
/// travel with the journal.
public final class ReplicaBroadcast implements Broadcast {
    private final ConnectedReplicas replicas;
    private final PsyncReplicas psyncReplicas;

    ReplicaBroadcast(ConnectedReplicas replicas, PsyncReplicas psyncReplicas) {
        this.replicas = replicas;
        this.psyncReplicas = psyncReplicas;
    }

    @Override
    public void sendToCluster(Slice channel, Slice message) {
        publish(channel, message, false);
    }

    @Override
    public void sendToShard(Slice channel, Slice message) {
        publish(channel, message, true);
    }

    private void publish(Slice channel, Slice message, boolean isSharded) {
        if (replicas.isEmpty()) {
            return;
        }
        forwardToReplicas(Publications.copyOf(channel, message, isSharded));
    }

    /// Forwards a message to this node's replicas. It was published on this node, or on its master.
    public void forwardToReplicas(Publication publication) {
        if (replicas.isEmpty()) {
            return;
        }
        psyncReplicas.forwardPublication(publication);
        replicas.grpcReplicas().forEach(replica -> replica.publish(publication));
    }
}
