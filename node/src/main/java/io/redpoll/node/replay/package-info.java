/// Runs commands that a server has accepted already: those of the append-only file, of a snapshot, and of a master's
/// replication stream.
@NullMarked
package io.redpoll.node.replay;

import org.jspecify.annotations.NullMarked;
