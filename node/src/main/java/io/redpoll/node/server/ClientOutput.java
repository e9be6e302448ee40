package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.resp.RespWriter;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Sends the replies and messages of one client, and closes the client if it leaves too many unread. Belongs to the
/// client's event loop; other threads may read the sizes.
final class ClientOutput {
    private static final Logger LOG = Logger.getLogger(ClientOutput.class.getName());

    /// Replies are sent once they have this size, even if there are more requests in the read buffer.
    private static final int FLUSH_THRESHOLD_BYTES = 256 * 1024;

    /// A client's requests keep running until it has this many bytes of unread replies. Clients that send a long
    /// pipeline before they read the first reply need this, because client and server would otherwise deadlock.
    private static final long UNREAD_BYTES_MAX = 32 * 1024 * 1024;

    /// Shorter replies fill the kernel's buffers so slowly that the periodic check of the clients' memory is enough.
    private static final int UNACCOUNTED_REPLY_BYTES_MAX = 2048;

    /// The limit for unprocessed and unread data of a client that has not authenticated; as in Redis.
    private static final int UNAUTHENTICATED_UNREAD_BYTES_MAX = 1024;

    private final Channel channel;
    private final Session session;
    private final MonotonicClock clock;
    private final ServerLimits limits;
    private final Sessions sessions;
    private final ReplyGate replyGate;
    private final ReplyQueue replyQueue;
    private final UnreadOutput outputLimitTracker = new UnreadOutput();
    private long bytesSent;
    private long lastSocketPendingBytes;

    private volatile boolean hasRefusedReply;

    ClientOutput(
            Channel channel,
            Session session,
            MonotonicClock clock,
            ServerLimits limits,
            Sessions sessions,
            ReplyGate replyGate,
            ReplyQueue replyQueue) {
        this.channel = channel;
        this.session = session;
        this.clock = clock;
        this.limits = limits;
        this.sessions = sessions;
        this.replyGate = replyGate;
        this.replyQueue = replyQueue;
    }

    /// Leaves small replies in the session's buffer if the client is behind, so that they are sent together once it has
    /// read the earlier ones.
    ///
    /// @return false if the replies are to be sent now
    boolean bufferRepliesIfClientLags() {
        if (replyQueue.acceptsMoreReplies() || session.reply().size() > flushThresholdBytes() || session.isReplica()) {
            return false;
        }
        enforceOutputLimit();
        sessions.budget().onBuffersGrown(session, session.reply().capacity());
        if (!channel.isOpen()) {
            session.reply().release();
        }
        return true;
    }

    /// Whether the session's buffer may wait without being counted. A skipped reply may have enlarged it.
    boolean hasOnlyShortReplies() {
        return session.reply().size() <= UNACCOUNTED_REPLY_BYTES_MAX
                && session.reply().capacity() <= RespWriter.INITIAL_BYTES;
    }

    /// Sends the replies in the session's buffer.
    void sendReplies() {
        var replyBuffer = session.reply().takeBuffer();
        if (replyBuffer != null && session.isReplica()) {
            dropReplyAndCloseReplica(replyBuffer);
        } else if (replyBuffer != null) {
            send(replyBuffer);
        }
    }

    /// Sends a message after any pending replies. A session that was blocked may have an unsent reply, which must come
    /// first.
    ///
    /// If the client is slow, small messages are appended to the reply buffer, because each separate buffer that
    /// waits for the client uses some heap.
    ///
    /// @return false if the message was appended, so that the caller must flush the replies
    boolean sendMessage(ByteBuf message) {
        if (!replyQueue.acceptsMoreReplies() && message.readableBytes() < FLUSH_THRESHOLD_BYTES) {
            session.reply().appendAndRelease(message);
            return false;
        }
        sendReplies();
        send(message);
        return true;
    }

    /// Sends a part of the replication stream, to which no limit of this class applies.
    void sendReplicationStream(ByteBuf message, Runnable onAccepted) {
        countSentBytes(message);
        channel.writeAndFlush(message).addListener(done -> onAccepted.run());
    }

