/// The rules of a shard's replication: which node may become the master in which epoch, which master a node
/// follows, and when a write is safe. They use no threads and no network, and their only file is `node.state`, so
/// that a simulation can run whole clusters with them. The rules are explained in docs/replication.md.
@NullMarked
package io.redpoll.node.shard;

import org.jspecify.annotations.NullMarked;
