package io.redpoll.sentinel.raft;

import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.state.ControlState;

/// Notified of every accepted entry, in order, and by one thread at a time. It must not block.
@FunctionalInterface
public interface StateListener {
    /// Called after the entry was applied.
    ///
    /// @param entry empty if a whole snapshot came from another sentinel
    void onApplied(ControlState before, ControlState after, ControlEntry entry);

    /// Called instead of [#onApplied] for entries that were already in the log when this sentinel started.
    default void onReplayed(ControlState before, ControlState after, ControlEntry entry) {
        onApplied(before, after, entry);
    }
}
