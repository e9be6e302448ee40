package io.redpoll.node.migration;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.SlotRange;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Holds back the commands on slots that are about to get another owner, for a limited time.
///
/// Until the change of owner is proposed, the migration can give up when the time is over, and serve the slots again.
/// Afterwards the target may own them, so they stay frozen, and commands fail instead of waiting. Safe for any thread.
final class SlotFreeze {
    private static final Logger LOG = Logger.getLogger(SlotFreeze.class.getName());

    private final ServingState servingState;
    private final Pauses pauses;
    private final LongSupplier freezeTimeoutMs;
    private final MonotonicClock clock;

    private List<SlotRange> frozenSlots = List.of();
    private long frozenAtNs;

    /// The migration that waits for the sentinels' answer to the change of owner.
    private @Nullable SlotMigration committingMigration;

    SlotFreeze(ServingState servingState, Pauses pauses, LongSupplier freezeTimeoutMs, MonotonicClock clock) {
        this.servingState = servingState;
        this.pauses = pauses;
        this.freezeTimeoutMs = freezeTimeoutMs;
        this.clock = clock;
    }

    /// Holds back further commands. To wait for those in progress, lock and unlock each slot afterwards.
    synchronized void freeze(List<SlotRange> slots) {
        frozenSlots = slots;
        frozenAtNs = clock.nowNs();
        pauses.beginPause(ServingState.SLOTS_FROZEN);
        servingState.setFrozenSlots(slots);
    }

    synchronized boolean hasTimedOut() {
        return !frozenSlots.isEmpty()
                && TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - frozenAtNs) > freezeTimeoutMs.getAsLong();
    }

    /// Called before the change of owner is proposed.
    synchronized void beforeCommit(SlotMigration migration) {
        committingMigration = migration;
    }

    /// Lets the waiting commands fail if the sentinels' answer is overdue. Called periodically.
    synchronized void failCommandsIfTimedOut() {
        if (committingMigration == null || !hasTimedOut()) {
            return;
        }
        var slotRangesText = SlotRanges.format(frozenSlots);
        committingMigration.markCommitOutcomeUnknown("Slots " + slotRangesText
                + " may already belong to the target, but the sentinels have not confirmed that");
        committingMigration = null;
        servingState.addRestrictions(ServingState.SLOT_OWNER_UNKNOWN);
        pauses.endPause(ServingState.SLOTS_FROZEN);
        LOG.log(
                Level.WARNING,
                "The sentinels have not confirmed who owns slots {0}: commands on them fail until a majority answers",
                slotRangesText);
    }

    /// Lets the commands continue.
    ///
    /// @return for how many nanoseconds they were held back; 0 if no slot was frozen
    synchronized long unfreezeAndGetPauseNs() {
        if (frozenSlots.isEmpty()) {
            return 0;
        }
        if (servingState.hasRestriction(ServingState.SLOT_OWNER_UNKNOWN)) {
            LOG.log(Level.INFO, "The owner of slots {0} is known again", SlotRanges.format(frozenSlots));
        }
        frozenSlots = List.of();
        committingMigration = null;
        servingState.setFrozenSlots(frozenSlots);
        pauses.endPause(ServingState.SLOTS_FROZEN | ServingState.SLOT_OWNER_UNKNOWN);
        return clock.nowNs() - frozenAtNs;
    }
}
