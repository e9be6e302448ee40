package io.redpoll.node.session;

/// What a client announces by REPLCONF before it asks for the replication stream (SYNC, PSYNC).
///
/// Written by the client's event loop; read by any thread once the client has asked.
public final class ReplicaIntroduction {
    private volatile int port;
    private volatile String host = "";
    private volatile boolean acceptsNewReplicationId;
    private volatile boolean wantsEarlyFullResyncReply;
    private volatile boolean isValkey9OrLater;
    private volatile boolean isRedis8OrLater;
    private volatile boolean isRedpoll;
    private volatile boolean wantsOnlySnapshot;
    private volatile boolean excludesKeys;
    private volatile boolean excludesFunctions;

    /// `listening-port`; 0 if the client did not send it.
    public int port() {
        return port;
    }

    public void setListeningPort(int listeningPort) {
        port = listeningPort;
    }

    /// `ip-address`; empty to use the address of the connection.
    public String host() {
        return host;
    }

    public void setAnnouncedHost(String announcedHost) {
        host = announcedHost;
    }

    /// `capa psync2`: whether it accepts a new replication id when it resumes.
    public boolean acceptsNewReplicationId() {
        return acceptsNewReplicationId;
    }

    /// `capa early-offset`, which only Redpoll knows: whether it wants the reply FULLRESYNC at the moment of the
    /// snapshot instead of when the file is complete. It is then disconnected if the snapshot must be repeated.
    public boolean wantsEarlyFullResyncReply() {
        return wantsEarlyFullResyncReply;
    }

    /// Notes a capability of `REPLCONF capa`. Unknown ones are ignored, as in Redis.
    public void addCapability(String capabilityName) {
        if (capabilityName.equalsIgnoreCase("psync2")) {
            acceptsNewReplicationId = true;
        } else if (capabilityName.equalsIgnoreCase("early-offset")) {
            wantsEarlyFullResyncReply = true;
        } else if (capabilityName.equalsIgnoreCase("rdb-channel-repl")) {
            isRedis8OrLater = true;
        } else if (capabilityName.equalsIgnoreCase("redpoll")) {
            isRedpoll = true;
        }
    }

    /// `capa redpoll`: whether it understands every command of the journal, as `cluster-cli import` does.
    public boolean isRedpoll() {
        return isRedpoll;
    }

    /// `capa rdb-channel-repl`, which Redis announces by default since version 8.
    public boolean isRedis8OrLater() {
        return isRedis8OrLater;
    }

    /// `version`: whether it is a Valkey of version 9 or later, whose RDB format is not Redis's.
    public boolean isValkey9OrLater() {
        return isValkey9OrLater;
    }

    public void setValkey9OrLater(boolean isVersion9OrLater) {
        isValkey9OrLater = isVersion9OrLater;
    }

    /// `rdb-only`: whether it wants only a snapshot, without the changes that follow.
    public boolean wantsOnlySnapshot() {
        return wantsOnlySnapshot;
    }

    public void setWantsOnlySnapshot(boolean isRdbOnly) {
        wantsOnlySnapshot = isRdbOnly;
    }

    /// `rdb-filter-only`: whether the keys are left out.
    public boolean excludesKeys() {
        return excludesKeys;
    }

    /// `rdb-filter-only`: whether the libraries of functions are left out.
    public boolean excludesFunctions() {
        return excludesFunctions;
    }

    public void excludeFromSnapshot(boolean shouldExcludeKeys, boolean shouldExcludeFunctions) {
        excludesKeys = shouldExcludeKeys;
        excludesFunctions = shouldExcludeFunctions;
    }
}
