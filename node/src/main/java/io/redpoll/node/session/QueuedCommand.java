package io.redpoll.node.session;

/// What a [Transaction] must know about a command that it queues.
public interface QueuedCommand {
    /// Whether the command is refused above `maxmemory`.
    boolean isDeniedOnOom();

    /// Whether it is not allowed on a replica that has lost its master.
    boolean isDeniedOnStaleReplica();

    /// Whether it is not allowed while the data is loading.
    boolean isDeniedWhileLoading();

    /// Whether it belongs to its connection, as SUBSCRIBE does, so that no other thread can run it.
    boolean needsClientConnection();

    /// Whether it asks the sentinels for a change of the cluster, and waits for them.
    boolean changesCluster();

    /// Whether it is a cluster command for which EXEC locks no slot.
    boolean isTopologyCommand();
}