    /// Sends replies, after those that are held.
    private void send(ByteBuf replyBuffer) {
        int capacity = replyBuffer.capacity();
        boolean mayFillSocket = replyBuffer.readableBytes() > UNACCOUNTED_REPLY_BYTES_MAX;
        countSentBytes(replyBuffer);
        replyQueue.send(replyBuffer, replyGate.sendConditionFor(session));
        enforceOutputLimit();
        if (mayFillSocket || socketPendingBytes() > 0) {
            sessions.budget().onBuffersGrown(session, capacity);
        }
    }

    private void countSentBytes(ByteBuf replyBuffer) {
        bytesSent += replyBuffer.readableBytes();
        sessions.countBytesSent(replyBuffer.readableBytes());
    }

    /// Drops a reply to a replica and closes the connection, as Redis does. The replica would mistake the reply for a
    /// part of the replication stream.
    private void dropReplyAndCloseReplica(ByteBuf replyBuffer) {
        replyBuffer.release();
        var lastCommandName = session.info().lastCommandName();
        LOG.log(Level.WARNING, "Replica generated a reply to command ''{0}'', disconnecting it: {1}", new Object[] {
            lastCommandName == null ? "" : lastCommandName, session.connection()
        });
        session.markClosing();
    }

    /// Closes the client if it has too many unread replies. A replica's limit is checked by the replication code
    /// instead, because most of its unread data is still held there.
    void enforceOutputLimit() {
        long unreadByteCount = session.isReplica() ? 0 : unreadBytes();
        if (unreadByteCount == 0) {
            outputLimitTracker.reset();
            return;
        }
        boolean isOverLimit = session.isAuthenticated()
                ? outputLimitTracker.exceedsLimit(
                        unreadByteCount,
                        limits.outputLimit(session.subscriptions().isSubscriber()),
                        clock.nowNs())
                : unreadByteCount > UNAUTHENTICATED_UNREAD_BYTES_MAX;
        if (isOverLimit && !session.isClosing()) {
            session.markClosing();
            closeForOutputLimit(unreadByteCount);
        }
    }

    /// Checks the hard limit of `client-output-buffer-limit` and the clients' memory budget. The soft limit is not
    /// checked here, because it applies only to replies that were already sent.
    boolean acceptReplyOrClose(long replyBytes) {
        long hardLimitBytes =
                limits.outputLimit(session.subscriptions().isSubscriber()).hardLimitBytes();
        long unreadBytes = socketPendingBytes() + replyBytes;
        boolean isOverLimit = hardLimitBytes > 0 && unreadBytes > hardLimitBytes;
        if (!isOverLimit && sessions.budget().tryMakeRoomForReply(session, replyBytes)) {
            return true;
        }
        if (channel.isOpen() && !hasRefusedReply) { // the command may continue, and check again
            hasRefusedReply = true;
            closeForOutputLimit(unreadBytes);
        }
        return false;
    }

    private void closeForOutputLimit(long unreadByteCount) {
        LOG.log(Level.WARNING, "Closing {0}: {1} bytes of unread replies, more than its limit", new Object[] {
            session.connection(), Long.toString(unreadByteCount)
        });
        sessions.countOutputLimitDisconnection();
        session.connection().close();
    }

    /// The bytes of all replies and messages that the client has not read.
    private long unreadBytes() {
        return socketPendingBytes() + session.reply().size();
    }

    int flushThresholdBytes() {
        return session.isAuthenticated() ? FLUSH_THRESHOLD_BYTES : UNAUTHENTICATED_UNREAD_BYTES_MAX;
    }

    /// Whether the number of unread bytes has changed since the last call.
    boolean pollPendingBytesChanged() {
        long previousPendingBytes = lastSocketPendingBytes;
        lastSocketPendingBytes = socketPendingBytes();
        return lastSocketPendingBytes != previousPendingBytes;
    }

    /// Whether more requests may run, although the client may not have read the last replies.
    boolean hasRoomForReplies() {
        return replyQueue.acceptsMoreReplies() || unreadBytes() < UNREAD_BYTES_MAX;
    }

    /// The bytes that were sent, but that the socket has not taken yet.
    long socketPendingBytes() {
        var outbound = channel.unsafe().outboundBuffer();
        return replyQueue.waitingBytes() + (outbound == null ? 0 : outbound.totalPendingWriteBytes());
    }

    long bytesSent() {
        return bytesSent;
    }
}
