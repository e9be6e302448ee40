package io.redpoll.node.session;

import io.redpoll.proto.resp.Requests;

/// Runs requests and writes their replies. One object per event loop, used by its thread alone.
public interface Runner {
    /// Runs requests in order, writing to `session.reply()`.
    ///
    /// @return the number of requests that were run. If the session began to wait ([Session#isWaiting()]), the
    ///     caller must pass the remaining requests again after the wait
    int run(Session session, Requests requests);

    /// The client has disconnected: frees everything that was held for it.
    void onSessionClosed(Session session);

    /// Frees memory that is kept for reuse. Called between requests.
    default void releaseCachedBlocks() {}
}
