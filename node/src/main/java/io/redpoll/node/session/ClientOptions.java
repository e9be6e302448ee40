package io.redpoll.node.session;

/// The modes that a client has chosen with READONLY, ASKING and the subcommands of CLIENT.
///
/// Owned by the event loop of its session. Other threads may read values that are slightly out of date.
public final class ClientOptions {
    /// Which replies the client gets, as set by CLIENT REPLY.
    public enum ReplyMode {
        ON,
        OFF,
        /// [#SKIP] from the next command on.
        SKIP_NEXT,
        /// No reply to the current command.
        SKIP
    }

    private boolean isReadonly;
    private boolean isAsking;
    private long askingReceivedAtNs;
    private boolean hasAwaitedClusterMap;
    private boolean isNoEvict;
    private boolean isNoTouch;
    private boolean isImportSource;
    private boolean isLimitedToMovedAwaySlots;
    private boolean followsRedirects;
    private ReplyMode replyMode = ReplyMode.ON;

    ClientOptions() {}

    /// Whether READONLY allows the client to read from a replica.
    public boolean isReadonly() {
        return isReadonly;
    }

    public void setReadonly(boolean enabled) {
        isReadonly = enabled;
    }

    /// Whether the previous command was ASKING.
    public boolean isAsking() {
        return isAsking;
    }

    public void setAsking(boolean enabled) {
        isAsking = enabled;
        askingReceivedAtNs = enabled ? System.nanoTime() : 0;
        hasAwaitedClusterMap = false;
    }

    /// Whether a command has waited for a newer cluster map since ASKING.
    public boolean hasAwaitedClusterMap() {
        return hasAwaitedClusterMap;
    }

    public void markClusterMapAwaited() {
        hasAwaitedClusterMap = true;
    }

    /// When ASKING was received; only while [#isAsking()].
    public long askingReceivedAtNs() {
        return askingReceivedAtNs;
    }

    /// Whether `maxmemory-clients` does not apply to the client (CLIENT NO-EVICT).
    public boolean isNoEvict() {
        return isNoEvict;
    }

    public void setNoEvict(boolean enabled) {
        isNoEvict = enabled;
    }

    /// Whether its commands leave the access times of keys unchanged (CLIENT NO-TOUCH).
    public boolean isNoTouch() {
        return isNoTouch;
    }

    public void setNoTouch(boolean enabled) {
        isNoTouch = enabled;
    }

    /// Whether the client imports data from a server that decides when keys expire (CLIENT IMPORT-SOURCE). Its commands
    /// treat no key as expired.
    public boolean isImportSource() {
        return isImportSource;
    }

    public void setImportSource(boolean enabled) {
        isImportSource = enabled;
    }

    /// Whether its commands may use only slots that have moved to another shard.
    public boolean isLimitedToMovedAwaySlots() {
        return isLimitedToMovedAwaySlots;
    }

    public void limitToMovedAwaySlots() {
        isLimitedToMovedAwaySlots = true;
    }

    /// Whether the client has declared with CLIENT CAPA that it understands redirects outside a cluster.
    public boolean followsRedirects() {
        return followsRedirects;
    }

    public void setFollowsRedirects(boolean enabled) {
        followsRedirects = enabled;
    }

    public ReplyMode replyMode() {
        return replyMode;
    }

    public void setReplyMode(ReplyMode mode) {
        replyMode = mode;
    }

    /// Copies the options that decide how a command runs.
    void copyFrom(ClientOptions clientOptions) {
        isReadonly = clientOptions.isReadonly;
        setAsking(clientOptions.isAsking);
        isNoTouch = clientOptions.isNoTouch;
        isImportSource = clientOptions.isImportSource;
    }

    void reset() {
        isReadonly = false;
        isAsking = false;
        isNoEvict = false;
        isNoTouch = false;
        isImportSource = false;
        followsRedirects = false;
        replyMode = ReplyMode.ON;
    }
}
