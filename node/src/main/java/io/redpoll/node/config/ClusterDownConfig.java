package io.redpoll.node.config;

/// When a node considers its cluster down, and what it still serves then.
///
/// @param fullCoverageRequirement `cluster-require-full-coverage`
/// @param allowsReadsWhenDown `cluster-allow-reads-when-down`
/// @param allowsShardChannelsWhenDown `cluster-allow-pubsubshard-when-down`
public record ClusterDownConfig(
        Coverage fullCoverageRequirement, boolean allowsReadsWhenDown, boolean allowsShardChannelsWhenDown) {
    /// What follows if a slot has no owner, or if its master is down.
    public enum Coverage {
        /// `cluster_state` is `fail`, and the other slots are served. Redis does not have this value.
        REPORT,
        /// `cluster_state` is `fail`, and the cluster is down.
        YES,
        /// `cluster_state` stays `ok`, and the other slots are served.
        NO
    }

    public static final ClusterDownConfig DEFAULT = new ClusterDownConfig(Coverage.REPORT, true, true);

    /// The settings as they are now.
    public static ClusterDownConfig of(Config config) {
        return new ClusterDownConfig(
                config.get(ClusterConfig.CLUSTER_REQUIRE_FULL_COVERAGE),
                config.get(ClusterConfig.CLUSTER_ALLOW_READS_WHEN_DOWN),
                config.get(ClusterConfig.CLUSTER_ALLOW_PUBSUBSHARD_WHEN_DOWN));
    }
}
