package io.redpoll.node.config;

import io.redpoll.platform.bytes.Doubles;

/// The parameters of a new Bloom filter. The directives apply if a command does not give them.
///
/// @param errorRate `bf-error-rate`: the highest share of false positives; as in Redis, 0.25 if it is higher
/// @param initialCapacity `bf-initial-size`: how many items fit before the filter grows
/// @param expansionFactor `bf-expansion-factor`: by how much the capacity grows; 0 for a filter that does not grow
public record BloomConfig(double errorRate, long initialCapacity, long expansionFactor) {
    public static final long CAPACITY_MAX = 1 << 30;
    public static final long EXPANSION_MAX = 32768;
    public static final BloomConfig DEFAULTS = new BloomConfig(0.01, 100, 2);

    private static final double ERROR_RATE_MAX = 0.25;

    static final Settings ALL = new Settings();
    static final Setting<Double> ERROR_RATE = ALL.add(
            "bf-error-rate",
            SettingType.of(BloomConfig::parseErrorRate, rate -> Doubles.formatWithDigits(rate, 15)),
            DEFAULTS.errorRate);
    static final Setting<Long> INITIAL_SIZE =
            ALL.longNumber("bf-initial-size", DEFAULTS.initialCapacity, 1, CAPACITY_MAX);
    static final Setting<Long> EXPANSION_FACTOR =
            ALL.longNumber("bf-expansion-factor", DEFAULTS.expansionFactor, 0, EXPANSION_MAX);

    public BloomConfig {
        errorRate = Math.min(errorRate, ERROR_RATE_MAX);
    }

    /// The settings as they are now.
    public static BloomConfig of(Config config) {
        return new BloomConfig(config.get(ERROR_RATE), config.get(INITIAL_SIZE), config.get(EXPANSION_FACTOR));
    }

    private static double parseErrorRate(String word) throws ConfigException {
        try {
            double rate = Double.parseDouble(word);
            if (rate > 0 && rate < 1) {
                return rate;
            }
        } catch (NumberFormatException e) {
            throw new ConfigException("argument couldn't be parsed into a number");
        }
        throw new ConfigException("argument must be above 0 and below 1");
    }
}
