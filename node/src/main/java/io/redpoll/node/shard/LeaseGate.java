package io.redpoll.node.shard;

import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Session;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Holds the replies to writes while the [WriteLease] has expired, and closes their connections if it is not
/// renewed.
///
/// The lease is checked after a command has run and after its reply has waited for the disk, because the process may
/// be suspended at any moment before. That costs one reading of the clock for each batch of replies that contains a
/// write. Replies in strict mode need no lease, because replicas confirm each of them. Safe for any thread.
public final class LeaseGate implements ReplyGate {
    private final WriteLease writeLease;
    private final StrictGate strictGate;
    private final HeldReplies heldReplies;

    /// Increases whenever the held replies are dropped.
    private final AtomicLong heldRepliesGeneration = new AtomicLong(1);

    /// @param strictGate decides what a reply waits for before the lease is checked
    public LeaseGate(WriteLease writeLease, StrictGate strictGate) {
        this.writeLease = writeLease;
        this.strictGate = strictGate;
        this.heldReplies = new HeldReplies((_, _) -> writeLease.mayAcknowledgeWrite());
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        boolean hasWritten = session.replyDependencies().getAndClearHasWriteReply();
        var strictCondition = strictGate.sendConditionFor(session);
        return hasWritten && writeLease.isLeaseRequired() && !isStrict(session)
                ? withLeaseCondition(strictCondition)
                : strictCondition;
    }

    @Override
    public boolean shouldSendToReplicasFirst(Session session) {
        return session.replyDependencies().hasUnsentWriteReply()
                && strictGate.mayReplyBeforeReplicasReceive()
                && !isStrict(session);
    }

    private boolean isStrict(Session session) {
        return strictGate.config().isStrict() && session.replyDependencies().usesStrictMode();
    }

    private @Nullable Condition withLeaseCondition(@Nullable Condition strictCondition) {
        if (strictCondition == null && writeLease.mayAcknowledgeWrite()) {
            return null;
        }
        var renewalCondition = heldReplies.newCondition(heldRepliesGeneration.get(), 0, 0);
        return strictCondition == null ? renewalCondition : new Both(strictCondition, renewalCondition);
    }

    /// Sends the held replies if the lease was renewed.
    public void releaseHeldReplies() {
        heldReplies.releaseSafeReplies();
    }

    /// Called about once a second, or more often.
    public void releaseOrDropHeldReplies() {
        if (writeLease.renewAndCheckRepliesMayWait()) {
            heldReplies.releaseSafeReplies();
        } else {
            heldReplies.dropRepliesOfMasterPeriod(heldRepliesGeneration.getAndIncrement());
        }
    }

    /// Two conditions, of which the second is checked only once the first is met.
    private record Both(Condition first, Condition second) implements Condition {
        @Override
        public boolean isMet() {
            return first.isMet() && second.isMet();
        }

        @Override
        public void cancel() {
            first.cancel();
            second.cancel();
        }

        @Override
        public void notifyWhenMet(Waiter waiter) {
            first.notifyWhenMet(new Waiter() {
                @Override
                public void onConditionMet() {
                    if (second.isMet()) {
                        waiter.onConditionMet();
                    } else {
                        second.notifyWhenMet(waiter);
                    }
                }

                @Override
                public void onReplyLost() {
                    waiter.onReplyLost();
                }
            });
        }
    }
}
