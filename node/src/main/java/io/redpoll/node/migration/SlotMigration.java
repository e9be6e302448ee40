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
    static final int HEAP_BYTES_MAX = 7 << 10;

    /// A message may list many slots, or come from another node.
    private static final int MESSAGE_LENGTH_MAX = 500;

    enum State {
        QUEUED("queued"),
        MOVING("moving"),
        SUCCESS("success"),
        FAILED("failed"),
        CANCELLED("cancelled");

        /// The state's name in replies; the last three are Valkey's.
        final String replyName;

        State(String replyName) {
            this.replyName = replyName;
        }

        boolean isOver() {
            return compareTo(MOVING) > 0;
        }
    }

    /// An id like Valkey's: 40 hexadecimal digits.
    final String name;

    /// Id of the source node.
    final String sourceNodeId;

    /// Id of the target node.
    final String targetNodeId;

    /// Bytes per second; [RateLimit#UNLIMITED] for no limit.
    final long bytesPerSecondMax;

    final long createdAtMs;
    private final BitSet allSlots;
    private final BitSet remainingSlots;
    private long movedKeyCount;
    private State state = State.QUEUED;
    private String message = "";
    private long updatedAtMs;
    private long startedAtMs;
    private long endedAtMs;
    private long longestPauseMs;
    private int retryCount;
    private String lastError = "";

    /// Set while the sentinels are asked to change the owner of some slots; completed like the result of [#cancel].
    private @Nullable CompletableFuture<@Nullable String> pendingOwnerChange;

    private boolean isCancelRequested;

    SlotMigration(
            String name, BitSet slots, String sourceNodeId, String targetNodeId, long bytesPerSecondMax, long nowMs) {
        this.name = name;
        this.allSlots = (BitSet) slots.clone();
        this.sourceNodeId = sourceNodeId;
        this.targetNodeId = targetNodeId;
        this.bytesPerSecondMax = bytesPerSecondMax;
        this.remainingSlots = (BitSet) slots.clone();
        this.createdAtMs = nowMs;
        this.updatedAtMs = nowMs;
    }

    List<SlotRange> slotRanges() {
        return SlotRanges.fromBitSet(allSlots);
    }

    synchronized BitSet remainingSlots() {
        return (BitSet) remainingSlots.clone();
    }

    synchronized void recordMovedSlots(BitSet slots, long keyCount, long nowMs) {
        if (state.isOver()) {
            return;
        }
        remainingSlots.andNot(slots);
        movedKeyCount += keyCount;
        message = remainingSlots.cardinality() + " slots left";
        updatedAtMs = nowMs;
    }

    /// Changes the state, unless the migration is over.
    synchronized void enterState(State next, String why, long nowMs) {
        if (!state.isOver()) {
            state = next;
            message = truncateMessage(why);
            updatedAtMs = nowMs;
            startedAtMs = startedAtMs == 0 && next == State.MOVING ? nowMs : startedAtMs;
            endedAtMs = next.isOver() ? nowMs : 0;
            lastError = next == State.FAILED || next == State.CANCELLED ? message : lastError;
        }
    }

    /// Cancels the migration. A change of owner that has been proposed cannot be taken back, so the migration then ends
    /// with the sentinels' answer.
    ///
    /// @return completed with null once no further slot can move, or with the reason why that is not known in time
    synchronized CompletableFuture<@Nullable String> cancel(long nowMs) {
        if (pendingOwnerChange != null) {
            isCancelRequested = true;
            return pendingOwnerChange;
        }
        enterState(State.CANCELLED, "cancelled", nowMs);
        return CompletableFuture.completedFuture(null);
    }

    /// Called before a change of owner is proposed.
    ///
    /// @return false if the migration is over, so that it must not be proposed
    synchronized boolean tryBeginOwnerChange() {
        pendingOwnerChange = state.isOver() ? null : new CompletableFuture<@Nullable String>();
        return pendingOwnerChange != null;
    }

    /// Called if the sentinels' answer is overdue.
    synchronized void markOwnerChangeInDoubt(String reason) {
        if (pendingOwnerChange != null) {
            message = truncateMessage(reason);
            pendingOwnerChange.complete(reason + ". The migration ends when they answer");
        }
    }

    /// Called after each attempt, when its result has been recorded.
    synchronized void endOwnerChange(long nowMs) {
        if (pendingOwnerChange == null) {
            return;
        }
        if (isCancelRequested && !remainingSlots.isEmpty()) {
            enterState(State.CANCELLED, "cancelled", nowMs);
        }
        pendingOwnerChange.complete(null);
        pendingOwnerChange = null;
    }

    /// Records an attempt that has moved nothing. Another attempt follows.
    synchronized void recordFailedAttempt(String reason) {
        retryCount++;
        lastError = truncateMessage(reason);
        message = state.isOver() ? message : remainingSlots.cardinality() + " slots left";
    }

    private static String truncateMessage(String text) {
        int half = MESSAGE_LENGTH_MAX / 2;
        return text.length() <= MESSAGE_LENGTH_MAX
                ? text
                : text.substring(0, half) + "..." + text.substring(text.length() - half);
    }

    /// Removes the oldest migrations that are over, until at most `kept` are left.
    ///
    /// @param history the latest first
    static void trimHistory(Deque<SlotMigration> history, int kept) {
        for (var oldest = history.descendingIterator(); history.size() > kept && oldest.hasNext(); ) {
            if (oldest.next().state().isOver()) {
                oldest.remove();
            }
        }
    }

    /// Records for how long commands on some of the slots were held back.
    synchronized void recordPause(long milliseconds) {
        longestPauseMs = Math.max(longestPauseMs, milliseconds);
    }

    synchronized int retryCount() {
        return retryCount;
    }

    synchronized String lastError() {
        return lastError;
    }

    /// When the migration started; 0 if it has not started.
    synchronized long startedAtMs() {
        return startedAtMs;
    }

    /// When the migration ended; 0 if it has not ended.
    synchronized long endedAtMs() {
        return endedAtMs;
    }

    /// The longest time for which commands on its slots were held back.
    synchronized long longestPauseMs() {
        return longestPauseMs;
    }

    /// Number of keys that have moved.
    synchronized long movedKeyCount() {
        return movedKeyCount;
    }

    synchronized State state() {
        return state;
    }

    synchronized String message() {
        return message;
    }

    synchronized long updatedAtMs() {
        return updatedAtMs;
    }
}
