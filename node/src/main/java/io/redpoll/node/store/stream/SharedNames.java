package io.redpoll.node.store.stream;

import io.redpoll.platform.bytes.Slice;
import java.util.function.IntFunction;

/// The field names of a chunk's master entry.
///
/// @param namesAtEvenIndexes has the names at its even indexes
public record SharedNames(IntFunction<Slice> namesAtEvenIndexes, int count) {}
