package io.redpoll.node.shard;

import io.redpoll.node.session.ReplyGate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/// Holds replies, in order, until the writes that they depend on are safe.
///
/// Connections wait, but no threads do. [#releaseSafeReplies()] is called each time that more of the journal is on
/// disk or on replicas. Safe for any thread.
final class HeldReplies {
    /// Decides whether a reply is safe. If it is, all earlier replies are safe, too.
    interface Rule {
        /// Whether a reply can be sent.
        ///
        /// @param journalPosition the end of the journal when the reply was made: the reply does not depend on
        ///     later writes
        /// @param createdAtNs when the reply was made
        boolean isSafe(long journalPosition, long createdAtNs);
    }

    private record Held(Reply reply, ReplyGate.Waiter waiter) {}

    private final Rule safetyRule;
    private final Queue<Held> waitingReplies =
            new PriorityQueue<>(Comparator.<Held>comparingLong(held -> held.reply.journalPosition)
                    .thenComparingLong(held -> held.reply.createdAtNs));

    /// The number of the last period as master that has ended. Its replies must not be sent any more.
    private volatile long lastEndedMasterPeriod;

    /// How many replies were cancelled since the queue was last purged. Guarded by the queue.
    private int cancelledReplyCount;

    HeldReplies(Rule safetyRule) {
        this.safetyRule = safetyRule;
    }

    /// @param masterPeriod the number of the period as master in which the reply was made; [Long#MAX_VALUE] if the
    ///     reply stays valid after that period
    ReplyGate.Condition newCondition(long masterPeriod, long journalPosition, long createdAtNs) {
        return new Reply(masterPeriod, journalPosition, createdAtNs);
    }

    /// Sends the replies that have become safe.
    void releaseSafeReplies() {
        List<Held> safeReplies = new ArrayList<>();
        synchronized (waitingReplies) {
            for (var oldestReply = waitingReplies.peek();
                    oldestReply != null && oldestReply.reply.isMet();
                    oldestReply = waitingReplies.peek()) {
                waitingReplies.remove();
                safeReplies.add(oldestReply);
            }
        }
        safeReplies.forEach(held -> held.waiter.onConditionMet());
    }

    /// Drops all waiting replies of a period as master, and later ones, because the period has ended and they can
    /// never become safe.
    void dropRepliesOfMasterPeriod(long masterPeriod) {
        List<Held> lostReplies;
        synchronized (waitingReplies) {
            lastEndedMasterPeriod = masterPeriod;
            lostReplies = List.copyOf(waitingReplies);
            waitingReplies.clear();
        }
        lostReplies.forEach(held -> held.waiter.onReplyLost());
    }

    boolean isEmpty() {
        synchronized (waitingReplies) {
            return waitingReplies.isEmpty();
        }
    }

    private final class Reply implements ReplyGate.Condition {
        private final long masterPeriod;
        private final long journalPosition;
        private final long createdAtNs;

        /// Stays true once the condition was met: a lease may end while a large reply is still being sent.
        private volatile boolean wasConditionMet;

        private boolean isCancelled;

        Reply(long masterPeriod, long journalPosition, long createdAtNs) {
            this.masterPeriod = masterPeriod;
            this.journalPosition = journalPosition;
            this.createdAtNs = createdAtNs;
        }

        @Override
        public boolean isMet() {
            if (!wasConditionMet
                    && masterPeriod > lastEndedMasterPeriod
                    && safetyRule.isSafe(journalPosition, createdAtNs)) {
                wasConditionMet = true;
            }
            return wasConditionMet;
        }

        /// Removes cancelled replies in batches, because each removal scans the queue.
        @Override
        public void cancel() {
            synchronized (waitingReplies) {
                isCancelled = true;
                cancelledReplyCount++;
                if (cancelledReplyCount > waitingReplies.size() / 8) {
                    waitingReplies.removeIf(held -> held.reply.isCancelled);
                    cancelledReplyCount = 0;
                }
            }
        }

        @Override
        public void notifyWhenMet(ReplyGate.Waiter waiter) {
            boolean isLost;
            synchronized (waitingReplies) {
                isLost = !wasConditionMet && masterPeriod <= lastEndedMasterPeriod;
                if (!isLost && !isCancelled) {
                    waitingReplies.add(new Held(this, waiter));
                }
            }
            if (isLost) {
                waiter.onReplyLost();
            } else if (isMet()) { // the condition has just become true
                releaseSafeReplies();
            }
        }
    }
}
