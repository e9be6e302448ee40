package io.redpoll.node.session;

import io.redpoll.proto.resp.RespWriter;

/// What the unsent replies of a session depend on: its writes, and the data that it has read.
///
/// Commands note the dependencies here. Before the replies are sent, the [ReplyGate] takes them, and decides whether
/// the replies must wait for the disk or for replicas. Owned by the event loop of its session.
public final class ReplyDependencies {
    /// See [#takeDataSeen()].
    public static final long NOTHING_SEEN = -1;

    private final RespWriter reply;
    private boolean isStrict = true;

    /// Whether replies that are still to be sent were made before CLIENT STRICT off.
    private boolean wasStrict;

    private long dataSeenIn = NOTHING_SEEN;
    private boolean hasMessages;
    private long writtenPosition;
    private boolean hasWritten;

    ReplyDependencies(RespWriter reply) {
        this.reply = reply;
    }

    /// Whether this client's replies wait for replicas if the node is in strict mode (CLIENT STRICT).
    public boolean isStrict() {
        return isStrict;
    }

    public void strict(boolean is) {
        wasStrict |= isStrict && (dataSeenIn != NOTHING_SEEN || hasMessages);
        isStrict = is;
    }

    /// Returns whether any reply to be sent was made while [#isStrict()] was true, and resets that.
    public boolean takeStrict() {
        boolean any = isStrict || wasStrict;
        wasStrict = false;
        return any;
    }

    /// Notes that the next reply may depend on data. Called on the session's event loop.
    ///
    /// If several replies are sent together, the value for the first one that was made as the master is kept. A
    /// value that was noted before a command blocked is overwritten, because no reply depends on it.
    ///
    /// @param masterPeriod this node's master period when the data was read; 0 if it was not the master;
    ///     [#NOTHING_SEEN] has no effect
    public void sawData(long masterPeriod) {
        if (masterPeriod != NOTHING_SEEN && (dataSeenIn <= 0 || reply.size() == 0)) {
            dataSeenIn = masterPeriod;
        }
    }

    /// Whether a reply in the buffer depends on data.
    public boolean hasReplyAboutData() {
        return dataSeenIn != NOTHING_SEEN && reply.size() > 0;
    }

    /// Notes that the next reply contains messages of channels or invalidations. On the session's event loop.
    void sawMessages() {
        hasMessages = true;
    }

    /// Returns whether the reply to be sent contains messages, and resets that.
    public boolean takeMessagesSeen() {
        boolean had = hasMessages;
        hasMessages = false;
        return had;
    }

    /// Returns the master period that [#sawData(long)] noted for the reply to be sent, and resets it;
    /// [#NOTHING_SEEN] if the reply does not depend on data.
    public long takeDataSeen() {
        long seenIn = dataSeenIn;
        dataSeenIn = NOTHING_SEEN;
        return seenIn;
    }

    /// The journal position after this client's last write. WAIT waits for this position, and so do replies under
    /// `appendfsync always`.
    public long writtenPosition() {
        return writtenPosition;
    }

    public void writtenPosition(long position) {
        writtenPosition = position;
        hasWritten = position > 0;
    }

    /// Whether the reply to be sent acknowledges a write.
    public boolean hasWritten() {
        return hasWritten;
    }

    /// Returns [#hasWritten()], and resets it.
    public boolean takeWritten() {
        boolean had = hasWritten;
        hasWritten = false;
        return had;
    }

    void reset() {
        isStrict = true;
    }
}
