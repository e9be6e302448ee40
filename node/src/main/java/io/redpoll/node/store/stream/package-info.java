/// The data of streams: entries, consumer groups and idempotent producers. It knows no keys: `Streams` in the parent
/// package opens a stream at its key.
@NullMarked
package io.redpoll.node.store.stream;

import org.jspecify.annotations.NullMarked;
