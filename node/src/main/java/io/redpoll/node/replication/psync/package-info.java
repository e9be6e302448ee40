/// Redis's own replication protocol, in both directions: this node as the replica of a Redis server, and Redis
/// servers or tools as replicas of this node.
@NullMarked
package io.redpoll.node.replication.psync;

import org.jspecify.annotations.NullMarked;
