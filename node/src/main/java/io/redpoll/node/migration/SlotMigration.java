package io.redpoll.node.migration;

import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A migration of slots to another shard, and its progress. Safe for any thread.
final class SlotMigration {
    /// The most heap memory of a migration, with its slots and its messages.
    static final int HEAP_BYTES = 7 << 10;

    /// A message may list many slots, or come from another node.
    private static final int MESSAGE_LENGTH_MAX = 500;

    enum State {
        QUEUED("queued"),
        MOVING("moving"),
        SUCCESS("success"),
        FAILED("failed"),
        CANCELLED("cancelled");

        /// The state's name in replies; the last three are Valkey's.
        final String text;

        State(String text) {
            this.text = text;
        }

        boolean isOver() {
            return compareTo(MOVING) > 0;
        }
    }

    /// An id like Valkey's: 40 hexadecimal digits.
    final String name;

    /// Id of the source node.
    final String source;

    /// Id of the target node.
    final String target;

    /// Bytes per second; [RateLimit#NONE] for no limit.
    final long rateMax;

    final long createdMs;
    private final BitSet all;
    private final BitSet left;
    private long keys;
    private State state = State.QUEUED;
    private String message = "";
    private long updatedMs;
    private long startedMs;
    private long endedMs;
    private long pauseMs;
    private int retries;
    private String lastError = "";

    /// Set while the sentinels are asked to change the owner of some slots; completed like the result of [#cancel].
    private @Nullable CompletableFuture<@Nullable String> commit;

    private boolean isCancelWanted;

    SlotMigration(String name, BitSet slots, String source, String target, long rateMax, long nowMs) {
        this.name = name;
        this.all = (BitSet) slots.clone();
        this.source = source;
        this.target = target;
        this.rateMax = rateMax;
        this.left = (BitSet) slots.clone();
        this.createdMs = nowMs;
        this.updatedMs = nowMs;
    }

    List<SlotRange> ranges() {
        return SlotRanges.fromBitSet(all);
    }

    synchronized BitSet left() {
        return (BitSet) left.clone();
    }

    synchronized void moved(BitSet slots, long withKeys, long nowMs) {
        if (state.isOver()) {
            return;
        }
        left.andNot(slots);
        keys += withKeys;
        message = left.cardinality() + " slots left";
        updatedMs = nowMs;
    }

    /// Changes the state, unless the migration is over.
    synchronized void enter(State next, String why, long nowMs) {
        if (!state.isOver()) {
            state = next;
            message = shortened(why);
            updatedMs = nowMs;
            startedMs = startedMs == 0 && next == State.MOVING ? nowMs : startedMs;
            endedMs = next.isOver() ? nowMs : 0;
            lastError = next == State.FAILED || next == State.CANCELLED ? message : lastError;
        }
    }

    /// Cancels the migration. A change of owner that has been proposed cannot be taken back, so the migration then ends
    /// with the sentinels' answer.
    ///
    /// @return completed with null once no further slot can move, or with the reason why that is not known in time
    synchronized CompletableFuture<@Nullable String> cancel(long nowMs) {
        if (commit != null) {
            isCancelWanted = true;
            return commit;
        }
        enter(State.CANCELLED, "cancelled", nowMs);
        return CompletableFuture.completedFuture(null);
    }

    /// Called before a change of owner is proposed.
    ///
    /// @return false if the migration is over, so that it must not be proposed
    synchronized boolean beginCommit() {
        commit = state.isOver() ? null : new CompletableFuture<@Nullable String>();
        return commit != null;
    }

    /// Called if the sentinels' answer is overdue.
    synchronized void inDoubt(String reason) {
        if (commit != null) {
            message = shortened(reason);
            commit.complete(reason + ". The migration ends when they answer");
        }
    }

    /// Called after each attempt, when its result has been recorded.
    synchronized void endCommit(long nowMs) {
        if (commit == null) {
            return;
        }
        if (isCancelWanted && !left.isEmpty()) {
            enter(State.CANCELLED, "cancelled", nowMs);
        }
        commit.complete(null);
        commit = null;
    }

    /// Records an attempt that has moved nothing. Another attempt follows.
    synchronized void failedOnce(String reason) {
        retries++;
        lastError = shortened(reason);
        message = state.isOver() ? message : left.cardinality() + " slots left";
    }

    private static String shortened(String text) {
        int half = MESSAGE_LENGTH_MAX / 2;
        return text.length() <= MESSAGE_LENGTH_MAX
                ? text
                : text.substring(0, half) + "..." + text.substring(text.length() - half);
    }

    /// Removes the oldest migrations that are over, until at most `kept` are left.
    ///
    /// @param history the latest first
    static void trim(Deque<SlotMigration> history, int kept) {
        for (var oldest = history.descendingIterator(); history.size() > kept && oldest.hasNext(); ) {
            if (oldest.next().state().isOver()) {
                oldest.remove();
            }
        }
    }

    /// Records for how long commands on some of the slots were held back.
    synchronized void held(long milliseconds) {
        pauseMs = Math.max(pauseMs, milliseconds);
    }

    synchronized int retries() {
        return retries;
    }

    synchronized String lastError() {
        return lastError;
    }

    /// When the migration started; 0 if it has not started.
    synchronized long startedMs() {
        return startedMs;
    }

    /// When the migration ended; 0 if it has not ended.
    synchronized long endedMs() {
        return endedMs;
    }

    /// The longest time for which commands on its slots were held back.
    synchronized long pauseMs() {
        return pauseMs;
    }

    /// Number of keys that have moved.
    synchronized long keys() {
        return keys;
    }

    synchronized State state() {
        return state;
    }

    synchronized String message() {
        return message;
    }

    synchronized long updatedMs() {
        return updatedMs;
    }
}
