package io.redpoll.node.dispatch;

import io.redpoll.node.command.Command;
import org.jspecify.annotations.Nullable;

/// What a blocked client needs from the dispatcher of its event loop. Called only on that loop.
interface ClientLoop {
    /// Tries to serve the clients blocked on a key. Runs as a task of its own.
    ///
    /// @param only the client that has deferred this key; null for all clients
    void retry(KeyWaits.Queue queue, @Nullable KeyWait only);

    /// Called when a blocked command has replied.
    void unblocked(Command command);
}
