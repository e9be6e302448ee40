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
    private final WriteLease lease;
    private final StrictGate first;
    private final HeldReplies held;

    /// Increases whenever the held replies are dropped.
    private final AtomicLong generation = new AtomicLong(1);

    /// @param first decides what a reply waits for before the lease is checked
    public LeaseGate(WriteLease lease, StrictGate first) {
        this.lease = lease;
        this.first = first;
        this.held = new HeldReplies((_, _) -> lease.allowsReply());
    }

    @Override
    public @Nullable Condition sendConditionFor(Session session) {
        boolean hasWritten = session.replyDependencies().takeHasWritten();
        var before = first.sendConditionFor(session);
        return hasWritten && lease.isNeeded() && !isStrict(session) ? afterWrite(before) : before;
    }

    @Override
    public boolean repliesAfterReplicationSend(Session session) {
        return session.replyDependencies().hasWritten() && first.repliesBeforeReplication() && !isStrict(session);
    }

    private boolean isStrict(Session session) {
        return first.config().isStrict() && session.replyDependencies().isStrict();
    }

    private @Nullable Condition afterWrite(@Nullable Condition before) {
        if (before == null && lease.allowsReply()) {
            return null;
        }
        var renewal = held.reply(generation.get(), 0, 0);
        return before == null ? renewal : new Both(before, renewal);
    }

    /// Sends the held replies if the lease was renewed.
    public void release() {
        held.release();
    }

    /// Called about once a second, or more often.
    public void tick() {
        if (lease.tick()) {
            held.release();
        } else {
            held.loseAll(generation.getAndIncrement());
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
                public void conditionMet() {
                    if (second.isMet()) {
                        waiter.conditionMet();
                    } else {
                        second.notifyWhenMet(waiter);
                    }
                }

                @Override
                public void replyLost() {
                    waiter.replyLost();
                }
            });
        }
    }
}
