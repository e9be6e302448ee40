package io.redpoll.node.session;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.RespWriter;
import java.util.function.LongPredicate;

/// Keeps the replies of a session within the limits of its client. The reply buffer asks it before it grows.
///
/// A command that changes nothing is aborted if its reply is too long. Any other command must finish, so its reply is
/// dropped instead. Used by the thread of its session.
public final class ReplyLimit implements RespWriter.GrowthCheck {
    private static final int NO_COMMAND = -1;

    private final Session session;
    private final RespWriter reply;

    /// Checks the size of a reply if a master or a file has sent the command.
    private final LongPredicate hasReplyRoomWithoutClient;

    /// Keeps other threads from finding the same room for a long string, until the command has copied it.
    private final MemoryReservation replyMemoryReservation = new MemoryReservation(MemoryCeiling.PROCESS);

    /// Offset in the reply buffer at which the reply of the current command begins, or [#NO_COMMAND].
    private int replyStartOffset = NO_COMMAND;

    private boolean isCommandAbortable;
    private boolean isDroppingReply;
    private int limitDisconnectionCount;

    ReplyLimit(Session session, RespWriter reply, LongPredicate hasReplyRoomWithoutClient) {
        this.session = session;
        this.reply = reply;
        this.hasReplyRoomWithoutClient = hasReplyRoomWithoutClient;
    }

    /// Called before a command runs.
    ///
    /// @param isAbortable whether the command may be aborted in the middle of its reply, because it changes nothing
    /// @param startOffset the size of the reply buffer before this command's reply
    public void beginReply(boolean isAbortable, int startOffset) {
        isCommandAbortable = isAbortable;
        isDroppingReply = false;
        replyStartOffset = startOffset;
    }

    /// Called after a command has run.
    ///
    /// @param startOffset the size of the reply buffer before this command's reply
    /// @return whether the reply was dropped, because it was too long and the command could not be aborted
    public boolean endReplyAndReportIfDropped(int startOffset) {
        replyMemoryReservation.close();
        boolean wasReplyDropped = isDroppingReply;
        isCommandAbortable = false;
        isDroppingReply = false;
        replyStartOffset = NO_COMMAND;
        if (wasReplyDropped) {
            reply.truncate(startOffset);
        }
        return wasReplyDropped;
    }

    /// Makes room for the reply of a command that has not changed anything yet.
    ///
    /// @throws CommandException if the reply would exceed the client's limits
    public void reserve(long bytes) {
        if (isDroppingReply) {
            return; // no limit applies to a reply that is dropped
        }
        boolean wasCommandAbortable = isCommandAbortable;
        isCommandAbortable = true;
        try {
            reply.reserve(bytes);
        } finally {
            isCommandAbortable = wasCommandAbortable;
        }
    }

    /// Drops the reply of the command in progress.
    public void discardCurrentReply() {
        isDroppingReply = true;
    }

    /// Drops large replies from now on, for a session whose replies nobody reads.
    public void discardAllLargeReplies() {
        isDroppingReply = true;
        replyStartOffset = 0;
    }

    /// How often a client was closed because a reply of this session exceeded its limits.
    public int limitDisconnectionCount() {
        return limitDisconnectionCount;
    }

    @Override
    public void beforeGrowth(long bytes) {
        enforceReplyLimit(bytes);
    }

    @Override
    public boolean shouldDiscardString(long bytes) {
        enforceReplyLimit(bytes);
        return isDroppingReply;
    }

    private void enforceReplyLimit(long replyBytes) {
        if (replyBytes > BufferTooLongException.BUFFER_BYTES_MAX && !isCommandAbortable) {
            dropOutputAndDisconnect();
        }
        if (!isDroppingReply && !allowReplySizeOrClose(replyBytes)) {
            if (isCommandAbortable) {
                throw CommandException.REPLY_EXCEEDS_OUTPUT_LIMIT;
            }
            isDroppingReply = true;
        }
        if (isDroppingReply) {
            // The command continues, and its reply is dropped. Errors and invalidations are written between commands:
            // then all output is dropped, because the connection is being closed.
            reply.truncate(replyStartOffset);
        }
    }

    /// Makes room in a full buffer, so that a write or a transaction does not fail half-way.
    private void dropOutputAndDisconnect() {
        isDroppingReply = true;
        replyStartOffset = NO_COMMAND;
        limitDisconnectionCount++;
        var recipient = session.delegation().originSession();
        if (recipient == session) {
            session.markClosing();
        }
        recipient.connection().close();
    }

    private boolean allowReplySizeOrClose(long replyBytes) {
        if (replyBytes > BufferTooLongException.BUFFER_BYTES_MAX) {
            return true; // the writer refuses it
        }
        var recipient = session.delegation().originSession();
        boolean isReplyAccepted = recipient.connection().acceptReplyOrClose(replyBytes)
                && (recipient.caller() == Caller.CLIENT
                        ? tryReserveReplyMemory(replyBytes)
                        : hasReplyRoomWithoutClient.test(replyBytes));
        limitDisconnectionCount += isReplyAccepted ? 0 : 1;
        if (!isReplyAccepted && recipient == session) {
            session.markClosing();
        }
        return isReplyAccepted;
    }

    private boolean tryReserveReplyMemory(long replyBytes) {
        return replyStartOffset == NO_COMMAND
                || replyMemoryReservation.releaseAndTryReserve(
                        replyBytes - reply.size() - ClientBudget.BYTES_OVER_MEMORY_CEILING_MAX);
    }
}
