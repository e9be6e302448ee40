package io.redpoll.node.shard;

/// The master that a node follows.
///
/// @param id empty if only an address is known
/// @param usesPsync whether the master is a Redis server
/// @param mayReplaceReplicaData whether the master's data may replace any data here, because an operator named this
///     master
public record Master(String id, String host, int port, boolean usesPsync, boolean mayReplaceReplicaData) {
    /// A master as REPLICAOF names it: by its address.
    public static Master atAddress(String host, int port) {
        return new Master("", host, port, false, true);
    }

    /// A node that a sentinel, the cluster map or FAILOVER has named.
    public static Master withIdAndAddress(String id, String host, int port) {
        return new Master(id, host, port, false, false);
    }

    /// A node at another address, with the same permission to replace the data here.
    public Master withAddress(String newHost, int newPort) {
        return new Master("", newHost, newPort, false, mayReplaceReplicaData);
    }

    public Master withId(String nodeId) {
        return new Master(nodeId, host, port, usesPsync, mayReplaceReplicaData);
    }

    public Master asRedisServer() {
        return new Master("", host, port, true, mayReplaceReplicaData);
    }

    /// Whether both masters have the same address. Other fields may differ, because we learn only after connecting
    /// whether an address belongs to a Redis server.
    public boolean hasSameAddress(Master other) {
        return host.equals(other.host) && port == other.port;
    }

    Master allowingDataReplacement() {
        return new Master(id, host, port, usesPsync, true);
    }

    public Master forbiddingDataReplacement() {
        return new Master(id, host, port, usesPsync, false);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
