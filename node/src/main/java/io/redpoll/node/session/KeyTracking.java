package io.redpoll.node.session;

import java.util.List;

/// A session's CLIENT TRACKING options: how it is notified of changes to keys that it may have cached.
///
/// Each CLIENT TRACKING ON creates a new object. Any thread may read it. Only the session's thread changes it, except
/// through [#markRedirectBroken()].
public final class KeyTracking {
    private final boolean broadcast;
    private final boolean optIn;
    private final boolean optOut;
    private final boolean noLoop;
    private final long redirectClientId;
    private final List<byte[]> prefixes;
    private boolean hasCachingFlag;
    private volatile boolean redirectBroken;

    /// @param redirectClientId id of the session that is notified instead; 0 for none
    /// @param prefixes the key prefixes to track in broadcast mode, sorted bytewise
    public KeyTracking(
            boolean broadcast,
            boolean optIn,
            boolean optOut,
            boolean noLoop,
            long redirectClientId,
            List<byte[]> prefixes) {
        this.broadcast = broadcast;
        this.optIn = optIn;
        this.optOut = optOut;
        this.noLoop = noLoop;
        this.redirectClientId = redirectClientId;
        this.prefixes = List.copyOf(prefixes);
    }

    /// Whether it is notified of every key with one of its prefixes, whether or not it read the key.
    public boolean isBroadcast() {
        return broadcast;
    }

    /// Whether only keys that are read after CLIENT CACHING YES count as cached.
    public boolean isOptIn() {
        return optIn;
    }

    /// Whether keys that are read after CLIENT CACHING NO do not count as cached.
    public boolean isOptOut() {
        return optOut;
    }

    /// Whether it is not notified of its own changes.
    public boolean isNoLoop() {
        return noLoop;
    }

    /// Id of the session that is notified instead; 0 for none.
    public long redirectClientId() {
        return redirectClientId;
    }

    /// The key prefixes to track in broadcast mode, sorted bytewise. The caller must not change them.
    public List<byte[]> prefixes() {
        return prefixes;
    }

    /// Whether CLIENT CACHING was sent for the command, or the transaction, that follows.
    public boolean hasCachingFlag() {
        return hasCachingFlag;
    }

    public void setCachingFlag(boolean isSet) {
        hasCachingFlag = isSet;
    }

    /// Whether keys that the session reads now count as cached.
    public boolean tracksReadKeys() {
        return !broadcast && (!optIn || hasCachingFlag) && (!optOut || !hasCachingFlag);
    }

    /// Whether the session that is to be notified has disconnected.
    public boolean isRedirectBroken() {
        return redirectBroken;
    }

    public void markRedirectBroken() {
        redirectBroken = true;
    }
}
