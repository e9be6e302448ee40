package io.redpoll.node.shard;

import io.redpoll.node.config.JournalConfig.Fsync;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Session;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// With `appendfsync always`, holds each reply until everything that was journalled before it is on disk. So no client
/// sees the result of a write, its own or another's, that a crash could undo.
///
/// In the other modes, a reply waits only if the client's last write is beyond the space that is reserved on the disk.
///
/// One fsync releases the replies to all writes before it. Safe for any thread.
public final class JournalGate implements ReplyGate {
    private final Journal journal;
    private final BooleanSupplier isAofTemporary;
    private final HeldReplies repliesAwaitingFsync = new HeldReplies((position, madeAtNs) -> isDurableEnough(position));
    private final HeldReplies repliesAwaitingDiskSpace =
            new HeldReplies((position, madeAtNs) -> isDiskSpaceReserved(position));

    /// @param isAofTemporary whether the append-only file exists only for the duration of a rewrite; replies do
    ///     not wait for such a file
    public JournalGate(Journal journal, BooleanSupplier isAofTemporary) {
        this.journal = journal;
        this.isAofTemporary = isAofTemporary;
        journal.file().addDurableListener(position -> {
            repliesAwaitingFsync.releaseSafeReplies();
            releaseRepliesWithDiskSpace();
        });
        journal.file().setReservedPositionListener(this::releaseRepliesWithDiskSpace);
    }

    private void releaseRepliesWithDiskSpace() {
        if (!repliesAwaitingDiskSpace.isEmpty()) {
            repliesAwaitingDiskSpace.releaseSafeReplies();
        }
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        long lastWritePosition = session.replyDependencies().lastWritePosition();
        return isDiskSpaceReserved(lastWritePosition) || holdsRepliesForFsync()
                ? fsyncCondition()
                : repliesAwaitingDiskSpace.newCondition(Long.MAX_VALUE, lastWritePosition, 0);
    }

    private boolean isDiskSpaceReserved(long journalPosition) {
        return journalPosition <= journal.file().diskReservedPosition() || journalPosition > journal.end();
    }

    /// The condition for a reply that is made now; null if it can be sent at once.
    @Nullable
    Condition fsyncCondition() {
        if (!holdsRepliesForFsync()) {
            return null;
        }
        long journalEndPosition = journal.end();
        return isDurableEnough(journalEndPosition)
                ? null
                : repliesAwaitingFsync.newCondition(Long.MAX_VALUE, journalEndPosition, 0);
    }

    boolean holdsRepliesForFsync() {
        return journal.file().hasFile() && journal.fsyncPolicy() == Fsync.ALWAYS && !isAofTemporary.getAsBoolean();
    }

    /// Whether the journal, up to this position, is as durable as `appendfsync` requires.
    boolean isDurableEnough(long journalPosition) {
        // A position after the end belongs to a history that was replaced.
        return journalPosition <= journal.file().durable()
                || !holdsRepliesForFsync()
                || journalPosition > journal.end();
    }

    /// Drops all held replies. Called when this node is not the master any more, because the next master may lack
    /// the writes on which they depend.
    void dropHeldReplies() {
        repliesAwaitingFsync.dropRepliesOfMasterPeriod(0);
        repliesAwaitingDiskSpace.dropRepliesOfMasterPeriod(0);
    }
}
