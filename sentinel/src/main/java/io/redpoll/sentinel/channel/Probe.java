package io.redpoll.sentinel.channel;

/// A connection to one peer for repeated health checks, each with the same request. Used by one thread, the event
/// loop; never blocks.
///
/// Results are passed to a [Listener], on the same thread.
public interface Probe extends AutoCloseable {
    /// Receives the results of the health checks.
    ///
    /// @param <R> the type of the reply
    interface Listener<R> {
        void onReply(R reply);

        /// Called when the connection has failed or ended. The next request opens a new one.
        ///
        /// @param wasConnectionRefused whether the peer's machine answers but no process listens on the port
        void onDisconnect(boolean wasConnectionRefused);

        /// Called before [#onDisconnect] if the peer is running, but refuses this sentinel.
        ///
        /// @param reason names the directive to change
        default void onMisconfiguration(String reason) {}
    }

    /// Sends the request. Call it only after the last request was answered, after the connection has failed, or after
    /// [#resetConnection()].
    void sendRequest();

    /// Closes the connection, so that the next request uses a new one.
    void resetConnection();

    @Override
    void close();
}
