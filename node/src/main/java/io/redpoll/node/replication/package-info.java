/// A shard's replicated journal: which node is the master in which epoch, sending the journal to replicas,
/// following a master, full resynchronization. The rules are in docs/replication.md.
@NullMarked
package io.redpoll.node.replication;

import org.jspecify.annotations.NullMarked;
