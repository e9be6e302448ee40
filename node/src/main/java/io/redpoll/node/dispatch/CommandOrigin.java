package io.redpoll.node.dispatch;

/// The event loop from which a command has moved to a worker thread.
interface CommandOrigin {
    ClientLoop clientLoop();

    /// Called on the event loop if the command has found nothing, and blocks.
    ///
    /// @return false if the client has left
    boolean blockClientOn(KeyWait wait);
}
