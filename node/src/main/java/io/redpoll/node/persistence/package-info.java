/// Saving and loading data: the append-only file, which is read at start and rewritten in the background, and
/// snapshots.
@NullMarked
package io.redpoll.node.persistence;

import org.jspecify.annotations.NullMarked;
