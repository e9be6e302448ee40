package io.redpoll.node.config;

/// Settings for measuring the load of slots, and for balancing it.
///
/// @param mode `cluster-auto-rebalance`: our own directive
/// @param isSlotStatsEnabled `cluster-slot-stats-enabled`: whether CLUSTER SLOT-STATS shows what commands cost
public record RebalanceConfig(Mode mode, boolean isSlotStatsEnabled) {
    /// What sentinels do if some shards have much more load than others.
    public enum Mode {
        OFF,

        /// They only report which slots they would move.
        ADVISE,

        /// They move slots.
        ON
    }

    static final Settings ALL = new Settings();
    static final Setting<Mode> CLUSTER_AUTO_REBALANCE = ALL.choice("cluster-auto-rebalance", Mode.class, Mode.OFF);
    static final Setting<Boolean> CLUSTER_SLOT_STATS_ENABLED = ALL.yesNo("cluster-slot-stats-enabled", false);

    /// The settings as they are now.
    public static RebalanceConfig of(Config config) {
        return new RebalanceConfig(config.get(CLUSTER_AUTO_REBALANCE), config.get(CLUSTER_SLOT_STATS_ENABLED));
    }

    /// Whether the cost of commands is counted for each slot.
    public boolean needsPerSlotCounters() {
        return isSlotStatsEnabled || mode != Mode.OFF;
    }
}
