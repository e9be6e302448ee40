package io.redpoll.node.command;

import io.redpoll.platform.bytes.Slice;

/// Tries a blocked command again, on one of its keys.
@FunctionalInterface
public interface Retry {
    /// Called when a key that the command waits for may have the elements that it needs. The caller holds the slot
    /// locks of this key and of the command's keys that it does not wait for.
    ///
    /// If it succeeds, it does what the command would have done at once: it changes the data, journals a
    /// deterministic command ([Call#journalAs(int)]), and replies.
    ///
    /// @param call the arguments as they were when the wait began; its session is an offloaded session that acts
    ///     for the client
    /// @param key the key that may be ready
    /// @return false if it found nothing, and neither changed data nor replied: the wait continues
    /// @throws CommandException with the error that ends the wait
    boolean on(Call call, Slice key);
}
