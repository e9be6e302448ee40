/// The role of this node in its shard: how it changes, who may ask for that, and when replies may be sent.
/// `ShardMember` creates the parts. The sub-packages move the data, and do not use this package. The rules are in
/// docs/replication.md.
@NullMarked
package io.redpoll.node.replication;

import org.jspecify.annotations.NullMarked;
