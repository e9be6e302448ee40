package io.redpoll.node.session;

import io.redpoll.proto.resp.RespWriter;

/// What the unsent replies of a session depend on: its writes, and the data that it has read.
///
/// Commands note the dependencies here. Before the replies are sent, the [ReplyGate] takes them, and decides whether
/// the replies must wait for the disk or for replicas. Owned by the event loop of its session.
public final class ReplyDependencies {
    /// See [#getAndClearMasterPeriodOfRead()].
    public static final long NO_DATA_READ = -1;

    private final RespWriter reply;
    private boolean usesStrictMode = true;

    /// Whether replies that are still to be sent were made before CLIENT STRICT off.
    private boolean hasUnsentStrictReplies;

    private long masterPeriodOfRead = NO_DATA_READ;
    private boolean hasPushMessages;
    private long lastWritePosition;
    private boolean hasUnsentWriteReply;

    ReplyDependencies(RespWriter reply) {
        this.reply = reply;
    }

    /// Whether this client's replies wait for replicas if the node is in strict mode (CLIENT STRICT).
    public boolean usesStrictMode() {
        return usesStrictMode;
    }

    public void setUsesStrictMode(boolean enabled) {
        hasUnsentStrictReplies |= usesStrictMode && (masterPeriodOfRead != NO_DATA_READ || hasPushMessages);
        usesStrictMode = enabled;
    }

    /// Returns whether any reply to be sent was made while [#usesStrictMode()] was true, and resets that.
    public boolean getAndClearHasStrictReplies() {
        boolean hasStrictReplies = usesStrictMode || hasUnsentStrictReplies;
        hasUnsentStrictReplies = false;
        return hasStrictReplies;
    }

    /// Notes that the next reply may depend on data. Called on the session's event loop.
    ///
    /// If several replies are sent together, the value for the first one that was made as the master is kept. A
    /// value that was noted before a command blocked is overwritten, because no reply depends on it.
    ///
    /// @param masterPeriod this node's master period when the data was read; 0 if it was not the master;
    ///     [#NO_DATA_READ] has no effect
    public void noteDataRead(long masterPeriod) {
        if (masterPeriod != NO_DATA_READ && (masterPeriodOfRead <= 0 || reply.size() == 0)) {
            masterPeriodOfRead = masterPeriod;
        }
    }

    /// Whether a reply in the buffer depends on data.
    public boolean hasDataDependentReply() {
        return masterPeriodOfRead != NO_DATA_READ && reply.size() > 0;
    }

    /// Notes that the next reply contains messages of channels or invalidations. On the session's event loop.
    void notePushMessages() {
        hasPushMessages = true;
    }

    /// Returns whether the reply to be sent contains messages, and resets that.
    public boolean getAndClearHasPushMessages() {
        boolean hadPushMessages = hasPushMessages;
        hasPushMessages = false;
        return hadPushMessages;
    }

    /// Returns the master period that [#noteDataRead(long)] noted for the reply to be sent, and resets it;
    /// [#NO_DATA_READ] if the reply does not depend on data.
    public long getAndClearMasterPeriodOfRead() {
        long masterPeriod = masterPeriodOfRead;
        masterPeriodOfRead = NO_DATA_READ;
        return masterPeriod;
    }

    /// The journal position after this client's last write. WAIT waits for this position, and so do replies under
    /// `appendfsync always`.
    public long lastWritePosition() {
        return lastWritePosition;
    }

    public void noteLastWritePosition(long journalPosition) {
        lastWritePosition = journalPosition;
        hasUnsentWriteReply = journalPosition > 0;
    }

    /// Whether the reply to be sent acknowledges a write.
    public boolean hasUnsentWriteReply() {
        return hasUnsentWriteReply;
    }

    /// Returns [#hasUnsentWriteReply()], and resets it.
    public boolean getAndClearHasWriteReply() {
        boolean hadWriteReply = hasUnsentWriteReply;
        hasUnsentWriteReply = false;
        return hadWriteReply;
    }

    void reset() {
        usesStrictMode = true;
    }
}
