package io.redpoll.node.config;

/// The parameters of a new Bloom filter. The directives apply if a command does not give them.
///
/// @param errorRate `bf-error-rate`: the highest share of false positives; as in Redis, 0.25 if it is higher
/// @param capacity `bf-initial-size`: how many items fit before the filter grows
/// @param expansion `bf-expansion-factor`: by how much the capacity grows; 0 for a filter that does not grow
public record BloomConfig(double errorRate, long capacity, long expansion) {
    public static final long CAPACITY_MAX = 1 << 30;
    public static final long EXPANSION_MAX = 32768;
    public static final BloomConfig DEFAULTS = new BloomConfig(0.01, 100, 2);

    private static final double ERROR_RATE_MAX = 0.25;

    public BloomConfig {
        errorRate = Math.min(errorRate, ERROR_RATE_MAX);
    }
}
