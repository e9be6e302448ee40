package io.redpoll.node.shard;

/// The master that a node follows.
///
/// @param id empty if only an address is known
/// @param usesPsync whether the master is a Redis server
/// @param mayReplace whether the master's data may replace any data here, because an operator named this master
public record Master(String id, String host, int port, boolean usesPsync, boolean mayReplace) {
    /// A master as REPLICAOF names it: by its address.
    public static Master at(String host, int port) {
        return new Master("", host, port, false, true);
    }

    /// A node that a sentinel, the cluster map or FAILOVER has named.
    public static Master node(String id, String host, int port) {
        return new Master(id, host, port, false, false);
    }

    /// A node at another address, with the same permission to replace the data here.
    public Master movedTo(String otherHost, int otherPort) {
        return new Master("", otherHost, otherPort, false, mayReplace);
    }

    public Master withId(String known) {
        return new Master(known, host, port, usesPsync, mayReplace);
    }

    public Master asRedisServer() {
        return new Master("", host, port, true, mayReplace);
    }

    /// Whether both masters have the same address. Other fields may differ, because we learn only after connecting
    /// whether an address belongs to a Redis server.
    public boolean isAt(Master other) {
        return host.equals(other.host) && port == other.port;
    }

    Master replacing() {
        return new Master(id, host, port, usesPsync, true);
    }

    public Master withoutReplacing() {
        return new Master(id, host, port, usesPsync, false);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
