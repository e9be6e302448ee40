package io.redpoll.node.metrics;

import org.jspecify.annotations.Nullable;

/// The counters of one event loop. Written by its thread without synchronization; other threads may read slightly old
/// values.
///
/// No other thread resets them: CONFIG RESETSTAT begins a new epoch, so that counters of older epochs are ignored, and
/// the loop clears its own [when it next counts][#enterEpoch()].
public final class LoopCounters {
    /// Commands run.
    public long commands;

    /// Reads that found a key, and reads that did not.
    public long hits;

    public long misses;

    /// The counters for each command.
    public final CommandCounters ofCommands = new CommandCounters(this::addSharedLatency);

    /// The cost of commands for each slot; null while it is not needed.
    private volatile @Nullable SlotCounters ofSlots;

    private final Counters all;
    private int epoch;
    private boolean skipsSlots;

    LoopCounters(Counters all) {
        this.all = all;
        this.epoch = all.epoch();
    }

    /// Clears the counters if there was a reset. The loop calls it before it counts.
    public void enterEpoch() {
        int now = all.epoch();
        if (epoch != now) {
            commands = 0;
            hits = 0;
            misses = 0;
            ofCommands.clear();
            ofSlots = null;
            epoch = now;
        }
    }

    /// Leaves out the counters for each slot, which take 384 KB.
    public void skipSlots() {
        skipsSlots = true;
    }

    /// The cost of commands for each slot; null if it is not counted. Called by the loop.
    public @Nullable SlotCounters ofSlots() {
        if (!all.countsSlots() || skipsSlots) {
            return null;
        }
        var counters = ofSlots;
        if (counters == null) {
            counters = new SlotCounters();
            ofSlots = counters;
        }
        return counters;
    }

    private void addSharedLatency(int command, long ns) {
        if (epoch == all.epoch()) {
            all.addSharedLatency(command, ns);
        }
    }

    /// Adds the counters for each slot to `sum`.
    void addSlotsTo(SlotCounters sum) {
        var counters = ofSlots;
        if (counters != null) {
            sum.add(counters);
        }
    }

    boolean isOf(int asked) {
        return epoch == asked;
    }
}
