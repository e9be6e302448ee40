package io.redpoll.node.replication.stream;

/// Learns that a replica has acknowledged more of the journal, or has answered a heartbeat.
public interface AcknowledgementListener {
    /// Called on the event loop of the replica's connection, after its new position is visible. Must not block.
    void onReplicaAck();
}
