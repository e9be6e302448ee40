/// A shard's part of a backup: a snapshot that cluster-cli requests from all masters at the same moment.
@NullMarked
package io.redpoll.node.backup;

import org.jspecify.annotations.NullMarked;
