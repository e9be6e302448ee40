package io.redpoll.node.session;

import org.jspecify.annotations.Nullable;

/// The client for which a session works. A worker thread, a script and the retry of a blocked command each have a
/// session of their own, which runs commands on behalf of a client. A client's own session works for itself.
///
/// Used by the thread of its session.
public final class Delegation {
    private final Session session;

    /// Null unless the session is offloaded.
    private @Nullable Session offloadingClient;

    /// The session whose limits apply to the replies; null if it is [#clientSession()].
    private @Nullable Session replyRecipient;

    private boolean tracksReadKeys;

    Delegation(Session session) {
        this.session = session;
    }

    /// Marks the session as one that runs a client's command on another thread.
    ///
    /// @param tracksReads whether the keys that the command reads count as cached by the client (CLIENT TRACKING)
    public void markOffloadedFrom(Session clientSession, boolean tracksReads) {
        offloadingClient = clientSession;
        tracksReadKeys = tracksReads;
    }

    /// For a script or a retry: makes the replies to its commands count towards the limits of the calling client.
    public void chargeRepliesTo(Session callingSession) {
        replyRecipient = callingSession.delegation().clientSession();
    }

    /// The client's session if the session is offloaded, otherwise the session itself.
    public Session clientSession() {
        var client = offloadingClient;
        return client == null ? session : client;
    }

    /// The session that has sent the command, even if a script or another thread runs it.
    public Session originSession() {
        var recipientSession = replyRecipient;
        return recipientSession == null ? clientSession() : recipientSession;
    }

    boolean isOffloaded() {
        return offloadingClient != null;
    }

    /// Valid only if the session is offloaded.
    boolean tracksReadKeys() {
        return tracksReadKeys;
    }
}
