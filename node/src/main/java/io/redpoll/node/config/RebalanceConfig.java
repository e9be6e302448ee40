package io.redpoll.node.config;

import com.google.common.base.Ascii;
import java.util.List;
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
    static final Setting<Boolean> CLUSTER_SLOT_STATS_ENABLED =
            ALL.add("cluster-slot-stats-enabled", new SlotStatsSwitch(), false);

    /// The settings as they are now.
    public static RebalanceConfig of(Config config) {
        return new RebalanceConfig(config.get(CLUSTER_AUTO_REBALANCE), config.get(CLUSTER_SLOT_STATS_ENABLED));
    }

    /// Whether the cost of commands is counted for each slot.
    public boolean needsPerSlotCounters() {
        return isSlotStatsEnabled || mode != Mode.OFF;
    }

    /// Redis also takes the names of single statistics. Here, any of them switches on all.
    private static final class SlotStatsSwitch implements SettingType<Boolean> {
        private static final List<String> CHOICES = List.of("no", "yes", "cpu", "net", "mem");

        @Override
        public Boolean parse(List<String> words) throws ConfigException {
            var choices = words.stream().map(Ascii::toLowerCase).toList();
            if (!CHOICES.containsAll(choices)) {
                throw SettingType.invalidChoiceError(CHOICES);
            }
            return !choices.stream().allMatch("no"::equals);
        }

        @Override
        public String format(Boolean isEnabled) {
            return isEnabled ? "yes" : "no";
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }
    }
}
