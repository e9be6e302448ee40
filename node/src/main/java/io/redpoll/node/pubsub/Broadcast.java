package io.redpoll.node.pubsub;

import io.redpoll.platform.bytes.Slice;

/// Sends published messages to the other nodes of a cluster, whose clients may subscribe as well.
///
/// Called on the publisher's event loop; the slices are valid during the call only. Must not block: a message may be
/// lost, as for clients that are not connected.
public interface Broadcast {
    /// For a node without other nodes: sends nothing.
    Broadcast NONE = new Broadcast() {
        @Override
        public void sendToCluster(Slice channel, Slice message) {}

        @Override
        public void sendToShard(Slice channel, Slice message) {}
    };

    /// PUBLISH: to every node of the cluster.
    void sendToCluster(Slice channel, Slice message);

    /// SPUBLISH: to every node of this shard.
    void sendToShard(Slice channel, Slice message);
}
