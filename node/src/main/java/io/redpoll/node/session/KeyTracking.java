package io.redpoll.node.session;

import java.util.List;

/// A session's CLIENT TRACKING options: how it is notified of changes to keys that it may have cached.
///
/// Each CLIENT TRACKING ON creates a new object. Any thread may read it. Only the session's thread changes it, except
/// through [#markRedirectBroken()].
public final class KeyTracking {
    private final boolean isBroadcastMode;
    private final boolean isOptIn;
    private final boolean isOptOut;
    private final boolean skipsOwnWrites;
    private final long redirectClientId;
    private final List<byte[]> keyPrefixes;
    private boolean hasCachingFlag;
    private volatile boolean isRedirectBroken;

    /// @param redirectClientId id of the session that is notified instead; 0 for none
    /// @param keyPrefixes the key prefixes to track in broadcast mode, sorted bytewise
    public KeyTracking(
            boolean isBroadcastMode,
            boolean isOptIn,
            boolean isOptOut,
            boolean skipsOwnWrites,
            long redirectClientId,
            List<byte[]> keyPrefixes) {
        this.isBroadcastMode = isBroadcastMode;
        this.isOptIn = isOptIn;
        this.isOptOut = isOptOut;
        this.skipsOwnWrites = skipsOwnWrites;
        this.redirectClientId = redirectClientId;
        this.keyPrefixes = List.copyOf(keyPrefixes);
    }

    /// Whether it is notified of every key with one of its prefixes, whether or not it read the key.
    public boolean isBroadcastMode() {
        return isBroadcastMode;
    }

    /// Whether only keys that are read after CLIENT CACHING YES count as cached.
    public boolean isOptIn() {
        return isOptIn;
    }

    /// Whether keys that are read after CLIENT CACHING NO do not count as cached.
    public boolean isOptOut() {
        return isOptOut;
    }

    /// Whether it is not notified of its own changes.
    public boolean skipsOwnWrites() {
        return skipsOwnWrites;
    }

    /// Id of the session that is notified instead; 0 for none.
    public long redirectClientId() {
        return redirectClientId;
    }

    /// The key prefixes to track in broadcast mode, sorted bytewise. The caller must not change them.
    public List<byte[]> keyPrefixes() {
        return keyPrefixes;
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
        return !isBroadcastMode && (!isOptIn || hasCachingFlag) && (!isOptOut || !hasCachingFlag);
    }

    /// Whether the session that is to be notified has disconnected.
    public boolean isRedirectBroken() {
        return isRedirectBroken;
    }

    public void markRedirectBroken() {
        isRedirectBroken = true;
    }
}
