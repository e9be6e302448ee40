package io.redpoll.node.metrics;

import org.jspecify.annotations.Nullable;

/// The counters of one event loop. Written by its thread without synchronization; other threads may read slightly old
/// values.
///
/// No other thread resets them: CONFIG RESETSTAT begins a new epoch, so that counters of older epochs are ignored, and
/// the loop clears its own [when it next counts][#clearIfStatsWereReset()].
public final class LoopCounters {
    /// Commands run.
    public long processedCommands;

    /// Reads that found a key, and reads that did not.
    public long keyspaceHits;

    public long keyspaceMisses;

    /// The counters for each command.
    public final CommandCounters commandCounters = new CommandCounters(this::addSharedLatency);

    /// The cost of commands for each slot; null while it is not needed.
    private volatile @Nullable SlotCounters slotCounters;

    private final Counters nodeCounters;
    private int seenStatsResetCount;
    private boolean areSlotCountersDisabled;

    LoopCounters(Counters nodeCounters) {
        this.nodeCounters = nodeCounters;
        this.seenStatsResetCount = nodeCounters.statsResetCount();
    }

    /// Clears the counters if there was a reset. The loop calls it before it counts.
    public void clearIfStatsWereReset() {
        int statsResetCount = nodeCounters.statsResetCount();
        if (seenStatsResetCount != statsResetCount) {
            processedCommands = 0;
            keyspaceHits = 0;
            keyspaceMisses = 0;
            commandCounters.clear();
            slotCounters = null;
            seenStatsResetCount = statsResetCount;
        }
    }

    /// Leaves out the counters for each slot, which take 384 KB.
    public void disableSlotCounters() {
        areSlotCountersDisabled = true;
    }

    /// The cost of commands for each slot; null if it is not counted. Called by the loop.
    public @Nullable SlotCounters slotCounters() {
        if (!nodeCounters.isSlotCountingEnabled() || areSlotCountersDisabled) {
            return null;
        }
        var counters = slotCounters;
        if (counters == null) {
            counters = new SlotCounters();
            slotCounters = counters;
        }
        return counters;
    }

    private void addSharedLatency(int commandId, long durationNs) {
        if (seenStatsResetCount == nodeCounters.statsResetCount()) {
            nodeCounters.addSharedLatency(commandId, durationNs);
        }
    }

    /// Adds the counters for each slot to `sum`.
    void addSlotCountersTo(SlotCounters sum) {
        var counters = slotCounters;
        if (counters != null) {
            sum.add(counters);
        }
    }

    boolean isCurrentForResetCount(int statsResetCount) {
        return seenStatsResetCount == statsResetCount;
    }

    /// Counts a call that has reached the threshold of the slow log.
    public void countSlowCall(int commandId, long tookNs) {
        nodeCounters.countSlowCall(commandId, tookNs);
    }
}
