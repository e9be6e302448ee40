package io.redpoll.chaos.history;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/// Increments and reads of one counter by several clients at a time. The counter starts at 0.
///
/// Each reply is checked when it arrives. It must include every increment that any client had seen before the request
/// was sent, and it cannot include more increments than were sent. No two increments get the same reply. An increment
/// without a reply can hide a duplicate; [AppendChecker] has no such gap. Safe for several threads.
public final class CounterHistory {
    private final List<String> violations = new ArrayList<>();
    private final BitSet incrementedTo = new BitSet();
    private long highestSeen;

    /// Number of increments that were sent and not refused.
    private long sent;

    /// An operation that has begun. If an increment never ends, it may or may not have been done.
    public final class Operation {
        private final boolean isIncrement;
        private final long lowest;

        private Operation(boolean isIncrement) {
            this.isIncrement = isIncrement;
            this.lowest = highestSeen + (isIncrement ? 1 : 0);
        }

        /// The server replied with the value of the counter.
        public void answered(long value) {
            synchronized (CounterHistory.this) {
                var reply = (isIncrement ? "an increment" : "a read") + " returned " + value;
                if (value < lowest) {
                    violations.add("lost or stale: " + reply + " instead of at least " + lowest);
                } else if (value > sent) {
                    violations.add("duplicated: " + reply + " after only " + sent + " increments");
                } else if (isIncrement && incrementedTo.get((int) value)) {
                    violations.add("lost: " + reply + ", as another one did");
                } else if (isIncrement) {
                    incrementedTo.set((int) value);
                }
                highestSeen = Math.max(highestSeen, value);
            }
        }

        /// The server has refused the operation, so nothing was done.
        public void refused() {
            synchronized (CounterHistory.this) {
                sent -= isIncrement ? 1 : 0;
            }
        }
    }

    /// Begins an increment by 1.
    public synchronized Operation increment() {
        sent++;
        return new Operation(true);
    }

    /// Begins a read.
    public synchronized Operation read() {
        return new Operation(false);
    }

    /// A sentence for each reply that a single server could not have given.
    public synchronized List<String> violations() {
        return List.copyOf(violations);
    }
}
