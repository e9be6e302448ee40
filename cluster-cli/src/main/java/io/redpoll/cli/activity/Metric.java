package io.redpoll.cli.activity;

import java.util.Locale;

/// A figure that describes what a node is doing. Rates are per second, sizes are bytes.
public enum Metric {
    OPERATIONS(true),
    /// Percentiles of the time that commands took, in microseconds.
    P50(false),
    P99(false),
    P999(false),
    MEMORY(true),
    /// Directive `maxmemory`; 0 for no limit.
    MEMORY_LIMIT(true),
    NETWORK_IN(true),
    NETWORK_OUT(true),
    CLIENTS(true),
    EVICTIONS(true),
    EXPIRATIONS(true),
    /// Processor time in percent of one core.
    PROCESSOR(true);

    private final boolean isSummedAcrossNodes;

    Metric(boolean isSummedAcrossNodes) {
        this.isSummedAcrossNodes = isSummedAcrossNodes;
    }

    /// Combines the values of two nodes: their sum or, for a percentile, the value of the slower node.
    public double combineAcrossNodes(double one, double other) {
        return isSummedAcrossNodes ? one + other : Math.max(one, other);
    }

    /// The name in JSON.
    public String jsonName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
