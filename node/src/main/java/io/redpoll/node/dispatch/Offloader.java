package io.redpoll.node.dispatch;

import io.redpoll.node.command.Call;

/// Moves work that is too slow for an event loop to another thread, which runs it with a dispatcher of its own.
interface Offloader {
    /// Starts the call again on a worker thread. Its session waits until the reply is ready.
    ///
    /// @param clientLoop the session's event loop
    void offload(Call call, ClientLoop clientLoop);

    /// Serves the clients that are blocked on a key soon.
    void serveBlockedClients(KeyWaits.Queue queue);
}
