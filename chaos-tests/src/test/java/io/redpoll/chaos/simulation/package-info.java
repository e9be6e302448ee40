/// Simulates whole shards in one thread: the shard code that runs in production, with simulated time, network
/// and disks.
@NullMarked
package io.redpoll.chaos.simulation;

import org.jspecify.annotations.NullMarked;
