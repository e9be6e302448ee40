package io.redpoll.sentinel.config;

/// The size of the cluster that the sentinels create: `sentinel create-cluster`.
///
/// @param replicasPerShard the number of replicas of each master
public record NewClusterSize(int shardCount, int replicasPerShard) {
    static final int SHARDS_MAX = 1_000;
    static final int REPLICAS_PER_SHARD_MAX = 100;

    /// Number of nodes in a shard.
    public int nodesPerShard() {
        return 1 + replicasPerShard;
    }
}
