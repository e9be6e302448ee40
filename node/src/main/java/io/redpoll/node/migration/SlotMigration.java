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

        boolean isFinished() {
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
    private String statusMessage = "";
    private long updatedAtMs;
    private long startedAtMs;
    private long endedAtMs;
    private long longestWritePauseMs;
    private int retryCount;
    private String lastError = "";

    /// Set while the sentinels are asked to change the owner of some slots; completed like the result of [#cancel].
    private @Nullable CompletableFuture<@Nullable String> pendingOwnershipCommit;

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
        if (state.isFinished()) {
            return;
        }
        remainingSlots.andNot(slots);
        movedKeyCount += keyCount;
        statusMessage = remainingSlots.cardinality() + " slots left";
        updatedAtMs = nowMs;
    }

    /// Changes the state, unless the migration is over.
    synchronized void enterState(State newState, String reason, long nowMs) {
        if (!state.isFinished()) {
            state = newState;
            statusMessage = truncateMessage(reason);
            updatedAtMs = nowMs;
            startedAtMs = startedAtMs == 0 && newState == State.MOVING ? nowMs : startedAtMs;
            endedAtMs = newState.isFinished() ? nowMs : 0;
            lastError = newState == State.FAILED || newState == State.CANCELLED ? statusMessage : lastError;
        }
    }

    /// Cancels the migration. A change of owner that has been proposed cannot be taken back, so the migration then ends
    /// with the sentinels' answer.
    ///
    /// @return completed with null once no further slot can move, or with the reason why that is not known in time
    synchronized CompletableFuture<@Nullable String> cancel(long nowMs) {
        if (pendingOwnershipCommit != null) {
            isCancelRequested = true;
            return pendingOwnershipCommit;
        }
        enterState(State.CANCELLED, "cancelled", nowMs);
        return CompletableFuture.completedFuture(null);
    }

    /// Called before a change of owner is proposed.
    ///
    /// @return false if the migration is over, so that it must not be proposed
    synchronized boolean tryBeginOwnershipCommit() {
        pendingOwnershipCommit = state.isFinished() ? null : new CompletableFuture<@Nullable String>();
        return pendingOwnershipCommit != null;
    }

    /// Called if the sentinels' answer is overdue.
    synchronized void markCommitOutcomeUnknown(String reason) {
        if (pendingOwnershipCommit != null) {
            statusMessage = truncateMessage(reason);
            pendingOwnershipCommit.complete(reason + ". The migration ends when they answer");
        }
    }

    /// Called after each attempt, when its result has been recorded.
    synchronized void endOwnershipCommit(long nowMs) {
        if (pendingOwnershipCommit == null) {
            return;
        }
        if (isCancelRequested && !remainingSlots.isEmpty()) {
            enterState(State.CANCELLED, "cancelled", nowMs);
        }
        pendingOwnershipCommit.complete(null);
        pendingOwnershipCommit = null;
    }

    /// Records an attempt that has moved nothing. Another attempt follows.
    synchronized void recordFailedAttempt(String reason) {
        retryCount++;
        lastError = truncateMessage(reason);
        statusMessage = state.isFinished() ? statusMessage : remainingSlots.cardinality() + " slots left";
    }

    private static String truncateMessage(String text) {
        int halfLength = MESSAGE_LENGTH_MAX / 2;
        return text.length() <= MESSAGE_LENGTH_MAX
                ? text
                : text.substring(0, halfLength) + "..." + text.substring(text.length() - halfLength);
    }

    /// Removes the oldest migrations that are over, until at most `entriesMax` are left.
    ///
    /// @param history the latest first
    static void trimHistory(Deque<SlotMigration> history, int entriesMax) {
        for (var oldestFirst = history.descendingIterator(); history.size() > entriesMax && oldestFirst.hasNext(); ) {
            if (oldestFirst.next().state().isFinished()) {
                oldestFirst.remove();
            }
        }
    }

    /// Records for how long commands on some of the slots were held back.
    synchronized void recordWritePause(long pauseMs) {
        longestWritePauseMs = Math.max(longestWritePauseMs, pauseMs);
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
    synchronized long longestWritePauseMs() {
        return longestWritePauseMs;
    }

    /// Number of keys that have moved.
    synchronized long movedKeyCount() {
        return movedKeyCount;
    }

    synchronized State state() {
        return state;
    }

    synchronized String statusMessage() {
        return statusMessage;
    }

    synchronized long updatedAtMs() {
        return updatedAtMs;
    }
}
