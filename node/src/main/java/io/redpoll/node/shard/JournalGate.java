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
    private final BooleanSupplier isTransitory;
    private final HeldReplies held = new HeldReplies((position, madeAtNs) -> isSafe(position));
    private final HeldReplies unreserved = new HeldReplies((position, madeAtNs) -> isReserved(position));

    /// @param isTransitory whether the append-only file exists only for the duration of a rewrite; replies do not wait
    ///     for such a file
    public JournalGate(Journal journal, BooleanSupplier isTransitory) {
        this.journal = journal;
        this.isTransitory = isTransitory;
        journal.file().addDurableListener(position -> {
            held.release();
            releaseReserved();
        });
        journal.file().setReservedEndListener(this::releaseReserved);
    }

    private void releaseReserved() {
        if (!unreserved.isEmpty()) {
            unreserved.release();
        }
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        long position = session.replyDependencies().writtenPosition();
        return isReserved(position) || isHolding() ? condition() : unreserved.reply(Long.MAX_VALUE, position, 0);
    }

    private boolean isReserved(long position) {
        return position <= journal.file().reservedEnd() || position > journal.end();
    }

    /// The condition for a reply that is made now; null if it can be sent at once.
    @Nullable
    Condition condition() {
        if (!isHolding()) {
            return null;
        }
        long position = journal.end();
        return isSafe(position) ? null : held.reply(Long.MAX_VALUE, position, 0);
    }

    boolean isHolding() {
        return journal.file().hasFile() && journal.fsyncPolicy() == Fsync.ALWAYS && !isTransitory.getAsBoolean();
    }

    /// Whether the journal, up to this position, is as durable as `appendfsync` requires.
    boolean isSafe(long position) {
        // A position after the end belongs to a history that was replaced.
        return position <= journal.file().durable() || !isHolding() || position > journal.end();
    }

    /// Drops all held replies. Called when this node is not the master any more, because the next master may lack
    /// the writes on which they depend.
    void loseAll() {
        held.loseAll(0);
        unreserved.loseAll(0);
    }
}
