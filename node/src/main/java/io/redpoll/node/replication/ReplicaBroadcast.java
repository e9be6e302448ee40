package io.redpoll.node.replication;

import io.redpoll.node.bus.Publications;
import io.redpoll.node.pubsub.Broadcast;
import io.redpoll.node.replication.psync.RespReplicas;
import io.redpoll.node.replication.stream.Feeds;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.rpc.Publication;

/// Sends messages that are published on a master to the clients of its replicas, as Redis does without a cluster. They
/// travel with the journal.
public final class ReplicaBroadcast implements Broadcast {
    private final Feeds feeds;
    private final RespReplicas respReplicas;

    ReplicaBroadcast(Feeds feeds, RespReplicas respReplicas) {
        this.feeds = feeds;
        this.respReplicas = respReplicas;
    }

    @Override
    public void published(Slice channel, Slice message) {
        publish(channel, message, false);
    }

    @Override
    public void publishedInShard(Slice channel, Slice message) {
        publish(channel, message, true);
    }

    private void publish(Slice channel, Slice message, boolean sharded) {
        if (feeds.isEmpty()) {
            return;
        }
        passOn(Publications.of(channel, message, sharded));
    }

    /// Forwards a message to this node's replicas. It was published on this node, or on its master.
    public void passOn(Publication publication) {
        if (feeds.isEmpty()) {
            return;
        }
        respReplicas.published(publication);
        feeds.nodes().forEach(feed -> feed.publish(publication));
    }
}
