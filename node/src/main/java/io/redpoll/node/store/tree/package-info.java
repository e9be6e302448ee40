/// An off-heap B+tree that finds entries by key and by rank, for sorted sets and streams.
@NullMarked
package io.redpoll.node.store.tree;

import org.jspecify.annotations.NullMarked;
