package io.redpoll.node.session;

/// What a [Transaction] must know about a command that it queues.
public interface QueuedCommand {
    /// Whether the command is refused above `maxmemory`.
    boolean isDeniedOnOom();

    /// Whether it is not allowed on a replica that has lost its master.
    boolean needsFreshData();

    /// Whether it is not allowed while the data is loading.
    boolean needsLoadedData();

    /// Whether it belongs to its connection, as SUBSCRIBE does, so that no other thread can run it.
    boolean needsConnection();

    /// Whether it asks the sentinels for a change of the cluster, and waits for them.
    boolean changesCluster();

    /// Whether it is a cluster command for which EXEC locks no slot.
    boolean isTopologyCommand();
}
