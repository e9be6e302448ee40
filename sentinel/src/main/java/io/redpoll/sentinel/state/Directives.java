package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.Settings;

/// The values of `sentinel <directive> <master> …` for one master, including defaults.
///
/// @param quorum how many sentinels must consider the master to be down; 0 while the number of sentinels is unknown
/// @param isCrashDetectionEnabled whether a node counts as down as soon as its machine repeatedly refuses connections
public record Directives(
        int quorum,
        int downAfterMs,
        int failoverTimeoutMs,
        int parallelSyncs,
        String authUser,
        String authPass,
        boolean isCrashDetectionEnabled) {
    /// Redis's defaults: a timeout of half a minute, and three minutes for a failover.
    private static final Directives STANDALONE_DEFAULTS = new Directives(0, 30_000, 180_000, 1, "", "", true);

    /// The first timeout is the default of `cluster-node-timeout`.
    private static final Directives CLUSTER_DEFAULTS = new Directives(0, 2_000, 60_000, 1, "", "", true);

    static Directives of(Settings settings, boolean isStandalone, int sentinelCount) {
        var defaults = isStandalone ? STANDALONE_DEFAULTS : CLUSTER_DEFAULTS;
        return new Directives(
                settings.getQuorum() > 0 ? settings.getQuorum() : sentinelCount / 2 + 1,
                positiveOrDefault(settings.getDownAfterMs(), defaults.downAfterMs),
                positiveOrDefault(settings.getFailoverTimeoutMs(), defaults.failoverTimeoutMs),
                positiveOrDefault(settings.getParallelSyncs(), defaults.parallelSyncs),
                settings.getAuthUser(),
                settings.getAuthPass(),
                settings.getCrashDetection() != Settings.Choice.NO);
    }

    private static int positiveOrDefault(int value, int defaultValue) {
        return value > 0 ? value : defaultValue;
    }
}
