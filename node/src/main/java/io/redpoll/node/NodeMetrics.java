package io.redpoll.node;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.introspection.Scrape;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.CommandLog;
import io.redpoll.node.persistence.Recovery;
import io.redpoll.node.replication.ShardMember;
import io.redpoll.platform.net.LoopWatch;

/// Metrics of a node that INFO does not have: `redpoll_…`, and the metrics that redis_exporter gets from other
/// commands.
final class NodeMetrics implements MultiCollector {
    private static final double NS_PER_SECOND = 1e9;

    private final ServingState servingState;
    private final ShardMember shardMember;
    private final Journal journal;
    private final Recovery dataRecovery;
    private final CommandLog slowLog;
    private final LoopWatch eventLoopWatchdog;

    NodeMetrics(
            ServingState servingState,
            ShardMember shardMember,
            Journal journal,
            Recovery dataRecovery,
            CommandLog slowLog,
            LoopWatch eventLoopWatchdog) {
        this.servingState = servingState;
        this.shardMember = shardMember;
        this.journal = journal;
        this.dataRecovery = dataRecovery;
        this.slowLog = slowLog;
        this.eventLoopWatchdog = eventLoopWatchdog;
    }

    @Override
    public MetricSnapshots collect() {
        var scrape = new Scrape();
        addShardMetrics(scrape);
        scrape.addSample(
                "redpoll_undone_bytes_total",
                "Bytes of writes that were undone, because the next master of the shard never received them.",
                dataRecovery.reloader().rolledBackBytes());
        scrape.addSample(
                "redpoll_journal_unsynced_bytes",
                "Bytes of writes that are not on the disk yet; 0 without an append-only file.",
                dataRecovery.appendOnlyFile().isEnabled()
                        ? Math.max(0, journal.end() - journal.file().durable())
                        : 0);
        scrape.addSample(
                "redpoll_loop_stall_seconds",
                "The longest delay that an event loop caused for its clients in the last 30 to 60 s.",
                eventLoopWatchdog.longestStallNs() / NS_PER_SECOND);
        addSlowLogMetrics(scrape);
        return scrape.toMetricSnapshots();
    }

    private void addShardMetrics(Scrape scrape) {
        var ownShard = servingState.slotMap().shardOfNode(servingState.slotMap().ownNodeId());
        boolean isMaster = shardMember.isMaster();
        var labels = new String[] {
            "shard",
            ownShard == null ? "" : ownShard.getName(),
            "shard_id",
            ownShard == null ? shardMember.shardId() : ownShard.getId()
        };
        scrape.addSample("redpoll_leads", "Whether this node is the master of its shard.", isMaster, labels);
        int expectedReplicaCount = ownShard == null ? shardMember.minReplicasToWrite() : ownShard.getReplicasCount();
        scrape.addSample(
                "redpoll_replicas_expected",
                "Replicas that this master should have: from the cluster map, or else min-replicas-to-write.",
                isMaster ? expectedReplicaCount : 0,
                labels);
        scrape.addSample(
                "redpoll_replicas_in_sync",
                "Replicas that have all data of this master and keep up.",
                isMaster ? shardMember.inSyncReplicaCount() : 0,
                labels);
    }

    private void addSlowLogMetrics(Scrape scrape) {
        scrape.addSample("redis_slowlog_length", "Entries of SLOWLOG.", slowLog.size());
        var latestEntries = slowLog.latestEntries(1);
        scrape.addSample(
                "redis_slowlog_last_id",
                "The id of the last entry of SLOWLOG.",
                latestEntries.isEmpty() ? 0 : latestEntries.getFirst().id());
        scrape.addSample(
                "redis_last_slow_execution_duration_seconds",
                "Seconds that the last command in SLOWLOG took.",
                latestEntries.isEmpty() ? 0 : latestEntries.getFirst().durationUsOrBytes() / 1e6);
    }
}
