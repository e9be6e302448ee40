package io.redpoll.node.store;

import io.redpoll.platform.bytes.Slice;

/// Receives members of a sorted set, one after another; the slice is valid during the call only.
@FunctionalInterface
public interface ScoredMemberVisitor {
    void visit(Slice member, double score);
}
