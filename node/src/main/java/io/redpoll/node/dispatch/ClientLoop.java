package io.redpoll.node.dispatch;

import io.redpoll.node.command.Command;
import org.jspecify.annotations.Nullable;

/// What a blocked client needs from the dispatcher of its event loop. Called only on that loop.
interface ClientLoop {
    /// Tries to serve the clients blocked on a key. Runs as a task of its own.
    ///
    /// @param deferredWait the client that has deferred this key; null for all clients
    void retryBlockedClients(KeyWaits.Queue queue, @Nullable KeyWait deferredWait);

    /// Called when a blocked command has replied.
    void onUnblocked(Command command);
}
