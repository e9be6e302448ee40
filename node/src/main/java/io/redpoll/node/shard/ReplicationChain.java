package io.redpoll.node.shard;

import java.util.List;

/// The master whose journal a node passes on to its own replicas, and the nodes in between.
///
/// @param epoch the epoch of the master
/// @param nodeIds the ids of the nodes through which the journal reaches this node, starting with the master;
///     empty on the master
public record ReplicationChain(long epoch, List<String> nodeIds) {}
